#include "workers/exporter/health.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/ipc/cluster_report.h"
#include "common/ipc/index_status.h"
#include "workers/exporter/worker_metrics.h"

#define NS_PER_MS UINT64_C(1000000)

#define CLUSTER_STATUS "kvctl cluster status"

static struct health_check *
check_add(struct health *health, const char *name)
{
	struct health_check *check = &health->checks[health->check_count];

	CHECK(health->check_count < HEALTH_CHECKS_MAX);
	check->name = name;
	health->check_count++;
	return check;
}

/* How many workers of a role there are, and how many of them are up. */
static size_t
count_role(const struct node_state *node, const char *role, size_t *up_count)
{
	size_t count = 0;

	*up_count = 0;
	for (size_t i = 0; i < node->worker_count; i++) {
		if (strcmp(node->workers[i].role, role) != 0)
			continue;
		count++;
		*up_count += node->workers[i].worker.up;
	}
	return count;
}

static void
judge_role(
    const struct node_state *node, const char *role, struct health_check *check)
{
	size_t up_count;
	size_t count = count_role(node, role, &up_count);

	check->only_delays = true;
	/* A shard without its process is served by no other. */
	check->passes =
	    strcmp(role, ROLE_STORAGED) == 0 ? up_count == count : up_count > 0;
	snprintf(check->reason, sizeof(check->reason), "%zu of %zu up",
	    up_count, count);
}

/* One check for each role, in the order of the workers. */
static void
judge_roles(const struct node_state *node, struct health *health)
{
	for (size_t i = 0; i < node->worker_count; i++) {
		const char *role = node->workers[i].role;
		size_t k = 0;

		/* A script may end the worker that runs it. */
		if (strcmp(role, ROLE_EXPORTER) == 0 ||
		    strcmp(role, ROLE_ARCHIVER) == 0 ||
		    strcmp(role, ROLE_INDEXER) == 0 ||
		    strcmp(role, ROLE_SAVER) == 0 ||
		    strcmp(role, ROLE_SHARDER) == 0 ||
		    strcmp(role, ROLE_SCRIPT) == 0)
			continue;
		while (k < health->check_count &&
		    strcmp(health->checks[k].name, role) != 0)
			k++;
		if (k == health->check_count)
			judge_role(node, role, check_add(health, role));
	}
}

static void
judge_reads(const struct node_store *store, struct health_check *check)
{
	check->passes = store->view_error.code == STATUS_OK;
	if (check->passes)
		snprintf(check->reason, sizeof(check->reason),
		    "view %" PRIu64 " is open, sequence %" PRIu64,
		    store->control.view_number,
		    store->control.published_sequence);
	else
		snprintf(check->reason, sizeof(check->reason), "%s",
		    store->view_error.text);
}

bool
health_has_role(const struct node_state *node, const char *role)
{
	size_t up_count;

	return count_role(node, role, &up_count) > 0;
}

/* Without it the node serves as before. */
static void
judge_archive(const struct node_state *node, struct health_check *check)
{
	const char *trouble =
	    archive_state_trouble(&node->archive, node->now_ms);

	check->passes = true;
	check->warns = trouble[0] != '\0';
	snprintf(check->reason, sizeof(check->reason), "%s",
	    check->warns ? trouble
			 : "up to date, except for the last few seconds");
}

bool
health_has_leader(const struct node_state *node)
{
	return worker_metrics_sum(node, METRIC_HAS_LEADER, 0, 0) != 0;
}

static void
judge_writes(const struct node_state *node, struct health_check *check)
{
	const struct node_store *store = &node->store;
	char *reason = check->reason;
	size_t size = sizeof(check->reason);
	size_t up_count;

	if (store->control_error.code != STATUS_OK) {
		snprintf(reason, size, "%s", store->control_error.text);
		return;
	}
	/* Whoever died has not said so in the control block. */
	if (count_role(node, ROLE_STORAGED, &up_count) > up_count) {
		check->only_delays = true;
		snprintf(reason, size,
		    "storaged is down; writes are waiting for it");
		return;
	}
	if (health_has_role(node, ROLE_REPLICATOR) &&
	    !health_has_leader(node)) {
		check->only_delays = true;
		snprintf(reason, size, "not taken: waiting for a leader");
		return;
	}
	if (node->cluster.write_refusal[0] != '\0') {
		snprintf(
		    reason, size, "not taken: %s", node->cluster.write_refusal);
		return;
	}
	/* A member's storaged is up each time until it reaches the batch. */
	if (node->is_in_crash_loop) {
		snprintf(reason, size,
		    "not taken: storaged keeps dying at one batch");
		return;
	}
	switch (store->control.write_state) {
	case CONTROL_WRITES_OK:
		check->passes = true;
		snprintf(reason, size, "taken");
		break;
	case CONTROL_WRITES_DELAYED:
		check->passes = true;
		snprintf(reason, size,
		    "delayed by %" PRIu32 " us, so that compaction keeps up "
		    "(%" PRIu64 " bytes behind)",
		    store->control.write_delay_us,
		    worker_metrics_sum(
			node, METRIC_COMPACTION_DEBT_BYTES, 0, 0));
		break;
	case CONTROL_WRITES_READ_ONLY:
		snprintf(reason, size,
		    "read-only: disk space or memory is low (%" PRIu64
		    " bytes free on disk, compaction %" PRIu64 " bytes behind)",
		    worker_metrics_sum(node, METRIC_DISK_FREE_BYTES, 0, 0),
		    worker_metrics_sum(
			node, METRIC_COMPACTION_DEBT_BYTES, 0, 0));
		break;
	case CONTROL_WRITES_DELETES_ONLY:
		snprintf(reason, size,
		    "only deletes are accepted: disk space is low (%" PRIu64
		    " bytes free, %" PRIu64 " in reserve)",
		    worker_metrics_sum(node, METRIC_DISK_FREE_BYTES, 0, 0),
		    worker_metrics_sum(node, METRIC_DISK_RESERVE_BYTES, 0, 0));
		break;
	default:
		check->only_delays = true;
		snprintf(reason, size,
		    "not taken: storaged is recovering or has stopped");
	}
}

