/*
 * string_part - the bytes of a long string that a lookup is to read.
 *
 * A lookup in a table copies and verifies the whole value, which takes 100 us
 * for 1 MB. With a part, it verifies only the pages that the part overlaps.
 * A part that is the whole value only says where to put the copy.
 */
#ifndef COMMON_ENGINE_LSM_RECORD_STRING_PART_H
#define COMMON_ENGINE_LSM_RECORD_STRING_PART_H

#include <stddef.h>
#include <stdint.h>

struct string_part {
	size_t offset;
	size_t size; /* may be 0 */
	uint8_t *out; /* borrowed room for the bytes */
};

#endif
