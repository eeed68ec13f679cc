#include "common/codec/key_slot.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "common/codec/integer.h"

/* x^16 + x^12 + x^5 + 1 */
#define POLYNOMIAL 0x1021u

/*
 * remainders[n][byte] is the CRC of that byte and n zero bytes after it. Its
 * two bytes are swapped, so that it lines up with a little-endian word.
 */
static uint16_t remainders[8][256];

static __attribute__((constructor)) void
fill_remainders(void)
{
	for (unsigned byte = 0; byte < 256; byte++) {
		unsigned crc = byte << 8;

		for (unsigned bit = 0; bit < 64; bit++) {
			crc = crc << 1 ^ ((crc & 0x8000) != 0 ? POLYNOMIAL : 0);
			remainders[bit / 8][byte] =
			    __builtin_bswap16((uint16_t)crc);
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

/* Returns true if a byte of the word is '{' or greater. */
static inline bool
may_have_brace(uint64_t word)
{
	const uint64_t ones = UINT64_C(0x0101010101010101);

	return (((word + ones * (0x80 - '{')) | word) & ones << 7) != 0;
}

/* Returns the slot of all the bytes, or -1 if `may_give_up` at a brace. */
static inline __attribute__((always_inline)) int
hash_bytes(struct slice bytes, bool may_give_up)
{
	const uint8_t *next = bytes.data;
	size_t left = bytes.size;
	size_t crc = 0;

	for (; left >= 8; left -= 8, next += 8) {
		if (may_give_up && may_have_brace(u64_load(next)))
			return -1;
		crc ^= u16_load(next);
		crc = remainders[7][crc & 0xff] ^ remainders[6][crc >> 8] ^
		    remainders[5][next[2]] ^ remainders[4][next[3]] ^
		    remainders[3][next[4]] ^ remainders[2][next[5]] ^
		    remainders[1][next[6]] ^ remainders[0][next[7]];
	}
	for (; left > 0; left--, next++) {
		if (may_give_up && *next == '{')
			return -1;
		crc = crc >> 8 ^ remainders[0][(*next ^ crc) & 0xff];
	}
	return __builtin_bswap16((uint16_t)crc) % KEY_SLOTS;
}

static __attribute__((noinline)) int
hash_tag(struct slice key)
{
	return hash_bytes(key_tag(key), false);
}

/* An ASCII key without a tag is usually read only once. */
int
key_slot(struct slice key)
{
	int slot = hash_bytes(key, true);

	return slot >= 0 ? slot : hash_tag(key);
}
