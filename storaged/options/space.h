/*
 * space - how full the disk may get, and what then still goes on.
 *
 *              soft limit        hard limit          the reserve alone
 *   OK -----------|----- SOFT -------|------ HARD --------|
 *   all writes        deletes only        reads only
 *
 * Writes that drain a queue (common/engine/command/growth.h) may use the upper
 * part of SOFT; the rest of it is left to deletes. The collector also writes in
 * HARD.
 *
 * Judged is what is left: free bytes and the reserve, a file that holds space
 * until flushing or compaction needs it (disk_space.h). What memtables
 * owe to the disk counts as used, so that whatever was acknowledged will find
 * its place. A state is left by itself once there is a little more than its
 * limit.
 *
 * Threads  Pure.
 */
#ifndef STORAGED_OPTIONS_SPACE_H
#define STORAGED_OPTIONS_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/space_state.h"

/* In settings, 0 is for chosen by the sizes of disk, memtable and segment. */
struct space_limits {
	uint64_t soft_bytes;
	uint64_t hard_bytes;
	uint64_t reserve_bytes;
	uint64_t start_bytes; /* the last of it: only for opening; chosen */
};

struct space_sizes {
	uint64_t disk_bytes;
	uint64_t memtable_bytes;
	uint64_t segment_bytes; /* of the journal */
	uint64_t table_bytes;
	uint64_t grown_memtable_bytes;
};

/*
 * Makes what is too large for the disk smaller: all that the store may need of
 * it for a while, to flush and to compact, has to be little beside it.
 */
void space_fit(struct space_sizes *sizes);

/* Fills in what is to be chosen; hard is never above soft. */
struct space_limits space_choose(
    const struct space_limits *wanted, const struct space_sizes *sizes);

/* The state now, when it was `before`. */
enum space_state space_judge(const struct space_limits *limits,
    enum space_state before, uint64_t left_bytes, uint64_t owed_bytes);

/* With so much left, whatever was before, all is well. */
uint64_t space_floor(const struct space_limits *limits, uint64_t owed_bytes);

/* With so much left, whatever was before, deletes are taken. */
uint64_t space_hard_floor(const struct space_limits *limits);

/* Returns how many bytes the writes that drain a queue may still use. */
uint64_t space_drain_bytes(const struct space_limits *limits,
    uint64_t left_bytes, uint64_t owed_bytes);

/*
 * Returns how many of those are kept from the writes that only follow a removal
 * (frontend/core/session/drain_credit.h).
 */
uint64_t space_drain_reserve_bytes(const struct space_limits *limits);

/* Returns how many bytes the collector's writes may still use. */
uint64_t space_collect_bytes(const struct space_limits *limits,
    uint64_t left_bytes, uint64_t owed_bytes);

/*
 * Returns the space below which compaction needs all that is left. The level is
 * higher for a replica with a backlog, because that arrives at once.
 */
uint64_t
space_compaction_level(const struct space_limits *limits, bool has_backlog);

/*
 * What a compaction must leave free: as long as all is well it must not make
 * the disk short of its own accord; later it must leave what a flush takes.
 */
uint64_t space_compaction_floor(const struct space_limits *limits,
    enum space_state state, uint64_t held_bytes, uint64_t flush_bytes);

/*
 * How large the reserve should be now: less when `needed_bytes` are not free,
 * whole again when everything is well. What opening needs is not given up.
 */
uint64_t
space_reserve_bytes(const struct space_limits *limits, enum space_state state,
    uint64_t free_bytes, uint64_t held_bytes, uint64_t needed_bytes);

#endif
