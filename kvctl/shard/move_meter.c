#include "kvctl/shard/move_meter.h"

#include <stdio.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "kvctl/cli/progress.h"
#include "kvctl/shard/move_report.h"

/* The rate of a shorter time says little. */
#define MEASURED_MS_MIN 1000u
#define TERMINAL_MS 200u
#define LINE_MS 10000u

/*
 * Returns what the first rounds have left to copy, as a multiple of what has
 * been watched, or 0. Bytes also measure the progress within a large value, but
 * their estimate may be missing or too low.
 */
static double
estimate_rest(const struct move_meter *meter)
{
	const struct move_plan *plan = meter->plan;
	const struct move_progress *progress = &meter->progress;
	uint64_t count = 0;
	uint64_t bytes = 0;
	bool has_bytes = true;

	if (progress->stage == MOVE_STAGE_COPYING) {
		count = progress->key_estimate - progress->key_count;
		bytes = u64_excess(meter->move->bytes, progress->bytes);
		has_bytes = bytes > 0;
	}
	for (const struct planned_move *later = meter->move + 1;
	     later < plan->moves + plan->count; later++) {
		count += later->key_count;
		bytes += later->bytes;
	}
	if (has_bytes && meter->copied_bytes > 0)
		return (double)bytes / (double)meter->copied_bytes;
	return meter->copied_count > 0
	    ? (double)count / (double)meter->copied_count
	    : 0;
}

static bool
has_rate(const struct move_meter *meter)
{
	return meter->copying_ms >= MEASURED_MS_MIN && meter->copied_bytes > 0;
}

/* The time is that of the first rounds, which take the longest. */
static void
append_time_left(struct buffer *out, const struct move_meter *meter)
{
	double rest = estimate_rest(meter);
	double seconds = 1 + rest * (double)meter->copying_ms / 1000;

	if (rest <= 0 || !has_rate(meter))
		return;
	if (seconds < 120)
		buffer_printf(out, ", about %.0f s left", seconds);
	else if (seconds < 7200)
		buffer_printf(out, ", about %.0f min left", seconds / 60);
	else
		buffer_printf(out, ", about %.1f h left", seconds / 3600);
}

/* A carriage return does not go back over a line that has wrapped. */
static size_t
measure_terminal(void)
{
	struct winsize size = {0};

	return ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0
	    ? size.ws_col - 1U
	    : SIZE_MAX;
}

/* Drops the last figures of a longer text. */
static struct slice
shorten_text(struct slice text, size_t size_max)
{
	if (text.size <= size_max)
		return text;
	for (size_t size = size_max; size > 0; size--)
		if (slice_starts_with(
			text_behind(text, size), slice_of_string(", ")))
			return slice_of(text.data, size);
	return slice_of(text.data, size_max);
}

static void
print_line(const struct move_meter *meter, bool is_terminal)
{
	size_t width = is_terminal ? measure_terminal() : SIZE_MAX;
	struct buffer figures = {0};
	struct buffer time_left = {0};
	struct buffer line = {0};

	buffer_printf(&figures, "shard %u -> %u: ", meter->move->source,
	    meter->move->target);
	move_report_append_progress(&figures, &meter->progress);
	append_time_left(&time_left, meter);
	buffer_append_slice(&line,
	    shorten_text(buffer_slice(&figures),
		u64_excess(width, buffer_size(&time_left))));
	buffer_append_slice(&line, buffer_slice(&time_left));
	if (is_terminal)
		(void)progress_take_line();
	fprintf(stderr, is_terminal ? "\r%.*s\033[K" : "%.*s\n",
	    TEXT_SHOWN(buffer_slice(&line), width));
	buffer_deinit(&figures);
	buffer_deinit(&time_left);
	buffer_deinit(&line);
}

void
move_meter_show(struct move_meter *meter, const struct planned_move *move,
    const struct move_progress *progress, uint64_t now_ms)
{
	bool is_same_stage =
	    meter->move == move && meter->progress.stage == progress->stage;
	bool had_rate = has_rate(meter);
	bool is_terminal = isatty(STDERR_FILENO);

	if (is_same_stage && progress->stage == MOVE_STAGE_COPYING) {
		meter->copied_count +=
		    u64_excess(progress->key_count, meter->progress.key_count);
		meter->copied_bytes +=
		    u64_excess(progress->bytes, meter->progress.bytes);
		meter->copying_ms += now_ms - meter->sampled_ms;
	}
	meter->move = move;
	meter->progress = *progress;
	meter->sampled_ms = now_ms;
	/* The source's own estimate lacks the keys in its memtables. */
	if (move->key_count > 0)
		meter->progress.key_estimate =
		    u64_max(move->key_count, progress->key_count);
	if (is_same_stage && now_ms < meter->next_line_ms &&
	    had_rate == has_rate(meter))
		return;
	meter->next_line_ms = now_ms + (is_terminal ? TERMINAL_MS : LINE_MS);
	print_line(meter, is_terminal);
}
