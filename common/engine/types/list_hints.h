/*
 * list_hints - the positions of the matching elements in a long list.
 *
 * Searching a long list while a command is applied would stall all other
 * writes. So the sender of an LREM searches first, and sends the ranks that it
 * found, with the state of the list at that time. Pushes and pops at the ends
 * since then are compensated for when the command is applied. After any other
 * change, the whole list is searched there. So hints affect the duration, and
 * never the result.
 *
 * Hints are the last element of a mutation: see FORMAT.md.
 */
#ifndef COMMON_ENGINE_TYPES_LIST_HINTS_H
#define COMMON_ENGINE_TYPES_LIST_HINTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/types/large.h"

struct list_hints {
	uint64_t version; /* struct large */
	struct list_past past;
	/* Ranks at that time, varints in the order in which they were found. */
	struct slice ranks;
};

void list_hints_append(struct buffer *out, const struct list_hints *hints);
bool list_hints_take(struct slice bytes, struct list_hints *out);

/* Returns how much the rank of an element has changed between two states. */
static inline int64_t
list_past_shift(const struct list_past *then, const struct list_past *now)
{
	return (int64_t)(now->pushed_left - then->pushed_left -
	    (now->popped_left - then->popped_left));
}

#endif
