/* INFO: the node's statistics, as text in sections. */
#include <inttypes.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "common/engine/command/fence.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "common/revision/revision.h"
#include "common/engine/shard/slot_table.h"
#include "common/worker/settings.h"
#include "common/engine/reader/write_status.h"
#include "frontend/redis/admin/resp_save.h"
#include "frontend/redis/cluster/cluster_map.h"
#include "frontend/redis/cluster/node_role.h"
#include "frontend/redis/commands/connection/resp_access.h"
#include "frontend/redis/pubsub/resp_messages.h"
#include "frontend/redis/sentinel/sentinel.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_server_figures.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_client.h"
#include "frontend/redis/commands/keys/key_counter.h"

/* Any client may send INFO on connecting, so exact counting is bounded. */
#define KEYS_EXACT_MAX 16384u

#define NUMBER "%" PRIu64

/* The state for writing the sections. */
struct telling {
	struct resp_call *call;
	struct resp_usage_stats *figures;
	struct buffer text;
};

static void
line(struct telling *telling, const char *name, uint64_t number)
{
	buffer_printf(&telling->text, "%s:" NUMBER "\r\n", name, number);
}

/* Appends lines whose values never change on this server. */
static void
fixed(struct telling *telling, const char *lines)
{
	buffer_append_slice(&telling->text, slice_of_string(lines));
}

/* Appends a size in bytes, and in human-readable form. */
static void
size_lines(struct telling *telling, const char *name, uint64_t bytes)
{
	static const char units[] = "BKMGT";
	double number = (double)bytes;
	size_t unit = 0;

	while (number >= 1024 && unit + 2 < sizeof(units)) {
		number /= 1024;
		unit++;
	}
	buffer_printf(&telling->text, "%s:" NUMBER "\r\n%s_human:%.*f%c\r\n",
	    name, bytes, name, unit == 0 ? 0 : 2, number, units[unit]);
}

static void
write_server(struct telling *telling)
{
	const struct tcp_server *server = telling->call->server;
	const struct front *front = resp_of(telling->call)->tcp->front;
	uint64_t up_s = (loop_now_ms(front->loop) - front->started_ms) / 1000;
	struct utsname system = {0};

	(void)uname(&system);
	buffer_printf(&telling->text,
	    "redis_version:%s\r\nredis_mode:%s\r\n"
	    "kvstore_version:%s\r\nkvstore_commit:%s\r\n"
	    "node_id:%s\r\nos:%s %s %s\r\n"
	    "arch_bits:64\r\nmultiplexing_api:epoll\r\nprocess_id:%d\r\n"
	    "run_id:%s\r\ntcp_port:%u\r\nserver_time_usec:" NUMBER
	    "000\r\nuptime_in_seconds:" NUMBER "\r\nuptime_in_days:" NUMBER
	    "\r\nio_threads_active:0\r\ntcp_workers:" NUMBER "\r\n",
	    RESP_REDIS_VERSION, resp_server_mode(telling->call->session),
	    server->version, revision_commit(), server->node_id, system.sysname,
	    system.release, system.machine, (int)getpid(), server->run_id,
	    server->tcp_port, clock_wall_ms(&clock_system), up_s, up_s / 86400,
	    telling->figures->worker_count);
	if (settings_is(front->settings, CONFIG_TCP_VALKEY_VERSION, "yes"))
		buffer_printf(&telling->text, "valkey_version:%s\r\n",
		    RESP_VALKEY_VERSION);
}

static void
write_clients(struct telling *telling)
{
	const struct front *front = resp_of(telling->call)->tcp->front;

	line(telling, "connected_clients", telling->figures->client_count);
	fixed(telling, "cluster_connections:0\r\n");
	line(telling, "maxclients",
	    front->limits.connections_max * telling->figures->worker_count);
	line(telling, "client_recent_max_input_buffer",
	    telling->figures->usage[METRIC_USAGE_INPUT_MAX]);
	line(telling, "client_recent_max_output_buffer",
	    telling->figures->usage[METRIC_USAGE_OUTPUT_MAX]);
	line(telling, "blocked_clients",
	    telling->figures->usage[METRIC_USAGE_BLOCKED]);
	line(telling, "tracking_clients",
	    telling->figures->usage[METRIC_USAGE_TRACKERS]);
	fixed(telling, "clients_in_timeout_table:0\r\n");
}

