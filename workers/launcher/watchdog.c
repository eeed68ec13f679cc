#include "workers/launcher/watchdog.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#include "common/os/small_file.h"
#include "config/value.h"

#define VARIABLE "KVSTORE_START_TIMEOUT"
#define DEFAULT_LIMIT "60s"
#define LIMIT_MS_MIN 1000
#define LIMIT_MS_MAX 86400000
/* A process that uses less CPU time than this part of the limit is idle. */
#define IDLE_PARTS 50

static uint64_t limit_ms; /* 0: not started */
static char log_line[256]; /* prepared, because a handler cannot format it */

static void
on_alarm(int number)
{
	(void)!write(STDERR_FILENO, log_line, strlen(log_line));
	_exit(EX_UNAVAILABLE);
}

enum status
watchdog_start(struct error *err)
{
	const char *text = getenv(VARIABLE);

	if (value_parse_duration(
		text != NULL && text[0] != '\0' ? text : DEFAULT_LIMIT,
		&limit_ms, err) != STATUS_OK ||
	    limit_ms < LIMIT_MS_MIN || limit_ms > LIMIT_MS_MAX)
		return error_set(err, STATUS_INVALID,
		    VARIABLE ": expected a duration from 1s to 24h");
	unsetenv(VARIABLE);
	(void)signal(SIGALRM, on_alarm);
	return STATUS_OK;
}

void
watchdog_stop(void)
{
	(void)alarm(0);
}

void
watchdog_enter(const char *step)
{
	watchdog_note_progress();
	snprintf(log_line, sizeof(log_line),
	    "level=error process=redis-server event=start_failed reason=\"no "
	    "progress for %" PRIu64 " s while %s; if the disk is that slow, "
	    "raise " VARIABLE "\"\n",
	    limit_ms / 1000, step);
}

void
watchdog_note_progress(void)
{
	(void)alarm((unsigned)(limit_ms / 1000));
}

static uint64_t
get_cpu_ms(pid_t pid)
{
	struct timespec used;
	clockid_t clock;

	if (clock_getcpuclockid(pid, &clock) != 0 ||
	    clock_gettime(clock, &used) != 0)
		return 0;
	return (uint64_t)used.tv_sec * 1000 + (uint64_t)used.tv_nsec / 1000000;
}

void
watchdog_observe(pid_t pid, struct watchdog_sample *sample)
{
	struct watchdog_sample now = {.cpu_ms = get_cpu_ms(pid)};
	char directory[64];
	char text[2048];
	char *next = text;
	long child;

	snprintf(directory, sizeof(directory), "/proc/%d/task/%d", (int)pid,
	    (int)pid);
	small_file_text(directory, "children", text, sizeof(text));
	while ((child = strtol(next, &next, 10)) > 0)
		now.cpu_ms += get_cpu_ms((pid_t)child);
	/* A server, which has children, also reads while it is stuck. */
	if (text[0] == '\0') {
		small_file_text(directory, "io", text, sizeof(text));
		now.read_bytes = strtoull(text + strcspn(text, " "), NULL, 10);
	}
	if (now.read_bytes <= sample->read_bytes &&
	    now.cpu_ms < sample->cpu_ms + limit_ms / IDLE_PARTS)
		return;
	*sample = now;
	watchdog_note_progress();
}
