#include "common/base/arena.h"
#include "common/base/check.h"
#include "common/base/rng.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/bundle.h"
#include "common/engine/command/reply.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/apply/apply.h"
#include "tests/fuzz/seeds.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/values/random_command.h"
#include "tests/support/values/plain_opaque.h"
#include "tests/fuzz/batch_repair.h"

#define BATCH_BYTES_TAKEN 600 /* as fuzz_apply.c has it */
#define BATCHES 14
#define LIST_BYTES_TAKEN 600 /* as fuzz_elements.c has it */

static void
write_batch_kinds(void)
{
	struct bundle_builder tick = {0};
	struct batch_builder builder = {0};
	struct batch_origin origin = {{0}, 0, 0};

	seed_write("batch", batch_builder_finish(&builder, &origin, 77));
	batch_builder_reset(&builder);
	origin.writer[3] = 9;
	seed_write("batch", batch_builder_finish(&builder, &origin, 78));
	batch_builder_deinit(&builder);
	seed_write("bundle", bundle_builder_finish(&tick, 79));
	bundle_builder_deinit(&tick);
}

/* Adds random commands, some groups of one, some of several. */
static void
build(struct batch_builder *builder, struct rng *rng, struct arena *arena)
{
	const struct random_command_options options = {
	    6, 12, 5000, 60, 3, true, .has_order = true};
	size_t groups = 1 + rng_below(rng, 4);

	batch_builder_reset(builder);
	for (size_t i = 0; i < groups; i++) {
		size_t commands = rng_below(rng, 2) * rng_below(rng, 4) + 1;

		for (size_t k = 0; k < commands; k++) {
			struct command command =
			    random_command(rng, arena, &options);

			CHECK(batch_builder_add(builder, &command));
		}
		batch_builder_end_group(builder);
	}
}

/* Sends batches one after the other, and keeps all that comes of it. */
static void
write_series(uint64_t seed, struct buffer *series)
{
	struct bundle_builder bundle = {0};
	struct rng rng = rng_seeded(seed);
	struct apply_fixture fixture;
	struct arena arena = {0};
	struct buffer state = {0};

	apply_fixture_init(&fixture, 7);
	for (int i = 0; i < BATCHES; i++) {
		build(&fixture.builder, &rng, &arena);
		fixture.now_ms = 4000 + rng_below(&rng, 2000);
		apply_fixture_send(&fixture);
		seed_write("batch", buffer_slice(&fixture.batch_bytes));
		seed_write("reply", fixture.reply.bytes);
		seed_append_bytes(series, BATCH_BYTES_TAKEN,
		    buffer_slice(&fixture.batch_bytes));
		CHECK(bundle_builder_add(
		    &bundle, buffer_slice(&fixture.batch_bytes)));
	}
	seed_write("bundle", bundle_builder_finish(&bundle, 6000));
	bundle_builder_deinit(&bundle);
	apply_encode(fixture.apply, &state);
	seed_write("apply_state", buffer_slice(&state));
	buffer_deinit(&state);
	arena_deinit(&arena);
	apply_fixture_deinit(&fixture);
}

/* Transactions of two to four groups, each after one that is not joined. */
static void
write_transactions(void)
{
	const struct batch_origin origin = {.writer = {1}, .number = 1};
	const struct command put = {
	    .op = COMMAND_PUT, .key = slice_of_string("k")};
	struct batch_builder builder = {0};

	for (size_t count = 2; count <= 4; count++) {
		struct batch_mark begun = {0};

		for (size_t i = 0; i <= count; i++) {
			CHECK(batch_builder_add(&builder, &put));
			batch_builder_end_group(&builder);
			if (i == 0)
				begun = batch_builder_mark(&builder);
		}
		CHECK(batch_builder_join(&builder, &begun));
		seed_write(
		    "batch", batch_builder_finish(&builder, &origin, 80));
	}
	batch_builder_deinit(&builder);
}

