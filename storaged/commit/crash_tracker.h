/*
 * crash_tracker - detects that storaged dies repeatedly at one batch, and
 * reports the batch in the log and in the crash record.
 *
 * SIGKILL runs no handler, so each batch is noted before it is applied, in a
 * mapped file of the runtime directory. The death of a whole node, as by a
 * container's memory limit, loses that file. So while batches from before the
 * start are replayed, the data directory has a copy.
 *
 * Failure  None. The tracker works without a file that it cannot create.
 * Threads  The engine's thread alone.
 */
#ifndef STORAGED_COMMIT_CRASH_TRACKER_H
#define STORAGED_COMMIT_CRASH_TRACKER_H

#include <stdbool.h>

#include "common/engine/command/batch_text.h"

struct crash_tracker;

/* Counts the death of the previous process, if that was applying a batch. */
struct crash_tracker *
crash_tracker_open(const char *data_directory, const char *runtime_directory);

/* Accepts NULL. */
void crash_tracker_close(struct crash_tracker *tracker);

/* Call these before and after applying a batch. */
void crash_tracker_begin(struct crash_tracker *tracker,
    const struct batch *batch, struct batch_position position);
void crash_tracker_end(struct crash_tracker *tracker, bool is_applied);

/* Call when a standalone store has replayed all of its journal. */
void crash_tracker_on_recovered(struct crash_tracker *tracker);

#endif
