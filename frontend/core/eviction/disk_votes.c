#include "frontend/core/eviction/disk_votes.h"

#include "common/base/arithmetic.h"
#include "common/engine/quota/disk_signals.h"

/*
 * A minority delays writes for one part in this many of limits.park_timeout at
 * once, and of all time.
 */
#define MINORITY_PARTS 5

void
disk_votes_add(
    struct disk_votes *votes, const struct disk_report *report, uint64_t now_ms)
{
	struct disk_vote *target = &votes->votes[0];

	for (size_t i = 0; i < DISK_VOTES_MAX; i++) {
		struct disk_vote *vote = &votes->votes[i];

		if (vote->report.voter_id == report->voter_id) {
			target = vote;
			break;
		}
		if (vote->expires_ms < target->expires_ms)
			target = vote;
	}
	*target = (struct disk_vote){*report, now_ms + DISK_VOTE_LIFE_MS};
}

/* Counts the voters that have no room for more than `cap_bytes`. */
static unsigned
count_confined(
    const struct disk_votes *votes, uint64_t cap_bytes, uint64_t now_ms)
{
	unsigned count = 0;

	for (size_t i = 0; i < DISK_VOTES_MAX; i++) {
		const struct disk_report *report = &votes->votes[i].report;

		count += now_ms < votes->votes[i].expires_ms &&
		    ((report->flags & DISK_SIGNAL_SHORT) != 0 ||
			(report->cap_bytes != 0 &&
			    report->cap_bytes <= cap_bytes));
	}
	return count;
}

/* Returns the largest cap that a quorum has room for, or 0 for any. */
static uint64_t
find_cap(const struct disk_votes *votes, unsigned blocking, uint64_t now_ms)
{
	uint64_t found = 0;

	for (size_t i = 0; i < DISK_VOTES_MAX; i++) {
		uint64_t cap = votes->votes[i].report.cap_bytes;

		if (now_ms < votes->votes[i].expires_ms && cap != 0 &&
		    (found == 0 || cap < found) &&
		    count_confined(votes, cap, now_ms) >= blocking)
			found = cap;
	}
	return found;
}

struct vote_counts {
	unsigned flagged; /* for any reason */
	unsigned below_soft_limit;
	unsigned waiting;
	unsigned waiting_above_soft_limit;
};

static struct vote_counts
count_flags(const struct disk_votes *votes, uint64_t now_ms)
{
	struct vote_counts counts = {0};

	for (size_t i = 0; i < DISK_VOTES_MAX; i++) {
		uint8_t flags = votes->votes[i].report.flags;
		bool waits = (flags & DISK_SIGNAL_WAIT) != 0;
		bool is_short = (flags & DISK_SIGNAL_SHORT) != 0;

		if (now_ms >= votes->votes[i].expires_ms)
			continue;
		counts.flagged += flags != 0;
		counts.below_soft_limit += is_short;
		counts.waiting += waits;
		counts.waiting_above_soft_limit += waits && !is_short;
	}
	return counts;
}

struct disk_decision
disk_votes_count(struct disk_votes *votes, const struct lease_voters *voters,
    uint64_t park_ms, uint64_t now_ms)
{
	/* Without this many voters, the others are not a quorum. */
	unsigned blocking =
	    (unsigned)u64_excess(voters->count, voters->quorum_size) + 1;
	uint64_t elapsed_ms = now_ms - votes->counted_ms;
	uint64_t debt_max = park_ms * (MINORITY_PARTS - 1) / MINORITY_PARTS;
	struct vote_counts counts = count_flags(votes, now_ms);
	struct disk_decision decision = {0};

	votes->counted_ms = now_ms;
	if (voters->count == 0)
		return decision;
	decision.cap_bytes = find_cap(votes, blocking, now_ms);
	if (counts.waiting_above_soft_limit == 0) {
		votes->delay_debt = u64_excess(votes->delay_debt, elapsed_ms);
		/* Waiting is better than the refusal that would follow. */
		decision.holds_writes = counts.waiting > 0 &&
		    counts.below_soft_limit + voters->down_count >= blocking;
	} else if (counts.flagged + voters->down_count >= blocking) {
		decision.holds_writes = true;
	} else {
		votes->delay_debt = u64_min(debt_max,
		    votes->delay_debt + elapsed_ms * (MINORITY_PARTS - 1));
		decision.holds_writes = votes->delay_debt < debt_max;
	}
	return decision;
}
