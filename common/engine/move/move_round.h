/*
 * move_round - reads the next piece of a round, or of a purge.
 *
 * A call reads the view of the last refresh, and keeps nothing of it. It
 * inspects a bounded number of entries, so a piece may be empty.
 *
 * Limits  A piece ends with the entry that reaches `bytes_max`.
 */
#ifndef COMMON_ENGINE_MOVE_MOVE_ROUND_H
#define COMMON_ENGINE_MOVE_MOVE_ROUND_H

#include "common/base/buffer.h"
#include "common/engine/shard/move_step.h"

#define MOVE_PIECE_BYTES (256u << 10)

struct view_reader;

/* The memory of a piece. Zeroed: it has none yet. */
struct move_round {
	struct buffer entries;
	struct buffer key; /* of the next cursor */
};

void move_round_deinit(struct move_round *round);

/*
 * Takes a PIECE or a PURGE with its `id`, `slots` and `before`, and sets its
 * `after` and `entries`, which borrow from `round`. If `before` is between two
 * rounds, the next one begins. `bytes_max` is 1 to MOVE_PIECE_BYTES. May wait
 * for the disk.
 */
enum status
move_round_read(struct move_round *round, struct view_reader *reader,
    size_t bytes_max, struct move_step *step, struct error *err) MUST_CHECK;

#endif
