/*
 * opaque - values that the storage layers treat as bytes with a type number.
 * Only the type's module in the frontend knows what the bytes mean.
 *
 * An inline value is one byte with the type, followed by the payload. A long
 * one may be detached like a string (chunked_string.h); its only chunk is the
 * whole inline value. Bytes: FORMAT.md, "Opaque values".
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_TYPES_OPAQUE_H
#define COMMON_ENGINE_TYPES_OPAQUE_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/types/value_type.h"

/* Begins an inline value. The caller appends the payload. */
static inline void
opaque_begin(struct buffer *out, enum value_type type)
{
	buffer_append_byte(out, (uint8_t)type);
}

/* Returns false if `value` is not an inline opaque value. */
static inline bool
opaque_open(struct slice value, enum value_type *type, struct slice *payload)
{
	if (value.size == 0 ||
	    !value_type_is_opaque((enum value_type)value.data[0]))
		return false;
	*type = (enum value_type)value.data[0];
	*payload = slice_of(value.data + 1, value.size - 1);
	return true;
}

/* Returns true if `value` is an inline value of `type`, and that is opaque. */
static inline bool
opaque_is_inline(enum value_type type, struct slice value)
{
	return value_type_is_opaque(type) && value.size > 0 &&
	    value.data[0] == type;
}

#endif
