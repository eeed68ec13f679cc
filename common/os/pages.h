/*
 * pages - mincore() and madvise() for any range of a mapping.
 *
 * Both calls refuse an address within a page, and pages have 4, 16 or 64 KiB,
 * depending on the kernel. These functions extend a range to whole pages.
 *
 * Threads  Any.
 */
#ifndef COMMON_OS_PAGES_H
#define COMMON_OS_PAGES_H

#include <stddef.h>
#include <stdint.h>

/* Rounds an offset in a file down to the start of its page. */
uint64_t pages_round_down(uint64_t offset);

/*
 * Returns the size of the range's pages that are not in memory, or 0 if the
 * kernel does not report it.
 */
size_t pages_missing_bytes(const void *start, size_t size);

/* Asks the kernel to read the range's pages, and does not wait for them. */
void pages_prefetch(const void *start, size_t size);

/* Reads a byte of each page. Raises SIGBUS if a page cannot be read. */
void pages_touch(const void *start, size_t size);

#endif
