#include "frontend/core/eviction/use_counts.h"

#include <string.h>

#include "common/base/mem.h"

#define COUNTERS_PER_BYTE 4u
#define COUNTERS_PER_KEY 8u
#define TABLE_BYTES_MIN (64u << 10)

void
use_counts_grow(struct use_counts *counts, uint64_t key_count, size_t bytes_max)
{
	uint64_t wanted = key_count * COUNTERS_PER_KEY / COUNTERS_PER_BYTE;

	if (counts->size == 0) {
		counts->size = TABLE_BYTES_MIN;
		counts->bytes = mem_new(TABLE_BYTES_MIN);
	}
	/* One more bit of the hash selects either copy of the old table. */
	while (counts->size < wanted && 2 * counts->size <= bytes_max) {
		counts->bytes = mem_resize(counts->bytes, 2 * counts->size);
		memcpy(
		    counts->bytes + counts->size, counts->bytes, counts->size);
		counts->size *= 2;
	}
}

void
use_counts_deinit(struct use_counts *counts)
{
	mem_free(counts->bytes);
	*counts = (struct use_counts){0};
}

/* The low bits of a hash select a byte, and the top two a counter in it. */
static uint8_t *
find_byte(const struct use_counts *counts, uint32_t hash)
{
	return &counts->bytes[hash & (counts->size - 1)];
}

static unsigned
find_mask(uint32_t hash)
{
	static const uint8_t masks[COUNTERS_PER_BYTE] = {
	    0x03, 0x0c, 0x30, 0xc0};

	return masks[hash >> 30];
}

/* Returns the lowest bit of a counter's mask. */
static unsigned
unit_of(unsigned mask)
{
	return mask & 0x55;
}

void
use_counts_add(struct use_counts *counts, const uint32_t *hashes, size_t count)
{
	/* The stores below could alias *counts, but not this copy. */
	const struct use_counts table = *counts;

#pragma GCC unroll 4
	for (size_t i = 0; i < count; i++) {
		uint8_t *byte = find_byte(&table, hashes[i]);
		unsigned mask = find_mask(hashes[i]);

		if ((*byte & mask) != mask)
			*byte = (uint8_t)(*byte + unit_of(mask));
	}
}

bool
use_counts_take(struct use_counts *counts, uint32_t hash)
{
	uint8_t *byte = find_byte(counts, hash);
	unsigned mask = find_mask(hash);

	if ((*byte & mask) == 0)
		return false;
	*byte = (uint8_t)(*byte - unit_of(mask));
	return true;
}
