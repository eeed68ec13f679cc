/*
 * command_batch - commands that are written to a node together, and the points
 * at which they may be split. The caller limits their size.
 */
#ifndef KVCTL_MIGRATE_TARGET_COMMAND_BATCH_H
#define KVCTL_MIGRATE_TARGET_COMMAND_BATCH_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/command/import_failures.h"

/* A point between two commands, and the source's state there. */
struct batch_cut {
	size_t bytes;
	uint32_t commands;
	uint64_t position;
	int database; /* that the source has selected */
	int selected; /* the node's database after the commands */
	uint64_t split_count; /* for the mark */
};

/* Zeroed: empty, from the beginning on. */
struct command_batch {
	struct buffer bytes; /* as they are sent */
	uint32_t commands;
	struct batch_cut start;
	struct batch_cut *cuts;
	uint32_t cut_count;
};

void command_batch_deinit(struct command_batch *batch);

void command_batch_add(
    struct command_batch *batch, const struct slice *words, size_t count);

/* Allows a split here. `place` has the fields from `position` on. */
void
command_batch_cut(struct command_batch *batch, const struct batch_cut *place);

/* Drops the commands before the cut with this index. */
void command_batch_drop(struct command_batch *batch, uint32_t cut);

/* Writes the first words of the command with this index, for a message. */
void command_batch_name(const struct command_batch *batch, uint32_t index,
    char out[IMPORT_COMMAND_NAME_BYTES]);

#endif
