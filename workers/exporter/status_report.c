#include "workers/exporter/status_report.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/codec/json_text.h"
#include "common/metrics/metrics_format.h"
#include "common/metrics/metrics_rows.h"
#include "common/revision/revision.h"
#include "common/store/backup_status.h"
#include "workers/exporter/advice.h"
#include "workers/exporter/health.h"
#include "workers/exporter/history.h"
#include "workers/exporter/import_report.h"
#include "workers/exporter/key_report.h"
#include "workers/exporter/shard_report.h"
#include "workers/exporter/slot_monitor.h"
#include "workers/exporter/worker_metrics.h"

#define NS_PER_MS 1000000u
#define NS_PER_SECOND 1000000000u

static void
usage_append(struct buffer *out, const struct process_usage *usage)
{
	if (!usage->is_known)
		return;
	json_member_number(out, "cpu_ms", usage->cpu_ns / NS_PER_MS);
	json_member_number(out, "memory_bytes", usage->resident_bytes);
}

static void
workers_append(struct buffer *out, const struct node_state *node)
{
	buffer_printf(out, ",\"workers\":[{\"name\":\"server\",\"is_up\":true");
	usage_append(out, &node->server);
	buffer_append_byte(out, '}');
	for (size_t i = 0; i < node->worker_count; i++) {
		const struct metrics_worker *worker = &node->workers[i].worker;

		buffer_printf(
		    out, ",{\"is_up\":%s", worker->up ? "true" : "false");
		json_member_text(out, "name", worker->name);
		json_member_number(out, "pid", worker->pid);
		json_member_number(out, "restarts", worker->restarts);
		json_member_number(out, "started_ms", worker->started_ms);
		usage_append(out, &node->workers[i].usage);
		buffer_append_byte(out, '}');
	}
	buffer_append_byte(out, ']');
}

static void
store_append(struct buffer *out, const struct node_state *node)
{
	static const struct {
		const char *name;
		enum metric metric;
	} levels[] = {
	    {"memory_bytes", METRIC_MEMTABLE_BYTES},
	    {"memory_entries", METRIC_MEMTABLE_ENTRIES},
	    {"tables", METRIC_SSTABLE_COUNT},
	    {"table_bytes", METRIC_SSTABLE_BYTES},
	    {"debt_bytes", METRIC_COMPACTION_DEBT_BYTES},
	};

	buffer_printf(out, ",\"store\":{\"verified_s\":%" PRIu64,
	    worker_metrics_sum(node, METRIC_SCRUB_LAST_ROUND, 0, 0) /
		NS_PER_SECOND);
	if (node->store.view_error.code == STATUS_OK)
		json_member_number(out, "table_keys", node->store.key_estimate);
	for (size_t i = 0; i < sizeof(levels) / sizeof(levels[0]); i++)
		json_member_number(out, levels[i].name,
		    worker_metrics_sum(node, levels[i].metric, 0, 0));
	buffer_append_byte(out, '}');
}

static void
backup_append(struct buffer *out, const struct node_state *node)
{
	buffer_printf(out, ",\"backup\":{\"last_s\":%" PRIu64, node->backup_s);
	if (health_has_role(node, ROLE_ARCHIVER))
		json_member_number(out, "archived_s",
		    archive_state_complete_s(&node->archive));
	if (node->archive.uploaded_s > 0)
		json_member_number(out, "bucket_checked_s",
		    backup_status_archive_checked_s(&node->backup_targets));
	buffer_printf(out, ",\"targets\":");
	backup_status_append_targets(
	    out, &node->backup_targets, node->now_ms / 1000);
	buffer_append_byte(out, '}');
}

static void
add_command_rows(
    const struct metrics_segment *segment, struct metrics_row *sums)
{
	const struct metrics_row *row =
	    (const void *)metrics_segment_cells(segment, METRIC_ROWS, 0, 0);

	for (size_t i = 0; row != NULL && i < METRICS_ROWS; i++, row++) {
		char name[METRICS_ROW_NAME_BYTES + 1] = "";

		memcpy(name, row->name, sizeof(row->name));
		/* Other rows begin with a punctuation mark, or are free. */
		if (name[0] >= 'a' && name[0] <= 'z')
			metrics_row_add(sums, name, row->numbers, false);
	}
}

