#include "supervisor/plan/plan.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/version.h"
#include "common/os/host.h"
#include "common/store/store_layout.h"
#include "common/worker/control_message.h"
#include "common/worker/settings.h"
#include "config/announce.h"
#include "config/cluster.h"
#include "config/config.h"
#include "config/peers.h"
#include "config/quorum_refusal.h"
#include "config/size_limits.h"
#include "supervisor/plan/named_files.h"

/* Of a port. More than these make each other wake for fewer requests. */
#define WORKERS_PER_PROCESSOR 2

/*
 * A plan under construction. Every worker goes through the same steps, and
 * add() drops what the tables do not give to its role. The steps add the
 * derived values, and the settings whose effective value is not the configured
 * one. add_configured() then adds all other settings as they are.
 */
struct draft {
	const struct config *config;
	const struct plan_facts *facts;
	struct memory_plan memory;
	struct plan *plan;
	struct worker_plan *worker; /* the current one */
	unsigned index; /* of that worker, within its role */
	bool is_decided[DERIVED_KEY_END]; /* added or withheld */
};

static bool
is(const struct draft *draft, enum config_key key, const char *word)
{
	return config_is(draft->config, key, word);
}

static bool
has_port(const struct draft *draft, enum listener listener)
{
	return !config_address(draft->config, listener_kinds[listener].address)
		    .is_off;
}

/* Whether writes go into a log that is replicated. */
static bool
is_replicated(const struct draft *draft)
{
	return cluster_is_wanted(draft->config) &&
	    draft->facts->standing != PLAN_ALONE;
}

/* The TCP workers also run the commands that arrive over HTTP. */
static bool
has_tcp_workers(const struct draft *draft)
{
	return has_port(draft, LISTENER_TCP) ||
	    has_port(draft, LISTENER_HTTP) ||
	    !is(draft, CONFIG_TCP_SOCKET, "off");
}

static uint64_t
count_frontends(const struct draft *draft, enum config_key key)
{
	return is(draft, key, "auto") ? draft->facts->resources.auto_workers
				      : config_number(draft->config, key);
}

static uint64_t
count_workers(const struct draft *draft, enum worker_role role)
{
	switch (role) {
	case WORKER_REPLICATOR:
		return cluster_is_wanted(draft->config);
	case WORKER_ARCHIVER:
		return !is(draft, CONFIG_ARCHIVE, "none");
	case WORKER_SAVER:
		return !is(draft, CONFIG_RDB_FILE, "none") &&
		    has_tcp_workers(draft);
	case WORKER_SHARDER:
		return is(draft, CONFIG_SHARDS_ENABLED, "yes");
	case WORKER_SCRIPT:
		/* Without Lua, one still runs commands such as PFADD. */
		return has_tcp_workers(draft)
		    ? u64_max(1,
			  config_number(draft->config, CONFIG_SCRIPT_WORKERS))
		    : 0;
	case WORKER_HTTP:
		return has_port(draft, LISTENER_HTTP)
		    ? count_frontends(draft, CONFIG_HTTP_WORKERS)
		    : 0;
	case WORKER_TCP:
		return has_tcp_workers(draft)
		    ? count_frontends(draft, CONFIG_TCP_WORKERS)
		    : 0;
	case WORKER_EXPORTER:
		return has_port(draft, LISTENER_METRICS);
	default:
		return 1;
	}
}

/* Adding values */

/* Returns true if the worker receives `key`, and does not have it yet. */
static bool
wants(const struct draft *draft, enum config_key key)
{
	return (recipients[key].roles & ROLE_BIT(draft->worker->role)) != 0 &&
	    !draft->is_decided[key];
}

static bool
is_live(const struct draft *draft, enum config_key key)
{
	return (recipients[key].live & ROLE_BIT(draft->worker->role)) != 0;
}

static void
withhold(struct draft *draft, enum config_key key)
{
	draft->is_decided[key] = true;
}

static void add(struct draft *draft, enum config_key key, const char *format,
    ...) PRINTF_LIKE(3, 4);

static void
add(struct draft *draft, enum config_key key, const char *format, ...)
{
	va_list arguments;
	char *value;

	if (!wants(draft, key))
		return;
	va_start(arguments, format);
	CHECK(vasprintf(&value, format, arguments) >= 0);
	va_end(arguments);
	settings_add(&draft->worker->settings, key, "%s", value);
	if (!is_live(draft, key))
		settings_add(&draft->worker->fixed_settings, key, "%s", value);
	free(value);
	draft->is_decided[key] = true;
}

