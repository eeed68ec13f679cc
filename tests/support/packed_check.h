/*
 * packed_check - the full check of an inline value, which the product never
 * needs.
 */
#ifndef TESTS_SUPPORT_PACKED_CHECK_H
#define TESTS_SUPPORT_PACKED_CHECK_H

#include "common/base/arena.h"
#include "common/engine/types/members.h"
#include "common/engine/types/packed.h"

/* Checks the size, the count, and that the members are unique. */
static inline bool
packed_is_valid(struct slice value)
{
	struct arena memory = {0};
	struct packed packed;
	struct members members;
	struct element element;
	bool is_valid = value.size <= PACKED_BYTES_MAX;

	if (!packed_open(value, &packed))
		return false;
	members_init(&members, &memory, packed.count);
	while (is_valid && packed_next(&packed, &element))
		(void)members_add(&members, element.member, &is_valid);
	arena_deinit(&memory);
	return is_valid && packed.count == 0 && packed.elements.size == 0;
}

#endif
