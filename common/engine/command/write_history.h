/*
 * write_history - the keys that a write sink has recently logged, from which it
 * decides range checks (range_check.h).
 *
 * The sink is `storaged` on a standalone node, and the leader's replicator in a
 * cluster. It passes every batch in the order of its log. The verdict is
 * written into the batch, so replicas and replays need no history. Any command
 * that may write a key counts, even if its own condition then fails.
 *
 * Keys are recorded only from a range check on, until the history has filled
 * twice without another one. So other workloads pay nothing.
 *
 * Failure  A check fails if a batch after its snapshot was not recorded, or has
 *          been dropped. The transaction then runs again.
 * Limits   Two generations of WRITE_HISTORY_BYTES. A key takes 16 bytes besides
 *          its name.
 */
#ifndef COMMON_ENGINE_COMMAND_WRITE_HISTORY_H
#define COMMON_ENGINE_COMMAND_WRITE_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"

#define WRITE_HISTORY_BYTES (4u << 20)

struct batch;

struct write_history {
	bool uses_indexes; /* positions are log indexes, and not sequences */
	bool is_recording;
	unsigned unused_generations; /* filled since the last range check */
	uint64_t complete_after; /* it has all writes after this position */
	uint64_t position; /* of the newest batch */
	uint64_t older_position; /* of the newest batch in `older` */
	struct buffer newer;
	struct buffer older;
};

/*
 * Begins after a log that ends at `position`, and frees all memory. The history
 * may be zeroed or in use.
 */
void write_history_reset(
    struct write_history *history, bool uses_indexes, uint64_t position);

void write_history_deinit(struct write_history *history);

/*
 * Call for each batch, with its first sequence or the index of its entry.
 * Returns true if the batch must then be passed to write_history_add().
 */
static inline bool
write_history_advance(
    struct write_history *history, uint64_t position, bool has_range_check)
{
	/* A batch that was refused may have had a greater position. */
	if (position > history->position)
		history->position = position;
	history->is_recording |= has_range_check;
	if (!history->is_recording)
		history->complete_after = history->position;
	return history->is_recording;
}

/*
 * Records the batch's writes. Its range checks that do not hold are made to
 * fail in `bytes`, which is the encoding of the batch that will be logged.
 */
void write_history_add(
    struct write_history *history, const struct batch *batch, uint8_t *bytes);

#endif
