#include "supervisor/plan/plan.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/version.h"
#include "common/store/store_layout.h"
#include "common/worker/control_message.h"
#include "common/worker/settings.h"
#include "config/cluster.h"
#include "config/config.h"
#include "config/peers.h"
#include "config/quorum_refusal.h"
#include "config/size_limits.h"
#include "supervisor/plan/plan_private.h"

/* Of a port. More than these make each other wake for fewer requests. */
#define WORKERS_PER_PROCESSOR 2

static bool
is(const struct draft *draft, enum config_key key, const char *word)
{
	return config_is(draft->config, key, word);
}

static void
add_fd(struct draft *draft, const char *key, enum plan_fd_kind kind,
    unsigned which)
{
	CHECK(draft->worker->fd_count < PLAN_FDS_MAX);
	settings_add(draft->settings, key, "%zu",
	    CONTROL_FD + 1 + draft->worker->fd_count);
	draft->worker->fds[draft->worker->fd_count++] =
	    (struct plan_fd){kind, which};
}

static void
add_u64(struct draft *draft, const char *key, uint64_t number)
{
	settings_add(draft->settings, key, "%" PRIu64, number);
}

static void
add_number(struct draft *draft, const char *key, enum config_key from)
{
	add_u64(draft, key, config_number(draft->config, from));
}

static void
add_text(struct draft *draft, const char *key, enum config_key from)
{
	settings_add(
	    draft->settings, key, "%s", config_text(draft->config, from));
}

/* A text that may be "none" is empty then. */
static void
add_optional(struct draft *draft, const char *key, enum config_key from)
{
	settings_add(draft->settings, key, "%s",
	    is(draft, from, "none") ? "" : config_text(draft->config, from));
}

/* `key` is kept. */
static void
list_file(struct draft *draft, const char *key, enum config_key from)
{
	struct worker_plan *worker = draft->worker;

	if (is(draft, from, "none"))
		return;
	CHECK(worker->file_count < FILE_REPORT_FILES_MAX);
	worker->files[worker->file_count++] = (struct plan_file){key, from};
}

/* The path of a file; of a copy where the worker's user may not read it. */
static void
add_file(struct draft *draft, const char *key, enum config_key from)
{
	char name[64];

	list_file(draft, key, from);
	if (draft->facts->copied_ns[from] == 0) {
		add_optional(draft, key, from);
		return;
	}
	settings_add(draft->settings, key, "/proc/self/fd/%zu",
	    CONTROL_FD + 1 + draft->worker->fd_count);
	snprintf(name, sizeof(name), "%s_fd", key);
	add_fd(draft, name, PLAN_FD_FILE, from);
	/* Only so that another one makes a difference. */
	snprintf(name, sizeof(name), "%s_ns", key);
	settings_add(
	    draft->settings, name, "%" PRIu64, draft->facts->copied_ns[from]);
}

/* A number that is 0 where there is no limit. */
static void
add_limit(struct draft *draft, const char *key, enum config_key from)
{
	if (config_number(draft->config, from) > 0)
		add_number(draft, key, from);
}

static void
add_limits(struct draft *draft)
{
	add_limit(draft, "address_connections", CONFIG_ADDRESS_CONNECTIONS);
	add_limit(draft, "client_requests", CONFIG_CLIENT_REQUESTS);
	add_limit(draft, "client_bytes", CONFIG_CLIENT_BYTES);
	add_number(draft, "databases", CONFIG_DATABASES);
	add_number(draft, "key_bytes_max", CONFIG_KEY_SIZE_MAX);
	add_number(draft, "value_bytes_max", CONFIG_VALUE_SIZE_MAX);
	add_number(draft, "batch_bytes_max", CONFIG_BATCH_SIZE_MAX);
}

/* A host name may have two addresses, and a socket at each. */
static void
add_listener(struct draft *draft, const char *key, enum listener listener)
{
	char second[32];

	add_fd(draft, key, PLAN_FD_LISTENER, listener);
	snprintf(second, sizeof(second), "%s_2", key);
	if (draft->facts->has_listener_2[listener])
		add_fd(draft, second, PLAN_FD_LISTENER_2, listener);
}

