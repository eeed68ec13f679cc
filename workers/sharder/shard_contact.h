/*
 * shard_contact - this shard's requests for the owner checks of both shards.
 *
 * `report` is the one that the peer has just sent. Calls block like those of
 * shard_peer.h; after a failure, the link's next request fails too.
 */
#ifndef WORKERS_SHARDER_SHARD_CONTACT_H
#define WORKERS_SHARDER_SHARD_CONTACT_H

#include "common/engine/shard/shard_fence.h"
#include "workers/sharder/shard_peer.h"
#include "workers/sharder/sharder_state.h"

/* Completes *answer from a report with its map. Returns false if it cannot. */
bool shard_contact_read_answer(struct shard_peer *peer,
    const struct shard_report *report, unsigned own_shard,
    struct shard_answer *answer);

/*
 * For the target of a move: stores the sequence that this shard has reached. If
 * this shard is rolled back, the target's answer then shows that its import may
 * have some of the lost writes.
 */
void shard_contact_note_sequence(struct shard_peer *peer, unsigned own_shard,
    const struct move_id *move, uint64_t sequence);

/*
 * For a peer whose map lacks this shard. If it serves slots that have moved
 * here, its data is from before this shard was added, and it would never ask.
 * It then gets this shard's row.
 */
void shard_contact_introduce(struct shard_peer *peer,
    const struct shard_report *report, struct sharder_state *state);

/* Fences the client's shard, unless its table has changed since the report. */
enum status
shard_contact_fence(struct client *client, const struct shard_report *report,
    enum shard_fence fence, struct error *err) MUST_CHECK;

#endif
