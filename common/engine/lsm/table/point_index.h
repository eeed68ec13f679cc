/*
 * point_index - from the hash of a key to the place of its entry.
 *
 * A line is one cache line: twelve slots, each a fingerprint of 8 bits and a
 * locator of 32 (block and position). A key belongs to one line by the upper
 * half of its hash; when that is full it goes to the next that is not, and
 * leaves a mark, one of 32 by its hash, in every line that it passes. So a
 * lookup reads one line, and nearly always knows there that a key is absent.
 */
#ifndef COMMON_ENGINE_LSM_TABLE_POINT_INDEX_H
#define COMMON_ENGINE_LSM_TABLE_POINT_INDEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include "common/codec/integer.h"
#include "common/engine/lsm/table/table_format.h"

/* Lines for `count` entries, with `load` of them in a line on average. */
uint64_t point_index_line_count(size_t count, unsigned load);

/*
 * Fills `lines`, which are zeroes, with one slot for each of `count` keys. Each
 * line gets a checksum in place of its last slot.
 */
void point_index_fill(uint8_t *lines, uint64_t line_count, uint32_t salt,
    const uint64_t *hashes, const uint32_t *locators, size_t count);

/* The line that a key belongs to. */
static inline uint64_t
point_index_home(uint64_t hash, uint64_t line_count)
{
	return ((hash >> 32) * line_count) >> 32;
}

/* Never 0: that is an empty slot. */
static inline uint8_t
point_index_fingerprint(uint64_t hash)
{
	uint8_t low = (uint8_t)hash;

	return low == 0 ? 1 : low;
}

static inline uint32_t
point_index_mark(uint64_t hash)
{
	return UINT32_C(1) << (hash >> 8 & 31);
}

/* The slots that have a fingerprint: bit n for slot n. */
struct point_matches {
	uint32_t slots;
};

static inline struct point_matches
point_index_match(const uint8_t *line, uint8_t fingerprint)
{
	uint32_t slots = 0;

#ifdef __SSE2__
	slots = (uint32_t)_mm_movemask_epi8(
	    _mm_cmpeq_epi8(_mm_loadu_si128((const __m128i *)(const void *)line),
		_mm_set1_epi8((char)fingerprint)));
#else
	for (unsigned i = 0; i < TABLE_LINE_SLOTS; i += 8) {
		const uint64_t each = UINT64_C(0x0101010101010101);
		const uint64_t low = each * 0x7f;
		uint64_t bytes = u64_load(line + i) ^ fingerprint * each;
		/* The lowest bit of each byte that is zero. */
		uint64_t zeroes = ~(((bytes & low) + low) | bytes | low) >> 7;

		slots |= (uint32_t)(zeroes * UINT64_C(0x0102040810204080) >> 56)
		    << i;
	}
#endif
	return (struct point_matches){slots & ((1u << TABLE_LINE_SLOTS) - 1)};
}

/* Takes the next slot out of `matches`; false when there is none. */
static inline bool
point_index_next(struct point_matches *matches, unsigned *slot)
{
	if (matches->slots == 0)
		return false;
	*slot = (unsigned)__builtin_ctz(matches->slots);
	matches->slots &= matches->slots - 1;
	return true;
}

static inline uint32_t
point_index_locator(const uint8_t *line, unsigned slot)
{
	return u32_load(line + TABLE_LINE_LOCATORS_OFFSET + 4 * slot);
}

static inline bool
point_index_overflowed(const uint8_t *line, uint32_t mark)
{
	return (u32_load(line + TABLE_LINE_MARKS_OFFSET) & mark) != 0;
}

#endif
