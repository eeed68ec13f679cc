#include "config/validation.h"

#include <string.h>

#include "common/base/text.h"
#include "common/codec/placeholder.h"
#include "common/codec/secret_line.h"
#include "common/codec/save_rules.h"
#include "config/announce.h"
#include "config/cluster.h"
#include "config/config.h"
#include "config/memory_plan.h"
#include "config/place.h"
#include "config/size_limits.h"

/* True if both cannot be listened on at once. */
static bool
addresses_collide(const struct address *a, const struct address *b)
{
	if (a->is_off || b->is_off || a->port == 0 || a->port != b->port)
		return false;
	return a->host[0] == '\0' || b->host[0] == '\0' ||
	    strcmp(a->host, b->host) == 0;
}

/* Checks a port that the workers of tcp.addr serve beside their own. */
static enum status
check_extra_port(
    const struct config *config, enum config_key key, struct error *err)
{
	if (!config_address(config, CONFIG_TCP_ADDR).is_off ||
	    config_address(config, key).is_off)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "%s requires tcp.addr, whose workers serve both, but tcp.addr is "
	    "off",
	    schema_key(key)->path);
}

/* Sentinel's events and INFO separate their fields with these characters. */
static enum status
check_master_name(const struct config *config, struct error *err)
{
	const char *name = config_text(config, CONFIG_TCP_SENTINEL_MASTER);

	if (strpbrk(name, " \t,=") == NULL)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "tcp.sentinel_master: \"%.60s\" contains a blank, a comma or an "
	    "equals sign; use a name like mymaster",
	    name);
}

static enum status
check_announce(const struct config *config, struct error *err)
{
	char name[CONFIG_NAME_BYTES_MAX];
	struct announce announce;

	if (announce_parse(config_text(config, CONFIG_TCP_SENTINEL_ANNOUNCE),
		&announce, err) == STATUS_OK)
		return STATUS_OK;
	config_name(config, CONFIG_TCP_SENTINEL_ANNOUNCE, name);
	return place_prepend(err, name);
}

static enum status
check_addresses(const struct config *config, struct error *err)
{
	static const enum config_key keys[] = {CONFIG_HTTP_ADDR,
	    CONFIG_TCP_ADDR, CONFIG_TCP_CLUSTER_ADDR, CONFIG_TCP_SENTINEL_ADDR,
	    CONFIG_METRICS_ADDR, CONFIG_REPLICATION_ADDR};
	size_t count = cluster_is_wanted(config) ? 6 : 5;

	if (check_extra_port(config, CONFIG_TCP_CLUSTER_ADDR, err) !=
		STATUS_OK ||
	    check_extra_port(config, CONFIG_TCP_SENTINEL_ADDR, err) !=
		STATUS_OK ||
	    check_master_name(config, err) != STATUS_OK ||
	    check_announce(config, err) != STATUS_OK)
		return err->code;
	for (size_t i = 1; i < count; i++) {
		struct address mine = config_address(config, keys[i]);

		for (size_t j = 0; j < i; j++) {
			char one[CONFIG_NAME_BYTES_MAX];
			char two[CONFIG_NAME_BYTES_MAX];
			struct address other = config_address(config, keys[j]);

			if (!addresses_collide(&mine, &other))
				continue;
			config_name(config, keys[i], one);
			config_name(config, keys[j], two);
			return error_set(err, STATUS_INVALID,
			    "%s: port %u is also used by %s; give each its own",
			    one, mine.port, two);
		}
	}
	return STATUS_OK;
}

static enum status
check_socket(const struct config *config, struct error *err)
{
	const char *path = config_text(config, CONFIG_TCP_SOCKET);
	char name[CONFIG_NAME_BYTES_MAX];

	if (path[0] == '/' || strcmp(path, "off") == 0)
		return STATUS_OK;
	config_name(config, CONFIG_TCP_SOCKET, name);
	return error_set(err, STATUS_INVALID,
	    "%s: \"%.60s\" is not an absolute path; use one like "
	    "/run/kvstore-clients/kvstore.sock, or off",
	    name, path);
}

static enum status
check_order(const struct config *config, enum config_key lesser,
    enum config_key greater, struct error *err)
{
	char name[CONFIG_NAME_BYTES_MAX];

	if (config_number(config, lesser) <= config_number(config, greater))
		return STATUS_OK;
	config_name(config, lesser, name);
	return error_set(err, STATUS_INVALID,
	    "%s: %s is more than %s, which is %s", name,
	    config_text(config, lesser), schema_key(greater)->path,
	    config_text(config, greater));
}

/* Certificate and key, or neither. */
static enum status
check_tls(const struct config *config, struct error *err)
{
	bool has_certificate =
	    !config_is(config, CONFIG_PORT_TLS_CERTIFICATE, "none");
	bool has_key = !config_is(config, CONFIG_PORT_TLS_KEY, "none");

	if (has_certificate != has_key)
		return error_set(err, STATUS_INVALID,
		    "%s is missing; TLS needs the certificate and its key",
		    has_key ? "tls.certificate" : "tls.key");
	if (!has_certificate &&
	    config_is(config, CONFIG_PORT_TLS_REQUIRED, "yes"))
		return error_set(err, STATUS_INVALID,
		    "tls.required: clients cannot use TLS without "
		    "tls.certificate and tls.key");
	return STATUS_OK;
}

