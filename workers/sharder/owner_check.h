/*
 * owner_check - fences this shard if it is outdated, replaced or a copy.
 *
 * It judges the answers that the links bring from the other shards. After a
 * start of the node it opens the start gate once they have answered, or briefly
 * failed to. README.md, "One owner", has the rules.
 *
 * Ownership  The state, the settings and the gate are borrowed.
 * Threads    That of the map keeper.
 */
#ifndef WORKERS_SHARDER_OWNER_CHECK_H
#define WORKERS_SHARDER_OWNER_CHECK_H

#include "workers/sharder/sharder_state.h"

struct client;
struct file;
struct owner_check;
struct settings;

/* `gate` is from start_gate_take(). */
struct owner_check *owner_check_create(struct sharder_state *state,
    const struct settings *settings, struct file *gate);

void owner_check_close(struct owner_check *check);

/*
 * Continues the check. `client` is connected to this node, `report` is the
 * node's last one, and `removed` has the shards with a tombstone. May block
 * until the shard has a leader.
 */
enum status owner_check_run(struct owner_check *check, struct client *client,
    const struct shard_report *report, const struct shard_set *removed,
    struct error *err) MUST_CHECK;

/* Returns true while the gate is closed. */
bool owner_check_is_starting(const struct owner_check *check);

#endif
