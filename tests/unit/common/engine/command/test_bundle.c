#include <string.h>

#include "common/base/mem.h"
#include "common/base/rng.h"
#include "common/engine/command/bundle.h"
#include "tests/support/values/random_command.h"
#include "tests/support/suite.h"

#define STAMP_MS 0x0102030405ull

static struct slice
registration(struct batch_builder *builder, uint8_t writer)
{
	struct batch_origin origin = {{writer}, 0, 0};

	batch_builder_reset(builder);
	return batch_builder_finish(builder, &origin, 0);
}

static struct slice
put(struct batch_builder *builder, uint8_t writer, uint64_t number,
    size_t value_bytes)
{
	struct batch_origin origin = {{writer}, number, number - 1};
	uint8_t *value = mem_new(value_bytes);
	struct command command = {.op = COMMAND_PUT,
	    .key = slice_of("k", 1),
	    .value = slice_of(value, value_bytes)};

	batch_builder_reset(builder);
	CU_ASSERT_TRUE_FATAL(batch_builder_add(builder, &command));
	batch_builder_end_group(builder);
	mem_free(value);
	return batch_builder_finish(builder, &origin, 99);
}

/* A registration and a write. */
static struct slice
build_sample(struct bundle_builder *bundle)
{
	struct batch_builder batch = {0};

	CU_ASSERT_TRUE_FATAL(
	    bundle_builder_add(bundle, registration(&batch, 7)));
	CU_ASSERT_TRUE_FATAL(bundle_builder_add(bundle, put(&batch, 8, 1, 2)));
	batch_builder_deinit(&batch);
	return bundle_builder_finish(bundle, STAMP_MS);
}

static enum status
decode(struct slice bytes, struct bundle *bundle)
{
	struct error err;

	return bundle_decode(bytes, bundle, &err);
}

/* These bytes are in the logs of replicas: they never change. */
static void
the_sample_has_its_golden_bytes(void)
{
	/* clang-format off */
	static const uint8_t golden[] = {
	    0x01, 0x01, 0x05, 0x04, 0x03, 0x02, 0x01, 0x00,
	    /* the registration */
	    0x0f, 0x09, 0x05, 0x04, 0x03, 0x02, 0x01, 0x00,
	    0x07, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
	    /* the put */
	    0x16, 0x11, 0x05, 0x04, 0x03, 0x02, 0x01, 0x00,
	    0x08, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
	    0x01, 0x09, 0x01, 0x02, 0x6b, 0x00, 0x00,
	    /* to a multiple of eight */
	    0x00
	};
	/* clang-format on */
	struct bundle_builder builder = {0};
	struct slice bytes = build_sample(&builder);

	CU_ASSERT_TRUE(slice_equal(bytes, slice_of(golden, sizeof(golden))));
	bundle_builder_deinit(&builder);
}

static void
the_sample_comes_back(void)
{
	struct bundle_builder builder = {0};
	struct slice bytes = build_sample(&builder);
	struct bundle bundle = {0};
	struct bundle_origins origins;
	struct batch_origin origin;
	struct error err;

	ASSERT_OK(bundle_decode(bytes, &bundle, &err), &err);
	CU_ASSERT_EQUAL(bundle.stamp_ms, STAMP_MS);
	CU_ASSERT_EQUAL_FATAL(bundle.batch_count, 2);
	CU_ASSERT_EQUAL(bundle.batches[0].kind, BATCH_REGISTRATION);
	CU_ASSERT_EQUAL(bundle.batches[0].stamp_ms, STAMP_MS);
	CU_ASSERT_EQUAL(bundle.batches[1].kind, BATCH_WRITES);
	CU_ASSERT_EQUAL(bundle.batches[1].origin.writer[0], 8);

	ASSERT_OK(bundle_origins_decode(bytes, &origins, &err), &err);
	CU_ASSERT_EQUAL(origins.stamp_ms, STAMP_MS);
	for (size_t i = 0; i < 2; i++) {
		CU_ASSERT_TRUE_FATAL(bundle_origins_next(&origins, &origin));
		CU_ASSERT_EQUAL(
		    memcmp(&origin, &bundle.batches[i].origin, sizeof(origin)),
		    0);
	}
	CU_ASSERT_FALSE(bundle_origins_next(&origins, &origin));
	bundle_deinit(&bundle);
	bundle_builder_deinit(&builder);
}