/* To this node it looks as if all the others were down. */
static bool
has_certificate_ended(const struct node_state *node)
{
	uint64_t end_ns =
	    worker_metrics_sum(node, METRIC_CERTIFICATE_END, 0, 0);

	return end_ns != 0 && end_ns / NS_PER_MS <= node->now_ms;
}

/* Without a leader only reads that may be old have an answer. */
static void
judge_cluster(const struct node_state *node, struct health_check *check)
{
	check->passes = health_has_leader(node);
	check->only_delays = true;
	check->warns = has_certificate_ended(node);
	check->command = check->passes ? NULL : CLUSTER_STATUS;
	snprintf(check->reason, sizeof(check->reason), "%s%s",
	    check->passes ? "a leader is known" : "no leader is known",
	    check->warns ? "; this node's certificate has expired, so its "
			   "peers reject it: renew the file"
			 : "");
}

/*
 * An unreachable peer only causes a warning. A node that awaits promotion is
 * not ready, because an orchestrator would then stop the next voter.
 */
static void
judge_members(const struct cluster_view *cluster, struct health_check *check)
{
	char *reason = check->reason;
	size_t size = sizeof(check->reason);

	check->passes = !cluster->awaits_promotion;
	check->warns = cluster->up_count < cluster->peer_count;
	if (cluster->report.size == 0) {
		snprintf(reason, size,
		    "unknown: this node's replicator has not reported yet");
		return;
	}
	check->command = !check->passes || check->warns ? CLUSTER_STATUS : NULL;
	if (cluster->awaits_promotion)
		snprintf(reason, size, "this node is not a voter");
	else if (check->warns)
		snprintf(reason, size,
		    "%zu of %zu peers are reachable, %s is not",
		    cluster->up_count, cluster->peer_count, cluster->away);
	else
		snprintf(reason, size, "%zu of %zu peers are reachable",
		    cluster->up_count, cluster->peer_count);
}

/* Whoever reads elsewhere gets what was written. */
static void
judge_data(const struct node_state *node, struct health_check *check)
{
	check->passes =
	    worker_metrics_sum(node, METRIC_REPLICA_WRONG, 0, 0) == 0;
	snprintf(check->reason, sizeof(check->reason), "%s",
	    check->passes ? "no known difference from the other nodes"
			  : "this node's data differs from the majority");
	check->command = check->passes ? NULL : CLUSTER_STATUS;
}

/* Adds a warning for the first problem with size limits, if there is one. */
static void
check_limits(const struct node_state *node, struct health *health)
{
	struct health_check check = {.name = "limits", .passes = true};

	for (size_t i = 0; i < node->database_count && !check.warns; i++)
		check.warns =
		    database_figures_warning(node->databases, i, check.reason);
	if (!check.warns && node->cluster.other_limits[0] != '\0') {
		check.warns = true;
		snprintf(check.reason, sizeof(check.reason),
		    CLUSTER_LIMITS_DIFFER, node->cluster.other_limits,
		    node->node_id);
	}
	if (check.warns)
		*check_add(health, check.name) = check;
}

/* Only a warning, because all other commands work without the indexes. */
static void
check_indexes(const struct node_indexes *indexes, struct health *health)
{
	struct health_check check = {.name = "search",
	    .passes = true,
	    .warns = true,
	    .reason = INDEX_STATUS_UNKNOWN,
	    .command = "kvctl index list"};

	if (indexes->is_known)
		text_copy(check.reason, sizeof(check.reason),
		    buffer_slice(&indexes->problem));
	if (check.reason[0] != '\0')
		*check_add(health, check.name) = check;
}

/* Fails the check if its requests stall or fail, unless it has a cause. */
static void
check_requests(const struct node_state *node, enum health_class class,
    struct health_check *check)
{
	struct health_finding finding =
	    health_survey_find(&node->requests, class);

	/* A hang outweighs a cause with which the node would get traffic. */
	if (finding.trouble == HEALTH_OK ||
	    (!check->passes &&
		(check->only_delays || finding.trouble != HEALTH_HANGS)))
		return;
	check->passes = false;
	check->trouble = finding.trouble;
	check->only_delays =
	    finding.trouble == HEALTH_HANGS || finding.trouble == HEALTH_STALLS;
	snprintf(check->reason, sizeof(check->reason), "%s", finding.text);
}

