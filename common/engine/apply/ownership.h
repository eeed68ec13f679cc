/*
 * ownership - refuses writes to the keys of other shards
 * (common/engine/shard/README.md), and knows which slots are moving.
 *
 * The slot table is an entry of the store. Its decoded form is kept until a
 * command may have written that entry, so a replica that has just started and
 * one that has not use the same table.
 */
#ifndef COMMON_ENGINE_APPLY_OWNERSHIP_H
#define COMMON_ENGINE_APPLY_OWNERSHIP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/status.h"
#include "common/engine/command/command.h"

struct evaluation;
struct slot_table;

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

/* Finds the sequence of the EXPORT that awaits its ACQUIRE; 0: none. */
enum status ownership_find_export(const struct evaluation *evaluation,
    uint64_t *sequence, struct error *err) MUST_CHECK;

/*
 * Returns false if a command names a foreign key. It must see every command
 * that is evaluated, before the keys are converted to their stored form.
 */
bool ownership_admits(
    const struct evaluation *evaluation, const struct command *command);

/*
 * Returns true if even a batch that reads nothing needs step_is_owned(): it
 * may affect a move, or a refusal could undo earlier commands.
 */
bool ownership_needs_steps(const struct evaluation *evaluation);

/* Call when the batch stores a new table. */
void ownership_note_table(
    const struct evaluation *evaluation, const struct slot_table *table);

/* These two also accept an evaluation without ownership. */

/* Returns true if slots were being copied in or out before the batch. */
bool ownership_is_moving(const struct evaluation *evaluation);

/* Returns true if a stored key is in a slot that is being imported. */
bool
ownership_is_imported(const struct evaluation *evaluation, struct slice stored);

#endif
