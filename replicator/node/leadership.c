/*
 * leadership - changes that a leader is asked for, and when it hands over.
 *
 * The disk of the log may keep silent without failing. Its node is not silent
 * then: it sends heartbeats, and what it proposes is committed by the others
 * alone, until that fills its memory. So it hands leadership over. It does not
 * get it back before the disk answers, since who stands for election needs its
 * own vote on disk first.
 *
 * A node whose disk is only short of space leads as well as any, but what it
 * has no room for keeps its clients waiting, and the others have room for it.
 * What a damaged or wrong store reads may be wrong, and it is to be replaced,
 * which only a follower does.
 *
 * An election compares only logs. So the winner's store may lag or hang, and
 * no write is proposed until it has applied the inherited log.
 */
#include <inttypes.h>

#include "common/base/failure_timeout.h"
#include "common/ipc/cluster_report.h"
#include "replicator/node/replicator_private.h"
#include "replicator/node/transfer_target.h"

/* In election timeouts. */
#define PATIENCE_TIMEOUTS 4

#define WARN_INTERVAL_MS 60000

/* What a leader is asked for */

/* Whether it can be asked for what only a leader does. */
static enum status
check_part(const struct replicator *replicator, struct error *err)
{
	if (replicator->failure.code != STATUS_OK)
		return error_copy(err, &replicator->failure);
	if (!replicator_takes_part(replicator))
		return error_set(
		    err, STATUS_UNAVAILABLE, "this node is not in a cluster");
	return STATUS_OK;
}

enum status
replicator_change(struct replicator *replicator,
    const struct configuration *next, struct error *err)
{
	if (check_part(replicator, err) != STATUS_OK)
		return err->code;
	replicator_wake(replicator);
	return core_change(
	    replicator->core, replicator_now_ms(replicator), next, err);
}

static uint64_t
pick_target(struct replicator *replicator, enum transfer_choice choice)
{
	struct replicator_member members[CONFIGURATION_SERVERS_MAX];
	size_t count = replicator_members(replicator, members);

	return transfer_target_pick(members, count,
	    replicator->options.settings.election_timeout_ms, choice);
}

enum status
replicator_transfer(
    struct replicator *replicator, uint64_t id, struct error *err)
{
	if (check_part(replicator, err) != STATUS_OK)
		return err->code;
	if (id == 0)
		id = pick_target(replicator, TRANSFER_TO_BEST);
	if (id == 0)
		return error_set(err, STATUS_CONFLICT,
		    "no other voter is available to become the leader");
	replicator_wake(replicator);
	return core_transfer(
	    replicator->core, replicator_now_ms(replicator), id, err);
}

/* When it hands over by itself */

/* For how long the log's disk has not answered what it was asked. */
static void
watch_disk(struct replicator *replicator, unsigned patience_ms)
{
	uint32_t *wait_ms =
	    &bootstrap_own_hello(replicator->bootstrap)->disk_wait_ms;
	uint32_t before_ms = *wait_ms;
	uint64_t pending =
	    replicator->log == NULL ? 0 : entry_log_pending(replicator->log);

	/*
	 * Ticks are counted: who was stopped itself blames no disk for it. One
	 * that is full has answered.
	 */
	if (pending != 0 && pending == replicator->disk_pending &&
	    !entry_log_is_full(replicator->log))
		*wait_ms += BOOTSTRAP_TICK_MS;
	else
		*wait_ms = 0;
	replicator->disk_pending = pending;
	if (before_ms >= patience_ms && *wait_ms == 0)
		log_event(
		    LOG_INFO, "disk_answers", "waited_ms=%" PRIu32, before_ms);
}

static void
tell_of_log(struct replicator *replicator)
{
	bool is_full =
	    replicator->log != NULL && entry_log_is_full(replicator->log);

	if (is_full == (replicator->log_full_ms != 0))
		return;
	replicator->log_full_ms = is_full ? replicator_now_ms(replicator) : 0;
	if (is_full)
		log_event(LOG_WARN, "log_disk_full",
		    "text=\"log appends are waiting for disk space\"");
	else
		log_event(LOG_INFO, "log_disk_has_room", "last=%" PRIu64,
		    entry_log_last_index(replicator->log));
}

