/*
 * net_change - the commands that turn a key of the snapshot into its last
 * version in the overlay, whichever commands the scripts used.
 *
 * Every ZADD on a large sorted set rewrites a bucket and a path of the tree,
 * and a batch may rewrite 64 MiB. So a loop of 200,000 ZADDs cannot be
 * replayed. Its net change has each member once, in the order of the tree.
 *
 * Private to the overlay.
 */
#ifndef WORKERS_SCRIPT_NET_CHANGE_H
#define WORKERS_SCRIPT_NET_CHANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/command/command.h"
#include "common/engine/reader/buckets.h"

struct batch_builder;
struct mutation_writer;
struct overlay;
struct overlay_key;

enum net_form {
	NET_VALUE, /* an inline value, or a deletion */
	NET_REBUILD, /* all elements; the frontend stages a large value */
	NET_DELTA, /* the elements that differ from the snapshot */
};

struct net_change {
	struct overlay *overlay;
	const struct overlay_key *key;
	enum net_form form;
	uint64_t cost_bytes; /* comparable with overlay_key.replay_bytes */
	struct buckets after; /* unless NET_VALUE */
	/* For NET_DELTA: */
	struct buckets before;
	uint64_t before_deadline_ms;
	struct buffer before_metadata; /* `before` borrows it */
};

/*
 * Chooses the form for a written key. A rebuild is preferred to a delta only if
 * it has at most `room_bytes`. `out` needs net_change_deinit() in any case.
 */
enum status
net_change_plan(struct overlay *overlay, const struct overlay_key *key,
    uint64_t room_bytes, struct net_change *out, struct error *err) MUST_CHECK;
void net_change_deinit(struct net_change *change);

/* Adds its commands. INVALID if the batch has no room for them. */
enum status net_change_add(const struct net_change *change,
    struct batch_builder *out, struct error *err) MUST_CHECK;

/*
 * Adds the command for NET_VALUE, with the key and the conditions of `command`.
 * Returns false if the batch has no room.
 */
bool net_change_add_value(const struct overlay_key *key, struct command command,
    struct batch_builder *out) MUST_CHECK;

#endif
