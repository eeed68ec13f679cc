/*
 * archive_clock - the times at which batches were written, corrected for a
 * wrong clock.
 *
 * A standalone node follows its wall clock when that is set back
 * (common/engine/command/TIME.md), so stamps can repeat. Here time never goes
 * back. Between a forward jump and the next backward jump of the same size the
 * clock was ahead; in the reverse case it was behind. If only the second jump
 * is known, it was ahead from the start. Stamps in that interval are shifted by
 * the jump.
 *
 * Call archive_clock_note() for each batch, in order, then
 * archive_clock_settle(), and then query.
 */
#ifndef STORAGED_ARCHIVE_ARCHIVE_CLOCK_H
#define STORAGED_ARCHIVE_ARCHIVE_CLOCK_H

#include <stddef.h>
#include <stdint.h>

struct archive_leap {
	uint64_t sequence; /* of the first batch after it */
	int64_t ms;
};

/* Up to `end`, which is not in it, the clock was `ahead_ms` ahead. */
struct archive_span {
	uint64_t start;
	uint64_t end;
	int64_t ahead_ms;
};

/* A zeroed one is ready. */
struct archive_clock {
	uint64_t last_ms;
	struct archive_leap *leaps; /* owned, as the spans */
	size_t leap_count;
	struct archive_span *spans;
	size_t span_count;
};

void archive_clock_note(
    struct archive_clock *clock, uint64_t sequence, uint64_t stamp_ms);
void archive_clock_settle(struct archive_clock *clock);

/* Since 1970. */
uint64_t archive_clock_time(
    const struct archive_clock *clock, uint64_t sequence, uint64_t stamp_ms);

void archive_clock_deinit(struct archive_clock *clock);

#endif