/* Adds what a worker needs to describe this node as part of a shard. */
static void
add_shard(struct draft *draft)
{
	if (is(draft, CONFIG_SHARDS_ENABLED, "yes"))
		add_u64(draft, "shards", 1);
	plan_addresses_add_ports(draft);
	if (draft->role != WORKER_REPLICATOR)
		plan_addresses_add_default_host(draft);
	if (draft->facts->instance_id != 0)
		add_u64(draft, "instance_id", draft->facts->instance_id);
}

/* Returns the setting with the password for other shards, if there is one. */
static enum config_key
find_shard_password(const struct draft *draft)
{
	static const enum config_key keys[] = {CONFIG_SHARDS_PASSWORD_FILE,
	    CONFIG_SHARDS_PASSWORD, CONFIG_PASSWORD_FILE, CONFIG_PASSWORD};
	size_t count = is(draft, CONFIG_ACCESS, "users") ? 4 : 2;

	for (size_t i = 0; i < count; i++)
		if (!is(draft, keys[i], "none"))
			return keys[i];
	return CONFIG_KEY_COUNT;
}

static void
add_shard_user(struct draft *draft)
{
	if (is(draft, CONFIG_SHARDS_ENABLED, "yes") &&
	    find_shard_password(draft) != CONFIG_KEY_COUNT)
		add_text(draft, "shards_user",
		    is(draft, CONFIG_SHARDS_USER, "auto") ? CONFIG_FIRST_USER
							  : CONFIG_SHARDS_USER);
}

static bool
has_socket(const struct draft *draft)
{
	return !is(draft, CONFIG_TCP_SOCKET, "off");
}

/*
 * Returns true if there are workers of this role. The TCP workers also run the
 * commands that arrive over HTTP.
 */
static bool
is_served(const struct draft *draft, enum worker_role role)
{
	return has_port(draft, roles[role].listener) ||
	    (role == WORKER_TCP &&
		(has_socket(draft) || has_port(draft, LISTENER_HTTP)));
}

static void
add_door(struct draft *draft, enum config_key idle_timeout)
{
	enum listener listener = roles[draft->role].listener;
	bool has_port_rule = !is(draft, CONFIG_OTHER_HOSTS, "auto") &&
	    !is(draft, CONFIG_ACCESS, "open");

	if (has_port(draft, listener))
		add_listener(draft, "listen_fd", listener);
	add_text(draft, "access", CONFIG_ACCESS);
	if (has_port_rule)
		add_text(draft, "other_hosts", CONFIG_OTHER_HOSTS);
	/* A worker that is not told answers to any name. */
	if (draft->role != WORKER_TCP &&
	    (has_port_rule || is(draft, CONFIG_ACCESS, "local")))
		add_optional(draft, "allowed_hosts", CONFIG_HTTP_ALLOWED_HOSTS);
	if (!is(draft, CONFIG_PORT_TLS_CERTIFICATE, "none")) {
		add_file(draft, "tls_certificate", CONFIG_PORT_TLS_CERTIFICATE);
		add_file(draft, "tls_key", CONFIG_PORT_TLS_KEY);
		add_file(draft, "tls_authority", CONFIG_PORT_TLS_AUTHORITY);
		add_text(draft, "tls_required", CONFIG_PORT_TLS_REQUIRED);
	}
	add_number(draft, "connections_max", CONFIG_CONNECTIONS_MAX);
	add_number(draft, "idle_timeout_ms", idle_timeout);
	add_number(draft, "request_timeout_ms", CONFIG_REQUEST_TIMEOUT);
}

/* Whether writes go into a log that is replicated. */
static bool
is_replicated(const struct draft *draft)
{
	return cluster_is_wanted(draft->config) &&
	    draft->facts->standing != PLAN_ALONE;
}

/*
 * A socket in the runtime directory. Writes go to sink-0, which is storaged's,
 * or in a cluster the replicator's.
 */
static void
add_socket(struct draft *draft, const char *key, const char *name)
{
	settings_add(draft->settings, key, "%s/%s.sock",
	    draft->facts->runtime_path, name);
}

