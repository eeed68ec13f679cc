/*
 * ownership - refuses writes to the keys of other shards, and applies the
 * command SLOTS, which changes the slots of this one (common/shard/README.md).
 *
 * The slot table is an entry of the store. Its decoded form is kept until a
 * command may have written that entry, so a replica that has just started and
 * one that has not use the same table.
 */
#ifndef STORAGED_APPLY_OWNERSHIP_H
#define STORAGED_APPLY_OWNERSHIP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/status.h"
#include "common/command/command.h"
#include "common/command/reply.h"

struct evaluation;
struct slot_table;
struct step;

/* Zeroed: nothing was loaded yet. */
struct ownership {
	struct slot_table *table; /* owned; NULL: the store has none */
	bool is_loaded;
	/* Of the last batch that may have changed the table or the map. */
	uint64_t changed_sequence;
	/* Of the last batch that may have changed which slots are served. */
	uint64_t reassigned_sequence;
};

void ownership_deinit(struct ownership *ownership);

/*
 * The functions below use evaluation->ownership. Call this one before the batch
 * is evaluated.
 */
enum status ownership_load(
    const struct evaluation *evaluation, struct error *err) MUST_CHECK;

/*
 * Returns false if a command names a foreign key. It must see every command
 * that is evaluated, before the keys are converted to their stored form.
 */
bool ownership_admits(
    const struct evaluation *evaluation, const struct command *command);

/*
 * Returns true if a refusal could undo earlier commands of the batch, because
 * it may have a group of several commands, or joined groups.
 */
bool ownership_may_undo(const struct evaluation *evaluation);

/* Evaluates a SLOTS command whose key has been looked up. */
enum group_result ownership_assign(struct step *step);

#endif
