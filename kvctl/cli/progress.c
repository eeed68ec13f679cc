#include "kvctl/cli/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "common/client/moment.h"

#define SHOW_MS 200

static bool is_line_taken;

double
progress_seconds(const struct progress *progress)
{
	return (double)(moment_ms() - progress->started_ms) / 1000;
}

void
progress_show(struct progress *progress)
{
	uint64_t now_ms = moment_ms();
	double seconds = progress_seconds(progress);

	/* A short operation shows no progress. */
	if (progress->next_ms == 0)
		progress->next_ms = progress->started_ms + SHOW_MS;
	if (now_ms < progress->next_ms || !isatty(STDERR_FILENO))
		return;
	progress->next_ms = now_ms + SHOW_MS;
	(void)progress_take_line();
	fprintf(stderr, "\r%" PRIu64 " keys", progress->keys);
	if (progress->bytes > 0)
		fprintf(stderr, ", %.1f MB", (double)progress->bytes / 1e6);
	if (progress->bytes_all > 0)
		fprintf(stderr, " of %.1f", (double)progress->bytes_all / 1e6);
	if (seconds > 0)
		fprintf(
		    stderr, ", %.0f keys/s", (double)progress->keys / seconds);
	fprintf(stderr, "\033[K");
}

bool
progress_take_line(void)
{
	bool was_taken = is_line_taken;

	is_line_taken = true;
	return was_taken;
}

void
progress_clear(void)
{
	if (is_line_taken)
		fprintf(stderr, "\r\033[K");
	is_line_taken = false;
}
