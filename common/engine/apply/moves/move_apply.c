#include "common/engine/apply/moves/move_apply.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/engine/types/elements.h"
#include "common/engine/apply/moves/move_piece.h"
#include "common/engine/apply/ownership.h"

/* Each step below sets a reason in the reply if its group must fail. */
static enum status
refuse(const struct move_shard *shard, enum shard_refusal reason)
{
	shard->step->reply.reason = (uint8_t)reason;
	return STATUS_OK;
}

/* R7. */
static bool
is_in(const struct move_shard *shard, enum move_phase phase,
    const struct move_step *step)
{
	return shard->state.phase == phase &&
	    move_id_equal(&shard->state.id, &step->id);
}

/* R17: a move includes its purge. */
static bool
is_busy(const struct move_shard *shard)
{
	return shard->state.phase != MOVE_NONE ||
	    slot_table_has(shard->table, SLOTS_PURGING);
}

/* Returns true if all the slots have that state. Finds their highest epoch. */
static bool
all_have(const struct slot_table *table, const struct slot_set *slots,
    enum slot_state state, uint64_t *epoch)
{
	*epoch = 0;
	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		if (!slot_set_has(slots, slot))
			continue;
		if (slot_table_state(table, slot) != state)
			return false;
		if (state != SLOTS_ABSENT)
			*epoch = u64_max(
			    *epoch, slot_table_seek(table, slot)->epoch);
	}
	return true;
}

static void
change_slots(struct move_shard *shard, enum slot_state state, uint64_t epoch)
{
	slot_table_change(shard->table, &shard->state.slots, state, epoch);
	move_shard_put_table(shard);
}

static void
enter(struct move_shard *shard, enum move_phase phase)
{
	if (shard->state.phase == MOVE_EXPORTING)
		move_entry_delete(
		    shard->step, slice_of_string(MOVE_WRITTEN_KEY));
	shard->state.phase = phase;
	move_shard_put_state(shard);
}

/* The source */

static enum status
export_slots(struct move_shard *shard, const struct move_step *step)
{
	const struct slot_table *table = shard->table;
	uint64_t epoch;

	if (is_busy(shard))
		return refuse(shard, SHARD_STALE_STEP);
	if (step->target == table->shard ||
	    !all_have(table, &step->slots, SLOTS_SERVED, &epoch) ||
	    epoch == UINT64_MAX)
		return refuse(shard, SHARD_WRONG_SLOT_TABLE);
	shard->state = (struct move_state){
	    .id = {table->instance_id, shard->step->sequence},
	    .source = table->shard,
	    .target = step->target,
	    .epoch = epoch + 1,
	    .bytes_per_s = step->bytes_per_s,
	    .released_ms = shard->state.released_ms,
	    .slots = step->slots};
	enter(shard, MOVE_EXPORTING);
	change_slots(shard, SLOTS_EXPORTING, 0);
	move_entry_put(
	    shard->step, slice_of_string(MOVE_WRITTEN_KEY), SLICE_EMPTY);
	return STATUS_OK;
}

static enum status
release(
    struct move_shard *shard, const struct move_step *step, struct error *err)
{
	struct entry written;

	if (!is_in(shard, MOVE_EXPORTING, step))
		return refuse(shard, SHARD_STALE_STEP);
	if (move_entry_find(shard->step, slice_of_string(MOVE_WRITTEN_KEY),
		&written, err) != STATUS_OK)
		return err->code;
	/* R4. */
	if (written.sequence == 0 || written.sequence > step->start)
		return refuse(shard, SHARD_STALE_STEP);
	shard->state.released_ms = shard->step->evaluation->now_ms;
	shard->table->successor = shard->state.target;
	enter(shard, MOVE_RELEASED);
	change_slots(shard, SLOTS_RELEASED, 0);
	return STATUS_OK;
}

static void
cancel_export(struct move_shard *shard, enum move_cause cause)
{
	shard->state.cause = cause;
	enter(shard, MOVE_CANCELLED);
	change_slots(shard, SLOTS_SERVED, 0);
}

static enum status
cancel(struct move_shard *shard, const struct move_step *step)
{
	/* R5. */
	if (!is_in(shard, MOVE_EXPORTING, step))
		return refuse(shard, SHARD_STALE_STEP);
	cancel_export(shard, step->cause);
	return STATUS_OK;
}

static enum status
finish(struct move_shard *shard, const struct move_step *step)
{
	if (is_in(shard, MOVE_RELEASED, step))
		change_slots(shard, SLOTS_PURGING, 0);
	else if (!is_in(shard, MOVE_CANCELLED, step))
		return refuse(shard, SHARD_STALE_STEP);
	enter(shard, MOVE_NONE);
	return STATUS_OK;
}

/* The target */

static enum status
find_closed(const struct move_shard *shard, const struct move_id *id,
    bool *is_closed, struct error *err)
{
	struct buffer name = {0};
	struct move_closed closed;
	struct entry entry;
	enum status status;

	move_closed_key(id->instance_id, &name);
	status = move_entry_find(shard->step, buffer_slice(&name), &entry, err);
	*is_closed = status == STATUS_OK &&
	    move_closed_decode(&entry.value, &closed) &&
	    closed.sequence >= id->sequence;
	buffer_deinit(&name);
	return status;
}