static enum status
check_size_limits(const struct config *config, struct error *err)
{
	struct buffer list = {0};
	enum status status = config_list_size_limits(config, &list, err);

	buffer_deinit(&list);
	return status;
}

static enum status
check_rdb_file(const struct config *config, struct error *err)
{
	const char *path = config_text(config, CONFIG_RDB_FILE);
	const char *rules = config_text(config, CONFIG_RDB_RULES);

	if (!config_is(config, CONFIG_RDB_RULES, "none") &&
	    !save_rules_are_valid(slice_of_string(rules)))
		return error_set(err, STATUS_INVALID,
		    "backup.rdb_rules: expected pairs of seconds and changes, "
		    "such as \"3600 1 300 100\", not \"%.100s\"",
		    rules);
	if (config_is(config, CONFIG_RDB_FILE, "none"))
		return STATUS_OK;
	if (path[0] != '/' || path[strlen(path) - 1] == '/')
		return error_set(err, STATUS_INVALID,
		    "backup.rdb_file: expected the absolute path of a file, "
		    "not \"%.100s\"",
		    path);
	if (cluster_is_wanted(config))
		return error_set(err, STATUS_INVALID,
		    "backup.rdb_file is for a standalone node; in a cluster, "
		    "use kvctl export or kvctl backup");
	return STATUS_OK;
}

static enum status
check_shards(const struct config *config, struct error *err)
{
	char name[CONFIG_NAME_BYTES_MAX];
	struct announce announce;

	if (announce_parse_shard(config_text(config, CONFIG_SHARDS_ANNOUNCE),
		&announce, err) != STATUS_OK) {
		config_name(config, CONFIG_SHARDS_ANNOUNCE, name);
		return place_prepend(err, name);
	}
	if (!config_is(config, CONFIG_SHARDS_PASSWORD, "none") &&
	    !config_is(config, CONFIG_SHARDS_PASSWORD_FILE, "none"))
		return error_set(err, STATUS_INVALID,
		    "shards.password and shards.password_file are both set; "
		    "remove one");
	if (config_is(config, CONFIG_SHARDS_ENABLED, "yes") &&
	    config_address(config, CONFIG_TCP_ADDR).is_off)
		return error_set(err, STATUS_INVALID,
		    "shards.enabled requires tcp.addr, to which the other "
		    "shards connect, but tcp.addr is off");
	return STATUS_OK;
}

static enum status
check_password(
    const struct config *config, enum config_key key, struct error *err)
{
	struct slice password = slice_of_string(config_text(config, key));
	char name[CONFIG_NAME_BYTES_MAX];

	if (secret_line_trim(password).size == 0)
		(void)error_set(err, STATUS_INVALID, "the password is blank");
	else if (placeholder_check_password(password, err) == STATUS_OK)
		return STATUS_OK;
	config_name(config, key, name);
	return place_prepend(err, name);
}

enum status
config_check(const struct config *config, struct error *err)
{
	if (config_is(config, CONFIG_METRICS_ACCESS, "token") &&
	    config_is(config, CONFIG_METRICS_TOKEN_FILE, "none"))
		return error_set(err, STATUS_INVALID,
		    "metrics.token_file is missing, which metrics.access: "
		    "token "
		    "needs");
	if (!config_is(config, CONFIG_PASSWORD, "none") &&
	    !config_is(config, CONFIG_PASSWORD_FILE, "none"))
		return error_set(err, STATUS_INVALID,
		    "auth.password and auth.password_file are both set "
		    "(KVSTORE_PASSWORD, KVSTORE_PASSWORD_FILE); remove one");
	if (check_password(config, CONFIG_PASSWORD, err) != STATUS_OK ||
	    check_password(config, CONFIG_SHARDS_PASSWORD, err) != STATUS_OK ||
	    cluster_check(config, err) != STATUS_OK ||
	    check_tls(config, err) != STATUS_OK ||
	    check_addresses(config, err) != STATUS_OK ||
	    check_socket(config, err) != STATUS_OK ||
	    check_rdb_file(config, err) != STATUS_OK ||
	    check_shards(config, err) != STATUS_OK ||
	    memory_plan_check(config, err) != STATUS_OK ||
	    check_size_limits(config, err) != STATUS_OK ||
	    check_order(config, CONFIG_RESTART_DELAY, CONFIG_RESTART_DELAY_MAX,
		err) != STATUS_OK ||
	    check_order(config, CONFIG_VALUE_SIZE_MAX, CONFIG_BATCH_SIZE_MAX,
		err) != STATUS_OK)
		return err->code;
	return STATUS_OK;
}