static void
add_u64(struct draft *draft, enum config_key key, uint64_t number)
{
	add(draft, key, "%" PRIu64, number);
}

static void
add_flag(struct draft *draft, enum config_key key, bool is_set)
{
	if (is_set)
		add(draft, key, "1");
}

/* Returns the number that the descriptor has in the worker. */
static size_t
pass_fd(struct worker_plan *worker, enum plan_fd_kind kind, unsigned which)
{
	CHECK(worker->fd_count < PLAN_FDS_MAX);
	worker->fds[worker->fd_count++] = (struct plan_fd){kind, which};
	return CONTROL_FD + worker->fd_count;
}

static void
add_fd(struct draft *draft, enum config_key key, enum plan_fd_kind kind,
    unsigned which)
{
	if (wants(draft, key))
		add_u64(draft, key, pass_fd(draft->worker, kind, which));
}

/* Adds a file's path, or that of a copy if the worker may not read the file. */
static void
add_file(struct draft *draft, enum config_key key, enum config_key from)
{
	struct worker_plan *worker = draft->worker;
	uint64_t changed_ns = draft->facts->copied_ns[from];
	char name[SCHEMA_NAME_BYTES_MAX];

	CHECK(worker->file_count < FILE_REPORT_FILES_MAX);
	worker->files[worker->file_count++] = (struct plan_file){key, from};
	if (changed_ns == 0) {
		add(draft, key, "%s", config_text(draft->config, from));
		return;
	}
	add(draft, key, "/proc/self/fd/%zu",
	    pass_fd(worker, PLAN_FD_FILE, from));
	/* No worker reads this line. It makes a reload notice a newer file. */
	snprintf(name, sizeof(name), "%s.changed_ns", settings_name(key));
	settings_add_named(&worker->settings, name, "%" PRIu64, changed_ns);
	/* A new password is live, although a new path of its file is not. */
	if (!is_live(draft, key) && key != CONFIG_PASSWORD_FILE)
		settings_add_named(
		    &worker->fixed_settings, name, "%" PRIu64, changed_ns);
}

/* Adds `key`, with the configured value of `from`. */
static void
add_setting(struct draft *draft, enum config_key key, enum config_key from)
{
	const struct schema_key *schema = schema_key(from);
	bool is_unset = schema->type != CONFIG_TYPE_WORD &&
	    is(draft, from, schema->fallback) &&
	    (is(draft, from, "none") || is(draft, from, "off"));

	if (!wants(draft, key) || is_unset)
		return;
	if (schema->type == CONFIG_TYPE_SIZE ||
	    schema->type == CONFIG_TYPE_DURATION ||
	    schema->type == CONFIG_TYPE_COUNT)
		add_u64(draft, key, config_number(draft->config, from));
	else if (named_files_has(from) || from == CONFIG_MEMBERS_FILE)
		add_file(draft, key, from);
	else
		add(draft, key, "%s", config_text(draft->config, from));
}

/* Derived and effective values */

static void
add_identity(struct draft *draft)
{
	const struct plan_facts *facts = draft->facts;

	add(draft, DERIVED_SERVER_VERSION, KVSTORE_VERSION);
	add(draft, DERIVED_NAME, "%s", draft->worker->name);
	add(draft, DERIVED_ROLE, "%s", roles[draft->worker->role].name);
	add(draft, CONFIG_NODE_ID, "%s", facts->node_id);
	add(draft, CONFIG_DATA_DIR, "%s", facts->data_path);
	add(draft, CONFIG_RUNTIME_DIR, "%s", facts->runtime_path);
	add(draft, DERIVED_STORE_ID, "%s", facts->store_id);
	if (facts->instance_id != 0)
		add_u64(draft, DERIVED_INSTANCE_ID, facts->instance_id);
}

static void
add_timeouts(struct draft *draft)
{
	const struct config *config = draft->config;
	uint64_t hold_ms = config_number(config, CONFIG_PARK_TIMEOUT);

	add_u64(draft, DERIVED_HEARTBEAT_MS, draft->facts->heartbeat_ms);
	/* Two steps may need their full time: the frontends', storaged's. */
	add_u64(draft, DERIVED_STOP_MS,
	    config_number(config, CONFIG_STOP_TIMEOUT) / 2);
	if (cluster_is_wanted(config))
		hold_ms = u64_min(
		    hold_ms, config_number(config, CONFIG_WRITE_TIMEOUT));
	add_u64(draft, DERIVED_HOLD_MS, hold_ms);
}

