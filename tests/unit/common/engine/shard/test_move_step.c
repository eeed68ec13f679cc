#include "common/engine/shard/move_step.h"
#include "common/engine/shard/slot_table.h"
#include "tests/support/golden.h"
#include "tests/support/suite.h"

static const struct move_entry entries[] = {
    {.key = {(const uint8_t *)"key", 3},
	.type = VALUE_LIST,
	.deadline_ms = 1700000000000,
	.value = {(const uint8_t *)"head", 4}},
    {.version = 9, .part = UINT32_MAX, .value = {(const uint8_t *)"part", 4}},
    {.version = 9, .part = 2, .is_tombstone = true},
    {.key = {(const uint8_t *)"gone", 4}, .is_tombstone = true},
};

static struct move_step
sample(enum command_slots_step kind)
{
	struct move_step step = {.kind = kind,
	    .features = FEATURES_NUMBERED | FEATURE_GROUPS,
	    .id = {0x1122334455667788, 300},
	    .source = 1,
	    .target = 255,
	    .bytes_per_s = 1000000,
	    .epoch = 2,
	    .start = 400,
	    .released_ms = 1700000000000,
	    .cause = MOVE_CAUSE_CLOCKS,
	    .before = {.start = 310, .round_count = 1, .bytes = 70},
	    .after = {.floor = 310,
		.start = 400,
		.is_in_round = true,
		.version = 9,
		.part = 3,
		.key = slice_of_string("next"),
		.round_count = 2,
		.key_count = 5,
		.bytes = 99}};

	slot_set_add(&step.slots, 0, 64);
	slot_set_add(&step.slots, KEY_SLOTS - 1, KEY_SLOTS - 1);
	return step;
}

static void
each_step_decodes_and_none_of_its_prefixes_does(void)
{
	struct buffer bytes[2] = {{0}};
	struct move_step decoded;
	struct error err;

	for (int kind = SLOTS_EXPORT; kind <= SLOTS_DROP; kind++) {
		const struct move_step step =
		    sample((enum command_slots_step)kind);
		struct command command = move_step_encode(&step, &bytes[0]);

		ASSERT_OK(command_check(&command, &err), &err);
		CU_ASSERT_TRUE_FATAL(move_step_decode(&command, &decoded));
		CU_ASSERT_TRUE(
		    slice_equal(move_step_encode(&decoded, &bytes[1]).value,
			command.value));
		while (command.value.size-- > 0)
			CU_ASSERT_FALSE(move_step_decode(&command, &decoded));
	}
	buffer_deinit(&bytes[0]);
	buffer_deinit(&bytes[1]);
}

static void
a_piece_with_an_unknown_feature_is_from_a_later_release(void)
{
	struct move_step step = sample(SLOTS_PIECE);
	struct buffer bytes = {0};
	struct command command;
	struct error err;

	step.features |= 1u << FEATURE_COUNT;
	command = move_step_encode(&step, &bytes);
	CU_ASSERT_EQUAL(command_check(&command, &err), STATUS_VERSION);
	buffer_deinit(&bytes);
}

static void
append_stored_entries(struct buffer *all)
{
	static const uint8_t deployment[DEPLOYMENT_ID_BYTES] = {1};
	struct slot_table *table = slot_table_create(deployment, 1, 7);
	const struct move_step step = sample(SLOTS_EXPORT);

	move_state_encode(&(struct move_state){.phase = MOVE_RELEASED,
			      .id = step.id,
			      .source = step.source,
			      .target = step.target,
			      .epoch = step.epoch,
			      .bytes_per_s = step.bytes_per_s,
			      .released_ms = step.released_ms,
			      .slots = step.slots},
	    all);
	move_closed_key(step.id.instance_id, all);
	move_closed_encode(&(struct move_closed){300, true}, all);
	slot_table_change(table, &step.slots, SLOTS_PURGING, 1);
	table->successor = 2;
	slot_table_encode(table, all);
	slot_table_close(table);
}

static void
the_bytes_are_those_of_the_golden_file(void)
{
	struct buffer encoded = {0};
	struct buffer bytes = {0};
	struct buffer all = {0};

	for (size_t i = 0; i < SUITE_COUNT(entries); i++)
		move_entry_encode(&entries[i], &encoded);
	for (int kind = SLOTS_EXPORT; kind <= SLOTS_DROP; kind++) {
		struct move_step step = sample((enum command_slots_step)kind);

		step.entries = buffer_slice(&encoded);
		buffer_append_byte(&all, (uint8_t)kind);
		buffer_append_slice(
		    &all, move_step_encode(&step, &bytes).value);
	}
	append_stored_entries(&all);
	golden_compare("move-steps", buffer_slice(&all));
	buffer_deinit(&encoded);
	buffer_deinit(&bytes);
	buffer_deinit(&all);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_step_decodes_and_none_of_its_prefixes_does),
	    SUITE_CASE(a_piece_with_an_unknown_feature_is_from_a_later_release),
	    SUITE_CASE(the_bytes_are_those_of_the_golden_file),
	};

	return suite_run("move_step", cases, SUITE_COUNT(cases), argc, argv);
}
