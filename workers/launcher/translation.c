#include "workers/launcher/translation.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/save_rules.h"
#include "common/log/log.h"
#include "workers/launcher/options.h"

/* Longer than any setting, so that a cut value is refused. */
#define TEXT_BYTES 1024
#define PATH_VALUE_BYTES_MAX 500
#define SAVE_RULES_BYTES_MAX 800

/* The state of one translation. After a failure, further steps do nothing. */
struct translator {
	const struct directives *directives;
	struct config *config;
	struct error failure;
};

/* Such a directive has no effect, and must not hide another `loadmodule`. */
static bool
loads_built_in(const struct directive *directive)
{
	return strcmp(directive->name, "loadmodule") == 0 &&
	    directive->word_count > 0 &&
	    options_is_built_in((const char *)directive->words.data);
}

static const struct directive *
find_last(const struct directives *directives, const char *name)
{
	const struct directive *last = NULL;
	const struct directive *directive;

	TAILQ_FOREACH(directive, &directives->list, link)
		if (strcmp(directive->name, name) == 0 &&
		    !loads_built_in(directive))
			last = directive;
	return last;
}

static const char *
get_value(
    const struct translator *translator, const char *name, const char *fallback)
{
	const struct directive *directive =
	    find_last(translator->directives, name);

	return directive != NULL ? directive_value(directive) : fallback;
}

/* The option must be among the directives. */
static void
refuse_option(
    struct translator *translator, const char *name, const char *reason)
{
	if (translator->failure.code != STATUS_OK)
		return;
	/* A password may follow the sign, as in --requirepass=secret. */
	error_set(&translator->failure, STATUS_INVALID, "%s: %.*s: %s",
	    find_last(translator->directives, name)->place,
	    (int)strcspn(name, "="), name, reason);
}

static void
check_directive(
    struct translator *translator, const struct directive *directive)
{
	const struct redis_option *option = options_find(directive->name);
	const char *name = directive->name;
	bool is_list = strcmp(name, "bind") == 0 ||
	    strcmp(name, "tls-protocols") == 0 || strcmp(name, "user") == 0;

	if (option == NULL)
		refuse_option(translator, name, "unknown option");
	else if (option->kind == OPTION_REFUSED &&
	    (option->harmless_value == NULL ||
		strcasecmp(
		    directive_value(directive), option->harmless_value) != 0))
		refuse_option(translator, name, option->advice);
	else if (option->kind == OPTION_TRANSLATED && !is_list &&
	    directive->word_count != 1)
		refuse_option(translator, name, "expected exactly one value");
}

static bool
is_enabled(
    struct translator *translator, const char *name, const char *fallback)
{
	const char *value = get_value(translator, name, fallback);

	if (strcasecmp(value, "yes") != 0 && strcasecmp(value, "no") != 0)
		refuse_option(translator, name, "expected yes or no");
	return strcasecmp(value, "yes") == 0;
}

/* The limit lets any two paths be joined. */
static const char *
get_path(struct translator *translator, const char *name, const char *fallback)
{
	const char *value = get_value(translator, name, fallback);

	if (strlen(value) > PATH_VALUE_BYTES_MAX)
		refuse_option(translator, name, "the path is too long");
	return value;
}

/* Errors name the option `name`, from which the value was derived. */
static void
set_setting(struct translator *translator, enum config_key key,
    const char *value, const char *name)
{
	struct error err;

	if (config_set(translator->config, key, value, CONFIG_FROM_FILE,
		"as a setting", &err) != STATUS_OK)
		refuse_option(translator, name, err.text);
}

static void
copy_option(struct translator *translator, const char *name,
    enum config_key key, const char *unit)
{
	const char *value = get_value(translator, name, "");
	char text[TEXT_BYTES];

	snprintf(text, sizeof(text), "%s%s", value, unit);
	if (value[0] != '\0')
		set_setting(translator, key, text, name);
}

/* In Redis 1mb is 2^20 bytes, and 1m is a million. */
static void
translate_maxmemory(struct translator *translator)
{
	const char *value = get_value(translator, "maxmemory", NULL);
	char text[VALUE_TEXT_BYTES_MAX];
	size_t digits;

	if (value == NULL)
		return;
	digits = strspn(value, "0123456789");
	if (strlen(value) == digits + 2 && digits < sizeof(text) - 4 &&
	    strcasecmp(value + digits + 1, "b") == 0) {
		snprintf(text, sizeof(text), "%.*siB", (int)digits + 1, value);
		value = text;
	}
	set_setting(translator, CONFIG_MAXMEMORY, value, "maxmemory");
}

