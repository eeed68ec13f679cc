#include "frontend/core/worker/periodic_job.h"

#include "common/loop/loop.h"
#include "common/loop/loop_executor.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "common/worker/settings.h"
#include "frontend/core/worker/front.h"

#define READER_CACHE_BYTES (1u << 20)

static void
run_round(struct executor_job *round)
{
	struct periodic_job *job = (struct periodic_job *)round;

	job->run(round);
	if (job->keys.view != NULL)
		view_reader_rest(job->keys.view);
}

void
periodic_job_start(struct periodic_job *job, const struct front *front,
    void (*on_timer)(void *context), uint64_t delay_ms)
{
	job->run = job->round.run;
	job->round.run = run_round;
	job->front = front;
	job->timer =
	    loop_timer_create(front->loop, on_timer, job->round.context);
	loop_timer_start(job->timer, delay_ms);
}

void
periodic_job_stop(struct periodic_job *job)
{
	loop_watch_close(job->watch);
	executor_close(job->executor);
	job->watch = NULL;
	job->executor = NULL;
}

void
periodic_job_deinit(struct periodic_job *job)
{
	periodic_job_stop(job);
	loop_timer_close(job->timer);
	periodic_job_close_reader(job);
}

void
periodic_job_open_reader(struct periodic_job *job)
{
	const struct front *front = job->front;
	const struct view_reader_options options = {
	    .runtime_directory =
		settings_string(front->settings, CONFIG_RUNTIME_DIR),
	    .data_directory = settings_string(front->settings, CONFIG_DATA_DIR),
	    .clock = &clock_system,
	    .goes_by_store_clock = front->reads != NULL,
	    .cache_bytes = READER_CACHE_BYTES};

	if (job->keys.view == NULL)
		job->keys.view = view_reader_create(&options);
}

void
periodic_job_close_reader(struct periodic_job *job)
{
	key_reader_deinit(&job->keys);
	view_reader_close(job->keys.view);
	job->keys = (struct key_reader){0};
}

void
periodic_job_run_round(struct periodic_job *job)
{
	/* A thread started before the loop would be outside the sandbox. */
	if (job->executor == NULL) {
		job->executor = executor_create(&job->nice, 1);
		job->watch =
		    loop_executor_start(job->front->loop, job->executor);
	}
	executor_submit(job->executor, 0, &job->round);
}
