/*
 * downtime_watch - finds a node's last downtime (common/base/downtime.h), by
 * which a restored shard tells an old instance that wakes from one that kept
 * serving (workers/sharder/README.md, "Old instances").
 *
 * Times are milliseconds since 1970.
 *
 * Threads  Pure.
 */
#ifndef STORAGED_CLOCK_DOWNTIME_WATCH_H
#define STORAGED_CLOCK_DOWNTIME_WATCH_H

#include <stdint.h>

#include "common/base/downtime.h"

struct downtime_watch {
	struct downtime downtime;
	uint64_t started_ms;
	uint64_t ticked_ms;
};

/* `written_ms` is the time of the store's last batch; 0 if it has none. */
void downtime_watch_init(
    struct downtime_watch *watch, uint64_t written_ms, uint64_t now_ms);

/* A member learns from the log what its cluster wrote before its start. */
void downtime_watch_note_batch(struct downtime_watch *watch, uint64_t stamp_ms);

/* Call several times a second. A longer interval is a suspension. */
void downtime_watch_tick(struct downtime_watch *watch, uint64_t now_ms);

#endif