static void
translate_log_level(struct translator *translator)
{
	static const char *const levels[][2] = {{"debug", "debug"},
	    {"verbose", "info"}, {"notice", "info"}, {"warning", "warn"},
	    {"nothing", "error"}};
	const char *value = get_value(translator, "loglevel", NULL);

	if (value == NULL)
		return;
	for (size_t i = 0; i < sizeof(levels) / sizeof(levels[0]); i++)
		if (strcasecmp(value, levels[i][0]) == 0)
			value = levels[i][1];
	set_setting(translator, CONFIG_LOG_LEVEL, value, "loglevel");
}

/*
 * Connecting needs only the permission to write, so 755 admits the same clients
 * as 700. Redis's default, 0, leaves the mode to the umask, which gives 755.
 */
static void
translate_socket_mode(struct translator *translator)
{
	const char *value = get_value(translator, "unixsocketperm", "0");
	char *end;
	unsigned long mode = strtoul(value, &end, 8);

	if (*end != '\0' || mode > 0777)
		refuse_option(translator, "unixsocketperm",
		    "expected an octal mode, such as 770");
	set_setting(translator, CONFIG_TCP_SOCKET_MODE,
	    (mode & S_IWGRP) == 0       ? "700"
		: (mode & S_IWOTH) == 0 ? "770"
					: "777",
	    "unixsocketperm");
}

static uint64_t
get_port(struct translator *translator, const char *name, const char *fallback)
{
	struct error ignored;
	uint64_t port;

	if (value_parse_count(get_value(translator, name, fallback), &port,
		&ignored) == STATUS_OK &&
	    port <= UINT16_MAX)
		return port;
	refuse_option(translator, name, "expected a number from 0 to 65535");
	return 0;
}

/* A port has one host here: all interfaces, both loopbacks, or one address. */
static void
translate_bind(struct translator *translator, char host[ADDRESS_HOST_BYTES_MAX])
{
	struct slice rest = slice_of_string(get_value(translator, "bind", "*"));
	struct slice address = SLICE_EMPTY;
	bool is_loopback = true;
	size_t count = 0;

	host[0] = '\0';
	for (; rest.size > 0; count++) {
		(void)text_cut(&rest, ' ', &address);
		(void)text_take(&address, "-");
		if (slice_is_word(address, "*") ||
		    slice_is_word(address, "0.0.0.0") ||
		    slice_is_word(address, "::") ||
		    slice_is_word(address, "::*"))
			return;
		is_loopback &= slice_is_word(address, "127.0.0.1") ||
		    slice_is_word(address, "::1") ||
		    slice_is_word(address, "localhost");
	}
	if (is_loopback)
		address = slice_of_string("localhost");
	else if (count > 1 || address.size == 0)
		refuse_option(translator, "bind",
		    "a port has only one address here; name one, or 0.0.0.0 "
		    "for all");
	snprintf(host, ADDRESS_HOST_BYTES_MAX,
	    memchr(address.data, ':', address.size) != NULL ? "[%.*s]" : "%.*s",
	    (int)address.size, (const char *)address.data);
}

static void
translate_tls(struct translator *translator, bool has_plain_port)
{
	const char *clients = get_value(translator, "tls-auth-clients", "yes");

	if (has_plain_port)
		refuse_option(translator, "tls-port",
		    "one port serves both TLS and plain clients; add 'port 0' "
		    "to require TLS, or set KVSTORE_TLS_CERTIFICATE and "
		    "KVSTORE_TLS_KEY instead to allow both");
	if (strcasecmp(clients, "no") != 0 &&
	    strcasecmp(clients, "optional") != 0)
		refuse_option(translator, "tls-port",
		    "client certificates cannot be required; add "
		    "'tls-auth-clients no' and a password, and "
		    "KVSTORE_TLS_AUTHORITY to let certificates log in as "
		    "users");
	if (strcasestr(get_value(translator, "tls-protocols", "TLSv1.2"),
		"TLSv1.2") == NULL)
		refuse_option(translator, "tls-protocols",
		    "TLS 1.2 and 1.3 are always accepted");
	copy_option(
	    translator, "tls-cert-file", CONFIG_PORT_TLS_CERTIFICATE, "");
	copy_option(translator, "tls-key-file", CONFIG_PORT_TLS_KEY, "");
	set_setting(translator, CONFIG_PORT_TLS_REQUIRED, "yes", "tls-port");
}

/* The HTTP and metrics ports are not reachable from more hosts than Redis's. */
static void
translate_addresses(struct translator *translator)
{
	static const enum config_key keys[] = {
	    CONFIG_TCP_ADDR, CONFIG_HTTP_ADDR, CONFIG_METRICS_ADDR};
	uint64_t port = get_port(translator, "port", "6379");
	uint64_t tls_port = get_port(translator, "tls-port", "0");
	char host[ADDRESS_HOST_BYTES_MAX];
	char text[ADDRESS_HOST_BYTES_MAX + VALUE_TEXT_BYTES_MAX];

	translate_bind(translator, host);
	if (tls_port != 0) {
		translate_tls(translator, port != 0);
		port = tls_port;
	}
	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
		uint64_t own = i == 0
		    ? port
		    : config_address(translator->config, keys[i]).port;

		snprintf(text, sizeof(text), "%s:%" PRIu64, host, own);
		set_setting(translator, keys[i],
		    port == 0 || (i > 0 && own == port) ? "off" : text, "bind");
	}
}

