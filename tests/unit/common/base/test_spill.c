/* Large allocations beyond the budget are in files, and behave as others do. */
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/arena_mark.h"
#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/base/spill.h"
#include "tests/support/suite.h"

#define MIB ((size_t)1 << 20)

static char directory[] = "/tmp/kvstore-test-XXXXXX";

static void
start(size_t budget_bytes)
{
	memset(directory + sizeof(directory) - 7, 'X', 6);
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	mem_tune();
	spill_enable(directory, budget_bytes);
}

/* Fails if a file is left. */
static void
stop(void)
{
	CU_ASSERT_EQUAL(rmdir(directory), 0);
}

static void
only_allocations_beyond_the_budget_are_spilled(void)
{
	uint8_t *within;
	uint8_t *beyond;
	uint8_t *small;

	start(50 * MIB);
	within = mem_new(40 * MIB);
	beyond = mem_new(40 * MIB);
	small = mem_new(SPILL_BYTES_MIN - 1);
	CU_ASSERT_EQUAL(spill_size(within), 0);
	CU_ASSERT_EQUAL(spill_size(small), 0);
	/* A sanitizer has a heap of its own, which is not counted. */
	if (mallinfo2().hblkhd > 0)
		CU_ASSERT_EQUAL(spill_size(beyond), 40 * MIB);
	CU_ASSERT_EQUAL(beyond[40 * MIB - 1], 0);
	mem_free(within);
	mem_free(beyond);
	mem_free(small);
	CU_ASSERT_EQUAL(spill_size(beyond), 0);
	stop();
}

static void
resizing_keeps_the_content(void)
{
	static const size_t sizes[] = {MIB, 9 * MIB, 20 * MIB, 10 * MIB, MIB};
	uint8_t *memory = NULL;
	size_t size = 0;

	start(0);
	for (size_t i = 0; i < SUITE_COUNT(sizes); i++) {
		size_t kept = size < sizes[i] ? size : sizes[i];

		size = sizes[i];
		memory = mem_resize(memory, size);
		CU_ASSERT_EQUAL(spill_size(memory) > 0, size > MIB);
		CU_ASSERT(
		    kept == 0 || (memory[0] == i && memory[kept - 1] == i));
		memset(memory, (int)i + 1, size);
	}
	mem_free(memory);
	stop();
}

static void
the_heap_serves_where_no_file_can_be_made(void)
{
	uint8_t *memory;

	start(0);
	stop();
	memory = mem_new(SPILL_BYTES_MIN);
	CU_ASSERT_EQUAL(spill_size(memory), 0);
	CU_ASSERT_EQUAL(memory[SPILL_BYTES_MIN - 1], 0);
	mem_free(memory);
}

static void
a_large_arena_of_small_pieces_leaves_the_heap(void)
{
	size_t before = mallinfo2().uordblks;
	struct arena arena = {0};
	struct arena_mark mark;
	uint8_t *first;

	start(0);
	first = memset(arena_new(&arena, 100), 7, 100);
	mark = arena_mark(&arena);
	while (arena.size_bytes < 40 * MIB)
		memset(arena_new(&arena, 500), 1, 500);
	CU_ASSERT(mallinfo2().uordblks < before + 10 * MIB);
	arena_rewind(&arena, &mark);
	CU_ASSERT_EQUAL(arena.size_bytes, mark.size_bytes);
	CU_ASSERT(mallinfo2().uordblks < before + MIB);
	memset(arena_new(&arena, 100), 1, 100);
	CU_ASSERT(first[0] == 7 && first[99] == 7);
	arena_deinit(&arena);
	stop();
}

static void
a_large_buffer_has_little_spare_capacity(void)
{
	struct buffer buffer = {0};

	start(30 * MIB);
	for (uint8_t i = 0; i < 66; i++) {
		memset(buffer_reserve(&buffer, MIB), i, MIB);
		buffer_commit(&buffer, MIB);
		if (i == 20)
			buffer_consume(&buffer, MIB);
	}
	CU_ASSERT(buffer.capacity <= 65 * MIB / 4 * 5);
	for (size_t i = 0; i < 65; i++)
		CU_ASSERT_EQUAL(buffer_slice(&buffer).data[i * MIB], i + 1);
	buffer_deinit(&buffer);
	stop();
}

/* This case is the last, because the file stays open. */
static void
a_region_grows_and_is_zeroed_for_its_next_use(void)
{
	uint8_t *first;
	uint8_t *second;

	start(0);
	if (!spill_enable_in_one_file(directory, 0) ||
	    !spill_has_room(32 * MIB)) {
		puts("NOT RUN: /tmp has no room for a sparse, unnamed file");
		stop();
		return;
	}
	stop();
	CU_ASSERT_FALSE(spill_has_room(SIZE_MAX / 2));
	first = memset(mem_new(8 * MIB), 1, 8 * MIB);
	second = memset(mem_new(8 * MIB), 2, 8 * MIB);
	first = mem_resize(first, 20 * MIB);
	CU_ASSERT_EQUAL(spill_size(first), 20 * MIB);
	memset(first + 8 * MIB, 3, 12 * MIB);
	CU_ASSERT(first[0] == 1 && first[8 * MIB - 1] == 1 && second[0] == 2);
	mem_free(first);
	first = mem_new(9 * MIB);
	CU_ASSERT_EQUAL(spill_size(first), 9 * MIB);
	CU_ASSERT(first[0] == 0 && first[9 * MIB - 1] == 0 && second[0] == 2);
	mem_free(first);
	mem_free(second);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(only_allocations_beyond_the_budget_are_spilled),
	    SUITE_CASE(resizing_keeps_the_content),
	    SUITE_CASE(the_heap_serves_where_no_file_can_be_made),
	    SUITE_CASE(a_large_arena_of_small_pieces_leaves_the_heap),
	    SUITE_CASE(a_large_buffer_has_little_spare_capacity),
	    SUITE_CASE(a_region_grows_and_is_zeroed_for_its_next_use),
	};

	return suite_run("spill", cases, SUITE_COUNT(cases), argc, argv);
}
