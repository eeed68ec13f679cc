/* evaluation - the input of evaluate.h: a batch, and the state around it. */
#ifndef COMMON_ENGINE_APPLY_EVALUATION_H
#define COMMON_ENGINE_APPLY_EVALUATION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"

struct apply_store;
struct batch;
struct key_spaces;
struct ownership;
struct write_set;

struct evaluation {
	const struct batch *batch;
	uint64_t first_sequence;
	uint64_t now_ms;
	const struct apply_store *store;
	const struct key_spaces *spaces;
	unsigned rules; /* for values that are no strings */
	bool chunks_strings; /* the store has FEATURE_CHUNKED_STRINGS */
	bool is_apply_v2; /* the store has FEATURE_APPLY_V2 */
	bool is_apply_v3; /* it has FEATURE_APPLY_V3; false in overlays */
	bool is_apply_v4; /* it has FEATURE_APPLY_V4; false in overlays */
	bool is_apply_v5; /* it has FEATURE_APPLY_V5; false in overlays */
	/* The cuts and the size limits of APPLY_V4; also in overlays. */
	bool has_v4_limits;
	struct ownership *ownership; /* NULL without FEATURE_SHARDS */
	uint64_t seed; /* of new large ones */
	struct slice last_key; /* to be written first; or empty */
	struct slice last_value;
	struct write_set *writes;
	/*
	 * A group whose copies exceed this is TOO_LARGE, and sets the flag.
	 * Only for overlays: an entry of the log must have 0, for no limit.
	 */
	size_t memory_bytes_max;
	bool *exceeds_memory;
	/* If not NULL, gets what counts towards BATCH_EXPANSION_BYTES_MAX. */
	size_t *expansion_bytes;
};

/* Bytes of values written that the batch does not carry. */
struct expansion {
	/* In all groups; failed ones too: their copies are kept to the end. */
	size_t bytes;
	size_t group_bytes; /* in this one */
	uint64_t copied_bytes; /* copy_budget.h */
	uint64_t conversion_debt; /* in bytes: sparse_hash.c */
	bool is_strict; /* write_limits.h */
	uint64_t written_bytes; /* counted only then */
};

#endif
