#include "kvctl/shard/move_report.h"

#include <stdio.h>

#include "kvctl/cli/advice.h"
#include "kvctl/cli/amount_text.h"
#include "kvctl/cli/field.h"
#include "kvctl/shard/shard_figures.h"
#include "kvctl/shard/shard_removal.h"
#include "kvctl/shard/slot_text.h"

#define ADD(list, ...) json_array_append_new(list, json_sprintf(__VA_ARGS__))

static const char *const stage_names[] = {
    [MOVE_STAGE_IDLE] = "idle",
    [MOVE_STAGE_OPENING] = "waiting for the target",
    [MOVE_STAGE_COPYING] = "copying",
    [MOVE_STAGE_CATCHING_UP] = "catching up",
    [MOVE_STAGE_HANDING_OVER] = "handing over",
    [MOVE_STAGE_CANCELLING] = "cancelling",
    [MOVE_STAGE_PURGING] = "purging",
};

static json_t *
describe_slots(unsigned source, unsigned target, const struct slot_set *slots)
{
	struct buffer text = {0};
	json_t *object =
	    json_pack("{s:i, s:o, s:s, s:i}", "source", (int)source, "target",
		target != 0 ? json_integer(target) : json_null(), "slots",
		slot_text_format(slots, &text), "slot_count",
		(int)slot_set_count(slots));

	buffer_deinit(&text);
	return object;
}

json_t *
move_report_describe_plan(const struct move_plan *plan)
{
	json_t *moves = json_array();

	for (size_t i = 0; i < plan->count; i++) {
		const struct planned_move *move = &plan->moves[i];
		json_t *object =
		    describe_slots(move->source, move->target, &move->slots);

		json_object_update_new(object,
		    json_pack("{s:b, s:I, s:I, s:I}", "open", move->is_open,
			"key_estimate", (json_int_t)move->key_count,
			"byte_estimate", (json_int_t)move->bytes, "rate",
			(json_int_t)move->bytes_per_s));
		json_array_append_new(moves, object);
	}
	return moves;
}

void
move_report_print_plan(const struct move_plan *plan)
{
	struct buffer slots = {0};

	for (size_t i = 0; i < plan->count; i++) {
		const struct planned_move *move = &plan->moves[i];
		char count[AMOUNT_TEXT_BYTES];
		char keys[AMOUNT_TEXT_BYTES];
		char size[AMOUNT_TEXT_BYTES];
		char rate[AMOUNT_TEXT_BYTES];

		amount_text_count(slot_set_count(&move->slots), count);
		amount_text_count(move->key_count, keys);
		amount_text_size(move->bytes, size);
		amount_text_size(move->bytes_per_s, rate);
		printf("shard %u -> %u: slots %s (%s), about %s keys and %s",
		    move->source, move->target,
		    slot_text_format(&move->slots, &slots), count, keys, size);
		if (move->bytes_per_s > 0)
			printf(", at most %s/s", rate);
		puts(move->is_open ? ", already begun" : "");
	}
	if (plan->count == 0)
		puts("no slots need to move");
	buffer_deinit(&slots);
}

void
move_report_append_progress(
    struct buffer *out, const struct move_progress *progress)
{
	char keys[AMOUNT_TEXT_BYTES];
	char estimate[AMOUNT_TEXT_BYTES];
	char size[AMOUNT_TEXT_BYTES];

	amount_text_count(progress->key_count, keys);
	amount_text_count(progress->key_estimate, estimate);
	amount_text_size(progress->bytes, size);
	buffer_printf(out, "%s", stage_names[progress->stage]);
	if (progress->stage == MOVE_STAGE_PURGING)
		buffer_printf(out, ", %s keys deleted", keys);
	else if (progress->stage == MOVE_STAGE_COPYING &&
	    progress->key_estimate > progress->key_count)
		buffer_printf(
		    out, ", %s of about %s keys, %s", keys, estimate, size);
	else if (progress->bytes > 0)
		buffer_printf(out, ", %s keys, %s", keys, size);
}

