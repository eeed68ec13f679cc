#include "common/os/pages.h"

#include <sys/mman.h>
#include <unistd.h>

#define PAGES_PER_CALL 512

uint64_t
pages_round_down(uint64_t offset)
{
	return offset & ~((uint64_t)getpagesize() - 1);
}

size_t
pages_missing_bytes(const void *start, size_t size)
{
	size_t page_bytes = (size_t)getpagesize();
	size_t step = PAGES_PER_CALL * page_bytes;
	uintptr_t end = (uintptr_t)start + size;
	unsigned char is_present[PAGES_PER_CALL];
	size_t missing = 0;

	for (uintptr_t at = pages_round_down((uintptr_t)start); at < end;
	     at += step) {
		size_t length = end - at < step ? end - at : step;

		if (mincore((void *)at, length, is_present) != 0)
			return 0;
		for (size_t i = 0; i * page_bytes < length; i++)
			missing += (is_present[i] & 1) == 0;
	}
	return missing * page_bytes;
}

void
pages_prefetch(const void *start, size_t size)
{
	uintptr_t first = pages_round_down((uintptr_t)start);

	(void)madvise(
	    (void *)first, (uintptr_t)start + size - first, MADV_WILLNEED);
}

void
pages_touch(const void *start, size_t size)
{
	uintptr_t end = (uintptr_t)start + size;

	for (uintptr_t at = (uintptr_t)start; at < end;
	     at = pages_round_down(at) + (uintptr_t)getpagesize())
		(void)*(const volatile uint8_t *)at;
}
