/*
 * shard_selection - the shards that a verb on a range of keys has to visit.
 *
 * A store that is not sharded counts as one shard. So does a range that one
 * shard has, by its hash tag or its database: its requests follow redirects.
 *
 * Failure  A function that returns an exit code has printed the reason.
 */
#ifndef KVCTL_SHARD_SHARD_SELECTION_H
#define KVCTL_SHARD_SHARD_SELECTION_H

#include <stdbool.h>
#include <stddef.h>

#include "kvctl/cli/kvctl.h"

struct deployment;
struct slot_table;

struct selected_shard {
	struct kvctl kvctl; /* its node is this shard */
	/* 0: there is no choice of shards, and requests are not LOCAL. */
	unsigned number;
	struct slot_table *table; /* NULL with the number 0 */
};

struct shard_selection {
	struct selected_shard *shards; /* by ascending number */
	size_t count;
	struct deployment *deployment;
	bool has_every_shard; /* of several */
};

/*
 * Connects to the shard of --shard, or else to all that may have keys of the
 * range and of --db. Fails if one of them is down, or a slot has no owner. The
 * selection is always deinitialized.
 */
enum exit_code shard_selection_open(const struct kvctl *kvctl,
    bool has_all_databases, struct shard_selection *out);

void shard_selection_deinit(struct shard_selection *selection);

/* Fails if a slot has changed its owner or epoch since the selection. */
enum exit_code shard_selection_confirm(struct shard_selection *selection);

/* Returns false for a key of another shard. */
bool selected_shard_serves(
    const struct selected_shard *shard, unsigned database, struct slice key);

/* Adds the shard's number to an error, if there is a choice of shards. */
enum status
selected_shard_wrap(const struct selected_shard *shard, struct error *err);

/*
 * Connects *kvctl->node for a verb that cannot work on shards. Fails with
 * `advice` if there are several.
 */
enum exit_code
shard_selection_refuse(const struct kvctl *kvctl, const char *advice);

#endif
