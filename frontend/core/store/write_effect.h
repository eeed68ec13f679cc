/*
 * write_effect - estimates from the store how much a request adds, before it is
 * submitted. Size limits use this where the bounds of the commands alone
 * (common/engine/command/growth_bound.h) are too coarse to decide.
 *
 * The owner refreshes the reader. Lookups block on the disk, and do not see the
 * writes in flight.
 *
 * Failure    A key that cannot be read frees nothing, and as the source of a
 *            copy has the size of the longest string.
 */
#ifndef FRONTEND_CORE_STORE_WRITE_EFFECT_H
#define FRONTEND_CORE_STORE_WRITE_EFFECT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/batch.h"

struct key_reader;
struct usage_page;

struct effect_query {
	struct batch_cursor commands;
	const struct usage_page *page;
	unsigned quota; /* only the growth of its databases counts */
	/*
	 * Overwriting a value reuses its room. Otherwise that holds only if the
	 * request is conditional on the key's sequence.
	 */
	bool trusts_sizes;
	/* The growth in flight, which may reach the source of a copy. */
	uint64_t unseen_bytes;
};

struct write_effect {
	uint64_t bytes; /* the most that the request adds */
	uint64_t largest_bytes; /* that one command adds */
	uint64_t key_bytes; /* of the largest key that it writes, afterwards */
	uint64_t delivered_bytes; /* of `bytes`: pending entries of groups */
	bool has_open_source; /* it copies a key that may change before */
	bool has_rename;
};

struct write_effect write_effect_estimate(
    struct key_reader *keys, const struct effect_query *query);

#endif
