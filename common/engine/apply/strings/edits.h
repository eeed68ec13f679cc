/*
 * edits - what the commands that change a value make of it.
 *
 * Private to common/engine/apply. Pure: the old value in, the new one out, in
 * memory of the caller's.
 */
#ifndef COMMON_ENGINE_APPLY_STRINGS_EDITS_H
#define COMMON_ENGINE_APPLY_STRINGS_EDITS_H

#include <stdbool.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/command/command.h"
#include "common/engine/command/reply.h"

struct edit {
	struct slice value; /* in the arena */
	bool is_change; /* else there is nothing to write */
};

/*
 * Applies an OVERWRITE, BITS or ADD to `old`, which is NULL if the key is
 * absent. The result must be within the size limit of a value. Fills in
 * `reply`.
 */
enum group_result
edit_value(const struct command *command, const struct slice *old,
    struct arena *memory, struct edit *out, struct reply_command *reply);

/* COMBINE: takes the next of the values, the first of which `is_first`. */
void edit_combine(struct buffer *combined, enum command_combination how,
    struct slice value, bool is_first);

#endif
