/*
 * shard_change - makes a change to users or limits on every shard, and reports
 * where it did and did not happen.
 *
 * A store that is not sharded just gets the change. So does a restored one that
 * has not rejoined: it may be a copy for a test.
 */
#ifndef KVCTL_SHARD_SHARD_CHANGE_H
#define KVCTL_SHARD_SHARD_CHANGE_H

#include "kvctl/cli/kvctl.h"

struct shard_link;

struct shard_change {
	/* Optional. Runs for each shard before any is changed. */
	enum status (*prepare)(struct shard_change *change,
	    const struct shard_link *link, struct error *err);
	enum status (*apply)(struct shard_change *change,
	    const struct shard_link *link, struct error *err);
	void *context;
	/*
	 * Set by an apply() that fails because the shard has the change
	 * already. That is an error only if it holds for all shards.
	 */
	bool is_redundant;
	/*
	 * For a change with a random part, such as a salt: the key of its
	 * entry. apply() then runs only on the first shard that is up, and sets
	 * `value`, also if the change is redundant. The others get a copy.
	 */
	struct slice key;
	struct buffer value;
};

/* Prints any failure. Frees change->value. */
enum exit_code
shard_change_run(const struct kvctl *kvctl, struct shard_change *change);

#endif