/* Rules add up, and an empty or malformed line removes the earlier ones. */
static void
join_save_rules(const struct directives *directives, char out[TEXT_BYTES])
{
	const struct directive *directive;
	size_t size = 0;

	TAILQ_FOREACH(directive, &directives->list, link) {
		const char *rules = directive_value(directive);

		if (strcmp(directive->name, "save") != 0)
			continue;
		if (!save_rules_are_valid(slice_of_string(rules)))
			size = 0;
		else if (size + strlen(rules) < SAVE_RULES_BYTES_MAX)
			size += (size_t)snprintf(out + size, TEXT_BYTES - size,
			    "%s%s", size > 0 ? " " : "", rules);
	}
	out[size] = '\0';
}

static enum saving
translate_save_rules(struct translator *translator)
{
	char rules[TEXT_BYTES];

	if (find_last(translator->directives, "save") == NULL)
		return SAVING_BY_DEFAULT;
	join_save_rules(translator->directives, rules);
	if (rules[0] == '\0')
		return SAVING_DISABLED;
	set_setting(translator, CONFIG_RDB_RULES, rules, "save");
	return SAVING_BY_RULES;
}

enum status
translation_init(struct translation *translation,
    const struct directives *directives, struct error *err)
{
	struct translator translator = {
	    .directives = directives, .config = &translation->config};
	const struct directive *directive;

	TAILQ_FOREACH(directive, &directives->list, link)
		if (find_last(directives, directive->name) == directive)
			check_directive(&translator, directive);
	*translation = (struct translation){
	    .directory = get_path(&translator, "dir", "."),
	    .password = get_value(&translator, "requirepass", ""),
	    .keyspace_events =
		get_value(&translator, "notify-keyspace-events", NULL),
	    .rdb_name = get_path(&translator, "dbfilename", "dump.rdb"),
	    .aof_name =
		get_path(&translator, "appendfilename", "appendonly.aof"),
	    .aof_directory_name =
		get_path(&translator, "appenddirname", "appendonlydir"),
	    .acl_file = get_path(&translator, "aclfile", ""),
	    .pid_file = get_path(&translator, "pidfile", ""),
	    .log_file = get_path(&translator, "logfile", ""),
	    .is_daemon = is_enabled(&translator, "daemonize", "no"),
	    .prefers_aof = is_enabled(&translator, "appendonly", "no"),
	    .is_protected = is_enabled(&translator, "protected-mode", "yes"),
	    .grants_channels =
		strcasecmp(get_value(&translator, "acl-pubsub-default", ""),
		    "allchannels") == 0,
	};
	if (translation->acl_file[0] != '\0' &&
	    find_last(directives, "user") != NULL)
		refuse_option(&translator, "user",
		    "as in Redis, declare users either here or in the aclfile");
	config_init(&translation->config);
	translate_addresses(&translator);
	translate_maxmemory(&translator);
	translate_log_level(&translator);
	copy_option(
	    &translator, "maxmemory-policy", CONFIG_MAXMEMORY_POLICY, "");
	copy_option(&translator, "databases", CONFIG_DATABASES, "");
	copy_option(&translator, "maxclients", CONFIG_CONNECTIONS_MAX, "");
	copy_option(&translator, "timeout", CONFIG_TCP_IDLE_TIMEOUT, "s");
	copy_option(&translator, "unixsocket", CONFIG_TCP_SOCKET, "");
	translate_socket_mode(&translator);
	translation->saving = translate_save_rules(&translator);
	return error_copy(err, &translator.failure);
}

bool
translation_disables_import(const struct translation *translation)
{
	return strcmp(translation->import_choice, "no") == 0;
}

void
translation_deinit(struct translation *translation)
{
	config_deinit(&translation->config);
}

void
translation_log_ignored(
    const struct translation *translation, const struct directives *directives)
{
	const struct directive *directive;
	char rules[TEXT_BYTES];

	join_save_rules(directives, rules);
	TAILQ_FOREACH(directive, &directives->list, link) {
		const struct redis_option *option =
		    options_find(directive->name);

		if ((rules[0] != '\0' &&
			strcmp(directive->name, "save") == 0) ||
		    (translation->is_daemon &&
			strcmp(directive->name, "logfile") == 0))
			continue;
		if (option->kind == OPTION_IGNORED &&
		    find_last(directives, directive->name) == directive)
			log_event(LOG_INFO, "option_ignored",
			    "option=%s from=\"%s\" text=\"%s\"",
			    directive->name, directive->place, option->advice);
	}
}
