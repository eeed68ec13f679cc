/*
 * move_runner - the thread that performs this shard's move or purge.
 *
 * It runs move_driver.h on a reader of its own. It is also a writer of its own
 * at the write sink, because a hold stops the writes of the TCP workers. It
 * ends when nothing is left to do, the node no longer leads, or the sharder
 * stops, so an idle shard spends neither memory nor time on it.
 *
 * Ownership  The state and the settings are borrowed.
 */
#ifndef WORKERS_SHARDER_MOVE_RUNNER_H
#define WORKERS_SHARDER_MOVE_RUNNER_H

#include <stdbool.h>

struct move_runner;
struct settings;
struct shard_report;
struct sharder_state;

/* `own` is this node's report. Returns NULL if the thread cannot be started. */
struct move_runner *move_runner_start(struct sharder_state *state,
    const struct settings *settings, const struct shard_report *own);

bool move_runner_has_ended(struct move_runner *runner);

/*
 * Waits until the runner has ended. Returns true if it had nothing left to do,
 * which holds until the slot table changes. NULL is allowed.
 */
bool move_runner_close(struct move_runner *runner);

#endif
