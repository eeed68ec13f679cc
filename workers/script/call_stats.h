/*
 * call_stats - counts the commands that one request runs in the worker, for
 * INFO commandstats, errorstats, keyspace_hits and keyspace_misses.
 *
 * A script may run several times. So its counts travel with its reply, and the
 * frontend adds only those of the run that takes effect.
 */
#ifndef WORKERS_SCRIPT_CALL_STATS_H
#define WORKERS_SCRIPT_CALL_STATS_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

struct call_stats;
struct lookups;
struct resp_call;
struct resp_command;

/* Borrows `lookups`, where reads count their lookups; it may be NULL. */
struct call_stats *call_stats_create(const struct lookups *lookups);
void call_stats_close(struct call_stats *stats);

/*
 * Counts a command that has run, or was rejected, with its RESP reply. The
 * frontend has counted the calls of a MULTI, but not their errors.
 */
void call_stats_add(struct call_stats *stats, const struct resp_call *call,
    bool is_rejected, struct slice reply);

/* Counts a command that has used keys in several hash slots. */
void call_stats_add_cross_slot(
    struct call_stats *stats, const struct resp_command *command);

/*
 * Appends the counts to `notes` (common/protocols/workers/script_counts.h), and
 * resets them. `reply` is that of the whole request. With NULL notes they are
 * only reset.
 */
void call_stats_finish(
    struct call_stats *stats, struct slice reply, struct buffer *notes);

#endif