/* A purge has no target, because it also follows a cancelled import. */
static json_t *
describe_move(const struct shard_link *link, const struct move_progress *at)
{
	const struct move_state *state = &link->move.state;
	bool is_purge = at->stage == MOVE_STAGE_PURGING;
	struct slot_set slots = state->slots;
	struct buffer text = {0};
	json_t *object;

	if (is_purge && slot_table_has(link->info.table, SLOTS_PURGING))
		slot_table_collect(link->info.table, SLOTS_PURGING, &slots);
	object =
	    describe_slots(link->number, is_purge ? 0 : state->target, &slots);
	move_report_append_progress(&text, at);
	json_object_update_new(object,
	    json_pack("{s:s, s:I, s:I, s:I, s:I, s:s%}", "stage",
		stage_names[at->stage], "keys", (json_int_t)at->key_count,
		"key_estimate", (json_int_t)at->key_estimate, "bytes",
		(json_int_t)at->bytes, "rate",
		(json_int_t)(is_purge ? 0 : state->bytes_per_s), "progress",
		(const char *)buffer_slice(&text).data, buffer_size(&text)));
	buffer_deinit(&text);
	return object;
}

json_t *
move_report_describe_open(const struct deployment *deployment)
{
	json_t *moves = json_array();

	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];
		const struct shard_link *target =
		    deployment_find(deployment, link->move.state.target);
		struct move_progress progress = move_progress_of(
		    &link->move, target != NULL ? &target->move : NULL);

		if (link->state == SHARD_UP &&
		    progress.stage != MOVE_STAGE_IDLE)
			json_array_append_new(
			    moves, describe_move(link, &progress));
	}
	return moves;
}

void
move_report_print_open(const json_t *moves)
{
	const json_t *move;
	size_t i;

	json_array_foreach(moves, i, move)
	{
		printf("%smove: shard %lld", i == 0 ? "\n" : "",
		    field_number(move, "source"));
		if (field_number(move, "target") != 0)
			printf(" -> %lld", field_number(move, "target"));
		printf(", slots %s: %s\n", field_text(move, "slots"),
		    field_text(move, "progress"));
	}
}

static void
note_leaving(const struct shard_link *link, json_t *notes)
{
	struct error ignored;
	bool is_leaving;

	if (link->number == 1 ||
	    shard_removal_read_leaving(link, &is_leaving, &ignored) !=
		STATUS_OK)
		return;
	if (is_leaving && link->info.table->served_count > 0)
		ADD(notes, "shard %u is leaving: %s drains it, and %s keeps it",
		    link->number, ADVICE("shard remove %u", link->number),
		    ADVICE("shard add"));
	else if (is_leaving)
		ADD(notes,
		    "shard %u is drained, and redirects its clients: stop its "
		    "nodes, and run %s again",
		    link->number, ADVICE("shard remove %u", link->number));
	else if (link->info.table->range_count == 0)
		ADD(notes, "shard %u has no slots: see %s", link->number,
		    ADVICE("shard balance"));
}

/* The time of a backup is in whole seconds. */
static void
note_backup(
    const struct kvctl *kvctl, const struct shard_link *link, json_t *notes)
{
	uint64_t moved_ms = link->move.state.released_ms;

	if (moved_ms > 0 && link->info.table->served_count > 0 &&
	    shard_figures_read(link, kvctl).backup_s <= moved_ms / 1000)
		ADD(notes,
		    "shard %u has no backup since its last move: back it up, "
		    "because older backups do not match its slots",
		    link->number);
}

void
move_report_add_notes(const struct kvctl *kvctl,
    const struct deployment *deployment, json_t *notes)
{
	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];
		const struct move_state *state = &link->move.state;
		const struct slot_table *table = link->info.table;

		if (link->state != SHARD_UP || table == NULL)
			continue;
		if (state->source == link->number &&
		    state->cause != MOVE_CAUSE_NONE)
			ADD(notes,
			    "the last move from shard %u to shard %u was "
			    "cancelled: %s",
			    state->source, state->target,
			    move_cause_text(state->cause));
		if (slot_table_has(table, SLOTS_RELEASED) &&
		    table->successor == 0)
			ADD(notes,
			    "shard %u stores keys of slots that it does not "
			    "serve: once they have an owner, kvctl shard "
			    "rejoin on this shard deletes the keys",
			    link->number);
		note_leaving(link, notes);
		note_backup(kvctl, link, notes);
	}
}
