/*
 * random_mutation - random writes to collections, for random_log.
 *
 * A key alternately grows to its capacity and shrinks until it is empty, so its
 * value passes through every encoding, and its nodes split and merge.
 */
#ifndef TESTS_COMPARE_RANDOM_MUTATION_H
#define TESTS_COMPARE_RANDOM_MUTATION_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/types/list_hints.h"
#include "common/engine/types/value_type.h"

struct random_key {
	char name[8];
	uint8_t database;
	enum value_type usual_type;
	uint32_t capacity; /* distinct members, or bytes of a string */
	uint32_t group_count_max; /* of a stream */
	bool is_growing;
	uint64_t next_id; /* of a stream */
	/* As of the previous batch: */
	enum value_type type; /* the usual type if the key is absent */
	uint64_t count;
	uint64_t sequence;
	bool is_large;
	struct list_hints hints; /* without ranks */
};

void random_seed(uint64_t seed);
uint32_t random_below(uint64_t limit);
bool random_one_in(uint64_t count);

/* Returns up to `size_max` bytes, of at most 1 MiB. Few bytes are likelier. */
struct slice random_bytes(size_t size_max);

/* Appends a mutation of that type. It is usually valid, but not always. */
void random_mutation(struct random_key *key, enum value_type type,
    uint64_t now_ms, struct buffer *out);

/* Appends a put of `count` fields with long values, numbered from `first`. */
void random_long_fields(uint32_t first, uint32_t count, struct buffer *out);

#endif
