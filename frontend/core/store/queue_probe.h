/*
 * queue_probe - looks up whether a command that drains a queue would find
 * anything, before it is submitted.
 *
 * The owner refreshes the reader. Lookups block on the disk, and do not see the
 * writes in flight.
 *
 * Failure    A collection that cannot be read counts as empty.
 */
#ifndef FRONTEND_CORE_STORE_QUEUE_PROBE_H
#define FRONTEND_CORE_STORE_QUEUE_PROBE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/batch.h"

struct group_change;
struct key_reader;

/*
 * Returns true if a command with growth_is_removal() would remove, deliver or
 * acknowledge an element. A claim counts if its group has a pending entry.
 */
bool queue_probe_finds(struct key_reader *keys, const struct command *command);

/* Returns false unless the command is an XREADGROUP, XCLAIM or XAUTOCLAIM. */
bool queue_probe_open_delivery(
    const struct command *command, struct group_change *out);

/* Counts the entries that the group of such a command has yet to deliver. */
uint64_t queue_probe_count_undelivered(struct key_reader *keys,
    const struct command *command, const struct group_change *change);

/*
 * BullMQ and Bull find the jobs of a dead worker with a script that removes
 * nothing: it takes a short lease, and copies the list of active jobs into a
 * set. Returns the size of those commands in a script's commit, or 0.
 */
uint64_t queue_probe_stalled_check_bytes(
    struct key_reader *keys, struct batch_cursor commands);

#endif
