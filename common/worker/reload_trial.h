/*
 * reload_trial - shows a member's workers that a reload can still fail.
 *
 * The server creates the empty file `trial` in the runtime directory before it
 * starts any worker, and removes it when it can no longer return to the old
 * release (supervisor/node/release_change.h).
 */
#ifndef COMMON_WORKER_RELOAD_TRIAL_H
#define COMMON_WORKER_RELOAD_TRIAL_H

#include <stdbool.h>

#include "common/store/store_mark.h"

#define RELOAD_TRIAL_NAME "trial"

static inline bool
reload_trial_is_pending(const char *runtime_directory)
{
	return store_has(runtime_directory, RELOAD_TRIAL_NAME);
}

#endif
