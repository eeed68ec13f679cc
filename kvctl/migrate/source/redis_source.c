#include "kvctl/migrate/source/redis_source.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/text.h"
#include "kvctl/migrate/target/node_link.h"
#include "common/client/redis/redis_address.h"
#include "common/client/redis/redis_client.h"
#include "kvctl/migrate/source/redis_connect.h"

#define ANSWER_MS 10000
#define LINE_BYTES_MAX 120
/*
 * While the source refuses writes, its min-replicas-to-write is REFUSING plus
 * the previous value, plus REFUSING again if min-replicas-max-lag was 0.
 */
#define REFUSING UINT64_C(1000000)
/* Redis before 5.0 knows the older word, and later ones still do. */
#define MIN_REPLICAS "min-slaves-to-write"
#define MAX_LAG "min-slaves-max-lag"

/* The two settings by which a source refuses writes. */
struct write_settings {
	uint64_t min_replicas; /* the source's own value */
	bool is_lag_zero; /* its own value, too; 0 turns the check off */
	bool is_refusing;
};

void
redis_source_deinit(struct redis_source *source)
{
	redis_client_close(source->client);
	source->client = NULL;
	source->reply = NULL;
}

enum status
redis_source_call(
    struct redis_source *source, struct error *err, const char *format, ...)
{
	char line[LINE_BYTES_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(line, sizeof(line), format, arguments);
	va_end(arguments);
	for (;;) {
		bool is_new = source->client == NULL;

		source->reply = NULL;
		if (is_new &&
		    (source->node != NULL
			    ? node_link_open(source->node, &source->client, err)
			    : redis_connect(source->address, ANSWER_MS,
				  &source->client, err)) != STATUS_OK)
			return err->code;
		redis_client_send_line(source->client, "%s", line);
		if (redis_client_receive(source->client, &source->reply, err) ==
		    STATUS_OK)
			break;
		redis_source_deinit(source);
		if (is_new)
			return err->code;
	}
	if (source->reply->type != REDIS_REPLY_ERROR)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID, "%s refuses %s: %.*s",
	    source->node != NULL ? source->node->endpoint
				 : source->address->endpoint,
	    line, (int)source->reply->text.size,
	    (const char *)source->reply->text.data);
}

static bool
contains(struct slice text, const char *part)
{
	return text.size > 0 &&
	    memmem(text.data, text.size, part, strlen(part)) != NULL;
}

static enum status
read_setting(struct redis_source *source, const char *name, uint64_t *out,
    struct error *err)
{
	if (redis_source_call(source, err, "CONFIG GET %s", name) != STATUS_OK)
		return err->code;
	if (source->reply->span != 3 || source->reply[2].text.size == 0)
		return error_set(err, STATUS_INVALID, "%s has no setting %s",
		    source->address->endpoint, name);
	*out = strtoull((const char *)source->reply[2].text.data, NULL, 10);
	return STATUS_OK;
}

static enum status
read_write_settings(
    struct redis_source *source, struct write_settings *out, struct error *err)
{
	uint64_t replicas = 0;
	uint64_t lag_s = 0;

	*out = (struct write_settings){0};
	if (read_setting(source, MIN_REPLICAS, &replicas, err) != STATUS_OK ||
	    read_setting(source, MAX_LAG, &lag_s, err) != STATUS_OK)
		return err->code;
	out->is_refusing = replicas >= REFUSING;
	out->min_replicas = replicas % REFUSING;
	out->is_lag_zero = lag_s == 0 || replicas / REFUSING == 2;
	return STATUS_OK;
}

static void
parse_replication(struct slice info, struct source_replication *out)
{
	/* Before Redis 4.0 the run id is the replication id. */
	const char *id = redis_info_find(info, "master_replid").size > 0
	    ? "master_replid"
	    : "run_id";

	*out = (struct source_replication){
	    .offset = redis_info_number(info, "master_repl_offset"),
	    .is_loading = redis_info_is(info, "loading", "1"),
	    .is_replica = redis_info_is(info, "role", "slave"),
	    .is_failing_over = contains(
		redis_info_find(info, "master_failover_state"), "waiting"),
	    .is_shutting_down =
		redis_info_find(info, "shutdown_in_milliseconds").size > 0,
	};
	if (redis_info_find(info, "master_repl_offset").size > 0)
		text_copy(out->id, sizeof(out->id), redis_info_find(info, id));
	text_copy(out->previous_id, sizeof(out->previous_id),
	    redis_info_find(info, "master_replid2"));
	/* "slave0:ip=10.0.0.2,port=6379,..."; an import announces no port. */
	while (info.size > 0) {
		struct slice line;

		(void)text_cut_line(&info, &line);
		out->replica_count += text_take(&line, "slave") &&
		    contains(line, ",port=") && !contains(line, ",port=0,");
	}
}

static void
parse_version(struct slice info, struct source_facts *out)
{
	bool is_valkey = redis_info_find(info, "valkey_version").size > 0;
	unsigned minor = 0;

	out->product = is_valkey ? "Valkey" : "Redis";
	text_copy(out->version, sizeof(out->version),
	    redis_info_find(
		info, is_valkey ? "valkey_version" : "redis_version"));
	(void)sscanf(out->version, "%4u.%4u", &out->major, &minor);
	out->expires_fields = is_valkey
	    ? out->major >= 9
	    : out->major > 7 || (out->major == 7 && minor >= 4);
}

