#include "common/protocols/rdb/crc64.h"

#include <pthread.h>

#include "common/base/check.h"
#include "common/codec/integer.h"

#define POLYNOMIAL UINT64_C(0x95ac9329ac4bc9b5)

/* Eight bytes go at once, each through a table of its own. */
static uint64_t tables[8][256];

static void
fill_tables(void)
{
	uint64_t entry = POLYNOMIAL;

	/* The sum of bytes is that of their bits. */
	tables[0][0] = 0;
	for (unsigned bit = 128; bit > 0; bit /= 2) {
		tables[0][bit] = entry;
		entry = entry >> 1 ^ ((entry & 1) * POLYNOMIAL);
	}
	for (unsigned i = 1; i < 256; i++)
		tables[0][i] = tables[0][i & (i - 1)] ^ tables[0][i & -i];
	for (unsigned table = 1; table < 8; table++)
		for (unsigned i = 0; i < 256; i++) {
			entry = tables[table - 1][i];
			tables[table][i] = tables[0][entry & 0xff] ^ entry >> 8;
		}
}

uint64_t
crc64_add(uint64_t sum, struct slice bytes)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	const uint8_t *at = bytes.data;
	const uint8_t *end = bytes.data + bytes.size;

	CHECK(pthread_once(&once, fill_tables) == 0);
	for (; end - at >= 8; at += 8) {
		uint64_t eight = sum ^ u64_load(at);

		sum = 0;
#pragma GCC unroll 8
		for (unsigned i = 0; i < 8; i++)
			sum ^= tables[7 - i][eight >> (8 * i) & 0xff];
	}
	for (; at < end; at++)
		sum = tables[0][(sum ^ *at) & 0xff] ^ sum >> 8;
	return sum;
}
