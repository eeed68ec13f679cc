#include "common/codec/key_slot.h"

#include <stdint.h>
#include <string.h>

/* x^16 + x^12 + x^5 + 1 */
#define POLYNOMIAL 0x1021u

/* remainders[n][byte] is the CRC of that byte and n zero bytes after it. */
static uint16_t remainders[8][256];

static __attribute__((constructor)) void
fill_remainders(void)
{
	for (unsigned byte = 0; byte < 256; byte++) {
		unsigned crc = byte << 8;

		for (unsigned bit = 0; bit < 64; bit++) {
			crc = crc << 1 ^ ((crc & 0x8000) != 0 ? POLYNOMIAL : 0);
			remainders[bit / 8][byte] = (uint16_t)crc;
		}
	}
}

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
	const uint8_t *next = tag.data;
	size_t left = tag.size;
	unsigned crc = 0;

	for (; left >= 8; left -= 8, next += 8)
		crc = remainders[7][next[0] ^ crc >> 8] ^
		    remainders[6][next[1] ^ (crc & 0xff)] ^
		    remainders[5][next[2]] ^ remainders[4][next[3]] ^
		    remainders[3][next[4]] ^ remainders[2][next[5]] ^
		    remainders[1][next[6]] ^ remainders[0][next[7]];
	for (; left > 0; left--, next++)
		crc = (crc & 0xff) << 8 ^ remainders[0][*next ^ crc >> 8];
	return (int)(crc % KEY_SLOTS);
}
