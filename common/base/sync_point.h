/*
 * sync_point - named places at which a test holds a thread, or has it skip a
 * step (tests/support/nodes/sync_points.py).
 *
 * Only the library that tests preload defines the hook. Without that library,
 * and in a static program, a point is one comparison and does nothing.
 *
 * Threads  Any thread.
 */
#ifndef COMMON_BASE_SYNC_POINT_H
#define COMMON_BASE_SYNC_POINT_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/attributes.h"

/* Blocks while the point is held. Returns true to skip. Preserves errno. */
bool sync_point_hook(const char *name) __attribute__((weak));

/* Guards a step that a timer paces, and that would race with a test. */
static inline bool
sync_point_skips(const char *name)
{
	return UNLIKELY(sync_point_hook != NULL) && sync_point_hook(name);
}

static inline void
sync_point(const char *name)
{
	(void)sync_point_skips(name);
}

#endif
