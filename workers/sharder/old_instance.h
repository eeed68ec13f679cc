/*
 * old_instance - fences the instance at an address, if this deployment has
 * rejoined in its place while it was down. README.md, "Old instances", has the
 * rules.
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
	OLD_SETTLED, /* it is fenced or spared, or something else answers */
};

/*
 * Visits the address. If it finds a replaced instance, it appends the addresses
 * of the other old shards in that one's map, each followed by a comma.
 * `rejoined_ms` is the time of the rejoin, since 1970.
 */
enum old_finding
old_instance_visit(struct sharder_state *state, const struct settings *settings,
    const char *address, uint64_t rejoined_ms, struct buffer *addresses);

#endif
