#include "kvctl/backup/bucket/bucket_meter.h"

#include <stdio.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/os/sleep.h"
#include "common/client/moment.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/progress.h"

#define TERMINAL_MS 200
#define LOG_MS 60000
#define SLEEP_MS_MAX 100

static void
schedule_progress(struct bucket_meter *meter, uint64_t now_ms)
{
	meter->next_ms = now_ms + (meter->is_terminal ? TERMINAL_MS : LOG_MS);
}

static void
show_progress(struct bucket_meter *meter)
{
	uint64_t now_ms = moment_ms();
	uint64_t done = meter->moved_bytes + meter->skipped_bytes;
	char total[40] = "";

	if (now_ms < meter->next_ms)
		return;
	schedule_progress(meter, now_ms);
	if (meter->total_bytes > 0) {
		/* A retry moves some bytes twice. */
		done = u64_min(done, meter->total_bytes);
		snprintf(total, sizeof(total), " of %.1f",
		    (double)meter->total_bytes / 1e6);
	}
	if (meter->is_terminal)
		(void)progress_take_line();
	fprintf(stderr, "%s%s: %.1f%s MB, %.1f MB/s%s",
	    meter->is_terminal ? "\r" : "kvctl: ", meter->verb,
	    (double)done / 1e6, total,
	    (double)meter->moved_bytes / 1e3 /
		(double)(now_ms - meter->started_ms),
	    meter->is_terminal ? "\033[K" : "\n");
}

/*
 * Sleeps outside the lock, which is not fair: a connection that had to wait for
 * it could stay idle until the server closes it.
 */
static bool
on_bytes(void *context, uint64_t bytes)
{
	struct bucket_meter *meter = context;
	uint64_t end_ns;

	pthread_mutex_lock(&meter->lock);
	end_ns = moment_ns();
	if (bytes > 0)
		end_ns += pace_wait_ns(&meter->pace, bytes, end_ns);
	meter->moved_bytes += bytes;
	show_progress(meter);
	pthread_mutex_unlock(&meter->lock);
	while (!kvctl_is_interrupted()) {
		uint64_t left_ms = u64_excess(end_ns, moment_ns()) / 1000000;

		if (left_ms == 0)
			return true;
		sleep_ms(u64_min(left_ms, SLEEP_MS_MAX));
	}
	return false;
}

void
bucket_meter_start(struct bucket_meter *meter, struct s3_client *client)
{
	pthread_mutex_init(&meter->lock, NULL);
	meter->client = client;
	meter->is_terminal = isatty(STDERR_FILENO);
	meter->started_ms = moment_ms();
	schedule_progress(meter, meter->started_ms);
	meter->previous =
	    s3_client_observe(client, (struct s3_observer){on_bytes, meter});
}

void
bucket_meter_stop(struct bucket_meter *meter)
{
	(void)s3_client_observe(meter->client, meter->previous);
	pthread_mutex_destroy(&meter->lock);
	progress_clear();
}

void
bucket_meter_skip(struct bucket_meter *meter, uint64_t bytes)
{
	pthread_mutex_lock(&meter->lock);
	meter->skipped_bytes += bytes;
	show_progress(meter);
	pthread_mutex_unlock(&meter->lock);
}