/* How much of the journal is kept for the archive, where there is one. */
static void
add_backlog(struct draft *draft)
{
	if (!is(draft, CONFIG_ARCHIVE, "none"))
		add_number(
		    draft, "archive_backlog_bytes", CONFIG_ARCHIVE_BACKLOG);
}

/* Begins the next one, with what all are told. */
static void
add_worker(struct draft *draft, unsigned index)
{
	const uint64_t shares[] = {
	    [SHARE_WORKING] = draft->memory.working_bytes,
	    [SHARE_FRONTEND] = draft->memory.frontend_bytes,
	    [SHARE_SCRIPT] = draft->memory.script_bytes,
	    [SHARE_INDEXER] = draft->memory.indexer_bytes};
	const struct role *role = &roles[draft->role];
	const struct plan_facts *facts = draft->facts;
	struct plan *plan = draft->plan;
	struct worker_plan *worker = &plan->workers[plan->worker_count];
	struct buffer *settings = &worker->settings;

	CHECK(plan->worker_count < PLAN_WORKERS_MAX);
	draft->worker = worker;
	draft->settings = settings;
	worker->role = draft->role;
	snprintf(worker->name, sizeof(worker->name),
	    role->is_numbered ? "%s-%u" : "%s", role->name, index);
	settings_add(settings, "server_version", "%s", KVSTORE_VERSION);
	settings_add(settings, "name", "%s", worker->name);
	settings_add(settings, "role", "%s", role->name);
	settings_add(settings, "node_id", "%s", facts->node_id);
	settings_add(settings, "data_dir", "%s", facts->data_path);
	settings_add(settings, "runtime_dir", "%s", facts->runtime_path);
	settings_add(settings, "store_id", "%s", facts->store_id);
	settings_add(settings, "heartbeat_ms", "%" PRIu64, facts->heartbeat_ms);
	/* Two steps may need their full time: the frontends', storaged's. */
	settings_add(settings, "stop_ms", "%" PRIu64,
	    config_number(draft->config, CONFIG_STOP_TIMEOUT) / 2);
	add_text(draft, "log_level", CONFIG_LOG_LEVEL);
	add_u64(draft, "memory_bytes", shares[role->memory]);
	add_fd(draft, "lock_fd", PLAN_FD_LOCK, 0);
	add_fd(
	    draft, "metrics_fd", PLAN_FD_METRICS, (unsigned)plan->worker_count);
	plan->worker_count++;
}

static void
add_size_limits(struct draft *draft)
{
	struct buffer list = {0};
	struct error err;

	CHECK(config_list_size_limits(draft->config, &list, &err) == STATUS_OK);
	buffer_append_byte(&list, '\0');
	settings_add(draft->settings, "size_limits", "%s", (char *)list.data);
	add_number(draft, "databases", CONFIG_DATABASES);
	buffer_deinit(&list);
}

/* A standalone store keeps one copy, which is less than such a quorum. */
static void
add_write_refusal(struct draft *draft)
{
	uint64_t quorum_size = cluster_quorum_size(draft->config);
	struct error refusal;
	struct peers peers;

	if (is_replicated(draft) || quorum_size <= 1)
		return;
	cluster_peers(draft->config, draft->facts->node_id, &peers);
	quorum_refusal_set(quorum_size, 0, &peers, &refusal);
	settings_add(draft->settings, "write_refusal", "%s", refusal.text);
}

