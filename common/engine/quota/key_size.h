/*
 * key_size - how much a key counts against a size limit: the bytes of its name
 * and of its value, with all elements of a collection.
 */
#ifndef COMMON_ENGINE_QUOTA_KEY_SIZE_H
#define COMMON_ENGINE_QUOTA_KEY_SIZE_H

#include <stdint.h>

#include "common/base/slice.h"
#include "common/engine/types/large.h"

/* Does not read the bytes of a string. */
static inline uint64_t
key_size(struct slice key, enum value_type type, struct slice value)
{
	struct large large;

	if (!value_type_has_header(type) || !large_open(value, &large))
		return key.size + value.size;
	/* EXPIRE detaches a string, and must not change its size. */
	return key.size + large.bytes + (large.is_detached ? 0 : value.size);
}

#endif
