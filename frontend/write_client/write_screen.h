/*
 * write_screen - checks a batch against the store's fences
 * (common/engine/command/fence.h), right before it is sent.
 *
 * The batch carries the version of those fences as its stamp. If the sink knows
 * another version, it applies nothing, and the batch is checked again. So each
 * write is judged by the fences at its position in the log. The groups of a
 * refused owner are sent as empty ones, which keeps the order of the results.
 */
#ifndef FRONTEND_WRITE_CLIENT_WRITE_SCREEN_H
#define FRONTEND_WRITE_CLIENT_WRITE_SCREEN_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/batch.h"

/* A constant table. Its functions get the context of the write client. */
struct write_screen {
	/*
	 * Begins a batch, and sets its stamp. Returns false if there is no
	 * fence. With `is_outdated`, an earlier stamp may have been refused.
	 */
	bool (*begin)(void *context, bool is_outdated, uint64_t *stamp);
	/* Returns true if the owner's commands are not to be checked. */
	bool (*exempts)(const void *owner);
	/*
	 * Returns NULL, or a constant that says why the command is refused. May
	 * add groups to `prelude`. They are applied first, and the batch is
	 * checked again. It is never sent while it needs a prelude.
	 */
	const char *(*check)(void *context, const struct command *command,
	    struct batch_builder *prelude);
};

#endif