static void
add_memory(struct draft *draft)
{
	const struct memory_plan *memory = &draft->memory;
	const uint64_t shares[] = {[SHARE_WORKING] = memory->working_bytes,
	    [SHARE_FRONTEND] = memory->frontend_bytes,
	    [SHARE_SCRIPT] = memory->script_bytes,
	    [SHARE_INDEXER] = memory->indexer_bytes};

	add_u64(draft, DERIVED_MEMORY_BYTES,
	    shares[roles[draft->worker->role].memory]);
	add_u64(draft, CONFIG_MAX_MEM_SIZE, memory->memtable_bytes);
	add_u64(draft, CONFIG_CACHE_SIZE, memory->cache_bytes);
	add_u64(draft, CONFIG_WATCH_HISTORY, memory->history_bytes);
	add_u64(draft, CONFIG_PARK_SIZE_MAX, memory->park_bytes);
	add_u64(draft, CONFIG_CLIENT_MEMORY, memory->client_bytes);
	add_u64(draft, DERIVED_PASSWORD_HASHES, memory->password_hashes);
	add_u64(draft, DERIVED_PASSWORD_BYTES_MAX, memory->password_bytes_max);
	add(draft, DERIVED_PASSWORD_COST, "%s",
	    memory->has_small_hashes ? "small" : "standard");
}

static void
add_counts(struct draft *draft)
{
	uint64_t count = count_workers(draft, draft->worker->role);

	if (count > 1)
		add_u64(draft, DERIVED_WORKERS, count);
	add_flag(draft, DERIVED_SPARE,
	    draft->index >=
		WORKERS_PER_PROCESSOR * draft->facts->resources.processors);
	add_flag(draft, DERIVED_JANITOR, draft->index == 0);
	add_u64(draft, CONFIG_TCP_WORKERS, count_workers(draft, WORKER_TCP));
	add_u64(draft, DERIVED_SCRIPT_PROCESSES,
	    count_workers(draft, WORKER_SCRIPT));
}

/* Writes go to sink-0: storaged's, or in a cluster the replicator's. */
static void
add_sockets(struct draft *draft)
{
	const char *runtime = draft->facts->runtime_path;
	const char *storaged = is_replicated(draft) ? "storaged-0" : "sink-0";
	const char *sink = "sink-0";

	if (draft->worker->role == WORKER_STORAGED)
		sink = storaged;
	if (draft->worker->role == WORKER_REPLICATOR && !is_replicated(draft))
		sink = "replicator-0";
	add(draft, DERIVED_SINK, "%s/%s.sock", runtime, sink);
	add(draft, DERIVED_STORAGED_SOCKET, "%s/%s.sock", runtime, storaged);
}

static void
add_store(struct draft *draft)
{
	const char *archive = config_text(draft->config, CONFIG_ARCHIVE);
	size_t size = strlen(archive);
	struct buffer limits = {0};
	struct error err;

	CHECK(
	    config_list_size_limits(draft->config, &limits, &err) == STATUS_OK);
	buffer_append_byte(&limits, '\0');
	add(draft, DERIVED_SIZE_LIMITS, "%s", (char *)limits.data);
	buffer_deinit(&limits);
	add(draft, DERIVED_JOURNAL, "%s/%s", draft->facts->data_path,
	    is_replicated(draft) ? STORE_LOG_JOURNAL
				 : STORE_ONLY_SHARD_NAME "/" STORE_JOURNAL);
	/* The folder around it is what stands before the last slash. */
	while (size > 1 && archive[size - 1] == '/')
		size--;
	add(draft, CONFIG_ARCHIVE, "%.*s", (int)size, archive);
}

