/*
 * stamp - the time that a write sink puts on batches.
 *
 * It is the wall clock, but for leaps, which it first doubts. What "now" is,
 * and why, stands in TIME.md beside this file.
 *
 * Threads  Pure; time is passed in.
 */
#ifndef COMMON_ENGINE_COMMAND_STAMP_H
#define COMMON_ENGINE_COMMAND_STAMP_H

#include <stdbool.h>
#include <stdint.h>

/* Differences up to this are taken over at once. */
#define STAMP_JUMP_MS_MAX 1000

/* Beyond that, time runs this fraction faster or slower until they meet. */
#define STAMP_SLEW_DIVISOR 8

/* A greater difference is a leap, and is believed once it has lasted. */
#define STAMP_LEAP_MS 10000
#define STAMP_PROOF_MS 10000

/* 2020: no store is older, so a clock that says less has not been set. */
#define STAMP_SET_MS_MIN 1577836800000u

struct stamp {
	uint64_t last_ms; /* the last time given */
	uint64_t anchor_ms; /* a time given, and when that was */
	uint64_t anchor_monotonic_ms;
	bool goes_back; /* whether a leap back is ever believed */
	bool stays; /* no leap is believed at present */
	bool slewing; /* the wall clock is further off than believed */
	int64_t leap_ms; /* so far it has leapt, which is in doubt; or 0 */
	uint64_t leap_monotonic_ms; /* when that was first seen */
	int64_t believed_ms; /* a leap that stamp_take_leap() has not told */
	bool is_told; /* one back, which is not believed, has been */
};

/* Begins at the later of the wall clock and `floor_ms`, the store clock. */
struct stamp
stamp_start(uint64_t floor_ms, uint64_t wall_ms, uint64_t monotonic_ms);

/*
 * For a store that nobody replicates, and whose clock may be set back: begins
 * at the wall clock also where that is by a leap before the store clock.
 */
struct stamp
stamp_start_alone(uint64_t floor_ms, uint64_t wall_ms, uint64_t monotonic_ms);

/*
 * Somebody else has stamped with `time_ms`: none is given before it, and if it
 * is ahead, time goes on from there.
 */
void stamp_follow(struct stamp *stamp, uint64_t time_ms, uint64_t monotonic_ms);

/* The time now: before the last one given only by a leap that is believed. */
uint64_t
stamp_next(struct stamp *stamp, uint64_t wall_ms, uint64_t monotonic_ms);

/*
 * Returns the time that stamp_next() would give, for a process that has only
 * `estimate_ms`: an earlier stamp plus the monotonic time since. Rounding makes
 * the estimate up to 1 ms late or early. Read the wall clock last.
 */
uint64_t stamp_predict(uint64_t estimate_ms, uint64_t wall_ms);

/* A leap that has lasted, and is not believed since time `stays`; or 0. */
int64_t stamp_waiting_leap(const struct stamp *stamp, uint64_t monotonic_ms);

/*
 * By how much the clock has leapt since this was last asked; or 0. Time has
 * leapt with it, or runs slower until they meet, if it never goes back.
 */
int64_t stamp_take_leap(struct stamp *stamp);

#endif
