#include "workers/exporter/metrics_page.h"

#include <stdio.h>

#include "common/base/text.h"
#include "common/metrics/families.h"
#include "workers/exporter/backup_metrics.h"
#include "workers/exporter/database_metrics.h"
#include "workers/exporter/group_stats.h"
#include "workers/exporter/health.h"
#include "workers/exporter/shard_report.h"
#include "workers/exporter/worker_metrics.h"

#define NS_PER_MS UINT64_C(1000000)

static void
refused_files_append(struct buffer *out, const struct node_state *node)
{
	struct slice rest = slice_of_string(node->refused_files);
	struct slice line;

	family_begin(out, FAMILY_FILE_REFUSED);
	while (text_cut(&rest, '\n', &line)) {
		char setting[sizeof(node->refused_files)];

		snprintf(setting, sizeof(setting), "%.*s", (int)line.size,
		    (const char *)line.data);
		family_sample(
		    out, FAMILY_FILE_REFUSED, FAMILY_LABELS(setting), 1);
	}
}

static void
node_append(struct buffer *out, const struct node_state *node)
{
	bool has_archiver = health_has_role(node, ROLE_ARCHIVER);
	struct health health;

	family_begin(out, FAMILY_BUILD_INFO);
	family_sample(out, FAMILY_BUILD_INFO, FAMILY_LABELS(node->version), 1);
	family_begin(out, FAMILY_NODE_INFO);
	family_sample(out, FAMILY_NODE_INFO,
	    FAMILY_LABELS(node->node_id, node->store_id), 1);

	health_judge(node, &health);
	family_append(out, FAMILY_UP, health.is_ready);
	family_append(out, FAMILY_CERTIFICATE_END, node->certificate_end_s);
	refused_files_append(out, node);
	family_append(out, FAMILY_BACKUP_LAST, node->backup_s);
	family_append(out, FAMILY_ARCHIVE_LAST,
	    has_archiver ? archive_state_complete_s(&node->archive) : 0);
	family_append(
	    out, FAMILY_ARCHIVE_GAP, has_archiver ? node->archive.gap_s : 0);
	backup_metrics_append(out, &node->backup_targets);

	family_append(out, FAMILY_INDEXER_UP, node->indexes.is_known);
	if (node->indexes.is_known)
		buffer_append_slice(out, buffer_slice(&node->indexes.metrics));

	family_begin(out, FAMILY_READY);
	for (size_t i = 0; i < health.check_count; i++)
		family_sample(out, FAMILY_READY,
		    FAMILY_LABELS(health.checks[i].name),
		    health.checks[i].passes);
}

static void
workers_append(struct buffer *out, const struct node_state *node)
{
	static const enum family families[] = {FAMILY_WORKER_UP,
	    FAMILY_WORKER_RESTARTS, FAMILY_WORKER_FAILURES,
	    FAMILY_WORKER_START};

	for (size_t f = 0; f < sizeof(families) / sizeof(families[0]); f++) {
		family_begin(out, families[f]);
		for (size_t i = 0; i < node->worker_count; i++) {
			const struct metrics_worker *worker =
			    &node->workers[i].worker;
			const uint64_t values[] = {worker->up, worker->restarts,
			    worker->failures, worker->started_ms * NS_PER_MS};

			family_sample(out, families[f],
			    FAMILY_LABELS(worker->name, node->workers[i].role),
			    values[f]);
		}
	}
}

/* In the order of the values in usage_append(). */
static const enum family usage_families[] = {FAMILY_PROCESS_CPU,
    FAMILY_PROCESS_RESIDENT, FAMILY_PROCESS_VIRTUAL, FAMILY_PROCESS_THREADS,
    FAMILY_PROCESS_OPEN_FDS, FAMILY_PROCESS_MAX_FDS};

static void
usage_append(struct buffer *out, size_t family, const char *process,
    const struct process_usage *usage)
{
	const uint64_t values[] = {usage->cpu_ns, usage->resident_bytes,
	    usage->virtual_bytes, usage->thread_count, usage->descriptor_count,
	    usage->descriptors_max};

	if (usage->is_known)
		family_sample(out, usage_families[family],
		    FAMILY_LABELS(process), values[family]);
}

/* The server's own process included. */
static void
processes_append(struct buffer *out, const struct node_state *node)
{
	for (size_t f = 0;
	     f < sizeof(usage_families) / sizeof(usage_families[0]); f++) {
		family_begin(out, usage_families[f]);
		usage_append(out, f, "server", &node->server);
		for (size_t i = 0; i < node->worker_count; i++)
			usage_append(out, f, node->workers[i].worker.name,
			    &node->workers[i].usage);
	}
}

static void
store_append(struct buffer *out, const struct node_store *store)
{
	family_begin(out, FAMILY_KEYS);
	if (store->view_error.code == STATUS_OK)
		family_sample(
		    out, FAMILY_KEYS, FAMILY_LABELS("0"), store->key_estimate);
}

void
metrics_page_append(struct buffer *out, const struct node_state *node)
{
	node_append(out, node);
	workers_append(out, node);
	processes_append(out, node);
	store_append(out, &node->store);
	database_metrics_append(out, node->databases, node->database_count);
	shard_report_append_metrics(out, &node->shards, node->now_ms);
	worker_metrics_append(out, node);
	if (node->groups != NULL)
		group_stats_append(out, node->groups);
}