static void
add_storaged(struct draft *draft)
{
	add_worker(draft, 0);
	settings_add(draft->settings, "shard", "0");
	if (is_replicated(draft)) {
		settings_add(draft->settings, "replicated", "1");
		if (draft->facts->standing == PLAN_FORMING)
			settings_add(draft->settings, "forming", "1");
	}
	add_socket(
	    draft, "sink", is_replicated(draft) ? "storaged-0" : "sink-0");
	add_u64(draft, "cache_bytes", draft->memory.cache_bytes);
	add_u64(draft, "max_mem_bytes", draft->memory.memtable_bytes);
	add_text(draft, "journal_sync", CONFIG_JOURNAL_SYNC);
	add_number(
	    draft, "journal_sync_interval_ms", CONFIG_JOURNAL_SYNC_INTERVAL);
	add_number(draft, "journal_segment_bytes", CONFIG_JOURNAL_SEGMENT_SIZE);
	add_text(draft, "compression", CONFIG_COMPRESSION);
	add_number(draft, "scrub_bytes_per_s", CONFIG_SCRUB_RATE);
	add_number(draft, "scrub_interval_ms", CONFIG_SCRUB_INTERVAL);
	add_u64(draft, "feed_bytes", draft->memory.history_bytes);
	add_number(draft, "disk_soft_bytes", CONFIG_DISK_SOFT_LIMIT);
	add_number(draft, "disk_hard_bytes", CONFIG_DISK_HARD_LIMIT);
	add_number(draft, "disk_reserve_bytes", CONFIG_DISK_RESERVE);
	add_write_refusal(draft);
	add_size_limits(draft);
	add_backlog(draft);
}

/* Of settings that were checked. */
static void
add_peers(struct draft *draft)
{
	struct buffer list = {0};
	struct peers peers;

	cluster_peers(draft->config, draft->facts->node_id, &peers);
	peers_print(&peers, &list);
	buffer_append_byte(&list, '\0');
	settings_add(draft->settings, "peers", "%s", (char *)list.data);
	buffer_deinit(&list);
}

static void
add_password(struct draft *draft)
{
	if (is(draft, CONFIG_PASSWORD_FILE, "none"))
		add_text(draft, "first_password", CONFIG_PASSWORD);
	else
		add_file(draft, "first_password_file", CONFIG_PASSWORD_FILE);
}

static void
add_replicator(struct draft *draft)
{
	bool is_alone = draft->facts->standing == PLAN_ALONE;

	if (!cluster_is_wanted(draft->config))
		return;
	add_worker(draft, 0);
	add_socket(draft, "sink", is_alone ? "replicator-0" : "sink-0");
	add_socket(draft, "storaged", is_alone ? "sink-0" : "storaged-0");
	add_text(draft, "replication_addr", CONFIG_REPLICATION_ADDR);
	plan_addresses_add_sentinel(draft);
	add_shard(draft);
	add_peers(draft);
	if (!is(draft, CONFIG_MEMBERS_FILE, "none"))
		add_text(draft, "members_file", CONFIG_MEMBERS_FILE);
	list_file(draft, "members_file", CONFIG_MEMBERS_FILE);
	settings_add(draft->settings, "quorum_size", "%" PRIu64,
	    cluster_quorum_size(draft->config));
	add_number(draft, "election_timeout_ms", CONFIG_ELECTION_TIMEOUT);
	add_number(draft, "leader_heartbeat_ms", CONFIG_HEARTBEAT);
	add_number(draft, "write_timeout_ms", CONFIG_WRITE_TIMEOUT);
	add_number(draft, "journal_segment_bytes", CONFIG_JOURNAL_SEGMENT_SIZE);
	add_number(draft, "audit_bytes_per_s", CONFIG_AUDIT_RATE);
	add_number(draft, "audit_interval_ms", CONFIG_AUDIT_INTERVAL);
	add_file(draft, "tls_certificate", CONFIG_TLS_CERTIFICATE);
	add_file(draft, "tls_key", CONFIG_TLS_KEY);
	add_file(draft, "tls_authority", CONFIG_TLS_AUTHORITY);
	add_text(draft, "tls_required", CONFIG_TLS_REQUIRED);
	if (config_sets_password(draft->config))
		add_password(draft);
	if (config_has_password(draft->config))
		add_text(draft, "first_user", CONFIG_FIRST_USER);
	if (is_served(draft, WORKER_TCP))
		add_number(draft, "scripts", CONFIG_SCRIPT_WORKERS);
	add_backlog(draft);
}

