/*
 * recipe - describes a large collection that a command is going to store.
 *
 * storaged applies each group of commands in one piece, so a group must be
 * small. A large collection is therefore built under a temporary key, in many
 * groups, and then renamed (README.md). A recipe says what to build: a part of
 * an existing collection or the result of set algebra, optionally changed by a
 * mutation. Large inputs are named by their metadata entries, so the size of a
 * recipe does not depend on theirs.
 *
 * A transaction worker sends the recipe to a frontend of its node. Integers are
 * little-endian, and `bytes` is a u32 size followed by that many bytes:
 *
 *     u8 format (1), u8 kind, u8 database, u8 type, u8 operation, u8 aggregate
 *     u64 from, u64 end, u32 number of inputs
 *     each input: u8 type, u8 is_large, the weight as a double, and then
 *         bytes elements; or if large: bytes metadata, u64 sequence, bytes key
 *     the mutation, up to the end
 *
 * Ownership  A decoded recipe borrows the bytes, and its inputs are in the
 *            caller's arena.
 */
#ifndef FRONTEND_REDIS_BULK_RECIPE_H
#define FRONTEND_REDIS_BULK_RECIPE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/engine/types/group_change.h"
#include "frontend/redis/bulk/set_algebra.h"

enum recipe_kind {
	RECIPE_COPY, /* the first input */
	/* These two need a large sorted set as their first input. */
	RECIPE_RANGE, /* its ranks from `from` up to, not including, `end` */
	RECIPE_REMAINDER, /* all its other ranks */
	RECIPE_EXPRESSION, /* the result of the expression */
	/* A stream without the consumer that `mutation` would delete. */
	RECIPE_WITHOUT_CONSUMER,
};

struct recipe {
	enum recipe_kind kind;
	uint8_t database; /* of the inputs */
	struct set_expression
	    expression; /* every kind has its type and inputs */
	uint64_t from;
	uint64_t end;
	/* Applied last. Empty, or of any size if elements_cut() accepts it. */
	struct slice mutation;
};

/* Returns a recipe that copies `input`, which it borrows. */
struct recipe recipe_copy(uint8_t database, const struct set_input *input);

/* Returns true if the result is what a removal leaves of the input. */
bool recipe_is_removal(const struct recipe *recipe);

/* Decodes the mutation of a RECIPE_WITHOUT_CONSUMER. */
bool
recipe_open_deletion(const struct recipe *recipe, struct group_change *out);

void recipe_encode(const struct recipe *recipe, struct buffer *out);

/* Returns false if the bytes are malformed. The inputs will read `store`. */
bool recipe_decode(struct slice bytes, const struct tcp_store *store,
    struct arena *memory, struct recipe *out);

/*
 * Returns CONFLICT unless the key of each large input is unchanged in `store`.
 * The elements of those inputs may be read only from such a snapshot.
 */
enum status recipe_check_inputs(const struct recipe *recipe,
    const struct tcp_store *store, struct error *err) MUST_CHECK;

#endif
