/*
 * hyperloglog - about how many different elements there were, in little room.
 *
 * The value is a string, in the bytes that Redis has for it: a head of 16
 * bytes, and 16,384 registers, of 6 bits each (dense) or as runs (sparse). An
 * element has a hash. Part of it names a register, and that has the greatest
 * number of zeroes, and one more, that was at the end of the rest of such a
 * hash.
 *
 * Limits   HLL_BYTES_MAX for a value.
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_TYPES_HYPERLOGLOG_H
#define COMMON_ENGINE_TYPES_HYPERLOGLOG_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

#define HLL_REGISTERS 16384u
#define HLL_HEAD_BYTES 16u
#define HLL_DENSE_BYTES (HLL_REGISTERS / 8 * 6)
#define HLL_BYTES_MAX (HLL_HEAD_BYTES + HLL_DENSE_BYTES)

enum hll_form {
	HLL_VALID,
	HLL_OTHER, /* the string is not a HyperLogLog */
	HLL_DAMAGED,
};

/* Zeroed, it has had no element. */
struct hll {
	bool is_dense; /* and stays so */
	uint8_t head[8]; /* the second half of the head: what was counted */
	/* In the dense encoding, with zeroes so that any load can be a word. */
	uint8_t registers[HLL_DENSE_BYTES + sizeof(uint64_t)];
};

enum hll_form hll_open(struct slice value, struct hll *out);

/* True if it was changed by that: then there is a new element. */
bool hll_add(struct hll *hll, struct slice element);

/* Adds all elements that another one had. */
void hll_merge(struct hll *hll, const struct hll *other);

uint64_t hll_count(const struct hll *hll);

/* Appends it as it is to be stored after a change. */
void hll_write(const struct hll *hll, struct buffer *out);

/*
 * Adds elements to a stored value, which is NULL for an absent key. If that
 * changes or creates it, the empty buffer `out` gets the new value. Damage in a
 * part of the value that the elements do not touch may go unnoticed.
 */
enum hll_form hll_value_add(const struct slice *value,
    const struct slice *elements, size_t count, struct buffer *out);

/* Has the result of hll_open() and hll_count(), but is faster. */
enum hll_form hll_value_count(struct slice value, uint64_t *out);

#endif
