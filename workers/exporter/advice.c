#include "workers/exporter/advice.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/codec/json_text.h"
#include "common/ipc/cluster_report.h"
#include "common/ipc/token_expiry.h"
#include "workers/exporter/health.h"
#include "workers/exporter/worker_metrics.h"

#define LIST_WORKERS "kvctl worker list"
#define SHARD_STATUS "kvctl shard status"
#define READ_LOG "journalctl -u kvstore -p warning"

#define NS_PER_SECOND UINT64_C(1000000000)

/* This many restarts may be deliberate; more are reported for a while. */
#define RESTARTS_MAX 3
#define RESTART_S 600
/* As alerts.yaml has it. */
#define BACKUP_S (2 * 86400)
#define CERTIFICATE_S (7 * 86400)

static void advise(struct buffer *out, bool is_severe, const char *about,
    const char *command, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

static void
advise(struct buffer *out, bool is_severe, const char *about,
    const char *command, const char *format, ...)
{
	char text[HEALTH_REASON_BYTES_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	buffer_printf(out, "%s{\"is_severe\":%s",
	    out->data[out->end - 1] == '[' ? "" : ",",
	    is_severe ? "true" : "false");
	json_member_text(out, "about", about);
	json_member_text(out, "text", text);
	json_member_text(out, "command", command);
	buffer_append_byte(out, '}');
}

static void
advise_on_check(struct buffer *out, const struct health_check *check)
{
	advise(out, !check->passes, check->name,
	    check->command != NULL ? check->command : "kvctl doctor", "%s",
	    check->reason);
}

static void
advise_on_archive(struct buffer *out, const struct node_state *node,
    const struct health_check *check)
{
	advise(out, false, check->name,
	    archive_state_awaits_upload(&node->archive, node->now_ms)
		? "journalctl -u kvstore-backup-follow"
		: READ_LOG,
	    "%s", check->reason);
}

/* Gives the advice in words; the page shows the numbers next to it. */
static void
advise_on_writes(struct buffer *out, const struct node_state *node,
    const struct health_check *check)
{
	if (node->cluster.write_refusal[0] != '\0' ||
	    check->trouble != HEALTH_OK) {
		advise(
		    out, true, "writes", "kvctl status", "%s", check->reason);
		return;
	}
	switch (node->store.control.write_state) {
	case CONTROL_WRITES_DELETES_ONLY:
		advise(out, true, "writes", "kvctl status",
		    "only deletes are accepted, because disk space is low: "
		    "free some space, or delete keys");
		break;
	case CONTROL_WRITES_READ_ONLY:
		advise(out, true, "writes", "kvctl status",
		    "refused, because disk space or memory is low: free some "
		    "space");
		break;
	default:
		advise_on_check(out, check);
	}
}

static void
advise_on_members(struct buffer *out, const struct cluster_view *cluster)
{
	advise(out, false, cluster->away, "kvctl cluster status",
	    "unreachable; %zu of %zu other members are reachable",
	    cluster->up_count, cluster->peer_count);
}

static void
advise_on_health(struct buffer *out, const struct node_state *node)
{
	struct health health;

	health_judge(node, &health);
	for (size_t i = 0; i < health.check_count; i++) {
		const struct health_check *check = &health.checks[i];

		/* Roles and limits have advice of their own, below. */
		if ((check->passes && !check->warns) ||
		    strcmp(check->name, "limits") == 0 ||
		    health_has_role(node, check->name))
			continue;
		if (strcmp(check->name, "writes") == 0)
			advise_on_writes(out, node, check);
		else if (strcmp(check->name, "members") == 0)
			advise_on_members(out, &node->cluster);
		else if (strcmp(check->name, "archive") == 0)
			advise_on_archive(out, node, check);
		else
			advise_on_check(out, check);
	}
}

static void
advise_on_limits(struct buffer *out, const struct node_state *node)
{
	char warning[DATABASE_WARNING_BYTES];

	for (size_t i = 0; i < node->database_count; i++)
		if (database_figures_warning(node->databases, i, warning))
			advise(out, false, "limits", "kvctl status", "%s",
			    warning);
	if (node->cluster.other_limits[0] != '\0')
		advise(out, false, "limits", "kvctl cluster status",
		    CLUSTER_LIMITS_DIFFER, node->cluster.other_limits,
		    node->node_id);
}

static void
advise_on_workers(struct buffer *out, const struct node_state *node)
{
	for (size_t i = 0; i < node->worker_count; i++) {
		const struct metrics_worker *worker = &node->workers[i].worker;

		if (!worker->up)
			advise(out, true, worker->name, LIST_WORKERS,
			    "down; the server will restart it");
		else if (worker->failures > RESTARTS_MAX &&
		    worker->started_ms + RESTART_S * 1000 > node->now_ms)
			advise(out, false, worker->name, LIST_WORKERS,
			    "keeps exiting: restarted %" PRIu32 " times",
			    worker->failures);
	}
}

static void
advise_on_certificate(struct buffer *out, const struct node_state *node,
    const char *whose, const char *settings, uint64_t end_s)
{
	if (end_s != 0 && end_s < node->now_ms / 1000 + CERTIFICATE_S)
		advise(out, false, whose, READ_LOG,
		    "expires within a week, or has expired: renew the files in "
		    "%s; they are reloaded automatically",
		    settings);
}

static void
advise_on_token(struct buffer *out, const struct node_state *node)
{
	uint64_t end_s =
	    worker_metrics_sum(node, METRIC_TOKEN_END, 0, 0) / NS_PER_SECOND;

	if (end_s != 0 && end_s < node->now_ms / 1000 + TOKEN_EXPIRY_NOTICE_S)
		advise(out, false, "token", "kvctl status",
		    "expires within a week, which closes its connections");
}

static void
advise_on_backups(struct buffer *out, const struct node_state *node)
{
	const struct backup_target_list *list = &node->backup_targets;

	if (node->backup_s != 0 &&
	    node->backup_s + BACKUP_S < node->now_ms / 1000)
		advise(out, false, "backup", "systemctl status kvstore-backup",
		    "the last successful backup is days old");
	for (size_t i = 0; i < list->count; i++) {
		const struct backup_target *target = &list->targets[i];
		char problem[BACKUP_TARGET_PROBLEM_BYTES];

		backup_target_problem(target, node->now_ms / 1000, problem);
		if (problem[0] != '\0')
			advise(out, false, target->name,
			    target->is_followed
				? "journalctl -u kvstore-backup-follow"
				: "kvctl doctor",
			    "%s", problem);
	}
}

static void
advise_on_data(struct buffer *out, const struct node_state *node)
{
	uint64_t damaged =
	    worker_metrics_sum(node, METRIC_DAMAGED_TABLES, 0, 0);

	if (damaged > 0)
		advise(out, true, "disk", "kvctl doctor",
		    "%" PRIu64 " %s damaged: replace the disk", damaged,
		    damaged == 1 ? "table is" : "tables are");
	if (worker_metrics_sum(node, METRIC_LOG_DISK_WAIT, 0, 0) >
	    NS_PER_SECOND)
		advise(out, true, "disk", "dmesg",
		    "not responding to writes of the replicated log");
	advise_on_backups(out, node);
	if (worker_metrics_sum(node, METRIC_CLOCK_ERROR, 0, 0) > 0)
		advise(out, false, "clock", "timedatectl",
		    "differs from the other nodes: check time synchronization");
}

static const char *
describe_shard_problem(enum shard_problem problem)
{
	switch (problem) {
	case SHARD_LOGIN_REFUSED:
		return "refuses this shard's login: check shards.user and "
		       "shards.password_file";
	case SHARD_TLS_FAILED:
		return "cannot be reached with TLS: check shards.tls, "
		       "shards.tls_authority and the names in its certificate";
	case SHARD_MISMATCH:
		return "another store answers at its address";
	case SHARD_NOT_JOINED:
		return "serves no keys: if its data is lost, restore its "
		       "backup; then run kvctl shard rejoin there";
	default:
		return "unreachable: requests for its keys may fail, and it "
		       "misses published messages";
	}
}

static void
advise_on_other_shards(struct buffer *out, const struct shard_view *view)
{
	for (size_t i = 0; i < view->map->count; i++) {
		const struct shard_info *row = &view->map->shards[i];
		char about[32];

		if (row->problem == SHARD_REACHED)
			continue;
		snprintf(about, sizeof(about), "shard %u", row->table->shard);
		advise(out, false, about, SHARD_STATUS, "%s",
		    describe_shard_problem(row->problem));
	}
}

static void
advise_on_shards(struct buffer *out, const struct node_state *node)
{
	const struct shard_view *view = &node->shards;
	unsigned unowned = shard_view_unowned_slots(view);
	unsigned contested = shard_view_contested_slots(view);
	struct error cause;

	if (view->wait == SHARD_WAITS_INIT)
		advise(out, true, "shards", "kvctl shard init ADDRESS...",
		    "this store is not a shard, and serves no keys. If it has "
		    "lost its data, restore its backup and run kvctl shard "
		    "rejoin; for a new deployment, run");
	if (view->wait == SHARD_WAITS_REJOIN &&
	    shard_fence_of(view->table) != FENCE_NONE) {
		shard_fence_explain(view->table, STATUS_UNAVAILABLE, &cause);
		advise(out, true, "shards", SHARD_STATUS, "%s", cause.text);
	} else if (view->wait == SHARD_WAITS_REJOIN) {
		advise(out, true, "shards", "kvctl shard rejoin",
		    "shard %u was restored or recovered, and serves no keys "
		    "until it has rejoined",
		    view->table->shard);
	}
	if (view->table == NULL || view->wait != SHARD_WAITS_NOT)
		return;
	if (!view->is_enabled && !view->table->is_whole)
		advise(out, false, "shards.enabled", SHARD_STATUS,
		    "is not set on this node, so it neither updates the map of "
		    "shards nor forwards messages: set it, and restart");
	if (unowned > 0)
		advise(out, true, "slots", SHARD_STATUS,
		    "%u of %d have no known owner, so requests for their keys "
		    "fail here",
		    unowned, KEY_SLOTS);
	if (move_stall_is_set(&view->stall))
		advise(out, false, "move", SHARD_STATUS,
		    "this shard cannot continue its move: %s",
		    view->stall.cause);
	if (contested > 0)
		advise(out, true, "slots", SHARD_STATUS,
		    "%u of %d are served by two shards: run kvctl shard rejoin "
		    "on the outdated one",
		    contested, KEY_SLOTS);
	if (!view->is_map_frozen)
		advise_on_other_shards(out, view);
}

void
advice_append(struct buffer *out, const struct node_state *node)
{
	buffer_append_byte(out, '[');
	advise_on_health(out, node);
	advise_on_shards(out, node);
	advise_on_limits(out, node);
	advise_on_workers(out, node);
	advise_on_data(out, node);
	advise_on_certificate(out, node, "clients' certificate",
	    "tls.certificate and tls.key", node->certificate_end_s);
	advise_on_certificate(out, node, "cluster's certificate",
	    "cluster.tls_...",
	    worker_metrics_sum(node, METRIC_CERTIFICATE_END, 0, 0) /
		NS_PER_SECOND);
	advise_on_token(out, node);
	buffer_append_byte(out, ']');
}
