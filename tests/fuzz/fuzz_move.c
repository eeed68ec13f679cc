/*
 * A step of a move encodes to bytes that decode again, and a shard in any phase
 * applies or refuses it. The first byte is the step, and the second the phase.
 */
#include "common/engine/move/move_status.h"
#include "common/engine/shard/move_step.h"
#include "common/engine/shard/slot_table.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/apply/apply_fixture.h"

static void
check_encoding(const struct command *command)
{
	struct buffer bytes = {0};
	struct move_entry entry;
	struct move_step step;
	struct command again;
	size_t entry_bytes;

	if (!move_step_decode(command, &step))
		return;
	entry_bytes = step.entries.size;
	again = move_step_encode(&step, &bytes);
	CHECK(again.value.size <= command->value.size);
	CHECK(move_step_decode(&again, &step));
	CHECK(step.entries.size == entry_bytes);
	while (move_entry_decode(&step.entries, &entry))
		CHECK((entry.key.size == 0) == (entry.version != 0));
	buffer_deinit(&bytes);
}

/* Shard 1 serves slot 0, and is purging or importing all others. */
static void
prepare(struct apply_fixture *fixture, bool is_import)
{
	static const uint8_t deployment[DEPLOYMENT_ID_BYTES] = {1};
	struct slot_table *table = slot_table_create(deployment, 1, 1);
	struct move_step step = {
	    .kind = SLOTS_IMPORT, .source = 2, .target = 1, .epoch = 2};
	struct command command = {.op = COMMAND_SLOTS,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(SLOTS_KEY),
	    .delta = SLOTS_ASSIGN};
	struct reply_command reply;
	struct buffer bytes = {0};

	slot_set_add(&step.slots, 1, KEY_SLOTS - 1);
	slot_table_set(table, &(struct slot_range){0, 0, SLOTS_SERVED, 1});
	if (!is_import)
		slot_table_change(table, &step.slots, SLOTS_PURGING, 1);
	slot_table_encode(table, &bytes);
	command.value = buffer_slice(&bytes);
	CHECK(apply_fixture_one(fixture, &command, &reply) == GROUP_APPLIED);
	command = move_step_encode(&step, &bytes);
	CHECK((apply_fixture_one(fixture, &command, &reply) == GROUP_APPLIED) ==
	    is_import);
	slot_table_close(table);
	buffer_deinit(&bytes);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct command command = {.op = COMMAND_SLOTS,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(SLOTS_KEY)};
	struct apply_fixture fixture;
	struct reply_command reply;
	struct move_status status;
	struct error err;

	if (move_status_decode(slice_of(data, size), &status))
		CHECK(
		    move_progress_of(&status, &status).slot_count <= KEY_SLOTS);
	if (size < 2)
		return 0;
	command.delta = data[0];
	command.value = slice_of(data + 2, size - 2);
	if (command_check(&command, &err) != STATUS_OK)
		return 0;
	check_encoding(&command);
	apply_fixture_init(&fixture, 1);
	prepare(&fixture, data[1] % 2 == 0);
	(void)apply_fixture_one(&fixture, &command, &reply);
	apply_fixture_deinit(&fixture);
	return 0;
}
