#include "replicator/membership/node_status.h"

#include <assert.h>
#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/ipc/cluster_report.h"
#include "common/ipc/lease_page.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/engine/quota/usage_page.h"
#include "replicator/apply/applier.h"
#include "replicator/membership/catch_up.h"
#include "replicator/membership/load_meter.h"
#include "replicator/membership/node_report.h"
#include "replicator/node/agreed_clock.h"
#include "replicator/node/replicator.h"
#include "replicator/snapshots/fetcher.h"
#include "replicator/writes/writes.h"

#define MEASURE_MS 200
#define REPORT_MS 1000

/* A node is isolated after this many election timeouts without a leader. */
#define ISOLATION_TIMEOUTS 4

/* Between warnings of a clock that is off. */
#define WARN_INTERVAL_MS 60000

#define NS_PER_MS UINT64_C(1000000)

static_assert((int)METRIC_ROLE_FORMING == (int)REPLICATOR_FORMING &&
	(int)METRIC_ROLE_FOLLOWER == (int)REPLICATOR_FOLLOWER &&
	(int)METRIC_ROLE_CANDIDATE == (int)REPLICATOR_CANDIDATE &&
	(int)METRIC_ROLE_LEADER == (int)REPLICATOR_LEADER,
    "the roles are in one order");
static_assert(METRIC_PEER_COUNT >= CONFIGURATION_SERVERS_MAX &&
	METRIC_PEER_BYTES_MAX >= NODE_NAME_BYTES_MAX,
    "every peer has its place");

struct node_status {
	struct loop *loop;
	struct node_parts parts;
	struct loop_timer *timer;
	struct log_limiter clock_limiter;
	uint64_t leader; /* the last one that was known */
	uint64_t leaderless_ms; /* since when no leader is reachable, or 0 */
	struct catch_up catch_up;
	bool has_been_current; /* since the start */
	uint64_t reported_ms;
	struct buffer report;
	struct load_meter *load_meter;
	struct usage_reader usage;
};

/* The cluster does without it; what else runs there may not. */
static void
measure_clock(struct node_status *status)
{
	uint64_t own_ms = clock_wall_ms(&clock_system);
	uint64_t suppressed;
	uint64_t wall_ms;
	uint64_t error_ms;

	if (!replicator_wall_ms(status->parts.replicator, &wall_ms))
		return;
	error_ms = own_ms > wall_ms ? own_ms - wall_ms : wall_ms - own_ms;
	/* It was read twice; see agreed_clock(). */
	if (error_ms <= AGREED_CLOCK_MS_MAX)
		error_ms = 0;
	metrics_set(METRIC_CLOCK_ERROR, 0, 0, error_ms * NS_PER_MS);
	if (error_ms > 0 &&
	    log_limiter_pass(
		&status->clock_limiter, loop_now_ms(status->loop), &suppressed))
		log_event(LOG_WARN, "clock_off",
		    "ms=%" PRIu64
		    " text=\"this node's clock is %s the other nodes' clocks, "
		    "and is ignored: check its time synchronization\"",
		    error_ms, own_ms > wall_ms ? "ahead of" : "behind");
}

static void
measure_peer(
    unsigned place, const struct replicator_member *member, uint64_t last_index)
{
	metrics_set(METRIC_PEER_UP, place, 0, member->is_up);
	metrics_set(METRIC_PEER_LAG, place, 0,
	    last_index > member->match_index ? last_index - member->match_index
					     : 0);
	metrics_set(METRIC_PEER_LAG_BYTES, place, 0, member->lag_bytes);
	metrics_set(
	    METRIC_PEER_LAG_SECONDS, place, 0, member->lag_ms * NS_PER_MS);
	metrics_set(
	    METRIC_PEER_ROUND_TRIP, place, 0, member->link.round_trip_ns);
	metrics_name_peer(place, member->server->name);
}