/* The calls of each Redis command, and their total time, since the start. */
static void
commands_append(struct buffer *out, const struct node_state *node)
{
	struct metrics_row *sums = mem_new_array(METRICS_ROWS, sizeof(*sums));

	for (size_t i = 0; i < node->worker_count; i++)
		if (strcmp(node->workers[i].role, "tcp") == 0)
			add_command_rows(node->workers[i].segment, sums);
	buffer_printf(out, ",\"commands\":[");
	for (size_t i = 0; i < METRICS_ROWS && sums[i].name[0] != '\0'; i++) {
		buffer_printf(out, "%s{\"calls\":%" PRIu64, i == 0 ? "" : ",",
		    metrics_row_calls(&sums[i]));
		json_member_number(out, "ns", sums[i].numbers[ROW_NS]);
		json_member_text(out, "name", sums[i].name);
		buffer_append_byte(out, '}');
	}
	buffer_append_byte(out, ']');
	mem_free(sums);
}

/* Returns the number after "after="; 0 if there is none. */
static uint64_t
after_ms(struct slice query)
{
	static const char name[] = "after=";
	const uint8_t *at = query.size == 0
	    ? NULL
	    : memmem(query.data, query.size, name, strlen(name));
	uint64_t number = 0;

	if (at == NULL)
		return 0;
	for (at += strlen(name);
	     at < query.data + query.size && *at >= '0' && *at <= '9'; at++)
		number = number * 10 + (uint64_t)(*at - '0');
	return number;
}

static void
largest_slots_append(struct buffer *out, const struct largest_slots *largest)
{
	if (largest->count == 0)
		return;
	buffer_printf(out, ",\"largest_slots\":{\"slots\":[");
	for (size_t i = 0; i < largest->count; i++) {
		const struct large_slot *slot = &largest->slots[i];

		buffer_printf(
		    out, "%s{\"slot\":%d", i > 0 ? "," : "", slot->slot);
		json_member_number(out, "keys", slot->keys);
		json_member_number(out, "bytes", slot->bytes);
		buffer_append_byte(out, '}');
	}
	buffer_append_byte(out, ']');
	json_member_number(out, "measured_ms", largest->measured_ms);
	buffer_append_byte(out, '}');
}

void
status_report_append(
    struct buffer *out, const struct node_state *node, struct slice query)
{
	struct health health;

	health_judge(node, &health);
	buffer_printf(
	    out, "{\"is_ready\":%s", health.is_ready ? "true" : "false");
	json_member_text(out, "node", node->node_id);
	json_member_text(out, "version", node->version);
	json_member_text(out, "commit", revision_commit());
	json_member_text(out, "store_id", node->store_id);
	if (node->http_address != NULL)
		json_member_text(out, "http_addr", node->http_address);
	json_member_number(out, "now_ms", node->now_ms);
	buffer_printf(out, ",\"advice\":");
	advice_append(out, node);
	workers_append(out, node);
	store_append(out, node);
	buffer_printf(out, ",\"databases\":");
	database_figures_append_json(
	    out, node->databases, node->database_count);
	buffer_printf(out, ",\"key_counts\":");
	key_report_append(out, node->store.view, node->store.database_count);
	buffer_printf(out, ",\"imports\":");
	import_report_append(out, node->store.view, node->store.database_count);
	if (node->indexes.is_known) {
		buffer_printf(out, ",\"indexes\":");
		buffer_append_slice(out, buffer_slice(&node->indexes.summary));
	}
	commands_append(out, node);
	backup_append(out, node);
	buffer_printf(out, ",\"is_in_cluster\":%s,\"cluster\":",
	    health_has_role(node, ROLE_REPLICATOR) ? "true" : "false");
	if (node->cluster.report.size == 0)
		buffer_printf(out, "null");
	else
		buffer_append_slice(out, node->cluster.report);
	buffer_printf(out, ",\"deployment\":");
	shard_report_append_json(out, &node->shards, node->now_ms);
	if (node->slots != NULL)
		largest_slots_append(out, slot_monitor_poll(node->slots));
	buffer_printf(out, ",\"history\":");
	history_append(out, node->history, after_ms(query));
	buffer_append_byte(out, '}');
}