static void
add_cluster(struct draft *draft)
{
	uint64_t quorum_size = cluster_quorum_size(draft->config);
	struct buffer list = {0};
	struct error refusal;
	struct peers peers;

	if (!cluster_is_wanted(draft->config) && quorum_size <= 1)
		return;
	add_flag(draft, DERIVED_REPLICATED, is_replicated(draft));
	add_flag(draft, DERIVED_FORMING,
	    is_replicated(draft) && draft->facts->standing == PLAN_FORMING);
	add_u64(draft, CONFIG_QUORUM_SIZE, quorum_size);
	cluster_peers(draft->config, draft->facts->node_id, &peers);
	peers_print(&peers, &list);
	buffer_append_byte(&list, '\0');
	add(draft, CONFIG_PEERS, "%s", (char *)list.data);
	buffer_deinit(&list);
	/* A standalone store keeps one copy, which is less than this quorum. */
	if (!is_replicated(draft) && quorum_size > 1) {
		quorum_refusal_set(quorum_size, 0, &peers, &refusal);
		add(draft, DERIVED_WRITE_REFUSAL, "%s", refusal.text);
	}
}

static void
add_listener(struct draft *draft, enum config_key key, enum config_key second,
    enum listener listener)
{
	if (!has_port(draft, listener))
		return;
	add_fd(draft, key, PLAN_FD_LISTENER, listener);
	if (draft->facts->has_listener_2[listener])
		add_fd(draft, second, PLAN_FD_LISTENER_2, listener);
}

static void
add_descriptors(struct draft *draft)
{
	add_fd(draft, DERIVED_LOCK_FD, PLAN_FD_LOCK, 0);
	add_fd(draft, DERIVED_METRICS_FD, PLAN_FD_METRICS,
	    (unsigned)(draft->worker - draft->plan->workers));
	add_listener(draft, DERIVED_LISTEN_FD, DERIVED_LISTEN_FD_2,
	    roles[draft->worker->role].listener);
	add_listener(
	    draft, DERIVED_CLUSTER_FD, DERIVED_CLUSTER_FD_2, LISTENER_CLUSTER);
	add_listener(draft, DERIVED_SENTINEL_FD, DERIVED_SENTINEL_FD_2,
	    LISTENER_SENTINEL);
	if (!is(draft, CONFIG_TCP_SOCKET, "off"))
		add_fd(draft, DERIVED_SOCKET_FD, PLAN_FD_LISTENER,
		    LISTENER_SOCKET);
}

static void
add_segments(struct draft *draft)
{
	struct worker_plan *worker = draft->worker;
	unsigned wanted = roles[worker->role].reads_metrics_of;
	size_t before = worker->fd_count;

	for (unsigned i = 0; i < draft->plan->worker_count; i++)
		if ((wanted & ROLE_BIT(draft->plan->workers[i].role)) != 0)
			(void)pass_fd(worker, PLAN_FD_METRICS, i);
	add_u64(draft, DERIVED_FIRST_SEGMENT, CONTROL_FD + 1 + before);
	add_u64(draft, DERIVED_SEGMENTS, worker->fd_count - before);
}

/* Advertised addresses */

/*
 * Adds the address that clients are sent to. `port` is 0 for the listener's
 * own. A name is not resolved, because certificates are issued for names.
 */
static void
add_address(struct draft *draft, enum config_key key, enum listener listener,
    const char *host, unsigned port)
{
	struct address own =
	    config_address(draft->config, listener_kinds[listener].address);

	if (host[0] == '\0')
		host = own.host;
	add(draft, key, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host,
	    port != 0 ? port : draft->facts->ports[listener]);
}

static void
add_port_addresses(struct draft *draft)
{
	struct announce to;
	struct error err;

	CHECK(announce_parse_shard(
		  config_text(draft->config, CONFIG_SHARDS_ANNOUNCE), &to,
		  &err) == STATUS_OK);
	if (has_port(draft, LISTENER_TCP))
		add_address(
		    draft, DERIVED_TCP_ADDR, LISTENER_TCP, to.host, to.port);
	if (has_port(draft, LISTENER_CLUSTER))
		add_address(draft, DERIVED_CLUSTER_ADDR, LISTENER_CLUSTER,
		    to.host, to.cluster_port);
	if (has_port(draft, LISTENER_HTTP))
		add_address(draft, DERIVED_HTTP_ADDR, LISTENER_HTTP, to.host,
		    to.http_port);
	if (has_port(draft, LISTENER_METRICS))
		add_address(
		    draft, DERIVED_STATUS_ADDR, LISTENER_METRICS, to.host, 0);
}

