/*
 * sort - qsort() for arrays that are often in order already.
 *
 * Threads  Pure.
 */
#ifndef COMMON_BASE_SORT_H
#define COMMON_BASE_SORT_H

#include <stddef.h>
#include <stdlib.h>

static inline void
sort_if_needed(void *items, size_t count, size_t size,
    int (*compare)(const void *a, const void *b))
{
	const char *item = items;

	for (size_t i = 1; i < count; i++, item += size)
		if (compare(item, item + size) > 0) {
			qsort(items, count, size, compare);
			return;
		}
}

#endif
