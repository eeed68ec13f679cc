/*
 * watchdog - ends a start that makes no progress, wherever it waits.
 *
 * The program then logs the step and exits with 69. Its child processes die
 * with it, and the next start repeats the work.
 */
#ifndef WORKERS_LAUNCHER_WATCHDOG_H
#define WORKERS_LAUNCHER_WATCHDOG_H

#include <stdint.h>
#include <sys/types.h>

#include "common/base/status.h"

/* Takes the limit from KVSTORE_START_TIMEOUT, and removes that variable. */
enum status watchdog_start(struct error *err) MUST_CHECK;

/* Call before executing another program, which would inherit the timer. */
void watchdog_stop(void);

/* Names the next step for the log, and restarts the timer. */
void watchdog_enter(const char *step);

/* Restarts the timer. */
void watchdog_note_progress(void);

/* The work of a process and its children, at its last progress. */
struct watchdog_sample {
	uint64_t read_bytes;
	uint64_t cpu_ms;
};

/*
 * Restarts the timer if the process has read anything since the sample, or has
 * used more CPU time than heartbeats and retries take.
 */
void watchdog_observe(pid_t pid, struct watchdog_sample *sample);

#endif