static void
add_sentinel_addresses(struct draft *draft)
{
	const struct config *config = draft->config;
	struct address master = config_address(config, CONFIG_TCP_ADDR);
	const uint16_t *ports = draft->facts->ports;
	struct announce to;
	struct error err;

	if (!has_port(draft, LISTENER_SENTINEL))
		return;
	CHECK(announce_parse(config_text(config, CONFIG_TCP_SENTINEL_ANNOUNCE),
		  &to, &err) == STATUS_OK);
	add_address(draft, DERIVED_SENTINEL_ADDR, LISTENER_SENTINEL, to.host,
	    to.sentinel_port);
	/* If the TCP port has no host, it takes that of the Sentinel port. */
	add_address(draft, DERIVED_MASTER_ADDR,
	    host_is_wildcard(master.host) ? LISTENER_SENTINEL : LISTENER_TCP,
	    to.host, to.port != 0 ? to.port : ports[LISTENER_TCP]);
}

static void
add_default_host(struct draft *draft)
{
	struct address peers = {0};
	const char *host = draft->facts->host_name;

	if (cluster_is_wanted(draft->config))
		peers = config_address(draft->config, CONFIG_REPLICATION_ADDR);
	if (!host_is_wildcard(peers.host))
		host = peers.host;
	if (host == NULL || host[0] == '\0' ||
	    is(draft, CONFIG_ACCESS, "local"))
		host = "127.0.0.1";
	add(draft, DERIVED_DEFAULT_HOST, "%s", host);
}

/* Access */

static void
add_host_rules(struct draft *draft)
{
	bool has_port_rule = !is(draft, CONFIG_OTHER_HOSTS, "auto") &&
	    !is(draft, CONFIG_ACCESS, "open");

	if (!has_port_rule)
		withhold(draft, CONFIG_OTHER_HOSTS);
	/* A worker without the list, even an empty one, answers to any name. */
	if (!has_port_rule && !is(draft, CONFIG_ACCESS, "local"))
		withhold(draft, CONFIG_HTTP_ALLOWED_HOSTS);
	else if (is(draft, CONFIG_HTTP_ALLOWED_HOSTS, "none"))
		add(draft, CONFIG_HTTP_ALLOWED_HOSTS, "%s", "");
}

/* The sharder's own settings default to the node's login and CA. */
static void
add_shard_login(struct draft *draft)
{
	static const enum config_key keys[] = {CONFIG_SHARDS_PASSWORD_FILE,
	    CONFIG_SHARDS_PASSWORD, CONFIG_PASSWORD_FILE, CONFIG_PASSWORD};
	size_t count = is(draft, CONFIG_ACCESS, "users") ? 4 : 2;
	bool has_authority = !is(draft, CONFIG_SHARDS_TLS_AUTHORITY, "none");
	bool has_tls = is(draft, CONFIG_SHARDS_TLS, "auto")
	    ? has_authority || !is(draft, CONFIG_PORT_TLS_CERTIFICATE, "none")
	    : is(draft, CONFIG_SHARDS_TLS, "yes");
	size_t i = 0;

	while (i < count && is(draft, keys[i], "none"))
		i++;
	if (i < count && is(draft, CONFIG_SHARDS_ENABLED, "yes")) {
		add_setting(draft, CONFIG_SHARDS_USER,
		    is(draft, CONFIG_SHARDS_USER, "auto") ? CONFIG_FIRST_USER
							  : CONFIG_SHARDS_USER);
		/* A file goes under the first key, a text under the second. */
		add_setting(draft, keys[i % 2], keys[i]);
	}
	add(draft, CONFIG_SHARDS_TLS, "%s", has_tls ? "yes" : "no");
	if (has_tls)
		add_setting(draft, CONFIG_SHARDS_TLS_AUTHORITY,
		    has_authority ? CONFIG_SHARDS_TLS_AUTHORITY
				  : CONFIG_PORT_TLS_AUTHORITY);
	withhold(draft, CONFIG_SHARDS_USER);
	withhold(draft, CONFIG_SHARDS_PASSWORD);
	withhold(draft, CONFIG_SHARDS_TLS_AUTHORITY);
}

/* The replicator admits nodes by the password, and one frontend applies it. */
static bool
needs_password(const struct draft *draft)
{
	return draft->worker->role == WORKER_REPLICATOR ||
	    (draft->index == 0 && config_has_password(draft->config));
}

