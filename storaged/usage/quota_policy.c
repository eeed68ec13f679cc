#include "storaged/usage/quota_policy.h"

#include "common/base/arithmetic.h"

/* Writes in flight may exceed a limit by these shares of it. */
#define EVICTING_SLACK_DIVISOR 20
#define REFUSING_SLACK_DIVISOR 64

static struct quota_verdict
check_evicting(const struct quota_facts *facts, uint64_t target)
{
	uint64_t ceiling = target + target / EVICTING_SLACK_DIVISOR + 1;
	/* A cache that can give up nothing gets the short disk's own error. */
	bool waits_for_disk = facts->is_disk_low &&
	    (!facts->is_disk_short || facts->bytes > TARGET_BYTES_MIN);

	return (struct quota_verdict){
	    .state = facts->bytes >= ceiling || waits_for_disk ? QUOTA_WAIT
							       : QUOTA_OPEN,
	    .waits_for_disk = waits_for_disk,
	    .target_bytes = target,
	    .room_bytes = u64_excess(ceiling, facts->bytes),
	    /* A size that is always stale must not stop the writers. */
	    .may_evict =
		facts->accuracy == SIZE_CURRENT || facts->bytes >= ceiling};
}

static struct quota_verdict
check_refusing(const struct quota_facts *facts, uint64_t target)
{
	uint64_t limit = facts->limit_bytes;
	struct quota_verdict verdict = {.target_bytes = target,
	    .room_bytes = u64_excess(
		limit + limit / REFUSING_SLACK_DIVISOR, facts->bytes)};

	if (facts->bytes >= limit)
		verdict.state =
		    facts->accuracy == SIZE_CURRENT ? QUOTA_FULL : QUOTA_WAIT;
	return verdict;
}

struct quota_verdict
quota_check(const struct quota_facts *facts)
{
	uint64_t cap = facts->disk_cap_bytes > TARGET_BYTES_MIN
	    ? facts->disk_cap_bytes
	    : TARGET_BYTES_MIN;
	uint64_t target = cap < facts->limit_bytes ? cap : facts->limit_bytes;

	if (facts->accuracy == SIZE_PENDING)
		return (struct quota_verdict){
		    .state = QUOTA_WAIT, .target_bytes = target};
	return facts->has_evictable_keys ? check_evicting(facts, target)
					 : check_refusing(facts, target);
}
