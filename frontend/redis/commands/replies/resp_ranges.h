/*
 * resp_ranges - replies that list many elements of one collection: HGETALL,
 * SMEMBERS, LRANGE, ZRANGE, XRANGE, SRANDMEMBER and their relatives.
 *
 * The number of elements follows from the collection's metadata entry, so the
 * handler writes the array header first. A cursor then writes the elements in
 * bounded steps. The first step runs in the handler, and completes most
 * replies. If elements remain, the cursor is deferred (resp_deferred.h). Where
 * that is impossible, as in a script, the remaining steps run at once, after a
 * check of the reply's size that needs no memory.
 *
 * Failure    The functions return false after they have replaced the reply with
 *            an error, or when resp_unread() has the answer.
 */
#ifndef FRONTEND_REDIS_COMMANDS_REPLIES_RESP_RANGES_H
#define FRONTEND_REDIS_COMMANDS_REPLIES_RESP_RANGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/engine/types/tree.h"
#include "frontend/redis/commands/resp_commands.h"

struct value_tree;
struct value_view;

/* Writes one element in RESP2 or RESP3. */
typedef void resp_element_writer(
    struct buffer *out, unsigned protocol, const struct element *element);

/* The member, the value, or both. */
resp_element_writer resp_write_member;
resp_element_writer resp_write_value;
resp_element_writer resp_write_field;

/* The member with its value, or with its score; RESP3 nests them in a pair. */
resp_element_writer resp_write_field_pair;
resp_element_writer resp_write_score_pair;

struct resp_listing {
	uint32_t index; /* the argument that is the key */
	size_t mark; /* the output offset at which the command's reply begins */
	resp_element_writer *write;
};

/* Writes a range of a list, a sorted set or a stream. */
bool
resp_write_range(struct resp_call *call, const struct resp_listing *listing,
    const struct value_tree *value, const struct tree_range *range);

/*
 * Writes `count` distinct elements of a value, in the order of its buckets.
 * They are chosen at random, unless `count` is all of them.
 */
bool
resp_write_sample(struct resp_call *call, const struct resp_listing *listing,
    const struct value_view *value, uint64_t count);

/* Writes `count` random elements of a large value, which may repeat. */
bool
resp_write_picks(struct resp_call *call, const struct resp_listing *listing,
    const struct value_view *value, uint64_t count);

/* Reports a value with fewer elements than its count. Returns CORRUPT. */
enum status resp_fail_lost(struct error *err);

#endif