/* Returns false for a setting that has no effect with the other settings. */
static bool
is_in_effect(const struct draft *draft, enum config_key key)
{
	switch (key) {
	case CONFIG_ARCHIVE_BACKLOG:
		return !is(draft, CONFIG_ARCHIVE, "none");
	case CONFIG_RDB_RULES:
		return !is(draft, CONFIG_RDB_FILE, "none");
	case CONFIG_TCP_SENTINEL_MASTER:
	case CONFIG_TCP_SENTINEL_REPLICAS:
	case CONFIG_TCP_SENTINEL_ANONYMOUS:
	case CONFIG_TCP_SENTINEL_CLOSES_AT:
		return has_port(draft, LISTENER_SENTINEL);
	case CONFIG_TCP_SOCKET_MODE:
		return !is(draft, CONFIG_TCP_SOCKET, "off");
	case CONFIG_SCRIPT_WORKERS:
		return has_tcp_workers(draft);
	case CONFIG_METRICS_TOKEN_FILE:
		return is(draft, CONFIG_METRICS_ACCESS, "token");
	case CONFIG_FIRST_USER:
		return config_has_password(draft->config);
	case CONFIG_PASSWORD_FILE:
		return needs_password(draft);
	case CONFIG_PASSWORD:
		return needs_password(draft) &&
		    is(draft, CONFIG_PASSWORD_FILE, "none");
	case CONFIG_PORT_TLS_KEY:
	case CONFIG_PORT_TLS_AUTHORITY:
	case CONFIG_PORT_TLS_REQUIRED:
		return !is(draft, CONFIG_PORT_TLS_CERTIFICATE, "none");
	case CONFIG_READ_CONSISTENCY:
		return is_replicated(draft);
	default:
		return true;
	}
}

static void
add_configured(struct draft *draft)
{
	for (enum config_key key = 0; key < CONFIG_KEY_COUNT; key++)
		if (is_in_effect(draft, key))
			add_setting(draft, key, key);
}

static void
describe_worker(struct draft *draft)
{
	memset(draft->is_decided, 0, sizeof(draft->is_decided));
	add_identity(draft);
	add_timeouts(draft);
	add_memory(draft);
	add_counts(draft);
	add_sockets(draft);
	add_store(draft);
	add_cluster(draft);
	add_descriptors(draft);
	add_port_addresses(draft);
	add_sentinel_addresses(draft);
	add_default_host(draft);
	add_host_rules(draft);
	add_shard_login(draft);
	add_configured(draft);
	add_segments(draft);
}

static void
list_workers(const struct draft *draft, enum worker_role role)
{
	struct plan *plan = draft->plan;

	for (unsigned i = 0; i < count_workers(draft, role); i++) {
		struct worker_plan *worker = &plan->workers[plan->worker_count];

		CHECK(plan->worker_count < PLAN_WORKERS_MAX);
		plan->worker_count++;
		worker->role = role;
		snprintf(worker->name, sizeof(worker->name),
		    roles[role].is_numbered ? "%s-%u" : "%s", roles[role].name,
		    i);
	}
}

struct plan *
plan_create(const struct config *config, const struct plan_facts *facts)
{
	struct plan *plan = mem_new(sizeof(*plan));
	struct draft draft = {.config = config,
	    .facts = facts,
	    .memory = memory_plan_make(config, &facts->resources),
	    .plan = plan};

	for (unsigned order = 0; order < WORKER_ROLE_COUNT; order++)
		for (enum worker_role role = 0; role < WORKER_ROLE_COUNT;
		     role++)
			if (roles[role].start_order == order)
				list_workers(&draft, role);
	for (size_t i = 0; i < plan->worker_count; i++) {
		draft.worker = &plan->workers[i];
		draft.index =
		    i > 0 && plan->workers[i - 1].role == draft.worker->role
		    ? draft.index + 1
		    : 0;
		describe_worker(&draft);
	}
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
	for (size_t i = 0; i < plan->worker_count; i++) {
		buffer_deinit(&plan->workers[i].settings);
		buffer_deinit(&plan->workers[i].fixed_settings);
	}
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

bool
plan_needs_restart(
    const struct worker_plan *before, const struct worker_plan *after)
{
	return !slice_equal(buffer_slice(&before->fixed_settings),
		   buffer_slice(&after->fixed_settings)) ||
	    !slice_equal(slice_of(before->fds,
			     before->fd_count * sizeof(struct plan_fd)),
		slice_of(after->fds, after->fd_count * sizeof(struct plan_fd)));
}
