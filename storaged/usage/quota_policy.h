/*
 * quota_policy - decides from the size of a quota whether writes that add data
 * are admitted, and whether keys may be evicted.
 *
 * An evicting quota admits writes up to 5 % above its target, and then makes
 * them wait for eviction. Without keys that can be evicted, a quota is full at
 * its limit. Deadline changes and the writes that drain a queue then have an
 * allowance, which only a smaller size renews.
 *
 * Any application can send writes that look like the follow-ups of a pop
 * (common/engine/command/follow_up.h). So they pass only while the quota has
 * grown by less than 7/8 of the allowance, and other writes get their bytes
 * back.
 *
 * A database whose size is still unknown may be full already. So it grows only
 * by that slack, and writes then wait for the scan.
 *
 * Threads  Pure.
 */
#ifndef STORAGED_USAGE_QUOTA_POLICY_H
#define STORAGED_USAGE_QUOTA_POLICY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/quota/usage_page.h"

/* From the best to the worst. */
enum size_accuracy {
	SIZE_CURRENT,
	SIZE_STALE, /* it may be far off until a scan has ended */
	SIZE_AWAITED, /* as STALE, and eviction waits briefly for that scan */
	SIZE_PENDING, /* the limit is new, and a short scan is awaited */
};

struct quota_facts {
	uint64_t limit_bytes;
	uint64_t bytes;
	uint64_t full_bytes; /* of the previous verdict */
	uint64_t follow_up_bytes; /* of that verdict, and of later writes */
	/* Added to databases whose existing data a scan is still counting. */
	uint64_t unmeasured_growth;
	enum size_accuracy accuracy;
	bool has_evictable_keys;
	uint64_t disk_cap_bytes; /* UINT64_MAX: the disk has room */
	bool waits_for_disk; /* writes to caches do: disk_pressure.h */
};

struct quota_verdict {
	enum quota_state state;
	uint64_t target_bytes;
	uint64_t room_bytes; /* usage_page.h */
	/* The least size since the limit was reached; 0 below the limit. */
	uint64_t full_bytes;
	/* The most of the growth since then that follow-ups can have caused. */
	uint64_t follow_up_bytes;
	bool refuses_follow_ups;
	bool may_evict;
};

struct quota_verdict quota_check(const struct quota_facts *facts);

#endif