static void
write_memory(struct telling *telling)
{
	const struct resp_call *call = telling->call;
	const struct usage_page *page = resp_of(call)->tcp->front->usage.page;
	struct size_limit limit = usage_page_limit_of(page, call->database);
	struct slice policy = eviction_policy_name(limit.policy);
	uint64_t memory = telling->figures->usage[METRIC_USAGE_MEMORY];
	uint64_t peak = telling->figures->usage[METRIC_USAGE_PEAK];
	/* Health checks compare this figure with maxmemory. */
	uint64_t used = limit.bytes > 0
	    ? page->quotas[usage_page_quota_of(page, call->database)].bytes
	    : memory;
	uint64_t resident = telling->figures->usage[METRIC_USAGE_RESIDENT];

	size_lines(telling, "used_memory", used);
	size_lines(telling, "used_memory_rss", resident);
	size_lines(telling, "used_memory_peak", peak > used ? peak : used);
	size_lines(telling, "total_system_memory",
	    (uint64_t)sysconf(_SC_PHYS_PAGES) *
		(uint64_t)sysconf(_SC_PAGESIZE));
	fixed(telling, "used_memory_lua:0\r\n");
	size_lines(telling, "maxmemory", limit.bytes);
	buffer_printf(&telling->text,
	    "maxmemory_policy:%.*s\r\nmem_fragmentation_ratio:%.2f\r\n",
	    (int)policy.size, (const char *)policy.data,
	    memory > 0 ? (double)resident / (double)memory : 1);
	line(telling, "mem_clients_normal",
	    telling->figures->usage[METRIC_USAGE_CLIENTS]);
	fixed(telling, "mem_allocator:libc\r\nactive_defrag_running:0\r\n");
}

/* The journal stands for the AOF. Refused writes count as a failure of both. */
static void
write_persistence(struct telling *telling)
{
	const struct front *front = resp_of(telling->call)->tcp->front;
	bool is_away = !write_client_is_open(front->write_client);
	bool refuses = is_away ||
	    write_status_refuses(front->write_status, loop_now_ms(front->loop));
	struct resp_save_status save = resp_save_status_of(telling->call);

	line(telling, "loading", is_away);
	fixed(telling, "async_loading:0\r\n");
	line(telling, "rdb_changes_since_last_save", save.change_count);
	line(telling, "rdb_bgsave_in_progress", save.is_running);
	line(telling, "rdb_last_save_time", save.time_s);
	line(telling, "rdb_saves", save.save_count);
	buffer_printf(&telling->text,
	    "rdb_last_bgsave_time_sec:%" PRId64 "\r\n"
	    "rdb_current_bgsave_time_sec:%" PRId64 "\r\n",
	    save.last_duration_s, save.running_s);
	buffer_printf(&telling->text,
	    "rdb_last_bgsave_status:%s\r\naof_enabled:1\r\n"
	    "aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0\r\n"
	    "aof_last_bgrewrite_status:%s\r\naof_last_write_status:%s\r\n",
	    refuses || save.has_failed ? "err" : "ok",
	    save.has_rewrite_failed ? "err" : "ok", refuses ? "err" : "ok");
}

