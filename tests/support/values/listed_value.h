/*
 * listed_value - computes the value that a replacing mutation creates
 * (common/engine/types/elements.h), without a store. Elements keep the given
 * order.
 */
#ifndef TESTS_SUPPORT_VALUES_LISTED_VALUE_H
#define TESTS_SUPPORT_VALUES_LISTED_VALUE_H

#include <string.h>

#include "common/base/arena.h"
#include "common/engine/types/elements.h"

static inline struct slice
listed_value(struct slice list, struct arena *memory)
{
	struct packed named = elements_named(list);
	struct packed rest = named;
	uint8_t *bytes = arena_new(memory, PACKED_HEAD_BYTES_MAX + list.size);
	struct element element;
	uint32_t count = 0;

	while (packed_next(&rest, &element))
		count++;
	memcpy(bytes + PACKED_HEAD_BYTES_MAX, named.elements.data,
	    named.elements.size);
	return packed_finish(bytes + PACKED_HEAD_BYTES_MAX, named.elements.size,
	    named.type, count);
}

#endif
