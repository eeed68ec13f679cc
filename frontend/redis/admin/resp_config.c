/*
 * CONFIG: Redis's parameters as they apply here. Most are derived from the
 * server's configuration file. The few that control command logs, and those of
 * tuning.h, are changed in memory, on all workers, and last until a shutdown.
 * Others are entries of the store (resp_config_store.h).
 */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/codec/glob.h"
#include "common/ipc/launcher.h"
#include "common/worker/settings.h"
#include "frontend/core/session/admin_log.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/expiry/event_classes.h"
#include "frontend/redis/admin/resp_config_store.h"
#include "frontend/redis/commands/stored_parameters.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_parameters.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_server_figures.h"
#include "frontend/redis/server/resp_state.h"

#define PARAMETER_BYTES_MAX 1024
#define SET_FAILED \
	"ERR CONFIG SET failed (possibly related to argument '%s') - "
#define CLUSTER_ENABLED_NAME "cluster-enabled" /* "yes" at the cluster port */

struct parameter {
	const char *name;
	/* Writes the value; NULL: it is `text`, or else part of a limit. */
	void (*print)(const struct resp_server *server, char *out);
	const char *text;
	/* Takes another value, if it may be changed while the server runs. */
	void (*set)(struct resp_server *server, int64_t value);
	int64_t least;
	/* Else where it is set; NULL: it is always so. */
	const char *place;
};

#define PRINT(name, ...)                                                      \
	static void print_##name(const struct resp_server *server, char *out) \
	{                                                                     \
		const struct front *front = server->tcp->front;               \
                                                                              \
		(void)front;                                                  \
		snprintf(out, PARAMETER_BYTES_MAX, __VA_ARGS__);              \
	}

PRINT(databases, "%u", front->limits.databases)
PRINT(save, "%s", settings_string_or(front->settings, CONFIG_RDB_RULES, ""))
PRINT(socket, "%s", settings_string_or(front->settings, CONFIG_TCP_SOCKET, ""))
PRINT(socket_mode, "%s",
    settings_string_or(front->settings, CONFIG_TCP_SOCKET_MODE, "0"))
PRINT(maxclients, "%u", front->limits.connections_max)
PRINT(port, "%u", server->tcp->server.tcp_port)
PRINT(value_max, "%zu", front->limits.value_bytes_max)
PRINT(timeout, "%" PRIu64, front->limits.idle_ms / 1000)
PRINT(tls_port, "%u", front->tls != NULL ? server->tcp->server.tcp_port : 0)
PRINT(slower_than, "%" PRId64, server->slowlog.threshold_us)
PRINT(slowlog_max, "%" PRIu64, server->slowlog.count_max)
PRINT(latency, "%" PRIu64, server->latency.threshold_ms)

static void
print_appendfsync(const struct resp_server *server, char *out)
{
	const struct settings *settings = server->tcp->front->settings;
	const char *sync = settings_string(settings, CONFIG_JOURNAL_SYNC);

	snprintf(out, PARAMETER_BYTES_MAX, "%s",
	    strcmp(sync, "interval") == 0    ? "everysec"
		: strcmp(sync, "never") == 0 ? "no"
					     : "always");
}

/* A backup job joins `dir` and `dbfilename` to find the RDB file. */
static void
print_dir(const struct resp_server *server, char *out)
{
	const struct settings *settings = server->tcp->front->settings;
	bool has_file = settings_has(settings, CONFIG_RDB_FILE);

	snprintf(out, PARAMETER_BYTES_MAX, "%s",
	    settings_string(
		settings, has_file ? CONFIG_RDB_FILE : CONFIG_DATA_DIR));
	if (has_file) {
		char *slash = strrchr(out, '/');

		/* The root directory keeps its slash. */
		slash[slash == out] = '\0';
	}
}

static void
print_dbfilename(const struct resp_server *server, char *out)
{
	const struct settings *settings = server->tcp->front->settings;

	snprintf(out, PARAMETER_BYTES_MAX, "%s",
	    settings_has(settings, CONFIG_RDB_FILE)
		? strrchr(settings_string(settings, CONFIG_RDB_FILE), '/') + 1
		: "");
}

/* As the store has it, for all nodes. */
static void
print_event_classes(const struct resp_server *server, char *out)
{
	unsigned classes = 0;
	struct error ignored;

	(void)!event_classes_read(server->tcp->front, &classes, &ignored);
	event_classes_format(classes, out);
}

static void
print_loglevel(const struct resp_server *server, char *out)
{
	const char *level =
	    settings_string(server->tcp->front->settings, CONFIG_LOG_LEVEL);

	snprintf(out, PARAMETER_BYTES_MAX, "%s",
	    strcmp(level, "debug") == 0      ? "debug"
		: strcmp(level, "info") == 0 ? "notice"
					     : "warning");
}