static void
measure_peers(struct node_status *status, const struct replicator_status *node)
{
	struct replicator_member members[CONFIGURATION_SERVERS_MAX];
	size_t count = node->role == REPLICATOR_LEADER
	    ? replicator_members(status->parts.replicator, members)
	    : 0;

	for (unsigned i = 0; i < CONFIGURATION_SERVERS_MAX; i++) {
		if (i < count && !members[i].is_self)
			measure_peer(i, &members[i], node->last_index);
		else
			metrics_name_peer(i, "");
	}
}

/*
 * The node may have been down for long. So until it has caught up once, only
 * the time of its last applied entry shows how old its data is.
 */
static void
measure_own_lag(struct node_status *status, uint64_t applied_index)
{
	uint64_t lag_ms =
	    replicator_lag_ms(status->parts.replicator, applied_index);
	uint64_t applied_ms = writes_clock_ms(status->parts.writes);

	status->has_been_current |= catch_up_is_done(&status->catch_up);
	if (!status->has_been_current && applied_ms != 0)
		lag_ms = u64_max(lag_ms,
		    u64_excess(clock_wall_ms(&clock_system), applied_ms));
	replicator_note_store_lag(status->parts.replicator, lag_ms,
	    writes_await_inherited(status->parts.writes));
	metrics_set(METRIC_REPLICATION_LAG, 0, 0, lag_ms * NS_PER_MS);
}

static void
compare_limits(struct node_status *status, const struct hello *own)
{
	struct replicator *replicator = status->parts.replicator;
	const struct usage_page *page = status->usage.page;
	struct replicator_member member;
	uint64_t count = 0;

	replicator_note_limits(replicator,
	    (struct limit_digests){
		page->configured_digest, page->effective_digest});
	for (size_t i = 0; replicator_member(replicator, i, &member); i++)
		count += member.is_up && hello_limits_differ(own, member.hello);
	metrics_set(METRIC_DIFFERING_LIMITS, 0, 0, count);
}

static void
measure_copy(const struct fetcher *fetcher)
{
	struct fetcher_progress copy;

	fetcher_progress(fetcher, &copy);
	metrics_set(METRIC_COPY_BYTES, 0, 0, copy.bytes);
	metrics_set(METRIC_COPY_DONE_BYTES, 0, 0, copy.bytes_here);
}

/*
 * A restart of the replicator does not end the isolation; a leader does. Time
 * in which this process did not run does not count as time without a leader.
 */
static void
publish_isolation(struct node_status *status, bool has_leader)
{
	const struct node_parts *parts = &status->parts;
	uint64_t now_ms = loop_now_ms(status->loop);

	if (has_leader) {
		status->leaderless_ms = 0;
		lease_page_set_isolated(parts->lease_page, false);
	} else if (status->leaderless_ms == 0) {
		status->leaderless_ms = now_ms;
	} else if (now_ms - status->leaderless_ms >=
	    ISOLATION_TIMEOUTS * parts->election_timeout_ms) {
		lease_page_set_isolated(parts->lease_page, true);
		catch_up_reset(&status->catch_up);
	}
}

static void
measure_catch_up(struct node_status *status, uint64_t applied_index)
{
	struct catch_up *catch_up = &status->catch_up;

	if (catch_up_is_done(catch_up))
		return;
	if (catch_up_step(catch_up, applied_index, loop_now_ms(status->loop)))
		replicator_read(status->parts.replicator, &catch_up->request);
	/* Readiness probes read the report, so write it at once. */
	if (catch_up_is_done(catch_up))
		status->reported_ms = 0;
}