static void
put_closed(
    const struct move_shard *shard, const struct move_id *id, bool is_acquired)
{
	const struct move_closed closed = {id->sequence, is_acquired};
	struct buffer name = {0};
	struct buffer value = {0};

	move_closed_key(id->instance_id, &name);
	move_closed_encode(&closed, &value);
	move_entry_put(shard->step, buffer_slice(&name), buffer_slice(&value));
	buffer_deinit(&name);
	buffer_deinit(&value);
}

/* The caller changes the slots. */
static void
close_import(struct move_shard *shard, bool is_acquired)
{
	put_closed(shard, &shard->state.id, is_acquired);
	move_shard_delete_cursor(shard);
	move_piece_forget_versions(shard->step);
	shard->state.cause =
	    is_acquired ? MOVE_CAUSE_NONE : MOVE_CAUSE_ABANDONED;
	enter(shard, MOVE_NONE);
}

static void
drop_import(struct move_shard *shard)
{
	close_import(shard, false);
	change_slots(shard, SLOTS_PURGING, 0);
}

static enum status
import_slots(
    struct move_shard *shard, const struct move_step *step, struct error *err)
{
	bool is_closed;
	uint64_t epoch;

	if (find_closed(shard, &step->id, &is_closed, err) != STATUS_OK)
		return err->code;
	if (is_closed || is_busy(shard))
		return refuse(shard, SHARD_STALE_STEP);
	if (step->target != shard->table->shard ||
	    !all_have(shard->table, &step->slots, SLOTS_ABSENT, &epoch))
		return refuse(shard, SHARD_WRONG_SLOT_TABLE);
	shard->state = (struct move_state){.id = step->id,
	    .source = step->source,
	    .target = step->target,
	    .epoch = step->epoch,
	    .released_ms = shard->state.released_ms,
	    .slots = step->slots};
	enter(shard, MOVE_IMPORTING);
	change_slots(shard, SLOTS_IMPORTING, step->epoch);
	return STATUS_OK;
}

static enum status
write_entries(struct move_shard *shard, const struct move_step *step,
    const struct slot_set *slots, struct error *err)
{
	bool is_valid;

	if (move_piece_write(shard->step, step, slots, &is_valid, err) !=
	    STATUS_OK)
		return err->code;
	shard->cursor = step->after;
	return is_valid ? STATUS_OK : refuse(shard, SHARD_WRONG_SLOT_TABLE);
}

static enum status
import_piece(
    struct move_shard *shard, const struct move_step *step, struct error *err)
{
	bool is_complete = move_cursor_is_complete(&step->after);

	/* R8. */
	if (!is_in(shard, MOVE_IMPORTING, step) ||
	    !move_cursor_equal(&shard->cursor, &step->before))
		return refuse(shard, SHARD_STALE_STEP);
	if (is_complete != move_cursor_is_complete(&shard->cursor))
		change_slots(
		    shard, is_complete ? SLOTS_IMPORTED : SLOTS_IMPORTING, 0);
	if (write_entries(shard, step, &shard->state.slots, err) != STATUS_OK)
		return err->code;
	move_shard_put_cursor(shard);
	return STATUS_OK;
}

static enum status
acquire(struct move_shard *shard, const struct move_step *step)
{
	/* R15. */
	if (!is_in(shard, MOVE_IMPORTING, step) ||
	    !move_cursor_is_complete(&shard->cursor) ||
	    shard->step->evaluation->now_ms < step->released_ms)
		return refuse(shard, SHARD_STALE_STEP);
	shard->state.released_ms = step->released_ms;
	close_import(shard, true);
	change_slots(shard, SLOTS_SERVED, shard->state.epoch);
	return STATUS_OK;
}

/* A DROP may overtake its IMPORT. */
static enum status
drop(struct move_shard *shard, const struct move_step *step, struct error *err)
{
	bool is_closed;

	if (find_closed(shard, &step->id, &is_closed, err) != STATUS_OK)
		return err->code;
	if (is_in(shard, MOVE_IMPORTING, step))
		drop_import(shard);
	else if (!is_closed)
		put_closed(shard, &step->id, false);
	return STATUS_OK;
}

/* Either shard */

static enum status
purge(struct move_shard *shard, const struct move_step *step, struct error *err)
{
	struct slot_set slots;

	/* R17: the table is the one for which the keys were read. */
	if (!slot_table_has(shard->table, SLOTS_PURGING) ||
	    step->id.sequence != shard->table_sequence ||
	    !move_cursor_equal(&shard->cursor, &step->before))
		return refuse(shard, SHARD_STALE_STEP);
	slot_table_collect(shard->table, SLOTS_PURGING, &slots);
	if (write_entries(shard, step, &slots, err) != STATUS_OK)
		return err->code;
	if (step->after.is_in_round) {
		move_shard_put_cursor(shard);
		return STATUS_OK;
	}
	move_shard_delete_cursor(shard);
	shard->table->successor = 0;
	slot_table_change(shard->table, &slots, SLOTS_ABSENT, 0);
	move_shard_put_table(shard);
	return STATUS_OK;
}