static void
check_reads_and_writes(const struct node_state *node, struct health *health)
{
	struct health_check *reads =
	    check_add(health, health_class_name(HEALTH_READS));
	struct health_check *writes =
	    check_add(health, health_class_name(HEALTH_WRITES));
	struct health_check scripts = {
	    .name = health_class_name(HEALTH_SCRIPTS), .passes = true};

	judge_reads(&node->store, reads);
	check_requests(node, HEALTH_READS, reads);
	judge_writes(node, writes);
	check_requests(node, HEALTH_WRITES, writes);
	check_requests(node, HEALTH_SCRIPTS, &scripts);
	if (!scripts.passes)
		*check_add(health, scripts.name) = scripts;
}

static bool
all_checks_pass(const struct health *health)
{
	for (size_t i = 0; i < health->check_count; i++) {
		if (!health->checks[i].passes)
			return false;
	}
	return true;
}

void
health_judge(const struct node_state *node, struct health *out)
{
	*out = (struct health){0};
	judge_roles(node, out);
	check_reads_and_writes(node, out);
	check_limits(node, out);
	if (health_has_role(node, ROLE_INDEXER))
		check_indexes(&node->indexes, out);
	if (health_has_role(node, ROLE_ARCHIVER))
		judge_archive(node, check_add(out, "archive"));
	if (health_has_role(node, ROLE_REPLICATOR)) {
		judge_cluster(node, check_add(out, "cluster"));
		judge_members(&node->cluster, check_add(out, "members"));
		judge_data(node, check_add(out, "data"));
	}
	out->is_ready = all_checks_pass(out);
}

/*
 * All members hold the same data, so their disks fill together. A node that
 * refuses even deletes gives way only to a peer that has space for them.
 */
static void
relax_writes_check(const struct node_state *node, struct health_check *check)
{
	enum control_write_state state = node->store.control.write_state;

	/* While voters are missing, no other node could serve more. */
	if (node->cluster.write_refusal[0] != '\0') {
		check->warns = true;
		check->passes = true;
		return;
	}
	if (state != CONTROL_WRITES_DELETES_ONLY &&
	    state != CONTROL_WRITES_READ_ONLY)
		return;
	check->warns = true;
	check->passes = !node->cluster.has_peer_with_space ||
	    (state == CONTROL_WRITES_DELETES_ONLY &&
		worker_metrics_sum(node, METRIC_LOG_FULL, 0, 0) == 0);
}

static void
check_catch_up(const struct cluster_view *cluster, struct health_check *check)
{
	check->passes = !cluster->is_catching_up;
	check->only_delays = true;
	snprintf(check->reason, sizeof(check->reason), "%s",
	    check->passes ? "this node has caught up"
			  : "this node is catching up");
	check->command = check->passes ? NULL : CLUSTER_STATUS;
}

void
health_check_traffic(const struct node_state *node, struct health *out)
{
	health_judge(node, out);
	/* A dead storaged and a missing leader also fail their own checks. */
	for (size_t i = 0; i < out->check_count; i++) {
		struct health_check *check = &out->checks[i];

		if (check->trouble == HEALTH_LACKS_SPACE ||
		    check->trouble == HEALTH_FAILS_IN_PART)
			check->passes = check->warns = true;
		else if (check->trouble != HEALTH_HANGS &&
		    strcmp(check->name, "writes") == 0)
			relax_writes_check(node, check);
	}
	if (health_has_role(node, ROLE_REPLICATOR))
		check_catch_up(&node->cluster, check_add(out, "log"));
	for (size_t i = 0; i < out->check_count && node->holds_requests; i++) {
		out->checks[i].warns |= !out->checks[i].passes;
		out->checks[i].passes = true;
	}
	out->is_ready = all_checks_pass(out);
}

static char
mark_of(const struct health_check *check)
{
	return !check->passes ? '-' : check->warns ? '!' : '+';
}

void
health_append(struct buffer *out, const struct health *health)
{
	buffer_printf(out, health->is_ready ? "ready\n" : "not ready\n");
	for (size_t i = 0; i < health->check_count; i++) {
		const struct health_check *check = &health->checks[i];

		buffer_printf(out, "[%c] %s: %s", mark_of(check), check->name,
		    check->reason);
		if (check->command != NULL)
			buffer_printf(out, ": %s", check->command);
		buffer_append_byte(out, '\n');
	}
}

void
health_append_alive(struct buffer *out, const struct node_state *node)
{
	buffer_printf(out, "alive\n");
	for (size_t i = 0; i < node->worker_count; i++) {
		const struct metrics_worker *worker = &node->workers[i].worker;

		buffer_printf(out,
		    "[%c] %s: %s, restarted %" PRIu64 " time%s\n",
		    worker->up ? '+' : '-', worker->name,
		    worker->up ? "up" : "down", worker->restarts,
		    worker->restarts == 1 ? "" : "s");
	}
}