static void
one_with_a_newer_batch_is_told_apart(void)
{
	const struct batch_origin origin = {.writer = {9}, .number = 1};
	struct command command = {.op = COMMAND_PUT, .key = slice_of("k", 1)};
	struct bundle_builder builder = {0};

	for (unsigned database = 0; database < 2; database++) {
		struct batch_builder batch = {0};
		struct bundle_origins origins;
		struct slice bytes;
		struct error err;

		command.database = (uint8_t)database;
		CU_ASSERT_TRUE_FATAL(batch_builder_add(&batch, &command));
		batch_builder_end_group(&batch);
		CU_ASSERT_TRUE_FATAL(bundle_builder_add(
		    &builder, batch_builder_finish(&batch, &origin, 0)));
		bytes = bundle_builder_finish(&builder, STAMP_MS);
		ASSERT_OK(bundle_origins_decode(bytes, &origins, &err), &err);
		CU_ASSERT_EQUAL(bundle_origins_features(origins),
		    database > 0 ? FEATURE_SPACES : 0);
		bundle_builder_reset(&builder);
		batch_builder_deinit(&batch);
	}
	bundle_builder_deinit(&builder);
}

static void
one_without_batches_is_a_tick(void)
{
	struct bundle_builder builder = {0};
	struct bundle_origins origins;
	struct bundle bundle = {0};
	struct batch_origin origin;
	struct error err;
	struct slice bytes = bundle_builder_finish(&builder, STAMP_MS_MAX);

	CU_ASSERT_EQUAL(bytes.size, BUNDLE_HEADER_BYTES);
	CU_ASSERT_EQUAL_FATAL(decode(bytes, &bundle), STATUS_OK);
	CU_ASSERT_EQUAL(bundle.stamp_ms, STAMP_MS_MAX);
	CU_ASSERT_EQUAL(bundle.batch_count, 0);
	ASSERT_OK(bundle_origins_decode(bytes, &origins, &err), &err);
	CU_ASSERT_FALSE(bundle_origins_next(&origins, &origin));
	bundle_deinit(&bundle);
	bundle_builder_deinit(&builder);
}

static void
every_size_is_padded_to_eight(void)
{
	struct bundle_builder builder = {0};
	struct batch_builder batch = {0};

	for (size_t size = 0; size < 300; size++) {
		struct bundle bundle = {0};
		struct slice bytes;
		size_t expected;

		bundle_builder_reset(&builder);
		CU_ASSERT_TRUE(
		    bundle_builder_add(&builder, put(&batch, 1, 5, size)));
		expected = bundle_builder_bytes(&builder);
		bytes = bundle_builder_finish(&builder, 5);
		CU_ASSERT_EQUAL(bytes.size, expected);
		CU_ASSERT_EQUAL(bytes.size % BUNDLE_UNIT_BYTES, 0);
		CU_ASSERT_EQUAL(decode(bytes, &bundle), STATUS_OK);
		CU_ASSERT_EQUAL(bundle.batch_count, 1);
		bundle_deinit(&bundle);
	}
	batch_builder_deinit(&batch);
	bundle_builder_deinit(&builder);
}

static void
every_truncation_is_refused(void)
{
	struct bundle_builder builder = {0};
	struct slice bytes = build_sample(&builder);

	for (size_t size = 0; size < bytes.size; size++) {
		/* An own allocation, so that reading past the end is seen. */
		uint8_t *copy = mem_dup(bytes.data, size);
		struct bundle bundle = {0};

		CU_ASSERT_EQUAL(
		    decode(slice_of(copy, size), &bundle), STATUS_INVALID);
		bundle_deinit(&bundle);
		mem_free(copy);
	}
	bundle_builder_deinit(&builder);
}

