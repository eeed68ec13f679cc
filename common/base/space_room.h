/*
 * space_room - what a disk still has for the writes that pass its limits
 * (common/engine/command/growth.h).
 */
#ifndef COMMON_BASE_SPACE_ROOM_H
#define COMMON_BASE_SPACE_ROOM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/space_state.h"

/* A write is stored in the journal or the log, and again in a table. */
#define SPACE_BYTES_PER_BYTE 2

struct space_room {
	enum space_state state;
	uint64_t drain_bytes; /* for GROWTH_DRAINS, past the soft limit */
	uint64_t drain_reserve_bytes; /* space_drain_reserve_bytes() */
	uint64_t collect_bytes; /* for GROWTH_COLLECTS, past the hard limit */
	bool is_for_compaction; /* one is at work, and needs all that is left */
};

#endif
