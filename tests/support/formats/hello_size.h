/*
 * hello_size - the part of a HELLO that is read from any release.
 */
#ifndef TESTS_SUPPORT_FORMATS_HELLO_SIZE_H
#define TESTS_SUPPORT_FORMATS_HELLO_SIZE_H

#include <string.h>

#include "replicator/protocol/hello.h"

/* The fields up to `names`: 72 bytes of numbers, and texts with their sizes. */
static inline size_t
hello_required_size(const struct hello *hello)
{
	size_t size = 72 + 4 + strlen(hello->name) + 4 +
	    strlen(hello->address) + 4 + strlen(hello->software) + 4;

	for (size_t i = 0; i < hello->names.count; i++)
		size += 4 + strlen(hello->names.names[i]);
	return size;
}

#endif
