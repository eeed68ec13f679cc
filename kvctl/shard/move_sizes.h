/* move_sizes - asks shards for the sizes of their slots, for a plan. */
#ifndef KVCTL_SHARD_MOVE_SIZES_H
#define KVCTL_SHARD_MOVE_SIZES_H

#include "common/engine/shard/slot_sizes.h"
#include "kvctl/shard/shard_link.h"

struct planned_move;

/* Zeroed: no shard has been asked. */
struct move_sizes {
	struct slot_sizes slots;
	struct shard_set shards; /* whose slots are known */
};

/* Reads the sizes of a shard's slots, unless they are known. */
enum status move_sizes_measure(struct move_sizes *sizes,
    const struct shard_link *link, struct error *err) MUST_CHECK;

/* Divides the shard's estimated size evenly among its slots. */
void move_sizes_assume_equal(
    struct move_sizes *sizes, const struct shard_link *link);

/* Sets the bytes and keys of a move. */
void move_sizes_sum(const struct move_sizes *sizes, struct planned_move *move);

#endif