static void
add_archiver(struct draft *draft)
{
	const char *archive = config_text(draft->config, CONFIG_ARCHIVE);
	size_t size = strlen(archive);

	if (is(draft, CONFIG_ARCHIVE, "none"))
		return;
	/* The folder around it is what stands before the last slash. */
	while (size > 1 && archive[size - 1] == '/')
		size--;
	add_worker(draft, 0);
	settings_add(draft->settings, "journal", "%s/%s",
	    draft->facts->data_path,
	    is_replicated(draft) ? STORE_LOG_JOURNAL
				 : STORE_ONLY_SHARD_NAME "/" STORE_JOURNAL);
	settings_add(draft->settings, "archive", "%.*s", (int)size, archive);
	add_number(draft, "archive_interval_ms", CONFIG_ARCHIVE_INTERVAL);
	add_backlog(draft);
}

static void
add_rdb_file(struct draft *draft)
{
	if (is(draft, CONFIG_RDB_FILE, "none"))
		return;
	add_text(draft, "rdb_file", CONFIG_RDB_FILE);
	if (!is(draft, CONFIG_RDB_RULES, "none"))
		add_text(draft, "rdb_rules", CONFIG_RDB_RULES);
}

static void
add_saver(struct draft *draft)
{
	if (is(draft, CONFIG_RDB_FILE, "none") || !is_served(draft, WORKER_TCP))
		return;
	add_worker(draft, 0);
	add_rdb_file(draft);
}

static void
add_sharder(struct draft *draft)
{
	enum config_key password = find_shard_password(draft);
	bool has_authority = !is(draft, CONFIG_SHARDS_TLS_AUTHORITY, "none");
	bool has_tls = is(draft, CONFIG_SHARDS_TLS, "auto")
	    ? has_authority || !is(draft, CONFIG_PORT_TLS_CERTIFICATE, "none")
	    : is(draft, CONFIG_SHARDS_TLS, "yes");

	if (!is(draft, CONFIG_SHARDS_ENABLED, "yes"))
		return;
	add_worker(draft, 0);
	add_shard_user(draft);
	if (password == CONFIG_SHARDS_PASSWORD || password == CONFIG_PASSWORD)
		add_text(draft, "password", password);
	else if (password != CONFIG_KEY_COUNT)
		add_file(draft, "password_file", password);
	if (has_tls)
		add_file(draft, "tls_authority",
		    has_authority ? CONFIG_SHARDS_TLS_AUTHORITY
				  : CONFIG_PORT_TLS_AUTHORITY);
}

static void
add_indexer(struct draft *draft)
{
	add_worker(draft, 0);
	add_socket(draft, "sink", "sink-0");
	add_number(draft, "segment_documents", CONFIG_SEGMENT_DOCUMENTS);
	add_text(draft, "pace_writes", CONFIG_PACE_WRITES);
	if (is_replicated(draft))
		settings_add(draft->settings, "replicated", "1");
}

/* Without Lua, one worker still runs commands such as PFADD and SORT. */
static uint64_t
count_script_workers(const struct draft *draft)
{
	uint64_t count = config_number(draft->config, CONFIG_SCRIPT_WORKERS);

	return count > 0 ? count : 1;
}

/* How many processes serve a port. */
static uint64_t
count_workers(const struct draft *draft, enum config_key key)
{
	return is(draft, key, "auto") ? draft->facts->resources.auto_workers
				      : config_number(draft->config, key);
}

static void
add_scripts(struct draft *draft)
{
	uint64_t count = count_script_workers(draft);

	if (!is_served(draft, WORKER_TCP))
		return;
	for (unsigned i = 0; i < count; i++) {
		add_worker(draft, i);
		add_u64(draft, "cache_bytes", draft->memory.cache_bytes);
		add_number(draft, "script_timeout_ms", CONFIG_SCRIPT_TIMEOUT);
		add_u64(draft, "tcp_workers",
		    count_workers(draft, CONFIG_TCP_WORKERS));
		add_text(draft, "number_format", CONFIG_TCP_NUMBER_FORMAT);
		add_rdb_file(draft);
		add_limits(draft);
		if (is_replicated(draft))
			settings_add(draft->settings, "replicated", "1");
		else
			add_text(draft, "journal_sync", CONFIG_JOURNAL_SYNC);
	}
}

/* All frontends get the user's name, and one gets the password to apply. */
static void
add_first_user(struct draft *draft, unsigned index)
{
	if (!config_has_password(draft->config))
		return;
	add_text(draft, "first_user", CONFIG_FIRST_USER);
	if (index == 0 && draft->role == WORKER_TCP)
		add_password(draft);
}