static void
write_stats(struct telling *telling)
{
	const struct front *front = resp_of(telling->call)->tcp->front;
	const uint64_t *usage = telling->figures->usage;
	const struct metrics_row *row = telling->figures->rows;
	uint64_t errors = 0;

	for (; row->name[0] != '\0'; row++)
		if (row->name[0] == '#')
			line(telling, row->name + 1, row->numbers[ROW_FAILED]);
		else if (row->name[0] == '-')
			errors += row->numbers[ROW_FAILED];
	line(telling, "total_error_replies", errors);
	line(telling, "instantaneous_ops_per_sec",
	    usage[METRIC_USAGE_COMMANDS_RATE]);
	buffer_printf(&telling->text,
	    "instantaneous_input_kbps:%.2f\r\n"
	    "instantaneous_output_kbps:%.2f\r\n",
	    (double)usage[METRIC_USAGE_RECEIVED_RATE] / 1024,
	    (double)usage[METRIC_USAGE_SENT_RATE] / 1024);
	line(telling, "pubsub_channels",
	    resp_messages_names(front, SUBSCRIPTION_CHANNEL));
	line(telling, "pubsub_patterns",
	    resp_messages_names(front, SUBSCRIPTION_PATTERN));
	fixed(telling, "latest_fork_usec:0\r\ntotal_forks:0\r\n");
	line(telling, "tracking_total_keys", usage[METRIC_USAGE_TRACKED_KEYS]);
	line(
	    telling, "tracking_total_items", usage[METRIC_USAGE_TRACKED_NOTES]);
	line(telling, "tracking_total_prefixes",
	    usage[METRIC_USAGE_TRACKED_PREFIXES]);
}

/* A follower's reads wait for the latest write, so it has the same offset. */
static void
write_replicas(
    struct telling *telling, const struct cluster_map *map, uint64_t offset)
{
	struct buffer lines = {0};
	size_t count = 0;

	for (size_t i = 0; map != NULL && i < map->count; i++)
		if (cluster_map_is_replica(map, i))
			buffer_printf(&lines,
			    "slave%zu:ip=%s,port=%u,state=online,offset=" NUMBER
			    ",lag=" NUMBER "\r\n",
			    count++, map->nodes[i].host, map->nodes[i].port,
			    offset, map->nodes[i].lag_ms / 1000);
	line(telling, "connected_slaves", count);
	buffer_append_slice(&telling->text, buffer_slice(&lines));
	buffer_deinit(&lines);
}

/* A partial fence's keys are left out, since not every user may see them. */
static void
write_migrations(struct telling *telling)
{
	struct front *front = resp_of(telling->call)->tcp->front;
	const struct fence_set *fences;
	struct error ignored;

	(void)!front_refresh(front, &ignored);
	fences = view_reader_fences(front->reader);
	FOR_EACH_FENCE(fence, fences)
		buffer_printf(&telling->text,
		    "migration%td:state=%s,first_db=%u,last_db=%u,keys=%s\r\n",
		    fence - fences->fences,
		    fence_state(fence, view_reader_now_ms(front->reader)),
		    fence->first_database, fence->last_database,
		    fence->keys.start.size + fence->keys.end.size > 0 ? "range"
								      : "all");
}

static void
write_replication(struct telling *telling)
{
	const struct front *front = resp_of(telling->call)->tcp->front;
	struct node_role role = node_role_of(telling->call);

	if (role.is_replica)
		buffer_printf(&telling->text,
		    "role:slave\r\nmaster_host:%s\r\nmaster_port:%u\r\n"
		    "master_link_status:%s\r\nmaster_sync_in_progress:%d\r\n"
		    "slave_repl_offset:" NUMBER "\r\nslave_read_only:%d\r\n",
		    role.master_host, role.master_port,
		    role.is_linked ? "up" : "down", role.is_copying,
		    view_reader_sequence(front->reader), !role.accepts_writes);
	else
		fixed(telling, "role:master\r\n");
	write_replicas(
	    telling, role.replicas, view_reader_sequence(front->reader));
	buffer_printf(&telling->text,
	    "master_failover_state:no-failover\r\nmaster_replid:%s"
	    "00000000\r\n"
	    "master_repl_offset:" NUMBER "\r\nsecond_repl_offset:-1\r\n"
	    "repl_backlog_active:0\r\n",
	    telling->call->server->store_id,
	    view_reader_sequence(front->reader));
	write_migrations(telling);
}

