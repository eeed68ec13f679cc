#include "supervisor/node/changes.h"

#include "common/log/log.h"
#include "config/cluster.h"
#include "config/config.h"
#include "config/validation.h"
#include "supervisor/node/answer.h"
#include "supervisor/workers/programs.h"

/* The resources for these settings are created only once. */
static const enum config_key fixed[] = {CONFIG_DATA_DIR, CONFIG_RUNTIME_DIR,
    CONFIG_NODE_ID, CONFIG_HTTP_ADDR, CONFIG_HTTP_WORKERS, CONFIG_TCP_ADDR,
    CONFIG_TCP_CLUSTER_ADDR, CONFIG_TCP_SENTINEL_ADDR, CONFIG_TCP_SOCKET,
    CONFIG_TCP_SOCKET_MODE, CONFIG_TCP_WORKERS, CONFIG_SCRIPT_WORKERS,
    CONFIG_METRICS_ADDR, CONFIG_ARCHIVE, CONFIG_RDB_FILE, CONFIG_MEMORY_LIMIT,
    CONFIG_SHARDS_ENABLED};

static bool
is_fixed(
    const struct config *now, const struct config *next, enum config_key key)
{
	for (size_t i = 0; i < sizeof(fixed) / sizeof(fixed[0]); i++)
		if (fixed[i] == key)
			return true;
	/* Whether there is a replicator at all. */
	return (key == CONFIG_REPLICATION_ADDR || key == CONFIG_PEERS) &&
	    cluster_is_wanted(now) != cluster_is_wanted(next);
}

enum status
changes_keep_fixed(const struct config *now, struct config *next,
    bool waits[CONFIG_KEY_COUNT], struct error *err)
{
	for (int i = 0; i < CONFIG_KEY_COUNT; i++)
		waits[i] = is_fixed(now, next, (enum config_key)i) &&
		    !config_is_same(now, next, (enum config_key)i);
	for (int i = 0; i < CONFIG_KEY_COUNT; i++)
		if (waits[i])
			config_copy(next, now, (enum config_key)i);
	if (config_check(next, err) == STATUS_OK)
		return STATUS_OK;
	return error_wrap(
	    err, "combined with the settings that change only on restart");
}

void
changes_list_waiting(
    const struct unapplied *unapplied, const char *name, struct buffer *out)
{
	answer_list_begin(out, name);
	if (unapplied->server_waits)
		answer_list_add(out, PROGRAM_SERVER);
	for (int i = 0; i < CONFIG_KEY_COUNT; i++)
		if (unapplied->waits[i])
			answer_list_add(
			    out, schema_key((enum config_key)i)->path);
	buffer_append_byte(out, ']');
}

static bool
is_changed(const struct config *now, const struct config *next,
    enum config_key key, bool has_new_password)
{
	return !config_is_same(now, next, key) ||
	    (key == CONFIG_PASSWORD_FILE && has_new_password);
}

void
changes_list(const struct config *now, const struct config *next,
    const struct unapplied *unapplied, bool has_new_password,
    struct buffer *out)
{
	changes_list_waiting(unapplied, "wait", out);
	answer_list_begin(out, "changed");
	for (int i = 0; i < CONFIG_KEY_COUNT; i++)
		if (is_changed(now, next, (enum config_key)i, has_new_password))
			answer_list_add(
			    out, schema_key((enum config_key)i)->path);
	buffer_append_byte(out, ']');
}

void
changes_log_settings(
    const struct config *now, const struct config *next, bool has_new_password)
{
	for (enum config_key key = 0; key < CONFIG_KEY_COUNT; key++)
		if (is_changed(now, next, key, has_new_password))
			log_event(LOG_INFO, "setting_change",
			    "setting=\"%s\" by=reload", schema_key(key)->path);
}

void
changes_log(const struct unapplied *unapplied)
{
	log_event(LOG_INFO, "reloaded", "text=\"the changes are in effect\"");
	for (int i = 0; i < CONFIG_KEY_COUNT; i++)
		if (unapplied->waits[i])
			log_event(LOG_WARN, "restart_pending",
			    "setting=%s text=\"this change takes effect when "
			    "the server restarts\"",
			    schema_key((enum config_key)i)->path);
}
