/*
 * deferred_edits - the tree edits of consecutive commands that put members into
 * one sorted set: common/engine/types/FORMAT.md, "Runs of puts".
 *
 * Private to common/engine/apply. The reply to such a command depends only on
 * the buckets. So its edits of the tree wait until the run ends. All are then
 * applied in order, which searches and writes each node once. Until then the
 * metadata counts elements that the tree lacks, and no other command may run.
 *
 * Ownership  Members are borrowed from the batch.
 */
#ifndef COMMON_ENGINE_APPLY_DEFERRED_EDITS_H
#define COMMON_ENGINE_APPLY_DEFERRED_EDITS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

struct command;

struct deferred_edit {
	double score;
	const uint8_t *member;
	uint32_t member_size;
	int32_t growth; /* 1 for an insertion, -1 for a removal */
};

/* Zeroed: empty. */
struct deferred_edits {
	struct buffer list;
	uint64_t version; /* of the sorted set; 0: the list is empty */
	uint64_t sequence; /* of the last command that has added to it */
	uint64_t added_count; /* of new members */
	uint64_t added_bytes;
	bool are_due; /* the step applies them, and ignores its own members */
};

/* Returns true if the command may be part of a run. */
bool deferred_edits_accept(const struct command *command);

/* Returns true if the run must end. */
bool deferred_edits_are_full(const struct deferred_edits *edits);

void deferred_edits_add(struct deferred_edits *edits, struct slice member,
    double score, int32_t growth);

/*
 * Sorts the list, and cancels insertions and removals of the same element.
 * Returns the number of the remaining edits. Call it once.
 */
size_t deferred_edits_net(
    struct deferred_edits *edits, const struct deferred_edit **out);

void deferred_edits_deinit(struct deferred_edits *edits);

#endif