static void
set_slower_than(struct resp_server *server, int64_t value)
{
	server->slowlog.threshold_us = value;
	/*
	 * Fast commands reach the default only when the CPU or a disk is busy.
	 */
	server->slowlog.times_all = value >= 0 && value < SLOWLOG_THRESHOLD_US;
	resp_server_watch(server);
}

static void
set_slowlog_max(struct resp_server *server, int64_t value)
{
	server->slowlog.count_max =
	    value < SLOWLOG_COUNT_LIMIT ? (uint64_t)value : SLOWLOG_COUNT_LIMIT;
	slowlog_trim(&server->slowlog);
}

static void
set_latency(struct resp_server *server, int64_t value)
{
	server->latency.threshold_ms = (uint64_t)value;
}

#define ALWAYS(name, text)                      \
	{                                       \
		name, NULL, text, NULL, 0, NULL \
	}
#define PLACED(name, print, place)                \
	{                                         \
		name, print, NULL, NULL, 0, place \
	}

static const struct parameter parameters[] = {
    PLACED("appendfsync", print_appendfsync, "journal.sync"),
    ALWAYS("appendonly", "yes"),
    ALWAYS(CLUSTER_ENABLED_NAME, "no"),
    PLACED("databases", print_databases, "limits.databases"),
    PLACED("dbfilename", print_dbfilename, "backup.rdb_file"),
    PLACED("dir", print_dir, "data_dir"),
    ALWAYS("io-threads", "1"),
    {"latency-monitor-threshold", print_latency, NULL, set_latency, 0, NULL},
    ALWAYS("latency-tracking", "yes"),
    PLACED("loglevel", print_loglevel, "log.level"),
    PLACED("maxclients", print_maxclients, "limits.connections"),
    {MAXMEMORY_NAME, NULL, NULL, NULL, 0, NULL},
    {MAXMEMORY_POLICY_NAME, NULL, NULL, NULL, 0, NULL},
    {EVENT_CLASSES_KEY, print_event_classes, NULL, NULL, 0, NULL},
    PLACED("port", print_port, "tcp.addr"),
    PLACED("proto-max-bulk-len", print_value_max, "limits.value_size"),
    ALWAYS("replica-read-only", "no"),
    ALWAYS("replicaof", ""),
    {"requirepass", NULL, "", NULL, 0, "auth.access"},
    PLACED("save", print_save, "backup.rdb_rules"),
    ALWAYS("slave-read-only", "no"),
    ALWAYS("slaveof", ""),
    {"slowlog-log-slower-than", print_slower_than, NULL, set_slower_than,
	INT64_MIN, NULL},
    {"slowlog-max-len", print_slowlog_max, NULL, set_slowlog_max, 0, NULL},
    PLACED("timeout", print_timeout, "tcp.idle_timeout"),
    PLACED("tls-port", print_tls_port, "tls.certificate"),
    PLACED("unixsocket", print_socket, "tcp.socket"),
    PLACED("unixsocketperm", print_socket_mode, "tcp.socket_mode"),
};

#define PARAMETERS (sizeof(parameters) / sizeof(parameters[0]))

static void
print_limit(const struct parameter *parameter, struct size_limit limit,
    char out[PARAMETER_BYTES_MAX])
{
	struct slice policy = eviction_policy_name(limit.policy);

	if (strcmp(parameter->name, MAXMEMORY_NAME) == 0)
		snprintf(out, PARAMETER_BYTES_MAX, "%" PRIu64, limit.bytes);
	else
		snprintf(out, PARAMETER_BYTES_MAX, "%.*s", (int)policy.size,
		    (const char *)policy.data);
}

static bool
is_limit(const struct parameter *parameter)
{
	return parameter->print == NULL && parameter->text == NULL;
}

static const struct usage_page *
page_of(const struct resp_call *call)
{
	return resp_server_of(call)->tcp->front->usage.page;
}

static struct size_limit
shared_limit(const struct resp_call *call)
{
	const struct usage_quota *shared = &page_of(call)->quotas[SHARED_LIMIT];

	return (struct size_limit){shared->limit_bytes, shared->policy};
}

static void
print_value(struct resp_call *call, const struct parameter *parameter,
    char out[PARAMETER_BYTES_MAX])
{
	if (parameter->print != NULL)
		parameter->print(resp_server_of(call), out);
	else if (is_limit(parameter))
		print_limit(parameter,
		    usage_page_limit_of(page_of(call), call->database), out);
	else if (call->session->is_cluster &&
	    strcmp(parameter->name, CLUSTER_ENABLED_NAME) == 0)
		snprintf(out, PARAMETER_BYTES_MAX, "yes");
	else
		snprintf(out, PARAMETER_BYTES_MAX, "%s", parameter->text);
}

