#include "storaged/archive/archive_clock.h"

#include "common/base/mem.h"
#include "common/engine/command/stamp.h"

void
archive_clock_note(
    struct archive_clock *clock, uint64_t sequence, uint64_t stamp_ms)
{
	int64_t ms = (int64_t)(stamp_ms - clock->last_ms);

	if (clock->last_ms > 0 &&
	    (ms > STAMP_LEAP_MS || ms < -STAMP_JUMP_MS_MAX)) {
		clock->leaps = mem_resize(clock->leaps,
		    (clock->leap_count + 1) * sizeof(*clock->leaps));
		clock->leaps[clock->leap_count++] =
		    (struct archive_leap){sequence, ms};
	}
	clock->last_ms = stamp_ms;
}

/*
 * The nearest leap ahead, in that direction, that undoes the one at `at`. It
 * may be greater: nothing was written for a while.
 */
static const struct archive_leap *
find_reverse(const struct archive_clock *clock, size_t at, int step)
{
	const struct archive_leap *leap = &clock->leaps[at];

	for (size_t i = at + (size_t)step; i < clock->leap_count;
	     i += (size_t)step)
		if (clock->leaps[i].ms >= -leap->ms - STAMP_JUMP_MS_MAX)
			return &clock->leaps[i];
	return NULL;
}

void
archive_clock_settle(struct archive_clock *clock)
{
	clock->spans =
	    mem_new_array(clock->leap_count + 1, sizeof(*clock->spans));
	for (size_t i = 0; i < clock->leap_count; i++) {
		const struct archive_leap *back = &clock->leaps[i];
		const struct archive_leap *before;
		const struct archive_leap *behind;

		if (back->ms > 0)
			continue;
		before = find_reverse(clock, i, -1);
		behind = find_reverse(clock, i, 1);
		clock->spans[clock->span_count++] = behind != NULL &&
			(before == NULL || behind->ms < before->ms)
		    ? (struct archive_span){back->sequence, behind->sequence,
			  back->ms}
		    : (struct archive_span){
			  before == NULL ? 0 : before->sequence, back->sequence,
			  -back->ms};
	}
}

uint64_t
archive_clock_time(
    const struct archive_clock *clock, uint64_t sequence, uint64_t stamp_ms)
{
	for (size_t i = 0; i < clock->span_count; i++)
		if (sequence >= clock->spans[i].start &&
		    sequence < clock->spans[i].end)
			stamp_ms -= (uint64_t)clock->spans[i].ahead_ms;
	return stamp_ms;
}

void
archive_clock_deinit(struct archive_clock *clock)
{
	mem_free(clock->leaps);
	mem_free(clock->spans);
	*clock = (struct archive_clock){0};
}