static void
write_cpu(struct telling *telling)
{
	static const char *const names[] = {"used_cpu_sys", "used_cpu_user",
	    "used_cpu_sys_main_thread", "used_cpu_user_main_thread"};

	for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		buffer_printf(&telling->text, "%s:%.6f\r\n", names[i],
		    (double)telling->figures
			    ->usage[METRIC_USAGE_CPU_SYSTEM + i] /
			1e6);
}

static void
write_modules(struct telling *telling)
{
	for (size_t i = 0; i < RESP_MODULE_COUNT; i++)
		buffer_printf(&telling->text,
		    "module:name=%s,ver=%d,api=1,filters=0,usedby=[],using=[],"
		    "options=[]\r\n",
		    resp_modules[i].name, resp_modules[i].version);
}

static void
write_commands(struct telling *telling)
{
	const struct metrics_row *row = telling->figures->rows;

	for (; row->name[0] != '\0'; row++) {
		uint64_t calls = metrics_row_calls(row);
		uint64_t us = row->numbers[ROW_NS] / 1000;

		if (calls + row->numbers[ROW_REJECTED] > 0)
			buffer_printf(&telling->text,
			    "cmdstat_%s:calls=" NUMBER ",usec=" NUMBER
			    ",usec_per_call=%.2f,rejected_calls=" NUMBER
			    ",failed_calls=" NUMBER "\r\n",
			    row->name, calls, us,
			    calls > 0 ? (double)us / (double)calls : 0,
			    row->numbers[ROW_REJECTED],
			    row->numbers[ROW_FAILED]);
	}
}

static void
write_errors(struct telling *telling)
{
	const struct metrics_row *row = telling->figures->rows;

	for (; row->name[0] != '\0'; row++)
		if (row->name[0] == '-' && row->numbers[ROW_FAILED] > 0)
			buffer_printf(&telling->text,
			    "errorstat_%s:count=" NUMBER "\r\n", row->name + 1,
			    row->numbers[ROW_FAILED]);
}

static void
write_latencies(struct telling *telling)
{
	const struct metrics_row *row = telling->figures->rows;

	for (; row->name[0] != '\0'; row++) {
		const uint64_t *buckets = &row->numbers[ROW_BUCKETS];

		if (metrics_row_calls(row) > 0)
			buffer_printf(&telling->text,
			    "latency_percentiles_usec_%s:p50=%.3f,p99=%.3f,"
			    "p99.9=%.3f\r\n",
			    row->name, metric_quantile(buckets, 0.5) * 1e6,
			    metric_quantile(buckets, 0.99) * 1e6,
			    metric_quantile(buckets, 0.999) * 1e6);
	}
}

static void
write_cluster(struct telling *telling)
{
	const struct slot_table *table = tcp_store_slots(telling->call->store);

	line(telling, "cluster_enabled", telling->call->session->is_cluster);
	if (table != NULL)
		line(telling, "kvstore_shard", table->shard);
}

static void
write_keyspace(struct telling *telling)
{
	buffer_append_slice(
	    &telling->text, buffer_slice(&telling->call->task->gathered));
}

static void
write_sentinel(struct telling *telling)
{
	sentinel_write_info(telling->call, &telling->text);
}

/* The ports that have a section. */
enum section_ports {
	DATA_PORTS,
	SENTINEL_PORT,
	ALL_PORTS,
};

static const struct section {
	const char *word;
	const char *title;
	void (*tell)(struct telling *telling);
	bool is_detail; /* shown only if named, or with "all" */
	enum section_ports ports;
} sections[] = {
    {"server", "Server", write_server, false, ALL_PORTS},
    {"clients", "Clients", write_clients, false, ALL_PORTS},
    {"memory", "Memory", write_memory, false, DATA_PORTS},
    {"persistence", "Persistence", write_persistence, false, DATA_PORTS},
    {"stats", "Stats", write_stats, false, ALL_PORTS},
    {"replication", "Replication", write_replication, false, DATA_PORTS},
    {"cpu", "CPU", write_cpu, false, ALL_PORTS},
    {"modules", "Modules", write_modules, false, DATA_PORTS},
    {"commandstats", "Commandstats", write_commands, true, DATA_PORTS},
    {"errorstats", "Errorstats", write_errors, false, DATA_PORTS},
    {"latencystats", "Latencystats", write_latencies, true, DATA_PORTS},
    {"cluster", "Cluster", write_cluster, false, DATA_PORTS},
    {"sentinel", "Sentinel", write_sentinel, false, SENTINEL_PORT},
    {"keyspace", "Keyspace", write_keyspace, false, DATA_PORTS},
};