/*
 * Returns true if an argument matches the parameter, ignoring case. If it is
 * the exact name, *name keeps the client's spelling for the reply.
 */
static bool
is_wanted(
    const struct resp_call *call, const char *parameter, struct slice *name)
{
	char pattern[64];

	for (uint32_t i = 2; i < call->count; i++) {
		*name = call->arguments[i];
		/* Most parameters differ from a name in their first letter. */
		if (name->size > 0 && isalpha(name->data[0]) &&
		    tolower(name->data[0]) != parameter[0])
			continue;
		if (resp_is_word(*name, parameter))
			return true;
		resp_lower(*name, pattern, sizeof(pattern));
		*name = slice_of_string(parameter);
		if (glob_matches(slice_of_string(pattern), *name))
			return true;
	}
	return false;
}

/* Appends the name and value, if wanted. Returns the number of pairs. */
static size_t
write_tuning(struct resp_call *call, const struct tuning_parameter *parameter,
    const char *spelling, struct buffer *pairs)
{
	char digits[DECIMAL_BYTES_MAX];
	struct slice name;
	int64_t value;

	if (spelling == NULL || !is_wanted(call, spelling, &name))
		return 0;
	value = tuning_get(&resp_server_of(call)->tuning, parameter);
	resp_write_bulk(pairs, name);
	if (parameter->type == TUNING_FLAG)
		resp_write_bulk_string(pairs, value != 0 ? "yes" : "no");
	else
		resp_write_bulk(
		    pairs, slice_of(digits, decimal_format(value, digits)));
	return 1;
}

enum answer
resp_run_config_get(struct resp_call *call)
{
	char value[PARAMETER_BYTES_MAX];
	const struct tuning_parameter *tuning;
	struct buffer pairs = {0};
	struct slice name;
	size_t count = 0;

	if (is_wanted(call, EVENT_CLASSES_KEY, &name) &&
	    resp_may_wait(resp_of(call)) &&
	    !event_classes_prefetch(resp_server_of(call)->tcp->front))
		return ANSWER_WAITS;
	for (size_t i = 0; i < PARAMETERS; i++) {
		if (!is_wanted(call, parameters[i].name, &name))
			continue;
		print_value(call, &parameters[i], value);
		resp_write_bulk(&pairs, name);
		resp_write_bulk_string(&pairs, value);
		count++;
	}
	for (size_t i = 0; (tuning = tuning_at(i)) != NULL; i++) {
		count += write_tuning(call, tuning, tuning->name, &pairs);
		count += write_tuning(call, tuning, tuning->old_name, &pairs);
	}
	resp_write_map(call->out, resp_protocol(call), count);
	buffer_append_slice(call->out, buffer_slice(&pairs));
	buffer_deinit(&pairs);
	return ANSWER_REPLIED;
}

static const struct parameter *
find(struct slice name)
{
	for (size_t i = 0; i < PARAMETERS; i++)
		if (resp_is_word(name, parameters[i].name))
			return &parameters[i];
	return NULL;
}

static bool
has_value(struct resp_call *call, const struct parameter *parameter,
    struct slice value)
{
	char now[PARAMETER_BYTES_MAX];

	print_value(call, parameter, now);
	/* CONFIG SET means the shared limit, which CONFIG GET may not show. */
	if (is_limit(parameter) && !resp_is_word(value, now))
		print_limit(parameter, shared_limit(call), now);
	return resp_is_word(value, now);
}

static bool
parse_tuning(
    const struct tuning_parameter *parameter, struct slice text, int64_t *out)
{
	uint64_t bytes;

	if (parameter->type == TUNING_INTEGER)
		return decimal_parse(text, out);
	if (parameter->type == TUNING_FLAG) {
		*out = resp_is_word(text, "yes");
		return *out != 0 || resp_is_word(text, "no");
	}
	if (!resp_config_parse_memory(text, &bytes))
		return false;
	*out = (int64_t)bytes;
	return true;
}

/* Returns true after it has written the error. */
static bool
refuse_tuning(struct resp_call *call, const struct tuning_parameter *parameter,
    struct slice text)
{
	static const char *const reasons[] = {
	    [TUNING_FLAG] = "must be 'yes' or 'no'",
	    [TUNING_INTEGER] = "couldn't be parsed into an integer",
	    [TUNING_MEMORY] = "must be a memory value",
	};
	int64_t value;

