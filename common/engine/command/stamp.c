#include "common/engine/command/stamp.h"

#include "common/base/arithmetic.h"

struct stamp
stamp_start(uint64_t floor_ms, uint64_t wall_ms, uint64_t monotonic_ms)
{
	uint64_t time_ms = u64_max(wall_ms, floor_ms);

	return (struct stamp){
	    .last_ms = time_ms,
	    .anchor_ms = time_ms,
	    .anchor_monotonic_ms = monotonic_ms,
	};
}

/* How far the wall clock is ahead of `time_ms`; 0 if it has not been set. */
static int64_t
ahead_ms(uint64_t wall_ms, uint64_t time_ms)
{
	return wall_ms < STAMP_SET_MS_MIN && time_ms >= STAMP_SET_MS_MIN
	    ? 0
	    : (int64_t)(wall_ms - time_ms);
}

static uint64_t
distance(int64_t ms)
{
	return (uint64_t)(ms < 0 ? -ms : ms);
}

struct stamp
stamp_start_alone(uint64_t floor_ms, uint64_t wall_ms, uint64_t monotonic_ms)
{
	int64_t leap_ms = ahead_ms(wall_ms, floor_ms);
	struct stamp stamp;

	if (floor_ms == 0 || distance(leap_ms) <= STAMP_LEAP_MS)
		leap_ms = 0;
	stamp = stamp_start(leap_ms < 0 ? 0 : floor_ms, wall_ms, monotonic_ms);
	stamp.goes_back = true;
	stamp.believed_ms = leap_ms;
	return stamp;
}

static uint64_t
elapsed_ms(const struct stamp *stamp, uint64_t monotonic_ms)
{
	return u64_excess(monotonic_ms, stamp->anchor_monotonic_ms);
}

static void
anchor(struct stamp *stamp, uint64_t time_ms, uint64_t monotonic_ms)
{
	stamp->anchor_ms = time_ms;
	stamp->anchor_monotonic_ms = monotonic_ms;
	stamp->slewing = false;
	stamp->is_told = false;
	stamp->leap_ms = 0;
}

void
stamp_follow(struct stamp *stamp, uint64_t time_ms, uint64_t monotonic_ms)
{
	stamp->last_ms = u64_max(stamp->last_ms, time_ms);
	if (time_ms <= stamp->anchor_ms + elapsed_ms(stamp, monotonic_ms))
		return;
	stamp->anchor_ms = time_ms;
	stamp->anchor_monotonic_ms = monotonic_ms;
}

/* Whether the wall clock has been `leap_ms` off for long enough. */
static bool
has_lasted(struct stamp *stamp, int64_t leap_ms, uint64_t monotonic_ms)
{
	if (stamp->leap_ms == 0 ||
	    distance(leap_ms - stamp->leap_ms) > STAMP_JUMP_MS_MAX) {
		stamp->leap_ms = leap_ms;
		stamp->leap_monotonic_ms = monotonic_ms;
	}
	return stamp_waiting_leap(stamp, monotonic_ms) != 0;
}

uint64_t
stamp_next(struct stamp *stamp, uint64_t wall_ms, uint64_t monotonic_ms)
{
	uint64_t elapsed = elapsed_ms(stamp, monotonic_ms);
	uint64_t slewed = stamp->slewing ? elapsed / STAMP_SLEW_DIVISOR : 0;
	uint64_t next = stamp->anchor_ms + elapsed;
	int64_t off_ms = ahead_ms(wall_ms, next);
	bool is_leap = distance(off_ms) > STAMP_LEAP_MS;
	bool lasts = is_leap && has_lasted(stamp, off_ms, monotonic_ms);
	bool may_leap = off_ms > 0 || stamp->goes_back;

	if (!is_leap)
		stamp->leap_ms = 0;
	if (distance(off_ms) <= STAMP_JUMP_MS_MAX + slewed) {
		next += (uint64_t)off_ms;
		anchor(stamp, next, monotonic_ms);
	} else if (lasts && may_leap && !stamp->stays) {
		anchor(stamp, wall_ms, monotonic_ms);
		stamp->believed_ms += off_ms;
		return stamp->last_ms = wall_ms;
	} else if (!is_leap || !may_leap) {
		if (!stamp->slewing)
			anchor(stamp, next, monotonic_ms);
		if (lasts && !stamp->is_told)
			stamp->believed_ms += off_ms;
		stamp->is_told |= lasts;
		stamp->slewing = true;
		next = off_ms > 0 ? next + slewed : next - slewed;
	}
	stamp->last_ms = u64_max(stamp->last_ms, next);
	return stamp->last_ms;
}

uint64_t
stamp_predict(uint64_t estimate_ms, uint64_t wall_ms)
{
	int64_t off_ms = ahead_ms(wall_ms, estimate_ms);

	return off_ms >= -1 && off_ms <= STAMP_JUMP_MS_MAX
	    ? estimate_ms + (uint64_t)off_ms
	    : estimate_ms;
}

int64_t
stamp_waiting_leap(const struct stamp *stamp, uint64_t monotonic_ms)
{
	return monotonic_ms >= stamp->leap_monotonic_ms + STAMP_PROOF_MS
	    ? stamp->leap_ms
	    : 0;
}

int64_t
stamp_take_leap(struct stamp *stamp)
{
	int64_t leap_ms = stamp->believed_ms;

	stamp->believed_ms = 0;
	return leap_ms;
}
