/*
 * tree_private - the tree's internals. tree.c manages memtables and views,
 * tree_spare.c provides the next memtables, and tree_manifest.c makes changes
 * durable.
 */
#ifndef STORAGED_TREE_TREE_PRIVATE_H
#define STORAGED_TREE_TREE_PRIVATE_H

#include <pthread.h>
#include <stdatomic.h>

#include "common/engine/lsm/view/view_read_ahead.h"
#include "common/os/path.h"
#include "storaged/manifest/manifest.h"
#include "storaged/tree/memtable_pool.h"
#include "storaged/tree/quarantine.h"
#include "storaged/tree/removal.h"
#include "storaged/tree/tree.h"

struct tree {
	const struct shard_config *config; /* borrowed */
	char tables_directory[PATH_BYTES_MAX];
	struct catalog catalog;
	pthread_mutex_t manifest_lock; /* of the next two */
	struct manifest *manifest;
	unsigned recorded_count; /* edits in it, not yet in the catalog */
	bool is_writable; /* see tree_make_writable() */
	_Atomic uint64_t next_number;
	/*
	 * For a memtable that a write cannot wait for. It is drawn early, so
	 * that a spare which is being made meanwhile can follow that memtable.
	 */
	uint64_t urgent_number;
	struct memtable_writer *active;
	struct frozen_memtable *frozen; /* oldest first */
	size_t frozen_count;
	struct memtable_writer *spare;
	_Atomic size_t memtable_bytes; /* of the next memtables */
	bool recycles; /* the next memtables do */
	struct memtable_pool pool;
	/* In tables by now, and in the view that readers still have. */
	struct memtable_writer **flushed;
	size_t flushed_count;
	struct removal removal;
	struct quarantine quarantine;
	struct block_cache *cache;
	struct view *view; /* what this process itself reads in */
	struct view_read_ahead read_ahead;
	struct view_publisher *publisher;
	bool live; /* readers have a view of this incarnation */
	uint64_t first_sequence; /* of the active memtable */
	uint64_t published_sequence; /* once live */
	uint64_t store_clock_ms;
	size_t link_round; /* selects the tables whose links are checked next */
};

/* Makes a memtable of the planned size, or a larger one if `need` takes it. */
enum status tree_make_memtable(struct tree *tree, uint64_t number,
    uint64_t first_sequence, const struct apply_need *need,
    struct memtable_writer **out, struct error *err) MUST_CHECK;

/* Makes `edit` durable, but does not yet apply it to the catalog. */
enum status tree_record_edit(
    struct tree *tree, const struct edit *edit, struct error *err) MUST_CHECK;

/* The catalog has what an edit said. */
void tree_note_installed(struct tree *tree);

/* Begins a new manifest if the current one has grown enough. */
enum status
tree_renew_manifest(struct tree *tree, struct error *err) MUST_CHECK;

#endif
