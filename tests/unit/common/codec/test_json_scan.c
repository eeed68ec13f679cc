#include "common/base/mem.h"
#include "common/codec/json_scan.h"
#include "tests/support/suite.h"

/* Each text has its own allocation, so a sanitizer sees a read beyond it. */
static void
first_special_byte_is_found_at_every_size(void)
{
	for (size_t size = 1; size < 70; size++) {
		uint8_t *text = mem_new(size);

		for (size_t first = 0; first <= size; first++)
			for (size_t last = first; last <= size; last++) {
				memset(text, '7', size);
				memset(text + first, '"', last > first);
				memset(text + last, '\n', size - last);
				CU_ASSERT_PTR_EQUAL(
				    scan_to_escaped(text, text + size),
				    text + first);
				CU_ASSERT_PTR_EQUAL(
				    scan_past_digits(text, text + size),
				    text + first);
			}
		mem_free(text);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(first_special_byte_is_found_at_every_size),
	};

	return suite_run("json_scan", cases, SUITE_COUNT(cases), argc, argv);
}
