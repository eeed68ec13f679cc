/*
 * move_entries - reads and writes the slot table and the entries under
 * MOVE_KEY_PREFIX, as of this point in the batch.
 *
 * Private to common/engine/apply. Names are keys of SYSTEM_DATABASE. A
 * malformed entry counts as absent.
 */
#ifndef COMMON_ENGINE_APPLY_MOVES_MOVE_ENTRIES_H
#define COMMON_ENGINE_APPLY_MOVES_MOVE_ENTRIES_H

#include "common/engine/shard/move_state.h"
#include "common/engine/shard/slot_table.h"
#include "common/engine/apply/evaluate_private.h"

/* The shard as a step of a move finds it. */
struct move_shard {
	struct step *step;
	struct slot_table *table; /* owned; NULL: the store has none */
	uint64_t table_sequence;
	struct move_state state;
	struct move_cursor cursor;
	bool has_cursor;
	bool has_new_table; /* move_shard_put_table() was called */
};

/* Call move_shard_deinit() also after a failure. */
enum status move_shard_load(
    struct step *step, struct move_shard *out, struct error *err) MUST_CHECK;
void move_shard_deinit(struct move_shard *shard);

/* Each of these stores that member. */
void move_shard_put_table(struct move_shard *shard);
void move_shard_put_state(const struct move_shard *shard);
void move_shard_put_cursor(const struct move_shard *shard);

void move_shard_delete_cursor(const struct move_shard *shard);

/* *out is borrowed until the next lookup, and zeroed if there is no entry. */
enum status move_entry_find(const struct step *step, struct slice name,
    struct entry *out, struct error *err) MUST_CHECK;

/* Copies the value. */
void
move_entry_put(const struct step *step, struct slice name, struct slice value);
void move_entry_delete(const struct step *step, struct slice name);

/* Returns the stored key, which lasts for the step. */
struct slice move_entry_place(const struct step *step, struct slice name);

#endif
