/*
 * closed_store - changes to a store that no engine has open: its manifest, and
 * its journal as a whole.
 *
 * Durability  Each change is on disk when it returns.
 * Threads     Any.
 */
#ifndef STORAGED_BOOTSTRAP_CLOSED_STORE_H
#define STORAGED_BOOTSTRAP_CLOSED_STORE_H

#include "common/base/status.h"
#include "common/engine/journal/journal_options.h"
#include "storaged/manifest/catalog.h"
#include "storaged/options/shard_config.h"

struct engine;

struct closed_store {
	struct shard_config config;
	struct journal_options journal;
	char old_journal[PATH_BYTES_MAX]; /* where it waits to be removed */
	/* As of closed_store_read(): */
	struct catalog catalog;
	uint64_t manifest_number;
	size_t segment_count;
};

void closed_store_init(
    struct closed_store *store, const struct engine_options *options);
void closed_store_deinit(struct closed_store *store);

/* NOT_FOUND: there is no store yet. */
enum status
closed_store_read(struct closed_store *store, struct error *err) MUST_CHECK;

/* Flushes and closes an engine that has the store open, and reads the store. */
enum status closed_store_take_over(struct closed_store *store,
    struct engine *engine, struct error *err) MUST_CHECK;

/* Moves all writes of the journal into tables, and reads the store. */
enum status closed_store_flush_journal(
    struct closed_store *store, struct error *err) MUST_CHECK;

/* Makes `catalog` the store's manifest. */
enum status
closed_store_save(struct closed_store *store, struct error *err) MUST_CHECK;

/*
 * Saves the store with a sequence above any that it may have lost. The tables
 * must have all its writes.
 */
enum status
closed_store_jump(struct closed_store *store, struct error *err) MUST_CHECK;

/* Renames the journal to `old_journal`, since a part of it looks damaged. */
enum status closed_store_retire_journal(
    const struct closed_store *store, struct error *err) MUST_CHECK;

#endif
