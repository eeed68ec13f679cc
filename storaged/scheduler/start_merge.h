/*
 * start_merge - merges tiny tables before a store opens its first view.
 *
 * Releases up to 0.7.0 could leave one table for each flush. A process that
 * opened tens of thousands of them would run out of mappings or memory.
 *
 * Failure  Tables that cannot be merged, for damage or lack of space, stay.
 * Threads  The engine's thread, before any job runs.
 */
#ifndef STORAGED_SCHEDULER_START_MERGE_H
#define STORAGED_SCHEDULER_START_MERGE_H

#include "common/base/status.h"

struct shard_config;
struct tree;

/* Does nothing unless the store has more tables than are safe to open. */
enum status start_merge_run(const struct shard_config *config,
    struct tree *tree, struct error *err) MUST_CHECK;

#endif