/* The keys of an import or a purge stay in the store, so their range must. */
static bool
covers_stored_slots(
    const struct slot_table *old, const struct slot_table *table)
{
	for (size_t i = 0; i < old->range_count; i++) {
		const struct slot_range *range = &old->ranges[i];

		if (!slot_state_is_import(range->state) &&
		    range->state != SLOTS_PURGING)
			continue;
		for (int slot = range->first; slot <= range->last; slot++)
			if (slot_table_state(table, slot) == SLOTS_ABSENT)
				return false;
	}
	return true;
}

/* A shard's number never changes, and its deployment only by CLONE. */
static bool
may_replace(const struct slot_table *old, const struct slot_table *table)
{
	if (slot_table_has(table, SLOTS_EXPORTING) ||
	    slot_table_is_importing(table))
		return false;
	return old == NULL || old->shard == 0 ||
	    (old->shard == table->shard &&
		memcmp(old->deployment_id, table->deployment_id,
		    DEPLOYMENT_ID_BYTES) == 0 &&
		covers_stored_slots(old, table));
}

/* Ends the open move. After an export, the target still gets its DROP. */
static enum status
assign(struct move_shard *shard)
{
	struct slot_table *table;
	struct error ignored;

	if (slot_table_decode(shard->step->command.value, &table, &ignored) !=
		STATUS_OK ||
	    !may_replace(shard->table, table)) {
		slot_table_close(table);
		return refuse(shard, SHARD_WRONG_SLOT_TABLE);
	}
	slot_table_close(shard->table);
	shard->table = table;
	move_shard_put_table(shard);
	move_shard_delete_cursor(shard);
	if (shard->state.phase == MOVE_IMPORTING) {
		close_import(shard, false);
	} else if (shard->state.phase == MOVE_EXPORTING) {
		shard->state.cause = MOVE_CAUSE_OPERATOR;
		enter(shard, MOVE_CANCELLED);
	} else if (shard->state.phase != MOVE_NONE) {
		enter(shard, MOVE_NONE);
	}
	return STATUS_OK;
}

static enum status
dispatch(struct move_shard *shard, struct error *err)
{
	const struct command *command = &shard->step->command;
	struct move_step step;

	if (command->delta == SLOTS_ASSIGN)
		return assign(shard);
	if (shard->table == NULL || shard->table->shard == 0 ||
	    !move_step_decode(command, &step))
		return refuse(shard, SHARD_WRONG_SLOT_TABLE);
	switch (step.kind) {
	case SLOTS_EXPORT:
		return export_slots(shard, &step);
	case SLOTS_IMPORT:
		return import_slots(shard, &step, err);
	case SLOTS_PIECE:
		return import_piece(shard, &step, err);
	case SLOTS_RELEASE:
		return release(shard, &step, err);
	case SLOTS_ACQUIRE:
		return acquire(shard, &step);
	case SLOTS_DONE:
		return finish(shard, &step);
	case SLOTS_PURGE:
		return purge(shard, &step, err);
	case SLOTS_CANCEL:
		return cancel(shard, &step);
	case SLOTS_DROP:
		return drop(shard, &step, err);
	case SLOTS_CLONE:
		memcpy(shard->table->deployment_id, step.entries.data,
		    DEPLOYMENT_ID_BYTES);
		move_shard_put_table(shard);
		break;
	case SLOTS_ASSIGN:
		break;
	}
	return STATUS_OK;
}

static enum status
end_by_range(struct move_shard *shard, struct error *err)
{
	if (shard->table == NULL || shard->table->shard == 0)
		return STATUS_OK;
	if (shard->state.phase == MOVE_EXPORTING)
		cancel_export(shard, MOVE_CAUSE_RANGE_DELETION);
	if (shard->state.phase != MOVE_IMPORTING)
		return STATUS_OK;
	/* R6. */
	if (move_cursor_is_complete(&shard->cursor))
		return refuse(shard, SHARD_HANDOVER);
	drop_import(shard);
	return STATUS_OK;
}

static enum status
run(struct step *step,
    enum status (*change)(struct move_shard *shard, struct error *err),
    enum group_result *result, struct error *err)
{
	struct move_shard shard;
	enum status status = move_shard_load(step, &shard, err);

	if (status == STATUS_OK)
		status = change(&shard, err);
	if (shard.has_new_table)
		ownership_note_table(step->evaluation, shard.table);
	move_shard_deinit(&shard);
	step->reply.affected = step->reply.reason == 0;
	*result = step->reply.affected ? GROUP_APPLIED : GROUP_REFUSED;
	return status;
}

enum status
move_apply_step(struct step *step, enum group_result *result, struct error *err)
{
	return run(step, dispatch, result, err);
}

enum status
move_apply_range_deletion(
    struct step *step, enum group_result *result, struct error *err)
{
	return step->command.database == 0 &&
		ownership_is_moving(step->evaluation)
	    ? run(step, end_by_range, result, err)
	    : STATUS_OK;
}
