/*
 * progress - shows the progress of a verb on many keys in the terminal's
 * current line, if standard error is a terminal.
 */
#ifndef KVCTL_CLI_PROGRESS_H
#define KVCTL_CLI_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

/* Zeroed but for the time and, if they are known, all bytes: none yet. */
struct progress {
	uint64_t started_ms; /* of the monotonic clock */
	uint64_t keys;
	uint64_t bytes; /* 0: they are not counted */
	uint64_t bytes_all;
	uint64_t next_ms; /* when it is shown again */
};

/* Shows it now and then. */
void progress_show(struct progress *progress);
/*
 * All writers share the current line of standard error. The first function
 * marks it as used, and returns whether it already was. The second clears it if
 * it is used, as kvctl_say() also does.
 */
bool progress_take_line(void);
void progress_clear(void);
double progress_seconds(const struct progress *progress);

#endif
