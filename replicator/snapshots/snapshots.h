/*
 * snapshots - tables on their way between nodes: the fetcher and the sender,
 * with this node, its storaged and its applier.
 *
 * Ownership  What the parts name is borrowed.
 * Threads    All on the loop's thread.
 */
#ifndef REPLICATOR_SNAPSHOTS_SNAPSHOTS_H
#define REPLICATOR_SNAPSHOTS_SNAPSHOTS_H

#include <stdint.h>

#include "common/base/status.h"
#include "replicator/snapshots/fetcher.h"
#include "replicator/snapshots/sender.h"
#include "replicator/snapshots/snapshot_parts.h"

struct loop;

/* Zeroed: not begun. */
struct snapshots {
	struct snapshot_parts parts;
	struct loop_watch *watch; /* of the executor */
	struct sender *sender;
	struct fetcher *fetcher;
};

/* Up to where the store was taken over from another node: see replicator.h. */
uint64_t snapshots_adopted_index(const char *data_directory);

/*
 * Begins with the parts that are filled in, but for `store` and `executor`;
 * `storaged` is its socket.
 */
enum status snapshots_start(struct snapshots *snapshots, struct loop *loop,
    const char *storaged, struct error *err) MUST_CHECK;

/* Before the applier and the replicator; also if it has not begun. */
void snapshots_stop(struct snapshots *snapshots);

#endif
