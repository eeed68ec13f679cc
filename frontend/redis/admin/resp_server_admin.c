/*
 * Redis administration commands. Those that apply to this server are answered.
 * The others are refused, with advice on what to do instead.
 */
#include <ctype.h>
#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <string.h>

#include "common/codec/decimal.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/metrics/metrics_series.h"
#include "common/os/clock.h"
#include "common/worker/settings.h"
#include "frontend/redis/cluster/cluster_map.h"
#include "frontend/redis/cluster/node_role.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/sentinel/sentinel.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_server_figures.h"
#include "frontend/redis/server/resp_state.h"

enum answer
resp_run_time(struct resp_call *call)
{
	uint64_t now_ms = clock_wall_ms(&clock_system);
	char number[32];

	resp_write_array(call->out, 2);
	snprintf(number, sizeof(number), "%" PRIu64, now_ms / 1000);
	resp_write_bulk_string(call->out, number);
	snprintf(number, sizeof(number), "%" PRIu64, now_ms % 1000 * 1000);
	resp_write_bulk_string(call->out, number);
	return ANSWER_REPLIED;
}

enum answer
resp_run_debug(struct resp_call *call)
{
	return resp_refuse(call,
	    "ERR DEBUG is not supported: `kvctl worker list` shows the "
	    "processes, `log.level: debug` enables debug logging, and `kvctl "
	    "db` inspects the files of a store");
}

/* Replication: clients write to any node, and see one store. */

enum answer
resp_run_hello(struct resp_call *call)
{
	return resp_greet(call, node_role_of(call).is_replica);
}

/* A follower's reads wait for the latest write, so it has the same offset. */
static void
write_replicas(
    struct buffer *out, const struct cluster_map *map, int64_t offset)
{
	size_t count = 0;
	char text[24];

	for (size_t i = 0; map != NULL && i < map->count; i++)
		count += cluster_map_is_replica(map, i);
	resp_write_array(out, count);
	for (size_t i = 0; map != NULL && i < map->count; i++) {
		if (!cluster_map_is_replica(map, i))
			continue;
		resp_write_array(out, 3);
		snprintf(text, sizeof(text), "%u", map->nodes[i].port);
		resp_write_pair(out, map->nodes[i].host, text);
		snprintf(text, sizeof(text), "%" PRId64, offset);
		resp_write_bulk_string(out, text);
	}
}

enum answer
resp_run_role(struct resp_call *call)
{
	const struct front *front = resp_of(call)->tcp->front;
	int64_t offset = (int64_t)view_reader_sequence(front->reader);
	struct node_role role = node_role_of(call);

	if (call->session->is_sentinel) {
		sentinel_write_role(call);
	} else if (role.is_replica) {
		resp_write_array(call->out, 5);
		resp_write_pair(call->out, "slave", role.master_host);
		resp_write_integer(call->out, role.master_port);
		resp_write_number(call->out,
		    role.is_linked ? "connected" : "connect", offset);
	} else {
		resp_write_array(call->out, 3);
		resp_write_number(call->out, "master", offset);
		write_replicas(call->out, role.replicas, offset);
	}
	return ANSWER_REPLIED;
}

enum answer
resp_run_replicaof(struct resp_call *call)
{
	if (resp_is_word(call->arguments[1], "no") &&
	    resp_is_word(call->arguments[2], "one")) {
		resp_write_simple(call->out, "OK");
		return ANSWER_REPLIED;
	}
	return resp_refuse(call,
	    "ERR replication cannot be configured with this command: use "
	    "`kvctl cluster` to create and change clusters");
}

enum answer
resp_run_failover(struct resp_call *call)
{
	return resp_refuse(call,
	    "ERR FAILOVER is not needed: any node accepts writes, and a "
	    "cluster elects its leader; use `kvctl cluster transfer` to change "
	    "the leader");
}

static bool
is_clustered(struct resp_call *call)
{
	const struct settings *settings = call->server->settings;

	return settings != NULL && settings_has(settings, DERIVED_REPLICATED);
}

/*
 * Counts the other nodes that have the connection's earlier writes on disk.
 * Those writes are acknowledged by now, so waiting would not raise the number.
 * A script's own writes are acknowledged before its client gets the number.
 * Returns false after writing the error.
 */
static bool
count_replicas(struct resp_call *call, int64_t *count)
{
	uint64_t quorum_size;

	*count = 0;
	if (!is_clustered(call))
		return true;
	quorum_size = metrics_file_value(
	    settings_string(call->server->settings, CONFIG_RUNTIME_DIR),
	    "replicator-0", METRIC_QUORUM_SIZE);
	*count = (int64_t)quorum_size - 1;
	return quorum_size > 0 ||
	    resp_reject(call,
		"TRYAGAIN acknowledged writes are on a quorum, but the "
		"quorum size is not known yet");
}

enum answer
resp_run_wait(struct resp_call *call)
{
	int64_t count;
	int64_t ms;

	if (resp_take_integer(call, 1, &count) &&
	    resp_take_timeout(call, 2, &ms) && count_replicas(call, &count))
		resp_write_integer(call->out, count);
	return ANSWER_REPLIED;
}

