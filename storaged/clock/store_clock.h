/*
 * store_clock - a store's current time, how long expired keys are kept in case
 * that time is wrong, and the corrections once the machine's clock has been
 * set: common/engine/command/TIME.md.
 *
 * A store that applies a replicated log uses only the log's stamps, identically
 * on all nodes, and its clock returns 0.
 *
 * Threads  The engine's thread alone.
 */
#ifndef STORAGED_CLOCK_STORE_CLOCK_H
#define STORAGED_CLOCK_STORE_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

struct batch;
struct recovery_point;
struct scheduler;
struct shard_config;
struct store_clock;
struct tree;

/* Borrows all. */
struct store_clock *store_clock_create(const struct shard_config *config,
    struct tree *tree, struct scheduler *scheduler);
/* NULL is allowed. */
void store_clock_close(struct store_clock *clock);

/* Finds out what time it is, once all up to `point` is recovered. */
void store_clock_begin(
    struct store_clock *clock, const struct recovery_point *point);

/*
 * Returns the time for the batch after `sequence`, and publishes it to readers.
 * It is not before the store clock, unless that is to be set back.
 */
uint64_t store_clock_now(struct store_clock *clock, uint64_t sequence);

/* The log has set the time, so readers can measure how long it has stalled. */
void store_clock_on_entry(struct store_clock *clock);

/* When one of these was last called, by the monotonic clock. */
uint64_t store_clock_seen_ms(const struct store_clock *clock);

/* `batch` was applied, which ends at `point`; the time was `before_ms`. */
void store_clock_note(struct store_clock *clock, const struct batch *batch,
    const struct recovery_point *point, uint64_t before_ms);

/*
 * Has flushes and compactions keep what they must at `time_ms`, and once a
 * second makes durable what is known of a leap: then *is_second is true.
 */
enum status store_clock_step(struct store_clock *clock, uint64_t time_ms,
    bool *is_second, struct error *err) MUST_CHECK;

/*
 * The first jump soon after boot is not a pause, but the clock being set, and
 * keys that got a TTL before it must keep their full TTL. Returns true once,
 * when that jump has happened or is ruled out. The caller then moves the
 * deadlines in *lifetimes (which it must free) by *leap_ms, which may be 0, and
 * calls store_clock_follow(). If the clock went back, that call comes after the
 * moves, so that they happen at the earlier of the two times, when all the keys
 * are live.
 */
bool store_clock_was_set(struct store_clock *clock, uint64_t now_ms,
    int64_t *leap_ms, struct buffer *lifetimes);
void store_clock_follow(struct store_clock *clock);

/* Of a key that was given a time to live. */
struct lifetime {
	uint64_t deadline_ms;
	uint8_t database;
	struct slice key; /* borrowed from the notes */
};

/* Takes the next one off the front of `notes`; false at their end. */
bool store_clock_next_lifetime(struct slice *notes, struct lifetime *out);

/* Begins HANDOVER_KEEP_MS (slot_handover.h), unless `released_ms` is 0. */
void store_clock_keep_moved(struct store_clock *clock, uint64_t released_ms);

#endif
