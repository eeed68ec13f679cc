/*
 * test_move_pieces - an administrator can send any bytes as a piece. The target
 * refuses it, or can apply later commands to its values: a failure there would
 * stop every replica, at every start.
 *
 * MOVE_DAMAGES is the number of altered pieces for each kind and size of value.
 */
#include <stdlib.h>

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/base/limits.h"
#include "common/log/log.h"
#include "common/engine/move/move_round.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "tests/support/move/move_world.h"
#include "tests/support/suite.h"

#define DAMAGES_DEFAULT 400
#define CHANGE_COUNT 12
#define KEY moving_keys[0]

/* The steps that move one value, in one piece. */
struct sample {
	enum sample_kind kind;
	struct saved_step import;
	struct saved_step piece;
	struct move_step step; /* of the piece */
	struct move_entry *entries;
	size_t count;
};

static void
sample_init(struct sample *sample, enum sample_kind kind, unsigned count)
{
	static struct world world;
	struct write_group group = {0};
	struct slice rest;

	*sample = (struct sample){.kind = kind};
	world_open(&world, 0, MOVE_PIECE_BYTES);
	write_fill(&group, kind, KEY, 0, count);
	world_write(&world, &group);
	CU_ASSERT_EQUAL(world_export(&world, 0), 0);
	world_run_until(&world, world.shards, SLOTS_IMPORT, &sample->import);
	world_run_until(&world, world.shards, SLOTS_PIECE, &sample->piece);
	world_close(&world);
	CU_ASSERT_FATAL(
	    move_step_decode(&sample->piece.command, &sample->step));
	for (rest = sample->step.entries; rest.size > 0; sample->count++) {
		sample->entries = mem_resize(sample->entries,
		    (sample->count + 1) * sizeof(*sample->entries));
		CU_ASSERT_FATAL(
		    move_entry_decode(&rest, &sample->entries[sample->count]));
	}
}

static void
sample_deinit(struct sample *sample)
{
	saved_step_deinit(&sample->import);
	saved_step_deinit(&sample->piece);
	mem_free(sample->entries);
}

static enum group_result
submit(struct apply_fixture *target, const struct command *command)
{
	struct reply_command reply;

	return apply_fixture_one(target, command, &reply);
}

static void
open_import(struct apply_fixture *target, const struct sample *sample)
{
	static const uint8_t deployment[DEPLOYMENT_ID_BYTES] = {1};
	struct slot_table *table = slot_table_create(deployment, 2, 1);
	struct buffer bytes = {0};

	apply_fixture_init(target, 1);
	slot_table_encode(table, &bytes);
	(void)submit(target,
	    &(struct command){.op = COMMAND_SLOTS,
		.database = SYSTEM_DATABASE,
		.key = slice_of_string(SLOTS_KEY),
		.value = buffer_slice(&bytes),
		.delta = SLOTS_ASSIGN});
	CU_ASSERT_EQUAL(submit(target, &sample->import.command), GROUP_APPLIED);
	slot_table_close(table);
	buffer_deinit(&bytes);
}

/*
 * Moves the sample with one entry replaced, to a new target. Returns false if
 * that refuses the piece.
 */
static bool
move(struct apply_fixture *target, const struct sample *sample, size_t index,
    const struct move_entry *entry)
{
	struct move_step step = sample->step;
	struct buffer entries = {0};
	struct buffer bytes = {0};
	struct command command;
	bool is_applied;

	open_import(target, sample);
	for (size_t i = 0; i < sample->count; i++)
		move_entry_encode(
		    i == index ? entry : &sample->entries[i], &entries);
	step.entries = buffer_slice(&entries);
	command = move_step_encode(&step, &bytes);
	is_applied = submit(target, &command) == GROUP_APPLIED;
	step.kind = SLOTS_ACQUIRE;
	command = move_step_encode(&step, &bytes);
	CU_ASSERT_EQUAL(submit(target, &command) == GROUP_APPLIED, is_applied);
	buffer_deinit(&entries);
	buffer_deinit(&bytes);
	return is_applied;
}

/* Like move(), and then changes the value. The fixture checks each reply. */
static bool
move_and_change(const struct sample *sample, size_t index,
    const struct move_entry *entry, struct rng *rng)
{
	struct apply_fixture target;
	bool is_applied = move(&target, sample, index, entry);

	for (int i = 0; is_applied && i < CHANGE_COUNT; i++) {
		struct write_group group = {0};

		write_change(&group, sample->kind, KEY, rng);
		for (size_t k = 0; k < group.count; k++)
			(void)submit(&target, &group.commands[k]);
		write_group_deinit(&group);
	}
	apply_fixture_deinit(&target);
	return is_applied;
}

static bool
move_damaged(const struct sample *sample, uint64_t seed)
{
	struct rng rng = rng_seeded(seed);
	size_t index = rng_below(&rng, 2) ? 0 : rng_below(&rng, sample->count);
	struct move_entry entry = sample->entries[index];
	size_t size = entry.value.size;
	uint8_t *bytes = mem_dup(entry.value.data, size);
	uint64_t choice = rng_below(&rng, 10);
	size_t at =
	    rng_below(&rng, rng_below(&rng, 2) && size > 32 ? 32 : size);
	bool is_applied;

	entry.value.data = bytes;
	if (choice == 0)
		entry.type =
		    (enum value_type)rng_below(&rng, VALUE_TYPE_MAX + 1);
	else if (choice == 1)
		entry.value.size = at;
	else if (choice < 7)
		bytes[at] = (uint8_t)rng_below(&rng, choice < 5 ? 256 : 8);
	else
		bytes[at] =
		    (uint8_t)(bytes[at] + (rng_below(&rng, 2) ? 1 : 255));
	is_applied = move_and_change(sample, index, &entry, &rng);
	mem_free(bytes);
	return is_applied;
}

