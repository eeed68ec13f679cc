/*
 * repair_shard - keeps the losses of a repair from spreading to another shard.
 * README.md, "Repairing a shard", has the cases.
 */
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/shard/move_step.h"
#include "common/store/store_layout.h"
#include "common/engine/apply/apply.h"
#include "storaged/inspect/offline_store.h"
#include "storaged/inspect/repair_state.h"

#define REJOIN_TEXT                                                         \
	"the shard serves no keys until kvctl shard rejoin has run, which " \
	"also ends an open move"

struct stored_move {
	bool has_table;
	struct move_state state;
	bool is_round_complete;
	uint64_t clock_ms;
};

/* Tables have only what was written before the recovery point. */
void
repair_note_lost_keys(
    struct repair *repair, struct slice first, struct slice last)
{
	const struct key_range names = {
	    slice_of_string(MOVE_KEY_PREFIX), slice_of_string(SLOTS_KEY)};
	struct arena memory = {0};
	struct key_range stored;
	struct error ignored;
	struct apply *apply;

	if (apply_decode(buffer_slice(&repair->catalog.recovery.writers),
		&apply, &ignored) != STATUS_OK) {
		repair->doubts_slots = true;
		return;
	}
	if (key_space_range(apply_spaces(apply), SYSTEM_DATABASE, &names,
		&memory, &stored) &&
	    slice_compare(first, stored.end) <= 0 &&
	    slice_compare(last, stored.start) >= 0)
		repair->doubts_slots = true;
	arena_deinit(&memory);
	apply_close(apply);
}

void
repair_plan_shard(struct repair *repair)
{
	if (repair->folder->files.replicated)
		repair_say(repair, DB_REPAIR_DOUBT,
		    "this node is part of a shard, and could pass its losses "
		    "on in a move. After a recovery, run kvctl shard rejoin");
	else if (repair->doubts_slots)
		repair_say(repair, DB_REPAIR_DOUBT,
		    "this store is a shard, and its slot table may be lost or "
		    "outdated: " REJOIN_TEXT);
	else
		repair_say(repair, DB_REPAIR_DO,
		    "end the open move of this shard, if it has one");
}

/* Without its id the store is another instance, even if the repair fails. */
enum status
repair_fence_shard(struct repair *repair, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, repair->folder->path, STORE_INSTANCE_NAME);
	if (repair->folder->files.replicated || !path_exists(path))
		return STATUS_OK;
	if (repair_move_away(repair, path, err) != STATUS_OK)
		return err->code;
	repair->has_moved_instance = true;
	return directory_sync(file_system_real(), repair->folder->path, err);
}

static enum status
restore_instance(struct repair *repair, struct error *err)
{
	char from[PATH_BYTES_MAX];
	char to[PATH_BYTES_MAX];

	path_join(from, repair->lost_folder, STORE_INSTANCE_NAME);
	path_join(to, repair->folder->path, STORE_INSTANCE_NAME);
	if (path_rename(file_system_real(), from, to, err) != STATUS_OK)
		return err->code;
	repair_say(repair, DB_REPAIR_DO,
	    "moved " STORE_INSTANCE_NAME
	    " back, since the slot table is intact");
	return directory_sync(file_system_real(), repair->folder->path, err);
}

static bool
decode_move_entry(void *context, const struct entry *entry)
{
	struct stored_move *move = context;
	struct slice value = entry->value;
	struct move_cursor cursor;

	if (slice_equal(entry->key, slice_of_string(MOVE_CURSOR_KEY)))
		move->is_round_complete = move_cursor_decode(&value, &cursor) &&
		    move_cursor_is_complete(&cursor);
	else if (slice_equal(entry->key, slice_of_string(MOVE_STATE_KEY)) &&
	    !move_state_decode(&value, &move->state))
		move->state.phase = MOVE_NONE;
	move->has_table |= slice_equal(entry->key, slice_of_string(SLOTS_KEY));
	return true;
}

static enum status
read_move(struct repair *repair, struct stored_move *out, struct error *err)
{
	const struct offline_scan scan = {.database = SYSTEM_DATABASE,
	    .range = {slice_of_string(MOVE_CURSOR_KEY),
		slice_of(SLOTS_KEY, sizeof(SLOTS_KEY))},
	    .on_entry = decode_move_entry,
	    .context = out};
	struct offline_store *store;
	enum status status;

	/* The repair may have written the identity. */
	repair->folder->identity.code = STATUS_OK;
	if (offline_store_open(repair->folder, NULL, &store, err) != STATUS_OK)
		return err->code;
	out->clock_ms = offline_store_clock_ms(store);
	status = offline_store_check_replay(store, err);
	if (status == STATUS_OK)
		status = offline_store_scan(store, &scan, err);
	offline_store_close(store);
	return status;
}

static enum status
end_move(
    struct repair *repair, const struct stored_move *move, struct error *err)
{
	const struct move_state *state = &move->state;
	const struct move_step step = {
	    .kind = state->phase == MOVE_EXPORTING ? SLOTS_CANCEL : SLOTS_DROP,
	    .id = state->id,
	    .cause = MOVE_CAUSE_REPAIR};
	struct buffer bytes = {0};
	const struct command command = move_step_encode(&step, &bytes);
	enum status status =
	    repair_append_command(repair, &command, move->clock_ms, err);

	buffer_deinit(&bytes);
	if (status == STATUS_OK)
		repair_say(repair, DB_REPAIR_DO,
		    "cancelled the move from shard %u to shard %u; the source "
		    "keeps the slots",
		    state->source, state->target);
	return status;
}

enum status
repair_finish_shard(struct repair *repair, struct error *err)
{
	struct stored_move move = {0};

	if (repair->folder->files.replicated)
		return STATUS_OK;
	if (read_move(repair, &move, err) != STATUS_OK)
		return error_wrap(err, REJOIN_TEXT);
	if (!move.has_table)
		repair_say(repair, DB_REPAIR_LOSE,
		    "the slot table, so this store cannot rejoin: restore the "
		    "shard's backup, or see --empty in kvctl shard rejoin "
		    "--help");
	if (!repair->has_moved_instance || repair->doubts_slots)
		return STATUS_OK;
	/* R6. */
	if (move.state.phase == MOVE_IMPORTING && move.is_round_complete) {
		repair_say(repair, DB_REPAIR_DOUBT,
		    "shard %u may have released the slots that this shard was "
		    "importing, and has their only complete copy: this "
		    "shard serves no keys until kvctl shard rejoin has run, "
		    "which returns those slots",
		    move.state.source);
		return STATUS_OK;
	}
	if ((move.state.phase == MOVE_EXPORTING ||
		move.state.phase == MOVE_IMPORTING) &&
	    end_move(repair, &move, err) != STATUS_OK)
		return error_wrap(err, REJOIN_TEXT);
	return restore_instance(repair, err);
}
