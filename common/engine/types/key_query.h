/*
 * key_query - a small read of one key, and its answer.
 *
 * A frontend answers a query from its snapshot. Between writes it logs the
 * query instead, and the batch answers it from its write set. Both use
 * key_query_answer(), whose results are therefore part of the format.
 *
 * Bytes: FORMAT.md, "Queries".
 *
 * Ownership  Decoded queries and answers borrow their bytes.
 * Threads    Pure.
 */
#ifndef COMMON_ENGINE_TYPES_KEY_QUERY_H
#define COMMON_ENGINE_TYPES_KEY_QUERY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/engine/types/sorted_set.h"

/* The limits of an encoded query, and of the members that it names. */
#define KEY_QUERY_BYTES_MAX 1024U
#define KEY_QUERY_MEMBER_BYTES_MAX 960U

/* A longer range gets no answer. */
#define KEY_ANSWER_ELEMENTS_MAX 128U
#define KEY_ANSWER_ELEMENT_BYTES_MAX 8192U

/* The most that an encoded answer has besides its elements. */
#define KEY_ANSWER_HEAD_BYTES_MAX (1U + 2U * VARINT_BYTES_MAX + SCORE_BYTES)

/* These numbers are part of the encoding. */
enum key_query_kind {
	KEY_QUERY_DEADLINE = 1, /* of any type; the others are of sorted sets */
	KEY_QUERY_SCORE = 2,
	KEY_QUERY_RANK = 3, /* also the score; uses range.is_backwards */
	KEY_QUERY_COUNT = 4, /* of a range */
	KEY_QUERY_RANGE = 5,
};

struct key_query {
	enum key_query_kind kind;
	bool is_required; /* its group fails unless it gets an answer */
	struct slice member; /* SCORE, RANK */
	struct sorted_set_range range;
};

struct key_answer {
	bool has_key;
	bool is_wrong_type;
	bool is_unreadable; /* the value is corrupt; nothing else is set */
	bool has_member; /* SCORE, RANK */
	uint64_t number; /* the rank or the count; the deadline, or 0 */
	uint64_t ttl_ms; /* DEADLINE: at least 1 if there is one */
	double score;
	struct slice elements; /* RANGE: encoded, in ascending order */
	/* Not encoded: */
	bool is_too_long; /* RANGE: `elements` is not set */
	struct tree_range ranks; /* COUNT, RANGE */
};

/* The sorted set that a query reads. That of an absent key is empty. */
struct key_query_source {
	const struct tree *tree;
	void *context;
	enum status (*find)(void *context, struct slice member,
	    struct element *out, bool *found, struct error *err);
	uint8_t *memory; /* KEY_ANSWER_ELEMENT_BYTES_MAX, for a RANGE */
};

/* Answers any query but a DEADLINE. Fails with the errors of the source. */
enum status key_query_answer(const struct key_query *query,
    const struct key_query_source *source, struct key_answer *out,
    struct error *err) MUST_CHECK;

/* Returns the most elements that the answer can have, whatever the set. */
uint64_t key_query_elements_max(const struct key_query *query);

/* The members must be within their limit together. Borrows from `bytes`. */
struct slice key_query_encode(
    const struct key_query *query, uint8_t bytes[KEY_QUERY_BYTES_MAX]);

/* Returns false if the bytes are malformed. */
bool key_query_decode(struct slice bytes, struct key_query *out);

/* `bytes` has room for the head and the elements. */
struct slice key_answer_encode(const struct key_answer *answer, uint8_t *bytes);

/* Returns false if the head is malformed. The elements are not checked. */
bool key_answer_decode(struct slice bytes, struct key_answer *out);

#endif
