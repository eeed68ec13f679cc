/*
 * script_watchdog - enforces time limits while a script runs and the event loop
 * does not.
 *
 * A timer signal interrupts the script. If it is slow, the frontend is
 * notified, so that other scripts do not wait for it. At its limit, or when no
 * frontend waits for it any more, it is asked to stop. If it is still inside a
 * single library call at its limit, the process exits. That loses only a script
 * worker: a script changes nothing until it has returned.
 *
 * The signal also keeps the worker's heartbeats going. On a busy machine, a
 * script within its CPU time can outlast supervisor.heartbeat_timeout.
 *
 * Threads    The callbacks run in the signal handler. There is one watchdog in
 *            a process.
 */
#ifndef WORKERS_SCRIPT_SCRIPT_WATCHDOG_H
#define WORKERS_SCRIPT_SCRIPT_WATCHDOG_H

#include <stdbool.h>
#include <stdint.h>

/* A script that runs longer is slow. */
#define SCRIPT_SLOW_MS 50u

struct script_watchdog_options {
	uint64_t limit_ms; /* of CPU time */
	void (*on_slow)(void *context); /* once */
	bool (*is_wanted)(void *context);
	void (*on_limit)(void *context); /* the script must stop */
	void *context;
};

void script_watchdog_open(const struct script_watchdog_options *options);

/* Call before and after a round of consecutive scripts. */
void script_watchdog_start(void);
void script_watchdog_stop(void);

/* Returns true once the round is too long: its remaining scripts must wait. */
bool script_watchdog_is_late(void);

/* Call before and after each script. */
void script_watchdog_begin(void);
void script_watchdog_end(void);

/* While a script is exempt, its CPU time does not count towards the limit. */
void script_watchdog_set_exempt(bool is_exempt);

/*
 * For work that is certain to end, and whose length depends only on the store.
 * Its CPU time counts towards no limit, not even that of the round.
 */
void script_watchdog_set_suspended(bool is_suspended);

#endif
