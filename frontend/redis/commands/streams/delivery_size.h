/*
 * delivery_size - predicts what storaged will return and rewrite for one
 * XREADGROUP, XCLAIM or XAUTOCLAIM mutation of one stream.
 *
 * The size of a delivery is that of its entries and their pending records, plus
 * a third of the tree nodes that it rewrites around them. storaged counts about
 * three times that size, at most, towards BATCH_EXPANSION_BYTES_MAX.
 */
#ifndef FRONTEND_REDIS_COMMANDS_STREAMS_DELIVERY_SIZE_H
#define FRONTEND_REDIS_COMMANDS_STREAMS_DELIVERY_SIZE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/command/command.h"
#include "common/engine/types/group_change.h"

struct tcp_store;

struct delivery_query {
	const struct command *command;
	const struct group_change *change; /* of the command */
	/* Entries are counted until they have this size, and at least one. */
	size_t allowed_bytes;
	/* The group may get another position first, so assume the start. */
	bool may_be_rewound;
};

struct delivery_size {
	uint64_t count; /* of entries */
	size_t bytes;
	size_t reply_bytes;
	bool is_cut; /* by `allowed_bytes`: storaged would deliver more */
};

/* Fails as store->ask() does. A key that is not a stream has the size 0. */
enum status delivery_size_measure(const struct tcp_store *store,
    const struct delivery_query *query, struct delivery_size *out,
    struct error *err) MUST_CHECK;

#endif
