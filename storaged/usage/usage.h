/*
 * usage - tracks the size of each database, and publishes for the frontends
 * which writes its limit admits (common/engine/quota/README.md).
 *
 * Every node does this for itself. Nothing here changes how a batch is applied.
 *
 * Failure    A value or a table that cannot be read leaves the size inexact.
 * Threads    The engine's thread. Scans run on a lane of their own.
 */
#ifndef STORAGED_USAGE_USAGE_H
#define STORAGED_USAGE_USAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"

struct batch;
struct disk_space;
struct entry;
struct executor;
struct key_spaces;
struct range_tombstone;
struct shard_config;
struct tree;
struct usage;

/*
 * Borrows all. Returns NULL, which the functions below do not accept, if the
 * options ask for no tracking, or if the page cannot be mapped.
 */
struct usage *usage_create(const struct shard_config *config, struct tree *tree,
    struct disk_space *space, struct executor *executor);

/* Call after the executor is closed. Accepts NULL. */
void usage_close(struct usage *usage);

/* Announces a batch, which is borrowed until the next one. */
void usage_begin_batch(
    struct usage *usage, const struct batch *batch, uint64_t first_sequence);

/* Call when the batch has been applied. */
void usage_end_batch(struct usage *usage);

/*
 * Counts an entry, before the tree has it. Needed only while usage_publish()
 * returns true.
 */
void usage_put(struct usage *usage, const struct entry *entry, uint64_t hash);

/* Announces a write of a stored key of the system database. */
void usage_put_system(struct usage *usage, struct slice stored_key);

void
usage_delete_range(struct usage *usage, const struct range_tombstone *range);

/*
 * Publishes the sizes after all batches up to `sequence`, which readers can see
 * by now. `spaces` stays borrowed. Returns true if any database is limited.
 */
bool usage_publish(
    struct usage *usage, uint64_t sequence, const struct key_spaces *spaces);

/* Returns true if usage_step() should not wait for the next tick. */
bool usage_is_due(const struct usage *usage);

/* Returns true while a scan runs, or a size limit waits for one. */
bool usage_is_counting(const struct usage *usage);

/* Starts the scans that are due, and follows the free disk space. */
void usage_step(struct usage *usage, uint64_t now_ms);

/* Appends the figures of the databases as a JSON array. */
void usage_append_json(const struct usage *usage, struct buffer *out);

#endif
