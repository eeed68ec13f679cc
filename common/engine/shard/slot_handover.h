/*
 * slot_handover - the value of the change that reports a RELEASE or an ACQUIRE
 * (common/engine/feed/change.h). Like the feed, it is in this machine's byte
 * order.
 */
#ifndef COMMON_ENGINE_SHARD_SLOT_HANDOVER_H
#define COMMON_ENGINE_SHARD_SLOT_HANDOVER_H

#include <stdint.h>

#include "common/engine/shard/slot_set.h"

/*
 * For this long after RELEASE, a target that reports ACQUIRE keeps the entries
 * that expire, so that the scan for their deadlines still finds them.
 */
#define HANDOVER_KEEP_MS (UINT64_C(10) * 60 * 1000)

struct slot_handover {
	uint64_t step; /* SLOTS_RELEASE or SLOTS_ACQUIRE */
	uint64_t released_ms; /* by the source's clock */
	/* A lower bound of the store's later deadlines; UINT64_MAX: none. */
	uint64_t next_deadline_ms;
	/* The flushes before this step drop no entry with a later deadline. */
	uint64_t flushed_ms;
	struct slot_set slots;
};

#endif
