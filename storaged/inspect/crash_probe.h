/*
 * crash_probe - runs a replay in a child process, to find a batch that would
 * end this process: by a failed CHECK, a signal, a lack of memory, or a loop
 * that does not call progress_report().
 */
#ifndef STORAGED_INSPECT_CRASH_PROBE_H
#define STORAGED_INSPECT_CRASH_PROBE_H

#include <stdint.h>

#include "common/base/status.h"

/* Sets *sequence to that of a batch while it applies the batch, else to 0. */
typedef void crash_probe_replay(void *context, volatile uint64_t *sequence);

struct crash_finding {
	uint64_t sequence; /* of the fatal batch; 0: there is none */
	char cause[48];
};

/*
 * A batch is fatal if two children in a row die at it. Returns STATUS_BUSY if
 * no child can be started, or if the children die elsewhere.
 */
enum status crash_probe_run(crash_probe_replay *replay, void *context,
    struct crash_finding *out, struct error *err) MUST_CHECK;

#endif