static void
add_password_limits(struct draft *draft)
{
	const struct memory_plan *memory = &draft->memory;

	add_u64(draft, "password_hashes", memory->password_hashes);
	add_u64(draft, "password_bytes_max", memory->password_bytes_max);
	settings_add(draft->settings, "password_cost", "%s",
	    memory->has_small_hashes ? "small" : "standard");
}

/* What only those need who speak the Redis protocol. */
static void
add_redis(struct draft *draft)
{
	if (has_port(draft, LISTENER_CLUSTER))
		add_listener(draft, "cluster_fd", LISTENER_CLUSTER);
	if (has_port(draft, LISTENER_SENTINEL)) {
		add_listener(draft, "sentinel_fd", LISTENER_SENTINEL);
		add_text(draft, "sentinel_master", CONFIG_TCP_SENTINEL_MASTER);
		if (is(draft, CONFIG_TCP_SENTINEL_ANONYMOUS, "yes"))
			add_u64(draft, "sentinel_anonymous", 1);
		if (!is(draft, CONFIG_TCP_SENTINEL_CLOSES_AT, "hello"))
			add_text(draft, "sentinel_closes_at",
			    CONFIG_TCP_SENTINEL_CLOSES_AT);
	}
	plan_addresses_add_sentinel(draft);
	add_shard_user(draft);
	if (has_socket(draft)) {
		add_listener(draft, "socket_fd", LISTENER_SOCKET);
		add_text(draft, "socket", CONFIG_TCP_SOCKET);
		add_text(draft, "socket_mode", CONFIG_TCP_SOCKET_MODE);
	}
	add_number(draft, "scripts", CONFIG_SCRIPT_WORKERS);
	settings_add(draft->settings, "script_workers", "%" PRIu64,
	    count_script_workers(draft));
	add_text(draft, "cross_slot", CONFIG_CROSS_SLOT);
	add_text(draft, "number_format", CONFIG_TCP_NUMBER_FORMAT);
	if (config_is(draft->config, CONFIG_TCP_VALKEY_VERSION, "yes"))
		settings_add(draft->settings, "valkey_version", "1");
	add_rdb_file(draft);
	add_u64(draft, "client_memory_bytes", draft->memory.client_bytes);
	if (!is_replicated(draft))
		add_text(draft, "journal_sync", CONFIG_JOURNAL_SYNC);
}

static void
add_frontends(struct draft *draft)
{
	bool is_http = draft->role == WORKER_HTTP;
	uint64_t count = count_workers(
	    draft, is_http ? CONFIG_HTTP_WORKERS : CONFIG_TCP_WORKERS);

	if (!is_served(draft, draft->role))
		return;
	for (unsigned i = 0; i < count; i++) {
		add_worker(draft, i);
		add_door(draft,
		    is_http ? CONFIG_HTTP_IDLE_TIMEOUT
			    : CONFIG_TCP_IDLE_TIMEOUT);
		if (count > 1)
			settings_add(
			    draft->settings, "workers", "%" PRIu64, count);
		if (i >=
		    WORKERS_PER_PROCESSOR * draft->facts->resources.processors)
			settings_add(draft->settings, "spare", "1");
		add_socket(draft, "sink", "sink-0");
		add_first_user(draft, i);
		add_shard(draft);
		if (i == 0 && !is_http)
			settings_add(draft->settings, "janitor", "1");
		add_u64(draft, "cache_bytes", draft->memory.cache_bytes);
		add_limits(draft);
		add_password_limits(draft);
		add_u64(draft, "park_bytes_max", draft->memory.park_bytes);
		add_number(draft, "park_timeout_ms", CONFIG_PARK_TIMEOUT);
		if (is_http)
			add_u64(draft, "tcp_workers",
			    count_workers(draft, CONFIG_TCP_WORKERS));
		else
			add_redis(draft);
		if (is_replicated(draft))
			add_text(
			    draft, "read_consistency", CONFIG_READ_CONSISTENCY);
	}
}

