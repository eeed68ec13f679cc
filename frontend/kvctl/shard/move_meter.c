#include "frontend/kvctl/shard/move_meter.h"

#include <stdio.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "frontend/kvctl/cli/progress.h"
#include "frontend/kvctl/shard/move_report.h"

/* The rate of a shorter time says little. */
#define MEASURED_MS_MIN 1000u
#define TERMINAL_MS 200u
#define LINE_MS 10000u

/* The time is that of the first rounds, which take the longest. */
static void
append_time_left(struct buffer *out, const struct move_meter *meter)
{
	const struct move_plan *plan = meter->plan;
	const struct move_progress *progress = &meter->progress;
	uint64_t count = progress->stage == MOVE_STAGE_COPYING
	    ? progress->key_estimate - progress->key_count
	    : 0;
	double seconds;

	for (const struct planned_move *later = meter->move + 1;
	     later < plan->moves + plan->count; later++)
		count += later->key_count;
	if (count == 0 || meter->copied_count == 0 ||
	    meter->copying_ms < MEASURED_MS_MIN)
		return;
	seconds = 1 +
	    (double)count / (double)meter->copied_count *
		(double)meter->copying_ms / 1000;
	if (seconds < 120)
		buffer_printf(out, ", about %.0f s left", seconds);
	else if (seconds < 7200)
		buffer_printf(out, ", about %.0f min left", seconds / 60);
	else
		buffer_printf(out, ", about %.1f h left", seconds / 3600);
}

static void
print_line(const struct move_meter *meter, bool is_terminal)
{
	struct buffer text = {0};

	buffer_printf(&text, "shard %u -> %u: ", meter->move->source,
	    meter->move->target);
	move_report_append_progress(&text, &meter->progress);
	append_time_left(&text, meter);
	if (is_terminal)
		(void)progress_take_line();
	fprintf(stderr, is_terminal ? "\r%.*s\033[K" : "%.*s\n",
	    (int)buffer_size(&text), (const char *)buffer_slice(&text).data);
	buffer_deinit(&text);
}

void
move_meter_show(struct move_meter *meter, const struct planned_move *move,
    const struct move_progress *progress, uint64_t now_ms)
{
	bool is_same_stage =
	    meter->move == move && meter->progress.stage == progress->stage;
	bool had_rate = meter->copying_ms >= MEASURED_MS_MIN;
	bool is_terminal = isatty(STDERR_FILENO);

	if (is_same_stage && progress->stage == MOVE_STAGE_COPYING) {
		meter->copied_count +=
		    u64_excess(progress->key_count, meter->progress.key_count);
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
	    had_rate == (meter->copying_ms >= MEASURED_MS_MIN))
		return;
	meter->next_line_ms = now_ms + (is_terminal ? TERMINAL_MS : LINE_MS);
	print_line(meter, is_terminal);
}
