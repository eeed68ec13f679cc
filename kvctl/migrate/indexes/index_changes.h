/*
 * index_changes - the commands of a replication stream or an AOF that change
 * search indexes.
 *
 * RediSearch propagates forms that may be repeated, such as FT._CREATEIFNX for
 * FT.CREATE. A node refuses FT commands in a transaction, so those of a unit
 * (target_stream.h) wait for its end. They run after all earlier units are
 * committed, and before their own. An interrupted import repeats only them.
 */
#ifndef KVCTL_MIGRATE_INDEXES_INDEX_CHANGES_H
#define KVCTL_MIGRATE_INDEXES_INDEX_CHANGES_H

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/status.h"

struct node_link;
struct target_set;
struct target_stream;

/* Zeroed: none. */
struct index_changes {
	struct buffer queued;
};

struct index_change {
	uint8_t database; /* the node's number */
	const struct slice *words;
	size_t count;
};

/* Returns false for a drop that also deletes documents. */
bool index_change_is(const struct slice *words, size_t count);

/* The same, but only for changes that can be repeated after later ones. */
bool index_change_only_adds(const struct slice *words, size_t count);

/* Runs one change. Returns CONFLICT as index_copy_write() does. */
enum status index_change_run(struct index_change change, struct node_link *link,
    struct error *err) MUST_CHECK;

void index_changes_deinit(struct index_changes *changes);

void
index_changes_add(struct index_changes *changes, struct index_change change);

/* Consumes the first change of `queued`. Returns false at the end. */
bool index_changes_next(
    struct slice *queued, struct arena *memory, struct index_change *out);

/*
 * Runs the queued commands. `streams` has one for each target. A refused
 * command is a failure, unless --max-errors accepts its loss.
 */
enum status
index_changes_apply(struct index_changes *changes, const struct target_set *set,
    struct target_stream *streams, struct error *err) MUST_CHECK;

#endif
