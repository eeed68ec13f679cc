/*
 * move_target - the source's connection to the target of a move.
 *
 * Any node of the target will do: it forwards steps to its leader, and reads
 * the status linearizably. After a failure, the next node of the row is tried.
 * Every call blocks, for a few seconds at most.
 */
#ifndef WORKERS_SHARDER_MOVE_TARGET_H
#define WORKERS_SHARDER_MOVE_TARGET_H

#include "common/engine/move/move_driver.h"
#include "workers/sharder/shard_peer.h"

struct sharder_state;

/* The caller sets the first two members, and zeroes the others. */
struct move_target {
	struct sharder_state *state;
	const struct settings *settings;
	struct shard_peer peer;
	unsigned shard; /* of the peer */
	size_t piece_bytes; /* that fit its requests; 0 before a connection */
	size_t next_address;
	uint64_t noted_sequence; /* by move_target_note_sequence() */
	uint64_t next_note_ms;
};

void move_target_disconnect(struct move_target *target);

/* Performs a MOVE_ASK. *out lasts until the next call; empty on a failure. */
enum status
move_target_ask(struct move_target *target, const struct move_action *action,
    struct slice *out, struct error *err) MUST_CHECK;

/*
 * Call before a MOVE_SEND, with the store's sequence. Sends it to the target of
 * a piece, at most once a second, and never while clients wait for a hold.
 */
void move_target_note_sequence(struct move_target *target,
    const struct move_action *action, unsigned own_shard, uint64_t sequence);

/* Performs a MOVE_SEND. `err` describes any outcome other than MOVE_APPLIED. */
enum move_outcome move_target_send(struct move_target *target,
    const struct move_action *action, struct error *err);

#endif