/*
 * A store that has just started reports a large lag, and may need only a
 * moment. If all stores lag, as after a restart of the cluster, none is better.
 */
static bool
store_holds_writes(struct replicator *replicator, const struct hello *own)
{
	replicator->held_ms = replicator->holds_writes
	    ? replicator->held_ms + BOOTSTRAP_TICK_MS
	    : 0;
	return replicator->held_ms >=
	    replicator->options.settings.election_timeout_ms &&
	    own->store_lag_ms > CLUSTER_STORE_LAG_MS_MAX &&
	    pick_target(replicator, TRANSFER_TO_BETTER) != 0;
}

/* Why this leader had better be another one; NULL: it leads well. */
static const char *
find_reason(struct replicator *replicator, unsigned patience_ms)
{
	const struct hello *own = replicator_own_hello(replicator);

	/* What was written a moment ago may be given back by a compaction. */
	if (own->space == SPACE_OK ||
	    pick_target(replicator, TRANSFER_TO_BETTER) == 0)
		replicator->short_ms = 0;
	else
		replicator->short_ms += BOOTSTRAP_TICK_MS;
	if (own->disk_wait_ms >=
	    failure_timeout(SILENCE_OF_MEMBER, patience_ms))
		return "the log's disk does not respond";
	if (own->health != STORE_SOUND)
		return "the store is damaged or has diverged";
	if (store_holds_writes(replicator, own))
		return "the store has not applied the log";
	return replicator->short_ms >= patience_ms ? "disk space is low" : NULL;
}

static void
hand_over(struct replicator *replicator, const char *why, uint64_t now_ms)
{
	uint64_t id = pick_target(replicator, TRANSFER_TO_BETTER);
	uint64_t suppressed;
	struct error err;

	if (id == 0)
		error_set(&err, STATUS_CONFLICT,
		    "no other voter is in a better state");
	else if (replicator_transfer(replicator, id, &err) == STATUS_OK) {
		log_event(LOG_WARN, "leadership_given_up", "text=\"%s\"", why);
		return;
	}
	if (log_limiter_pass(&replicator->yield_limiter, now_ms, &suppressed))
		log_event(LOG_ERROR, "leadership_kept",
		    "text=\"%s\" reason=\"%s\" suppressed=%" PRIu64, why,
		    err.text, suppressed);
}

void
replicator_drop_priority(struct replicator *replicator)
{
	bootstrap_own_hello(replicator->bootstrap)->leader_priority = 0;
}

static void
follow_preference(struct replicator *replicator, bool leads, uint64_t now_ms)
{
	uint64_t id =
	    leads ? pick_target(replicator, TRANSFER_TO_PREFERRED) : 0;
	struct error ignored;

	if (leader_preference_is_due(
		&replicator->preference, id != 0, now_ms) &&
	    replicator_transfer(replicator, id, &ignored) == STATUS_OK)
		log_event(LOG_INFO, "leadership_returned",
		    "peer=%s text=\"it has a higher cluster.leader_priority\"",
		    network_member(replicator, id)->name);
}

void
leadership_tick(struct replicator *replicator)
{
	uint64_t now_ms = replicator_now_ms(replicator);
	unsigned patience_ms = PATIENCE_TIMEOUTS *
	    replicator->options.settings.election_timeout_ms;
	bool leads = replicator_takes_part(replicator) &&
	    core_state(replicator->core) == CORE_LEADER;
	const char *why;

	tell_of_log(replicator);
	watch_disk(replicator, patience_ms);
	follow_preference(replicator, leads, now_ms);
	if (!leads) {
		replicator->short_ms = 0;
		replicator->held_ms = 0;
		return;
	}
	why = find_reason(replicator, patience_ms);
	if (why == NULL || now_ms < replicator->yield_ms)
		return;
	/*
	 * Handing over may fail, and meanwhile nothing is proposed: so it is
	 * tried again only when as much time has passed once more.
	 */
	replicator->yield_ms = now_ms + patience_ms;
	replicator->yield_limiter.interval_ms = WARN_INTERVAL_MS;
	hand_over(replicator, why, now_ms);
}