	if (!parse_tuning(parameter, text, &value))
		resp_write_error(call->out, SET_FAILED "argument %s",
		    parameter->name, reasons[parameter->type]);
	else if (value < parameter->min || value > parameter->max)
		resp_write_error(call->out,
		    SET_FAILED "argument must be between %" PRId64
			       " and %" PRId64 " inclusive",
		    parameter->name, parameter->min, parameter->max);
	else
		return false;
	return true;
}

/* The image kvstore:redis has options and variables, and no YAML file. */
static const char *
find_image_option(const struct parameter *parameter)
{
	if (parameter->print == print_appendfsync)
		return "KVSTORE_JOURNAL_SYNC";
	if (parameter->print == print_value_max)
		return "KVSTORE_LIMITS_VALUE_SIZE";
	return parameter->name;
}

static void
refuse_fixed(struct resp_call *call, const struct parameter *parameter)
{
	const char *option = find_image_option(parameter);

	if (parameter->place == NULL)
		resp_write_error(call->out, SET_FAILED "%s", parameter->name,
		    stored_parameters_contain(slice_of_string(parameter->name))
			? "it is stored for all nodes, so set it in a "
			  "separate command"
			: "this server knows only the value that it has");
	else if (launcher_is_present())
		resp_write_error(call->out,
		    SET_FAILED "start the container with %s%s", parameter->name,
		    option == parameter->name ? "the option --"
					      : "the variable ",
		    option);
	else
		resp_write_error(call->out,
		    SET_FAILED
		    "change it in the server's configuration file: %s",
		    parameter->name, parameter->place);
}

/* Why a parameter does not take this value; false if it does. */
static bool
refuse(struct resp_call *call, struct slice name, struct slice value)
{
	const struct parameter *parameter = find(name);
	const struct tuning_parameter *tuning = tuning_find(name);
	int64_t number;

	if (tuning != NULL)
		return refuse_tuning(call, tuning, value);
	if (parameter == NULL) {
		resp_write_error(call->out,
		    "ERR Unknown option or number of arguments for CONFIG SET "
		    "- '%.*s'",
		    TEXT_SHOWN(name, 128));
		return true;
	}
	if (has_value(call, parameter, value))
		return false;
	if (parameter->set == NULL) {
		refuse_fixed(call, parameter);
		return true;
	}
	if (decimal_parse(value, &number) && number >= parameter->least)
		return false;
	resp_write_error(call->out,
	    SET_FAILED "argument couldn't be parsed into an integer",
	    parameter->name);
	return true;
}

/* Arguments: names and values, which were checked. */
void
resp_part_configure(struct resp_server *server, const struct slice *arguments,
    uint32_t count, struct buffer *out)
{
	for (uint32_t i = 0; i + 1 < count; i += 2) {
		const struct parameter *parameter = find(arguments[i]);
		const struct tuning_parameter *tuning =
		    tuning_find(arguments[i]);
		int64_t number;

		if (tuning != NULL &&
		    parse_tuning(tuning, arguments[i + 1], &number))
			tuning_set(&server->tuning, tuning, number);
		if (parameter != NULL && parameter->set != NULL &&
		    decimal_parse(arguments[i + 1], &number))
			parameter->set(server, number);
	}
	resp_parameters_save(server);
}

static enum answer
set_parameters(struct resp_call *call)
{
	if (stored_parameters_are_set(call))
		return resp_config_store(call);
	for (uint32_t i = 2; i + 1 < call->count; i += 2)
		if (refuse(call, call->arguments[i], call->arguments[i + 1]))
			return ANSWER_REPLIED;
	return resp_server_broadcast(
	    call, resp_part_configure, &call->arguments[2], call->count - 2);
}

enum answer
resp_run_config_set(struct resp_call *call)
{
	size_t mark = buffer_size(call->out);
	enum answer answer;

	if (call->count % 2 != 0)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	answer = set_parameters(call);
	if (answer == ANSWER_QUEUED ||
	    (buffer_size(call->out) > mark &&
		buffer_slice(call->out).data[mark] == '+'))
		for (uint32_t i = 2; i < call->count; i += 2)
			admin_log_setting(call->identity, call->arguments[i]);
	return answer;
}

enum answer
resp_run_config_resetstat(struct resp_call *call)
{
	resp_figures_reset(resp_server_of(call)->figures);
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

enum answer
resp_run_config_rewrite(struct resp_call *call)
{
	if (launcher_is_present())
		return resp_refuse(call,
		    "ERR redis.conf is not rewritten: put lasting settings "
		    "there, or into the container's command");
	return resp_refuse(call,
	    "ERR the configuration file is not written by the server: put "
	    "there what is to last");
}
