/*
 * periodic_job - the timer, thread and store reader of a background job that
 * works in rounds, such as garbage collection or eviction.
 *
 * The owner starts a round from on_timer, and restarts the timer after it.
 *
 * Threads    All on the loop's thread, except round.run(). During a round, only
 *            the job's thread may use `keys`.
 */
#ifndef FRONTEND_CORE_WORKER_PERIODIC_JOB_H
#define FRONTEND_CORE_WORKER_PERIODIC_JOB_H

#include "common/executor/executor.h"
#include "common/engine/reader/key_reader.h"

struct front;

struct periodic_job {
	/* The owner sets these before periodic_job_start(). */
	struct executor_job round; /* first: it is cast back */
	int nice; /* of the thread, relative to the process */

	void (*run)(struct executor_job *round); /* the owner's round.run */
	const struct front *front;
	struct loop_timer *timer;
	struct key_reader keys; /* has no view while the reader is closed */
	struct executor *executor; /* NULL until the first round */
	struct loop_watch *watch;
};

/* Calls on_timer with round.context after the delay. */
void periodic_job_start(struct periodic_job *job, const struct front *front,
    void (*on_timer)(void *context), uint64_t delay_ms);

/* Waits for a round that is running, and does not call its on_done. */
void periodic_job_stop(struct periodic_job *job);

/* Stops the job, and closes its timer and its reader. */
void periodic_job_deinit(struct periodic_job *job);

/* Opens the reader unless it is open. Each round must refresh it. */
void periodic_job_open_reader(struct periodic_job *job);

/* An idle reader keeps replaced tables on the disk, so close it. */
void periodic_job_close_reader(struct periodic_job *job);

void periodic_job_run_round(struct periodic_job *job);

#endif