static void
no_damaged_value_stops_the_target(void)
{
	static const unsigned sizes[] = {3, LARGE_ELEMENT_COUNT};
	const char *text = getenv("MOVE_DAMAGES");
	uint64_t count =
	    text != NULL ? strtoull(text, NULL, 10) : DAMAGES_DEFAULT;

	for (size_t i = 0; i < SUITE_COUNT(sizes); i++)
		for (int kind = KIND_CHUNKED; kind < KIND_COUNT; kind++) {
			uint64_t applied_count = 0;
			struct sample sample;

			sample_init(&sample, (enum sample_kind)kind, sizes[i]);
			for (uint64_t seed = 0; seed < count; seed++)
				applied_count += move_damaged(&sample, seed);
			CU_ASSERT_TRUE(
			    applied_count > 0 && applied_count < count);
			sample_deinit(&sample);
		}
}

static void
a_value_of_another_type_than_its_entry_is_refused(void)
{
	static const unsigned sizes[] = {3, LARGE_ELEMENT_COUNT};
	struct rng rng = rng_seeded(1);

	for (size_t i = 0; i < SUITE_COUNT(sizes); i++) {
		struct move_entry entry;
		struct sample sample;

		sample_init(&sample, KIND_SET, sizes[i]);
		entry = sample.entries[0];
		CU_ASSERT_TRUE(move_and_change(&sample, 0, &entry, &rng));
		entry.type = VALUE_SORTED_SET;
		CU_ASSERT_FALSE(move_and_change(&sample, 0, &entry, &rng));
		sample_deinit(&sample);
	}
}

/* The target's numbers would make the largest value too large to store. */
static void
metadata_without_room_to_grow_is_refused(void)
{
	uint8_t *bytes = mem_new(VALUE_BYTES_MAX);
	struct rng rng = rng_seeded(1);
	struct move_entry entry;
	struct sample sample;
	struct large large;

	sample_init(&sample, KIND_LIST, LARGE_ELEMENT_COUNT);
	entry = sample.entries[0];
	CU_ASSERT_FATAL(large_open(entry.value, &large));
	large_rebase(&large, large.version, 0, 0);
	(void)large_head(&large, bytes);
	entry.value = slice_of(bytes, VALUE_BYTES_MAX);
	CU_ASSERT_FALSE(move_and_change(&sample, 0, &entry, &rng));
	sample_deinit(&sample);
	mem_free(bytes);
}

static void
commands_refuse_a_detached_string_that_lacks_bytes(void)
{
	struct write_group group = {0};
	struct apply_fixture target;
	struct buffer sources = {0};
	struct move_entry chunk;
	struct command *command;
	struct sample sample;

	sample_init(&sample, KIND_DETACHED, 1);
	chunk = sample.entries[1];
	chunk.value.size--;
	CU_ASSERT_TRUE(move(&target, &sample, 1, &chunk));
	write_add(&group, COMMAND_DELETE, KEY)->flags = COMMAND_RETURN_OLD;
	write_add(&group, COMMAND_OVERWRITE, KEY)->value = slice_of_string("x");
	varint_sized_append(&sources, slice_of_string(KEY));
	command = write_add(&group, COMMAND_COMBINE, moving_keys[1]);
	command->value = buffer_slice(&sources);
	command->delta = COMBINE_NOT;
	for (size_t i = 0; i < group.count; i++)
		CU_ASSERT_EQUAL(
		    submit(&target, &group.commands[i]), GROUP_REFUSED);
	group.commands[0].flags = 0;
	CU_ASSERT_EQUAL(submit(&target, &group.commands[0]), GROUP_APPLIED);
	write_group_deinit(&group);
	buffer_deinit(&sources);
	apply_fixture_deinit(&target);
	sample_deinit(&sample);
}

static void
a_copy_refuses_a_damaged_opaque_value(void)
{
	const struct command copy = {.op = COMMAND_COPY,
	    .key = slice_of_string(moving_keys[1]),
	    .value = slice_of_string(KEY)};
	struct sample sample;

	sample_init(&sample, KIND_OPAQUE, 1);
	for (int damage = 0; damage < 3; damage++) {
		struct move_entry chunk = sample.entries[1];
		uint8_t *bytes = mem_dup(chunk.value.data, chunk.value.size);
		struct apply_fixture target;

		bytes[0] ^= damage == 1;
		chunk.value = slice_of(bytes, chunk.value.size - (damage == 2));
		CU_ASSERT_TRUE(move(&target, &sample, 1, &chunk));
		CU_ASSERT_EQUAL(submit(&target, &copy),
		    damage == 0 ? GROUP_APPLIED : GROUP_REFUSED);
		apply_fixture_deinit(&target);
		mem_free(bytes);
	}
	sample_deinit(&sample);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(no_damaged_value_stops_the_target),
	    SUITE_CASE(a_value_of_another_type_than_its_entry_is_refused),
	    SUITE_CASE(metadata_without_room_to_grow_is_refused),
	    SUITE_CASE(commands_refuse_a_detached_string_that_lacks_bytes),
	    SUITE_CASE(a_copy_refuses_a_damaged_opaque_value),
	};

	log_open("test", LOG_ERROR);
	return suite_run("move_pieces", cases, SUITE_COUNT(cases), argc, argv);
}