static void
measure(struct node_status *status)
{
	const struct node_parts *parts = &status->parts;
	uint64_t applied = applier_applied_index(parts->applier);
	struct replicator_status node;
	bool is_standalone;
	bool has_leader;

	replicator_status(parts->replicator, &node);
	for (unsigned i = 0; i < METRIC_ROLE_COUNT; i++)
		metrics_set(
		    METRIC_REPLICATION_ROLE, i, 0, i == (unsigned)node.role);
	metrics_set(METRIC_REPLICATION_TERM, 0, 0, node.term);
	metrics_set(METRIC_QUORUM_SIZE, 0, 0, node.quorum_size);
	/* A standalone node does not wait for a leader. */
	is_standalone = node.hello->data == UINT64_MAX;
	has_leader = is_standalone ||
	    (node.leader != 0 && node.is_leader_up && !node.is_removed);
	metrics_set(METRIC_HAS_LEADER, 0, 0, has_leader);
	publish_isolation(status, has_leader);
	if (has_leader && !is_standalone)
		measure_catch_up(status, applied);
	if (node.role != REPLICATOR_FORMING)
		measure_own_lag(status, applied);
	metrics_set(METRIC_CERTIFICATE_END, 0, 0,
	    node.hello->certificate_end_s * 1000 * NS_PER_MS);
	metrics_set(METRIC_COMMIT_INDEX, 0, 0, node.commit_index);
	metrics_set(METRIC_APPLIED_INDEX, 0, 0, applied);
	/* After a start, `applied` may exceed the known commit index. */
	metrics_set(METRIC_APPLY_LAG, 0, 0,
	    node.commit_index > applied ? node.commit_index - applied : 0);
	metrics_set(METRIC_WRITES_WAITING, 0, 0, writes_count(parts->writes));
	metrics_set(
	    METRIC_LOG_DISK_WAIT, 0, 0, node.hello->disk_wait_ms * NS_PER_MS);
	metrics_set(METRIC_LOG_FULL, 0, 0, node.is_log_full);
	measure_copy(parts->fetcher);
	measure_clock(status);
	compare_limits(status, node.hello);
	measure_peers(status, &node);
	if (node.leader != 0 && node.leader != status->leader) {
		status->leader = node.leader;
		metrics_add(METRIC_LEADER_CHANGES, 0, 0, 1);
	}
}

/* Writes the report. Its readers treat a stale one as unknown state. */
static void
put_report(struct node_status *status)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;

	path_join(path, status->parts.runtime_directory, CLUSTER_REPORT_NAME);
	buffer_clear(&status->report, SIZE_MAX);
	node_status_report(status, &status->report);
	(void)!file_put(
	    file_system_real(), path, buffer_slice(&status->report), &ignored);
}

static void
on_timer(void *context)
{
	struct node_status *status = context;
	uint64_t now_ms = loop_now_ms(status->loop);

	measure(status);
	replicator_note_load(status->parts.replicator,
	    load_meter_read(status->load_meter, now_ms));
	if (now_ms >= status->reported_ms + REPORT_MS) {
		status->reported_ms = now_ms;
		put_report(status);
		usage_reader_refresh(&status->usage);
	}
	loop_timer_start(status->timer, MEASURE_MS);
}

void
node_status_on_role(struct node_status *status)
{
	status->reported_ms = 0;
	loop_timer_start(status->timer, 0);
}

struct node_status *
node_status_create(struct loop *loop, const struct node_parts *parts)
{
	struct node_status *status = mem_new(sizeof(*status));

	status->loop = loop;
	status->parts = *parts;
	status->load_meter = load_meter_open(parts->settings);
	usage_reader_init(&status->usage, parts->runtime_directory);
	status->clock_limiter.interval_ms = WARN_INTERVAL_MS;
	status->timer = loop_timer_create(loop, on_timer, status);
	loop_timer_start(status->timer, 0);
	return status;
}

void
node_status_report(const struct node_status *status, struct buffer *json)
{
	node_report(&status->parts, catch_up_is_done(&status->catch_up), json);
}

bool
node_status_is_current(const struct node_status *status)
{
	return status->leaderless_ms == 0 &&
	    catch_up_is_done(&status->catch_up);
}

void
node_status_close(struct node_status *status)
{
	if (status == NULL)
		return;
	loop_timer_close(status->timer);
	load_meter_close(status->load_meter);
	usage_reader_deinit(&status->usage);
	buffer_deinit(&status->report);
	mem_free(status);
}