static void
parse_facts(struct slice info, struct source_facts *out)
{
	*out = (struct source_facts){
	    .used_bytes = redis_info_number(info, "used_memory"),
	    .used_bytes_max = redis_info_number(info, "maxmemory"),
	    .evicts = !redis_info_is(info, "maxmemory_policy", "noeviction"),
	    .backlog_bytes = redis_info_number(info, "repl_backlog_size"),
	    .has_backlog = redis_info_is(info, "repl_backlog_active", "1"),
	    .bytes_per_s =
		1024 * redis_info_number(info, "instantaneous_input_kbps"),
	    .is_in_cluster = redis_info_is(info, "cluster_enabled", "1"),
	    /* INFO has this line only while the check is on. */
	    .needs_replicas =
		redis_info_find(info, "min_slaves_good_slaves").size > 0,
	};
	text_copy(out->eviction_policy, sizeof(out->eviction_policy),
	    redis_info_find(info, "maxmemory_policy"));
	parse_version(info, out);
	parse_replication(info, &out->replication);
	redis_info_databases(info, &out->databases);
}

enum status
redis_source_survey(
    struct redis_source *source, struct source_facts *out, struct error *err)
{
	struct write_settings settings;

	if (redis_source_call(source, err, "INFO") != STATUS_OK ||
	    redis_info_refuse_sentinel(source->reply->text, err) != STATUS_OK)
		return err->code;
	parse_facts(source->reply->text, out);
	/* Where CONFIG is not allowed, no import has changed a setting. */
	if (read_write_settings(source, &settings, err) != STATUS_OK &&
	    err->code != STATUS_INVALID)
		return err->code;
	out->refuses_writes = settings.is_refusing;
	if (settings.is_refusing)
		out->needs_replicas =
		    settings.min_replicas > 0 && !settings.is_lag_zero;
	snprintf(out->undo, sizeof(out->undo),
	    "%sCONFIG SET min-replicas-to-write %" PRIu64,
	    settings.is_lag_zero ? "CONFIG SET min-replicas-max-lag 0, then "
				 : "",
	    settings.min_replicas);
	return STATUS_OK;
}

enum status
redis_source_replication(struct redis_source *source,
    struct source_replication *out, struct error *err)
{
	if (redis_source_call(source, err, "INFO") != STATUS_OK)
		return err->code;
	parse_replication(source->reply->text, out);
	return STATUS_OK;
}

/* Each Sentinel subscribes to one channel, on a connection that it names. */
enum status
redis_source_has_sentinel(
    struct redis_source *source, bool *out, struct error *err)
{
	if (redis_source_call(
		source, err, "PUBSUB NUMSUB __sentinel__:hello") == STATUS_OK &&
	    source->reply->span == 3) {
		*out = source->reply[2].integer > 0;
		return STATUS_OK;
	}
	if (redis_source_call(source, err, "CLIENT LIST") != STATUS_OK &&
	    source->reply == NULL)
		return err->code;
	*out = contains(source->reply->text, " name=sentinel-");
	return STATUS_OK;
}

enum status
redis_source_cluster_nodes(
    struct redis_source *source, struct slice *out, struct error *err)
{
	if (redis_source_call(source, err, "CLUSTER NODES") == STATUS_OK) {
		*out = source->reply->text;
		return STATUS_OK;
	}
	if (source->reply == NULL)
		return err->code;
	(void)!redis_server_refuse(source->reply->text, err);
	return error_wrap(
	    err, "the import of a Redis Cluster needs CLUSTER NODES");
}

enum status
redis_source_allows(
    struct redis_source *source, const char *line, bool *out, struct error *err)
{
	if (redis_source_call(source, err, "%s", line) != STATUS_OK &&
	    source->reply == NULL)
		return err->code;
	*out = !redis_client_has_error(source->client, "NOPERM") &&
	    !redis_client_has_error(source->client, "ERR unknown command");
	return STATUS_OK;
}

/*
 * The record in MIN_REPLICAS is written first and removed last, so that an
 * interruption between two commands loses nothing.
 */
enum status
redis_source_refuse_writes(struct redis_source *source, struct error *err)
{
	struct write_settings own;

	if (read_write_settings(source, &own, err) != STATUS_OK ||
	    redis_source_call(source, err,
		"CONFIG SET " MIN_REPLICAS " %" PRIu64,
		REFUSING * (own.is_lag_zero ? 2 : 1) + own.min_replicas) !=
		STATUS_OK)
		return err->code;
	return own.is_lag_zero
	    ? redis_source_call(source, err, "CONFIG SET " MAX_LAG " 10")
	    : STATUS_OK;
}

enum status
redis_source_allow_writes(struct redis_source *source, struct error *err)
{
	struct write_settings own;

	if (read_write_settings(source, &own, err) != STATUS_OK)
		return err->code;
	if (!own.is_refusing)
		return STATUS_OK;
	if (own.is_lag_zero &&
	    redis_source_call(source, err, "CONFIG SET " MAX_LAG " 0") !=
		STATUS_OK)
		return err->code;
	return redis_source_call(source, err,
	    "CONFIG SET " MIN_REPLICAS " %" PRIu64, own.min_replicas);
}

enum status
redis_source_delete(struct redis_source *source, unsigned database,
    struct slice key, struct error *err)
{
	if (redis_source_call(source, err, "SELECT %u", database) != STATUS_OK)
		return err->code;
	/* Not retried, because a new connection has database 0 selected. */
	redis_client_send_on(source->client, key, "DEL @");
	return redis_server_expect(source->client, 1, err);
}