static void
flipped_bytes_are_refused_or_make_another_whole_bundle(void)
{
	struct bundle_builder builder = {0};
	struct slice bytes = build_sample(&builder);
	uint8_t *copy = mem_dup(bytes.data, bytes.size);
	size_t refused = 0;

	for (size_t at = 0; at < bytes.size; at++) {
		for (unsigned mask = 1; mask < 256; mask++) {
			struct bundle_origins origins;
			struct bundle bundle = {0};
			struct batch_origin origin;
			struct error err;
			struct slice changed = slice_of(copy, bytes.size);

			copy[at] ^= (uint8_t)mask;
			if (decode(changed, &bundle) == STATUS_OK) {
				ASSERT_OK(bundle_origins_decode(
					      changed, &origins, &err),
				    &err);
				while (bundle_origins_next(&origins, &origin))
					bundle.batch_count--;
				CU_ASSERT_EQUAL(bundle.batch_count, 0);
			} else {
				refused++;
			}
			bundle_deinit(&bundle);
			copy[at] ^= (uint8_t)mask;
		}
	}
	/* Ids, the key and the value may be others: 19 bytes, or 4845. */
	CU_ASSERT_TRUE(refused > 255 * (bytes.size - 22));
	mem_free(copy);
	bundle_builder_deinit(&builder);
}

static void
a_tick_or_another_stamp_inside_is_refused(void)
{
	/* clang-format off */
	static const uint8_t tick[] = {
	    0x01, 0x00, 0x05, 0x00, 0x00, 0x00, 0x00, 0x00,
	    0x07, 0x01, 0x05, 0x00, 0x00, 0x00, 0x00, 0x00
	};
	/* clang-format on */
	struct bundle_builder builder = {0};
	struct slice bytes = build_sample(&builder);
	uint8_t *copy = mem_dup(bytes.data, bytes.size);
	struct bundle bundle = {0};

	CU_ASSERT_EQUAL(
	    decode(slice_of(tick, sizeof(tick)), &bundle), STATUS_INVALID);
	batch_set_stamp(copy + BUNDLE_HEADER_BYTES + 1, STAMP_MS + 1);
	CU_ASSERT_EQUAL(
	    decode(slice_of(copy, bytes.size), &bundle), STATUS_INVALID);
	batch_set_stamp(copy + BUNDLE_HEADER_BYTES + 1, STAMP_MS);
	CU_ASSERT_EQUAL(decode(slice_of(copy, bytes.size), &bundle), STATUS_OK);
	copy[0] = 2;
	CU_ASSERT_EQUAL(
	    decode(slice_of(copy, bytes.size), &bundle), STATUS_VERSION);
	mem_free(copy);
	bundle_builder_deinit(&builder);
	bundle_deinit(&bundle);
}

static void
it_is_full_by_number_and_by_size(void)
{
	struct bundle_builder builder = {0};
	struct batch_builder batch = {0};
	struct slice bytes = registration(&batch, 3);
	struct bundle bundle = {0};

	for (unsigned i = 0; i < BUNDLE_BATCHES_MAX; i++)
		CU_ASSERT_TRUE_FATAL(bundle_builder_add(&builder, bytes));
	CU_ASSERT_FALSE(bundle_builder_add(&builder, bytes));
	CU_ASSERT_EQUAL(
	    decode(bundle_builder_finish(&builder, 1), &bundle), STATUS_OK);
	CU_ASSERT_EQUAL(bundle.batch_count, BUNDLE_BATCHES_MAX);
	bundle_builder_reset(&builder);
	bytes = put(&batch, 1, 1, VALUE_BYTES_MAX);
	for (unsigned i = 0; i < 3; i++)
		CU_ASSERT_TRUE(bundle_builder_add(&builder, bytes));
	CU_ASSERT_FALSE(bundle_builder_add(&builder, bytes));
	CU_ASSERT_EQUAL(
	    decode(bundle_builder_finish(&builder, 1), &bundle), STATUS_OK);
	CU_ASSERT_EQUAL(bundle.batch_count, 3);
	batch_builder_deinit(&batch);
	bundle_builder_deinit(&builder);
	bundle_deinit(&bundle);
}