/* Both ways to store an opaque value, and other commands on it. */
static void
write_opaque(void)
{
	static const uint8_t value[] = {PLAIN_OPAQUE, 'v'};
	const struct batch_origin origin = {.writer = {1}, .number = 1};
	const struct slice key = slice_of_string("k");
	const struct command commands[] = {
	    {.op = COMMAND_EXTENSION,
		.key = key,
		.value = slice_of(value, sizeof(value)),
		.delta = EXTENSION_PUT_ANY_TYPE},
	    {.op = COMMAND_EXTENSION,
		.flags = COMMAND_IF_PRESENT | COMMAND_EXPIRY_RELATIVE,
		.key = key,
		.value = slice_of(value, 1),
		.expiry_ms = 100,
		.delta = EXTENSION_PUT_SAME_TYPE},
	    {.op = COMMAND_COPY, .key = slice_of_string("c"), .value = key},
	    {.op = COMMAND_INCREMENT, .key = key}};
	struct batch_builder builder = {0};
	struct buffer input = {0};
	struct buffer series = {0};
	struct batch batch;
	struct error err;

	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
		CHECK(batch_builder_add(&builder, &commands[i]));
		batch_builder_end_group(&builder);
	}
	CHECK(batch_decode(batch_builder_finish(&builder, &origin, 80), &batch,
		  &err) == STATUS_OK);
	seed_write("batch", batch.bytes);
	/* batch_repair() adds the set of features. */
	buffer_append(&input, batch.bytes.data, BATCH_REPAIR_HEADER_BYTES);
	buffer_append_slice(&input, batch.commands);
	seed_append_bytes(&series, BATCH_BYTES_TAKEN, buffer_slice(&input));
	seed_write("apply", buffer_slice(&series));
	buffer_deinit(&series);
	buffer_deinit(&input);
	batch_builder_deinit(&builder);
}

/* Groups that failed or had no room. */
static void
write_failures(void)
{
	struct reply_builder builder;
	struct reply_command command = {.has_old = true};
	struct reply_command refused = {.reason = ELEMENTS_TOO_LARGE};
	struct buffer buffer = {0};

	command.old = slice_of("old", 3);
	reply_builder_start(&builder, &buffer, 3, 100, 8);
	reply_builder_begin_group(&builder, 1);
	reply_builder_fail_group(&builder, GROUP_NOT_INTEGER, 0, NULL);
	reply_builder_end_group(&builder);
	reply_builder_begin_group(&builder, 3);
	reply_builder_fail_group(&builder, GROUP_CONDITION_FAILED, 2, &command);
	reply_builder_end_group(&builder);
	reply_builder_begin_group(&builder, 2);
	reply_builder_fail_group(&builder, GROUP_TOO_LARGE, 1, NULL);
	reply_builder_end_group(&builder);
	reply_builder_begin_group(&builder, 1);
	reply_builder_fail_group(&builder, GROUP_OVERFLOW, 0, NULL);
	reply_builder_end_group(&builder);
	reply_builder_begin_group(&builder, 1);
	reply_builder_fail_group(&builder, GROUP_WRONG_TYPE, 0, &refused);
	reply_builder_end_group(&builder);
	reply_builder_begin_group(&builder, 2);
	reply_builder_fail_group(&builder, GROUP_REFUSED, 1, &refused);
	reply_builder_end_group(&builder);
	seed_write("reply", reply_builder_finish(&builder));
	buffer_deinit(&buffer);
}

/* Every operation, one after the other, on an absent key. */
static void
write_elements(enum value_type type)
{
	struct slice number = slice_of_string("17");
	struct buffer series = {0};

	seed_append_bytes(&series, LIST_BYTES_TAKEN, SLICE_EMPTY);
	for (int op = ELEMENTS_PUT; op <= ELEMENTS_REPLACE; op++) {
		struct buffer list = {0};

		if (op == ELEMENTS_POP) {
			elements_pop(&list, type, 1, 5);
		} else {
			elements_begin(&list, (enum elements_op)op, type);
			elements_add(&list, slice_of_string("first"), number);
		}
		if (op == ELEMENTS_PUT || op == ELEMENTS_REPLACE)
			elements_add(&list, slice_of_string("more"), number);
		seed_append_bytes(
		    &series, LIST_BYTES_TAKEN, buffer_slice(&list));
		buffer_deinit(&list);
	}
	seed_write("elements", buffer_slice(&series));
	buffer_deinit(&series);
}

/* A mutation that creates a list or a sorted set. */
static void
write_ordered(enum value_type type)
{
	struct buffer series = {0};
	struct buffer list = {0};
	uint8_t score[SCORE_BYTES];

	score_store(score, 1.5);
	elements_begin_value(&list, type, false);
	ordered_add(&list, type, slice_of_string("first"),
	    slice_of(score, sizeof(score)));
	CHECK(elements_check(buffer_slice(&list)));
	seed_append_bytes(&series, LIST_BYTES_TAKEN, SLICE_EMPTY);
	seed_append_bytes(&series, LIST_BYTES_TAKEN, buffer_slice(&list));
	seed_write("elements", buffer_slice(&series));
	buffer_deinit(&list);
	buffer_deinit(&series);
}

void
seeds_commands(void)
{
	write_elements(VALUE_HASH);
	write_elements(VALUE_SET);
	write_ordered(VALUE_LIST);
	write_ordered(VALUE_SORTED_SET);
	write_batch_kinds();
	write_failures();
	write_transactions();
	write_opaque();
	for (uint64_t seed = 1; seed <= 3; seed++) {
		struct buffer series = {0};

		write_series(seed, &series);
		seed_write("apply", buffer_slice(&series));
		buffer_deinit(&series);
	}
}