#define SECTIONS (sizeof(sections) / sizeof(sections[0]))

static bool
is_wanted(const struct resp_call *call, const struct section *section)
{
	if (section->ports != ALL_PORTS &&
	    (section->ports == SENTINEL_PORT) != call->session->is_sentinel)
		return false;
	if (call->count == 1)
		return !section->is_detail;
	for (uint32_t i = 1; i < call->count; i++) {
		struct slice word = call->arguments[i];

		if (resp_is_word(word, section->word) ||
		    resp_is_word(word, "all") ||
		    resp_is_word(word, "everything") ||
		    (!section->is_detail && resp_is_word(word, "default")))
			return true;
	}
	return false;
}

/*
 * Collects the lines of the databases that have keys. Returns BUSY if it needs
 * another run. A database that cannot be read is left out.
 */
static enum status
count_databases(struct resp_call *call)
{
	struct tcp_task *task = call->task;
	struct key_count count;
	uint64_t looked_at = 0;
	struct error err;

	for (; task->next < call->server->databases; task->next++) {
		enum status status;

		if (looked_at >= TCP_STEPS_MAX)
			return STATUS_BUSY;
		status = key_counter_run(call->store, task->next, task,
		    KEYS_EXACT_MAX, &count, &err);
		if (status == STATUS_BUSY)
			return status;
		if (status == STATUS_OK && count.keys > 0)
			buffer_printf(&task->gathered,
			    "db%" PRIu32 ":keys=" NUMBER ",expires=" NUMBER
			    ",avg_ttl=" NUMBER "\r\n",
			    task->next, count.keys, count.expiring,
			    count.expiring > 0 ? count.ttl_ms / count.expiring
					       : 0);
		looked_at += status == STATUS_OK ? count.keys : 0;
	}
	return STATUS_OK;
}

/* Returns true if only tcp.sentinel_anonymous lets the client run INFO. */
static bool
is_public_call(struct resp_call *call)
{
	const struct user *user;
	struct slice object;
	struct error ignored;

	if (!call->identity->may_be_anonymous)
		return false;
	user = identity_rights(call->identity, &ignored);
	return user == NULL ||
	    resp_access_check(call, user, &object) != ACCESS_GRANTED;
}

/* Clients recognize a Sentinel by these lines, whichever section they name. */
static enum answer
reply_public_info(struct resp_call *call)
{
	struct buffer text = {0};

	buffer_printf(&text,
	    "# Server\r\nredis_version:%s\r\nredis_mode:%s\r\n"
	    "\r\n# Sentinel\r\n",
	    RESP_REDIS_VERSION, resp_server_mode(call->session));
	sentinel_write_info(call, &text);
	return resp_reply_text(call, &text);
}

enum answer
resp_run_info(struct resp_call *call)
{
	struct telling telling = {.call = call};

	if (is_public_call(call))
		return reply_public_info(call);
	if (is_wanted(call, &sections[SECTIONS - 1]) &&
	    count_databases(call) == STATUS_BUSY)
		return ANSWER_AGAIN;
	/* In tests there is a store without a server. */
	if (call->identity->session != NULL) {
		telling.figures = resp_server_of(call)->figures;
		resp_figures_refresh(telling.figures);
	}
	for (size_t i = 0; i < SECTIONS; i++) {
		if (!is_wanted(call, &sections[i]))
			continue;
		buffer_printf(&telling.text, "%s# %s\r\n",
		    buffer_size(&telling.text) > 0 ? "\r\n" : "",
		    sections[i].title);
		sections[i].tell(&telling);
	}
	return resp_reply_text(call, &telling.text);
}