static void
the_largest_batch_fits_alone(void)
{
	struct batch_origin origin = {{9}, UINT64_MAX, UINT64_MAX - 1};
	struct bundle_builder builder = {0};
	struct batch_builder batch = {0};
	uint8_t *value = mem_new(VALUE_BYTES_MAX);
	struct command command = {.op = COMMAND_PUT, .key = slice_of("k", 1)};
	struct bundle bundle = {0};
	struct slice bytes;

	for (unsigned i = 0; i < 4; i++) {
		size_t left = BATCH_BYTES_MAX - BATCH_HEADER_BYTES_MAX -
		    batch_builder_commands_bytes(&batch);

		command.value = slice_of(value, VALUE_BYTES_MAX);
		if (command_size(&command) > left)
			command.value.size -= command_size(&command) - left;
		CU_ASSERT_TRUE_FATAL(batch_builder_add(&batch, &command));
		batch_builder_end_group(&batch);
	}
	bytes = batch_builder_finish(&batch, &origin, 0);
	CU_ASSERT_EQUAL(bytes.size, BATCH_BYTES_MAX);
	CU_ASSERT_TRUE_FATAL(bundle_builder_add(&builder, bytes));
	bytes = bundle_builder_finish(&builder, 4);
	CU_ASSERT_EQUAL(bytes.size, BUNDLE_BYTES_MAX);
	CU_ASSERT_EQUAL(decode(bytes, &bundle), STATUS_OK);
	mem_free(value);
	batch_builder_deinit(&batch);
	bundle_builder_deinit(&builder);
	bundle_deinit(&bundle);
}

static void
random_batches_come_back(void)
{
	static const struct random_command_options options = {
	    .key_count = 50,
	    .value_bytes_max = 300,
	    .now_ms = 1700000000000,
	    .sequence_max = 1000000,
	    .has_types = true,
	    .has_order = true,
	};
	struct rng rng = rng_seeded(suite_seed());
	struct bundle_builder builder = {0};
	struct batch_builder batch = {0};

	for (int round = 0; round < 300; round++) {
		size_t count = (size_t)rng_below(&rng, 30);
		struct arena arena = {0};
		struct bundle bundle = {0};

		bundle_builder_reset(&builder);
		for (size_t i = 0; i < count; i++) {
			struct batch_origin origin = {{5}, i + 1, i};
			struct command command =
			    random_command(&rng, &arena, &options);

			batch_builder_reset(&batch);
			CU_ASSERT_TRUE_FATAL(
			    batch_builder_add(&batch, &command));
			batch_builder_end_group(&batch);
			CU_ASSERT_TRUE_FATAL(bundle_builder_add(&builder,
			    batch_builder_finish(&batch, &origin, i)));
		}
		CU_ASSERT_EQUAL_FATAL(decode(bundle_builder_finish(&builder,
						 rng_below(&rng, STAMP_MS_MAX)),
					  &bundle),
		    STATUS_OK);
		CU_ASSERT_EQUAL_FATAL(bundle.batch_count, count);
		arena_deinit(&arena);
		bundle_deinit(&bundle);
	}
	batch_builder_deinit(&batch);
	bundle_builder_deinit(&builder);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_sample_has_its_golden_bytes),
	    SUITE_CASE(the_sample_comes_back),
	    SUITE_CASE(one_with_a_newer_batch_is_told_apart),
	    SUITE_CASE(one_without_batches_is_a_tick),
	    SUITE_CASE(every_size_is_padded_to_eight),
	    SUITE_CASE(every_truncation_is_refused),
	    SUITE_CASE(flipped_bytes_are_refused_or_make_another_whole_bundle),
	    SUITE_CASE(a_tick_or_another_stamp_inside_is_refused),
	    SUITE_CASE(it_is_full_by_number_and_by_size),
	    SUITE_CASE(the_largest_batch_fits_alone),
	    SUITE_CASE(random_batches_come_back),
	};

	return suite_run("bundle", cases, SUITE_COUNT(cases), argc, argv);
}
