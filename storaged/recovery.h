/*
 * recovery - turns the contents of a store's directory into a running engine:
 * inspects the files, creates those that a new store lacks, and replays the
 * journal from the recovery point.
 *
 * Failure  CORRUPT names the missing or corrupt file, and nothing was changed.
 */
#ifndef STORAGED_RECOVERY_H
#define STORAGED_RECOVERY_H

#include "common/base/status.h"

struct commit;
struct journal;
struct shard_config;
struct shard_files;
struct tree;

/* Checks that all files are there, then makes the folders. */
enum status recovery_check(const struct shard_config *config,
    struct shard_files *files, struct error *err) MUST_CHECK;

/*
 * Makes what a new store lacks, and a checkpoint, before any of it is written
 * to. *journal is set if it was begun; the caller closes it.
 */
enum status recovery_begin_store(const struct shard_config *config,
    const struct shard_files *files, struct journal **journal,
    struct error *err) MUST_CHECK;

/*
 * Replays the journal after the recovery point through `commit`, and returns
 * the journal unless it is already open. For a replicated store this only
 * checks that it is one: the log is applied by engine_apply().
 */
enum status recovery_replay(const struct shard_config *config,
    const struct tree *tree, struct commit *commit, struct journal **journal,
    struct error *err) MUST_CHECK;

#endif
