/*
 * deployment - finds the shards of the addressed node, and connects to each.
 *
 * The maps only supply addresses. A link has the shard's own report, unless the
 * shard cannot be reached.
 *
 * Threads  Shards are contacted in parallel, but only within these calls.
 */
#ifndef KVCTL_SHARD_DEPLOYMENT_H
#define KVCTL_SHARD_DEPLOYMENT_H

#include "kvctl/cli/kvctl.h"
#include "kvctl/shard/shard_link.h"

struct deployment {
	struct shard_link *shards; /* by ascending number */
	size_t count;
	/*
	 * False if the addressed store has no slot table, or a whole one. It is
	 * then the only shard, and its `node` is *kvctl->node.
	 */
	bool is_sharded;
	struct shard_map map; /* a copy of each link's `info` */
	/* Not STATUS_OK: why the other shards were not contacted. */
	struct error isolation;
};

/*
 * Connects *kvctl->node and all other shards. Fails, and prints why, only if
 * the addressed node does. The caller deinits *out in either case.
 * If the addressed store may be a copy, the others are not contacted, and count
 * as down.
 */
enum exit_code
deployment_open(const struct kvctl *kvctl, struct deployment *out);

/*
 * Like deployment_open(), but the verb's words are addresses of shards, which
 * replace those in the maps. Each must be a shard of one deployment. It also
 * follows the map of a copy: for `status`, which only reads, and for `rejoin`,
 * which refuses while the original answers.
 */
enum exit_code
deployment_open_at_words(const struct kvctl *kvctl, struct deployment *out);

/*
 * Like deployment_open() and deployment_refresh(). Also fails unless the
 * addressed store is a shard that is up, and knows shard 1.
 */
enum exit_code
deployment_open_joined(const struct kvctl *kvctl, struct deployment *out);

/* Reads the `move` of each shard that is not down. One that fails is down. */
void deployment_read_moves(
    struct deployment *deployment, enum consistency consistency);

/* Like deployment_read_moves(), and then reads the reports again. */
void deployment_refresh(struct deployment *deployment);

/*
 * Takes a link whose number is above all others, or that of a link which it
 * replaces. Zeroes *link, and returns its new place. The map does not change.
 */
struct shard_link *
deployment_put(struct deployment *deployment, struct shard_link *link);

/* Forgets these shards. Pointers to links become invalid. */
void
deployment_drop(struct deployment *deployment, const struct shard_set *shards);

void deployment_deinit(struct deployment *deployment);

/* Fails, and prints why, if a shard has failed or a slot has no owner. */
enum exit_code deployment_require_all(const struct deployment *deployment);

/* Asks each shard again. Fails, and prints why, if its slots have changed. */
enum exit_code deployment_check_unchanged(struct deployment *deployment);

/* Returns true if one instance serves the same slots at the same epochs. */
bool deployment_has_same_slots(
    const struct slot_table *a, const struct slot_table *b);

/* Returns a copy whose requests go to the shard, which must be connected. */
struct kvctl
deployment_kvctl(const struct kvctl *kvctl, struct shard_link *link);

/* Returns NULL if there is no such shard. */
struct shard_link *
deployment_find(const struct deployment *deployment, unsigned number);

/* Returns the link whose `node` is *kvctl->node. */
struct shard_link *deployment_addressed(const struct deployment *deployment);

#endif
