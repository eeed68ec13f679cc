/*
 * removed_elements - elements that a command takes out of a tree and uses
 * again: the reply of a pop, or the remainder of a trimmed stream.
 *
 * Private to common/engine/apply. Their bytes count against the batch's
 * expansion limit. They are kept only while they fit that limit. Beyond it the
 * command is certain to fail, and only their size is counted, which decides how
 * it fails.
 */
#ifndef COMMON_ENGINE_APPLY_COLLECTIONS_REMOVED_ELEMENTS_H
#define COMMON_ENGINE_APPLY_COLLECTIONS_REMOVED_ELEMENTS_H

#include "common/engine/apply/collections/ordered_value.h"

struct removed_elements {
	struct buffer bytes; /* empty once `size` is over `size_max` */
	size_t size;
	size_t size_max;
	struct buffer *spare; /* gets the memory back */
};

struct removed_elements removed_elements_begin(const struct ordered *value);

/* Appends encoded elements; `context` is a struct removed_elements. */
void removed_elements_add(void *context, struct slice elements);

static inline bool
removed_elements_fit(const struct removed_elements *removed)
{
	return removed->size <= removed->size_max;
}

/*
 * Sets the reply of a TAKE that removed `count` of `before` elements, and keeps
 * them in step->taken for later commands of the group. Returns the elements in
 * the order in which they were popped, or nothing if the command has failed.
 */
struct slice removed_elements_reply(struct ordered *value,
    const struct removed_elements *removed, uint64_t before, uint64_t count);

void removed_elements_deinit(struct removed_elements *removed);

#endif
