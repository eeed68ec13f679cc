#include "workers/script/script_watchdog.h"

#include <errno.h>
#include <signal.h>
#include <sys/time.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/progress.h"

#define TICK_US 10000

/* The CPU time beyond its limit that a script has to stop. */
#define GRACE_MS 200u

/*
 * Heartbeats stop after a round has used this much CPU time, so that the
 * supervisor ends work that has no time limit. It exceeds any scripts.timeout.
 */
#define ROUND_CPU_MS_MAX 30000u

enum stage {
	STAGE_NONE, /* no script runs */
	STAGE_RUNS,
	STAGE_SLOW,
	STAGE_ENDS,
};

static struct {
	struct script_watchdog_options options;
	volatile sig_atomic_t stage;
	volatile sig_atomic_t is_late;
	volatile sig_atomic_t is_exempt;
	volatile sig_atomic_t is_suspended;
	uint64_t started_ms; /* the first script */
	uint64_t round_cpu_ms; /* used at the round's first tick; 0 before it */
	uint64_t begun_ms; /* the one that runs; 0: no tick has seen it */
	uint64_t tick_cpu_ms; /* used at the last tick */
	uint64_t charged_ms; /* of CPU time, since it was found to be slow */
	uint64_t total_cpu_ms; /* at the last tick, with suspensions */
	uint64_t suspended_ms; /* of that */
} watchdog;

/* Returns the process's CPU time, which a busy machine does not inflate. */
static uint64_t
cpu_ms(void)
{
	struct timespec used = {0};

	(void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
	return (uint64_t)used.tv_sec * 1000 + (uint64_t)used.tv_nsec / 1000000;
}

/* Returns the CPU time outside suspensions. Call once for each tick. */
static uint64_t
charged_cpu_ms(void)
{
	uint64_t total_ms = cpu_ms();

	if (watchdog.is_suspended)
		watchdog.suspended_ms += total_ms - watchdog.total_cpu_ms;
	watchdog.total_cpu_ms = total_ms;
	return total_ms - watchdog.suspended_ms;
}

/* The code that it interrupts reads nothing of what it changes. */
static void
look(void)
{
	const struct script_watchdog_options *options = &watchdog.options;
	uint64_t now_ms = clock_monotonic_ms(&clock_system);
	uint64_t used_ms = charged_cpu_ms();

	watchdog.is_late = now_ms >= watchdog.started_ms + SCRIPT_SLOW_MS;
	if (watchdog.round_cpu_ms == 0)
		watchdog.round_cpu_ms = used_ms;
	if (used_ms - watchdog.round_cpu_ms < ROUND_CPU_MS_MAX)
		progress_report_now();
	if (watchdog.stage == STAGE_NONE)
		return;
	if (watchdog.begun_ms == 0)
		watchdog.begun_ms = now_ms;
	if (!watchdog.is_exempt)
		watchdog.charged_ms += used_ms - watchdog.tick_cpu_ms;
	watchdog.tick_cpu_ms = used_ms;
	if (watchdog.stage == STAGE_RUNS &&
	    now_ms >= watchdog.begun_ms + SCRIPT_SLOW_MS) {
		watchdog.stage = STAGE_SLOW;
		watchdog.charged_ms = 0;
		options->on_slow(options->context);
	}
	if (watchdog.stage == STAGE_SLOW &&
	    (watchdog.charged_ms >= options->limit_ms ||
		!options->is_wanted(options->context))) {
		watchdog.stage = STAGE_ENDS;
		options->on_limit(options->context);
	}
	/* A frontend also abandons sound scripts, to run them in order. */
	if (watchdog.stage == STAGE_ENDS &&
	    watchdog.charged_ms >= options->limit_ms + GRACE_MS) {
		log_event(LOG_WARN, "script_killed",
		    "text=\"a script did not stop at its time limit; "
		    "restarting the worker\"");
		_exit(EX_TEMPFAIL);
	}
}

static void
on_tick(int number)
{
	int errnum = errno;

	look();
	errno = errnum;
}

void
script_watchdog_open(const struct script_watchdog_options *options)
{
	struct sigaction action = {
	    .sa_handler = on_tick, .sa_flags = SA_RESTART};

	watchdog.options = *options;
	watchdog.stage = STAGE_NONE;
	CHECK(sigaction(SIGALRM, &action, NULL) == 0);
}

static void
set_timer(suseconds_t interval_us)
{
	struct itimerval timer = {{0, interval_us}, {0, interval_us}};

	CHECK(setitimer(ITIMER_REAL, &timer, NULL) == 0);
}

void
script_watchdog_start(void)
{
	watchdog.started_ms = clock_monotonic_ms(&clock_system);
	watchdog.round_cpu_ms = 0;
	watchdog.is_late = 0;
	set_timer(TICK_US);
}

void
script_watchdog_stop(void)
{
	set_timer(0);
}

bool
script_watchdog_is_late(void)
{
	return watchdog.is_late != 0;
}

void
script_watchdog_begin(void)
{
	watchdog.begun_ms = 0;
	watchdog.is_exempt = 0;
	watchdog.stage = STAGE_RUNS;
}

void
script_watchdog_set_exempt(bool is_exempt)
{
	watchdog.is_exempt = is_exempt;
}

void
script_watchdog_set_suspended(bool is_suspended)
{
	watchdog.is_suspended = is_suspended;
}

void
script_watchdog_end(void)
{
	watchdog.stage = STAGE_NONE;
}