/* Returns how long a request waits for a worker or a leader before it fails. */
static uint64_t
hold_ms(const struct draft *draft)
{
	uint64_t park_ms = config_number(draft->config, CONFIG_PARK_TIMEOUT);

	for (size_t i = 0; i < draft->plan->worker_count; i++)
		if (draft->plan->workers[i].role == WORKER_REPLICATOR)
			return u64_min(park_ms,
			    config_number(draft->config, CONFIG_WRITE_TIMEOUT));
	return park_ms;
}

static void
add_exporter(struct draft *draft)
{
	if (!is_served(draft, WORKER_EXPORTER))
		return;
	add_worker(draft, 0);
	add_door(draft, CONFIG_HTTP_IDLE_TIMEOUT);
	add_text(draft, "metrics_access", CONFIG_METRICS_ACCESS);
	if (is(draft, CONFIG_METRICS_ACCESS, "token"))
		add_file(draft, "token_file", CONFIG_METRICS_TOKEN_FILE);
	add_text(draft, "consumer_groups", CONFIG_METRICS_CONSUMER_GROUPS);
	add_u64(draft, "hold_ms", hold_ms(draft));
	add_password_limits(draft);
	add_first_user(draft, 0);
	add_shard(draft);
}

static void
add_segments(struct draft *draft, struct worker_plan *worker)
{
	unsigned wanted = roles[worker->role].reads_metrics_of;
	size_t count = 0;

	if (wanted == 0)
		return;
	draft->worker = worker;
	draft->settings = &worker->settings;
	for (unsigned i = 0; i < draft->plan->worker_count; i++) {
		char key[32];

		if ((wanted & ROLE_BIT(draft->plan->workers[i].role)) == 0)
			continue;
		snprintf(key, sizeof(key), "segment_%zu_fd", count++);
		add_fd(draft, key, PLAN_FD_METRICS, i);
	}
	settings_add(draft->settings, "segments", "%zu", count);
}

/* Each function adds the workers that the configuration wants, if any. */
static void (*const add_workers[WORKER_ROLE_COUNT])(struct draft *draft) = {
    [WORKER_ARCHIVER] = add_archiver,
    [WORKER_EXPORTER] = add_exporter,
    [WORKER_HTTP] = add_frontends,
    [WORKER_INDEXER] = add_indexer,
    [WORKER_REPLICATOR] = add_replicator,
    [WORKER_SAVER] = add_saver,
    [WORKER_SCRIPT] = add_scripts,
    [WORKER_SHARDER] = add_sharder,
    [WORKER_STORAGED] = add_storaged,
    [WORKER_TCP] = add_frontends,
};

struct plan *
plan_create(const struct config *config, const struct plan_facts *facts)
{
	struct plan *plan = mem_new(sizeof(*plan));
	struct draft draft = {.config = config,
	    .facts = facts,
	    .memory = memory_plan_make(config, &facts->resources),
	    .plan = plan};

	for (unsigned order = 0; order < WORKER_ROLE_COUNT; order++)
		for (draft.role = 0; draft.role < WORKER_ROLE_COUNT;
		     draft.role++)
			if (roles[draft.role].start_order == order)
				add_workers[draft.role](&draft);
	for (unsigned i = 0; i < plan->worker_count; i++)
		add_segments(&draft, &plan->workers[i]);
	return plan;
}

void
plan_replace(struct plan *plan, struct plan *next)
{
	CHECK(plan->worker_count == next->worker_count);
	for (size_t i = 0; i < plan->worker_count; i++) {
		struct worker_plan former = plan->workers[i];

		CHECK(former.role == next->workers[i].role);
		plan->workers[i] = next->workers[i];
		next->workers[i] = former;
	}
	plan_close(next);
}

void
plan_close(struct plan *plan)
{
	if (plan == NULL)
		return;
	for (size_t i = 0; i < plan->worker_count; i++)
		buffer_deinit(&plan->workers[i].settings);
	mem_free(plan);
}

bool
plan_applies_password(const struct worker_plan *plan)
{
	for (size_t i = 0; i < plan->file_count; i++)
		if (plan->files[i].setting == CONFIG_PASSWORD_FILE)
			return plan->role == WORKER_TCP;
	return false;
}
