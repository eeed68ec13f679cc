/*
 * old_instance - fences the instance at an address, if this deployment has
 * rejoined in its place. README.md, "Old instances", has the rules.
 *
 * Threads  Any. A visit blocks for a few calls of shard_peer.h.
 */
#ifndef WORKERS_SHARDER_OLD_INSTANCE_H
#define WORKERS_SHARDER_OLD_INSTANCE_H

#include "common/base/buffer.h"

struct settings;
struct sharder_state;

enum old_finding {
	OLD_PENDING, /* no result yet */
	OLD_UNSETTLED, /* no node answers, or it could not be fenced */
	OLD_HARMLESS, /* the instance is fenced, or something else answers */
};

/*
 * Visits the address. If it finds a replaced instance, it appends the addresses
 * of the other old shards in that one's map, each followed by a comma.
 */
enum old_finding
old_instance_visit(struct sharder_state *state, const struct settings *settings,
    const char *address, struct buffer *addresses);

#endif
