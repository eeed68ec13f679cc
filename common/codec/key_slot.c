#include "common/codec/key_slot.h"

#include <stdint.h>
#include <string.h>

struct slice
key_tag(struct slice key)
{
	const uint8_t *end = key.data + key.size;
	const uint8_t *open = memchr(key.data, '{', key.size);
	const uint8_t *close = open == NULL
	    ? NULL
	    : memchr(open + 1, '}', (size_t)(end - open - 1));

	if (close == NULL || close == open + 1)
		return key;
	return slice_of(open + 1, (size_t)(close - open - 1));
}

int
key_slot(struct slice key)
{
	struct slice tag = key_tag(key);
	uint16_t crc = 0;

	/* The polynomial x^16 + x^12 + x^5 + 1, for eight bits at once. */
	for (size_t i = 0; i < tag.size; i++) {
		unsigned byte = (crc >> 8) ^ tag.data[i];

		byte ^= byte >> 4;
		crc = (uint16_t)((unsigned)crc << 8 ^ byte << 12 ^ byte << 5 ^
		    byte);
	}
	return crc % KEY_SLOTS;
}
