/* Which memory of a worker comes in huge pages. */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "tests/support/suite.h"

#define LARGE_BYTES ((size_t)16 << 20)

/* Whether the kernel was asked for huge pages there. */
static bool
is_advised(const void *memory)
{
	FILE *maps = fopen("/proc/self/smaps", "re");
	bool is_inside = false;
	bool is_flagged = false;
	char line[512];

	CU_ASSERT_PTR_NOT_NULL_FATAL(maps);
	while (fgets(line, sizeof(line), maps) != NULL) {
		char *rest;
		uintptr_t start = strtoull(line, &rest, 16);

		if (*rest == '-')
			is_inside = start <= (uintptr_t)memory &&
			    (uintptr_t)memory < strtoull(rest + 1, NULL, 16);
		else if (is_inside && strstr(line, "VmFlags:") == line)
			is_flagged = strstr(line, " hg") != NULL;
	}
	(void)fclose(maps);
	return is_flagged;
}

static void
large_pieces_alone_come_in_huge_pages(void)
{
	bool has_them =
	    access("/sys/kernel/mm/transparent_hugepage", F_OK) == 0;
	uint8_t *small;
	uint8_t *zeroed;
	uint8_t *grown;

	mem_tune();
	small = mem_new(1 << 20);
	zeroed = mem_new(LARGE_BYTES);
	grown = mem_resize(mem_dup("x", 1), LARGE_BYTES);
	grown = mem_resize(grown, 2 * LARGE_BYTES);
	CU_ASSERT_FALSE(is_advised(small));
	CU_ASSERT_EQUAL(is_advised(zeroed), has_them);
	CU_ASSERT_EQUAL(is_advised(grown + 2 * LARGE_BYTES - 1), has_them);
	CU_ASSERT_EQUAL(grown[0], 'x');
	mem_free(small);
	mem_free(zeroed);
	mem_free(grown);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(large_pieces_alone_come_in_huge_pages),
	};

	return suite_run("mem", cases, SUITE_COUNT(cases), argc, argv);
}
