#include "common/base/mem.h"

#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/base/attributes.h"
#include "common/base/check.h"
#include "common/base/memory_budget.h"
#include "common/base/spill.h"

#define SMALL_BYTES_MAX 1024
#define KEPT_PIECE_BYTES_MAX (8 << 20)
#define KEPT_BYTES_MAX (32 << 20)
#define HUGE_PIECE_BYTES_MIN (4 << 20)
#define PAGE_BYTES_MIN 4096

static bool wants_huge_pages;
static bool keeps_reserve;

/*
 * The first touch of a page costs more than to fill it, so a large piece comes
 * in huge pages. The heap does not: a small request would wait for a whole one,
 * up to 10 ms in a virtual machine.
 */
static void
advise_huge_pages(void *memory)
{
	size_t before = (uintptr_t)memory % (size_t)sysconf(_SC_PAGESIZE);

	/* All its pages: the kernel cannot resize a mapping in parts. */
	if (wants_huge_pages)
		(void)madvise((uint8_t *)memory - before,
		    before + malloc_usable_size(memory), MADV_HUGEPAGE);
}

/* For small pieces calloc() passes by what the C library has at hand. */
void *
mem_new(size_t size)
{
	return size <= SMALL_BYTES_MAX ? memset(mem_resize(NULL, size), 0, size)
				       : mem_new_array(1, size);
}

void *
mem_new_array(size_t count, size_t size)
{
	void *memory;
	size_t bytes;

	CHECK(!__builtin_mul_overflow(count, size, &bytes));
	if (UNLIKELY(bytes >= SPILL_BYTES_MIN) &&
	    (memory = spill_allocate(bytes, 0)) != NULL)
		return memory;
	memory = calloc(count == 0 ? 1 : count, size);
	CHECK(memory != NULL);
	if (UNLIKELY(bytes >= HUGE_PIECE_BYTES_MIN))
		advise_huge_pages(memory);
	return memory;
}

static inline void *
resize_in_heap(void *memory, size_t size)
{
	void *resized = realloc(memory, size == 0 ? 1 : size);

	CHECK(resized != NULL);
	if (UNLIKELY(size >= HUGE_PIECE_BYTES_MIN))
		advise_huge_pages(resized);
	return resized;
}

/* The old or the new allocation may be in a file. */
static __attribute__((noinline)) void *
resize_large(void *memory, size_t size)
{
	size_t file_bytes = spill_may_own(memory) ? spill_size(memory) : 0;
	size_t heap_bytes = file_bytes == 0 ? malloc_usable_size(memory) : 0;
	size_t old_bytes = file_bytes + heap_bytes;
	void *moved = file_bytes > 0 && size >= file_bytes
	    ? spill_grow(memory, size)
	    : NULL;

	if (moved != NULL)
		return moved;
	if (size >= SPILL_BYTES_MIN)
		moved = spill_allocate(size, heap_bytes);
	if (moved == NULL && file_bytes == 0)
		return resize_in_heap(memory, size);
	if (moved == NULL)
		moved = resize_in_heap(NULL, size);
	if (memory != NULL)
		memcpy(moved, memory, old_bytes < size ? old_bytes : size);
	mem_free(memory);
	return moved;
}

void *
mem_resize(void *memory, size_t size)
{
	return UNLIKELY(size >= SPILL_BYTES_MIN || spill_may_own(memory))
	    ? resize_large(memory, size)
	    : resize_in_heap(memory, size);
}

void *
mem_dup(const void *bytes, size_t size)
{
	void *copy = mem_resize(NULL, size);

	if (size > 0)
		memcpy(copy, bytes, size);
	return copy;
}

char *
mem_dup_string(const char *string)
{
	return mem_dup(string, strlen(string) + 1);
}

void
mem_free(void *memory)
{
	if (LIKELY(!spill_may_own(memory)) || !spill_free(memory))
		free(memory);
}

void
mem_tune(void)
{
	size_t kept = memory_budget(BUDGET_FREED, KEPT_BYTES_MAX);
	size_t piece =
	    kept / 2 < KEPT_PIECE_BYTES_MAX ? kept / 2 : KEPT_PIECE_BYTES_MAX;

	/*
	 * The C library gives larger pieces back at once. To touch their pages
	 * anew costs more than to fill them, in virtual machines above all.
	 * Under a sanitizer these do nothing.
	 */
	(void)mallopt(M_MMAP_THRESHOLD, (int)piece);
	keeps_reserve = mallopt(M_TRIM_THRESHOLD, (int)kept) == 1 &&
	    piece > MEM_RESERVE_BYTES;
#ifdef __SANITIZE_THREAD__
	/* mallopt() succeeds, but this sanitizer's allocator keeps nothing. */
	keeps_reserve = false;
#endif
	wants_huge_pages = true;
}

/* How many pages of a piece it has touched, of those that were not there. */
static size_t
touch_absent_pages(uint8_t *piece)
{
	unsigned char is_present[MEM_RESERVE_BYTES / PAGE_BYTES_MIN];
	size_t page = (size_t)sysconf(_SC_PAGESIZE);
	uint8_t *first = piece + page - (uintptr_t)piece % page;
	size_t count = MEM_RESERVE_BYTES / page - 1;
	size_t touched = 0;

	if (mincore(first, count * page, is_present) != 0)
		return 0;
	for (size_t i = 0; i < count && touched < MEM_PREFAULT_PAGES; i++) {
		if ((is_present[i] & 1) == 0) {
			((volatile uint8_t *)first)[i * page] = 0;
			touched++;
		}
	}
	return touched;
}

/*
 * Without this reserve, other clients waited up to 98 ms instead of 50 while
 * RQ ran transactions of 1,000 jobs (medians of three runs, under other load).
 */
bool
mem_prefault(void)
{
	uint8_t *piece = keeps_reserve ? malloc(MEM_RESERVE_BYTES) : NULL;
	size_t touched = piece == NULL ? 0 : touch_absent_pages(piece);

	free(piece);
	return touched < MEM_PREFAULT_PAGES;
}
