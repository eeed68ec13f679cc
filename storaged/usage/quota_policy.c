#include "storaged/usage/quota_policy.h"

#include "common/base/arithmetic.h"
#include "common/engine/quota/allowance.h"

/*
 * Writes in flight may exceed a limit by these shares of it. No worker has more
 * than that in flight, because it cannot see the writes of other workers.
 */
#define EVICTING_SLACK_DIVISOR 20
#define REFUSING_SLACK_DIVISOR 64

static uint64_t
find_room(uint64_t bytes, uint64_t limit, unsigned slack_divisor)
{
	uint64_t slack = limit / slack_divisor + 1;

	return u64_min(slack, u64_excess(limit + slack, bytes));
}

static struct quota_verdict
check_evicting(const struct quota_facts *facts, uint64_t target)
{
	uint64_t ceiling = target + target / EVICTING_SLACK_DIVISOR + 1;

	return (struct quota_verdict){
	    .state = facts->bytes >= ceiling || facts->waits_for_disk
		? QUOTA_WAIT
		: QUOTA_OPEN,
	    .target_bytes = target,
	    .room_bytes =
		find_room(facts->bytes, target, EVICTING_SLACK_DIVISOR),
	    /* A size that is always stale must not stop the writers. */
	    .may_evict = facts->accuracy == SIZE_CURRENT ||
		(facts->accuracy == SIZE_STALE && facts->bytes >= ceiling)};
}

static struct quota_verdict
check_refusing(const struct quota_facts *facts, uint64_t target)
{
	uint64_t limit = facts->limit_bytes;
	struct quota_verdict verdict = {.target_bytes = target,
	    .room_bytes =
		find_room(facts->bytes, limit, REFUSING_SLACK_DIVISOR)};

	if (facts->bytes >= limit)
		verdict.state =
		    facts->accuracy == SIZE_CURRENT ? QUOTA_FULL : QUOTA_WAIT;
	return verdict;
}

static struct quota_verdict
check_size(const struct quota_facts *facts)
{
	uint64_t target = u64_min(facts->disk_cap_bytes, facts->limit_bytes);
	uint64_t slack = facts->limit_bytes /
		(facts->has_evictable_keys ? EVICTING_SLACK_DIVISOR
					   : REFUSING_SLACK_DIVISOR) +
	    1;
	uint64_t room = u64_excess(slack, facts->unmeasured_growth);
	struct quota_verdict verdict;

	if (facts->accuracy == SIZE_PENDING)
		return (struct quota_verdict){
		    .state = QUOTA_WAIT, .target_bytes = target};
	verdict = facts->has_evictable_keys ? check_evicting(facts, target)
					    : check_refusing(facts, target);
	verdict.room_bytes = u64_min(verdict.room_bytes, room);
	if (room == 0)
		verdict.state = QUOTA_WAIT;
	return verdict;
}

static uint64_t
follow_full_size(const struct quota_facts *facts)
{
	if (facts->accuracy != SIZE_CURRENT)
		return facts->full_bytes;
	if (facts->bytes < facts->limit_bytes)
		return 0;
	return facts->full_bytes > 0 ? u64_min(facts->full_bytes, facts->bytes)
				     : facts->bytes;
}

/*
 * The allowance begins at the full size and not at the limit, so that a queue
 * also drains after its limit was set far below its size.
 */
static void
check_allowance(const struct quota_facts *facts, struct quota_verdict *verdict)
{
	uint64_t start = u64_max(verdict->full_bytes, facts->limit_bytes);
	uint64_t used =
	    verdict->full_bytes > 0 ? u64_excess(facts->bytes, start) : 0;
	uint64_t allowance = allowance_bytes(facts->limit_bytes);
	uint64_t flight = allowance_flight_bytes(facts->limit_bytes);

	verdict->follow_up_bytes =
	    u64_min(facts->follow_up_bytes, u64_min(used, allowance));
	verdict->refuses_follow_ups = used + flight > allowance;
	verdict->room_bytes = u64_min(
	    flight, u64_excess(allowance + verdict->follow_up_bytes, used));
}

struct quota_verdict
quota_check(const struct quota_facts *facts)
{
	struct quota_verdict verdict = check_size(facts);

	verdict.full_bytes = follow_full_size(facts);
	if (verdict.state != QUOTA_OPEN)
		check_allowance(facts, &verdict);
	return verdict;
}