static bool
syncs_before_replying(struct resp_call *call)
{
	const struct settings *settings = call->server->settings;

	return settings == NULL || is_clustered(call) ||
	    settings_is(settings, CONFIG_JOURNAL_SYNC, "always");
}

enum answer
resp_run_waitaof(struct resp_call *call)
{
	int64_t local;
	int64_t count;
	int64_t ms;

	if (!resp_take_integer(call, 1, &local))
		return ANSWER_REPLIED;
	if (local < 0 || local > 1)
		return resp_refuse(call,
		    "ERR value is out of range, value must between 0 and 1");
	if (!decimal_parse(call->arguments[2], &count) || count < 0)
		return resp_refuse(
		    call, "ERR value is out of range, must be positive");
	if (!resp_take_timeout(call, 3, &ms) || !count_replicas(call, &count))
		return ANSWER_REPLIED;
	if (local == 1 && !syncs_before_replying(call))
		return resp_refuse(call,
		    "ERR WAITAOF cannot be used when numlocal is set but "
		    "journal.sync is not always.");
	resp_write_array(call->out, 2);
	resp_write_integer(call->out, syncs_before_replying(call));
	resp_write_integer(call->out, count);
	return ANSWER_REPLIED;
}

/* Memory */

void
resp_part_purge(struct resp_server *server, const struct slice *arguments,
    uint32_t count, struct buffer *out)
{
	(void)malloc_trim(0);
}

enum answer
resp_run_memory_purge(struct resp_call *call)
{
	return resp_server_broadcast(call, resp_part_purge, NULL, 0);
}

enum answer
resp_run_memory_malloc_stats(struct resp_call *call)
{
	struct mallinfo2 heap = mallinfo2();
	struct buffer text = {0};

	buffer_printf(&text,
	    "This worker's heap, in bytes.\n"
	    "from the system: %zu\n"
	    "in use: %zu\n"
	    "free: %zu\n"
	    "in separate mappings: %zu\n",
	    heap.arena + heap.hblkhd, heap.uordblks + heap.hblkhd,
	    heap.fordblks, heap.hblkhd);
	return resp_reply_text(call, &text);
}

enum answer
resp_run_memory_stats(struct resp_call *call)
{
	static const struct {
		const char *name;
		enum metric_usage usage;
	} lines[] = {
	    {"peak.allocated", METRIC_USAGE_PEAK},
	    {"total.allocated", METRIC_USAGE_MEMORY},
	    {"clients.normal", METRIC_USAGE_CLIENTS},
	    {"allocator.allocated", METRIC_USAGE_HEAP_USED},
	    {"allocator.active", METRIC_USAGE_HEAP},
	    {"allocator.resident", METRIC_USAGE_RESIDENT},
	};
	size_t count = sizeof(lines) / sizeof(lines[0]);
	struct resp_usage_stats *figures = resp_server_of(call)->figures;

	resp_figures_refresh(figures);
	resp_write_map(call->out, resp_protocol(call), count);
	for (size_t i = 0; i < count; i++) {
		resp_write_number(call->out, lines[i].name,
		    (int64_t)figures->usage[lines[i].usage]);
	}
	return ANSWER_REPLIED;
}

enum answer
resp_run_memory_doctor(struct resp_call *call)
{
	struct resp_usage_stats *figures = resp_server_of(call)->figures;
	struct buffer text = {0};
	uint64_t heap;
	uint64_t used;

	resp_figures_refresh(figures);
	heap = figures->usage[METRIC_USAGE_HEAP];
	used = figures->usage[METRIC_USAGE_HEAP_USED];
	if (heap > 2 * used && heap - used > 64u << 20)
		buffer_printf(&text,
		    "Of %" PRIu64 " MiB that the workers hold, %" PRIu64
		    " MiB are in use: MEMORY PURGE returns what it can.\n",
		    heap >> 20, used >> 20);
	else
		buffer_printf(&text,
		    "The workers hold %" PRIu64
		    " MiB for clients and caches: no memory problem found.\n",
		    heap >> 20);
	return resp_reply_text(call, &text);
}

/* A line that begins with a word in upper case. */
static void
write_upper(struct buffer *out, const char *text, const char *after)
{
	struct buffer line = {0};

	for (; *text != '\0'; text++)
		buffer_append_byte(&line, (uint8_t)toupper(*text));
	buffer_printf(&line, "%s", after);
	buffer_append_byte(&line, '\0');
	resp_write_simple(out, (const char *)line.data);
	buffer_deinit(&line);
}

/* The HELP of every container: what the table says of its subcommands. */
enum answer
resp_run_help(struct resp_call *call)
{
	const char *container = call->command->container;
	const struct resp_command *named =
	    resp_command_find(NULL, slice_of_string(container));
	const struct resp_command *row = NULL;
	size_t count = 1;

	while ((row = resp_subcommand_next(named, row)) != NULL)
		count += 2;
	resp_write_array(call->out, count);
	write_upper(call->out, container,
	    " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:");
	while ((row = resp_subcommand_next(named, row)) != NULL) {
		char summary[256];

		snprintf(summary, sizeof(summary), "    %s.", row->summary);
		write_upper(call->out, row->name, "");
		resp_write_simple(call->out, summary);
	}
	return ANSWER_REPLIED;
}
