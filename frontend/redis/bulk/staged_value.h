/*
 * staged_value - the entries and messages by which a transaction worker and a
 * frontend hand over a large collection (README.md).
 *
 * The worker sends a build request. The frontend builds the collection under a
 * random key, and then writes a receipt under the key that the request names.
 * Both keys are in SYSTEM_DATABASE, where clients cannot see them, and expire.
 *
 *     request: receipt key, u32 ordinal, u32 size and the keys, the recipe
 *     receipt: u8 has_value, u8 is_mutated, u64 count, key of the collection,
 *              the results
 *
 * Ownership  Decoded values borrow their bytes.
 */
#ifndef FRONTEND_REDIS_BULK_STAGED_VALUE_H
#define FRONTEND_REDIS_BULK_STAGED_VALUE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "frontend/core/session/staged_key.h"

struct build_request {
	uint32_t ordinal; /* staged values that the transaction used before */
	struct staged_key receipt_key;
	struct slice keys; /* of the command, for sized_take() */
	struct slice recipe; /* recipe_decode() */
};

/* Appends everything but the recipe, which is to follow. */
void
build_request_begin(const struct build_request *request, struct buffer *out);

/* Replaces the receipt key in an encoded request. */
void build_request_set_receipt_key(
    struct buffer *request, const struct staged_key *key);

bool build_request_decode(struct slice bytes, struct build_request *out);

struct build_receipt {
	bool has_value; /* else the collection is empty, and has no key */
	bool is_mutated; /* the recipe's mutation has changed something */
	uint64_t count; /* the reply to that mutation */
	struct staged_key key;
	/* The bytes that the parts of the mutation returned: sized_take(). */
	struct slice results;
};

/* A receipt is one value of the store. */
#define RECEIPT_RESULTS_BYTES_MAX (15U << 20)

void
build_receipt_encode(const struct build_receipt *receipt, struct buffer *out);
bool build_receipt_decode(struct slice bytes, struct build_receipt *out);

#endif
