#include <string.h>

#include "common/engine/command/batch.h"
#include "common/engine/command/features.h"
#include "common/engine/command/format_floor.h"
#include "common/engine/types/elements.h"
#include "tests/support/suite.h"

static const struct batch_origin origin = {.writer = {1}, .number = 1};

static void
add_group(struct batch_builder *builder, const struct command *command)
{
	CU_ASSERT_TRUE_FATAL(batch_builder_add(builder, command));
	batch_builder_end_group(builder);
}

static void
only_the_released_sets_have_a_version_number(void)
{
	static const uint32_t released[] = {0, 1, 3, 7, 15};

	for (uint32_t features = 0; features < 256; features++) {
		unsigned version = FEATURE_SET_VERSION;

		for (unsigned i = 0; i < SUITE_COUNT(released); i++)
			if (released[i] == features)
				version = i + 1;
		CU_ASSERT_EQUAL(features_version(features), version);
		if (version != FEATURE_SET_VERSION)
			CU_ASSERT_EQUAL(features_of_version(version), features);
	}
	CU_ASSERT_EQUAL(features_version(UINT32_MAX), FEATURE_SET_VERSION);
}

/* Otherwise a rollback to 0.3.0 would fail. */
static void
released_features_keep_their_batch_versions(void)
{
	struct command command = {
	    .op = COMMAND_ELEMENTS, .key = slice_of_string("k")};
	struct batch_builder builder = {0};
	struct buffer mutation = {0};
	struct batch batch;
	struct error err;

	elements_begin(&mutation, ELEMENTS_READ, VALUE_HASH);
	command.value = buffer_slice(&mutation);
	for (unsigned rules = 1; rules <= ELEMENTS_RULES_MAX; rules++) {
		struct slice bytes;

		command.delta = rules;
		add_group(&builder, &command);
		bytes = batch_builder_finish(&builder, &origin, 0);
		CU_ASSERT_EQUAL(bytes.data[0] & 7u, 2 + rules);
		ASSERT_OK(batch_decode(bytes, &batch, &err), &err);
		CU_ASSERT_EQUAL(features_rules(batch.features), rules);
		CU_ASSERT_EQUAL(batch_features(bytes), batch.features);
	}
	buffer_deinit(&mutation);
	batch_builder_deinit(&builder);
}

static void
a_batch_with_an_unknown_feature_is_refused(void)
{
	static const char golden[] = "\x16\0\0\0\0\0\0"
				     "\1\0\0\0\0\0\0\0\1"
				     "\1\0\0\x20"
				     "\x2a\2\1k";
	const struct command command = {
	    .op = COMMAND_DELETE, .database = 2, .key = slice_of_string("k")};
	struct batch_builder builder = {0};
	uint8_t copy[sizeof(golden) - 1];
	struct batch batch;
	struct error err;

	add_group(&builder, &command);
	builder.end.features |= 1u << 29;
	memcpy(copy, golden, sizeof(copy));
	CU_ASSERT_TRUE(slice_equal(batch_builder_finish(&builder, &origin, 0),
	    slice_of(copy, sizeof(copy))));
	CU_ASSERT_EQUAL(
	    batch_decode(slice_of(copy, sizeof(copy)), &batch, &err),
	    STATUS_VERSION);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "format feature 29 "));
	CU_ASSERT_EQUAL(
	    batch_decode(slice_of(copy, 19), &batch, &err), STATUS_INVALID);

	/* A member of 0.3.0 supports this set, but not its long form. */
	copy[19] = 0;
	CU_ASSERT_EQUAL(
	    batch_decode(slice_of(copy, sizeof(copy)), &batch, &err),
	    STATUS_INVALID);
	batch_builder_deinit(&builder);
}

static void
a_set_is_described_by_its_last_feature(void)
{
	CU_ASSERT_STRING_EQUAL(
	    features_describe(FEATURE_SPACES | FEATURE_HASHES),
	    "hashes and sets");
	CU_ASSERT_STRING_EQUAL(features_describe(FEATURES_NUMBERED),
	    "lists, sorted sets and streams");
}

static uint32_t
features_of_put(const char *key, const char *value)
{
	return command_features(&(struct command){.op = COMMAND_PUT,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(key),
	    .value = slice_of_string(value)});
}

static void
only_a_definition_of_version_2_needs_search_v2(void)
{
	const uint32_t search = FEATURE_SPACES | FEATURE_SEARCH;

	CU_ASSERT_EQUAL(
	    features_of_put("index/\1ishop", "\2"), search | FEATURE_SEARCH_V2);
	CU_ASSERT_EQUAL(features_of_put("index/\1ishop", "\1\2"), search);
	CU_ASSERT_EQUAL(features_of_put("index/iashop", "\2"), search);
	CU_ASSERT_EQUAL(features_of_put("index/\1ishop", ""), search);
	CU_ASSERT_EQUAL(features_of_put("index/i", "\2"), search);
}

static void
the_previous_release_lacks_only_the_newest_rules(void)
{
	const struct command older = command_enable_apply_v4();
	const struct command newest = command_enable_apply_v5();

	CU_ASSERT_EQUAL(command_features(&older), 0x4901);
	CU_ASSERT_EQUAL(command_features(&newest), 0x14901);
	CU_ASSERT_EQUAL(FEATURES_KNOWN & ~FEATURES_PREVIOUS, FEATURE_APPLY_V5);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(only_the_released_sets_have_a_version_number),
	    SUITE_CASE(released_features_keep_their_batch_versions),
	    SUITE_CASE(a_batch_with_an_unknown_feature_is_refused),
	    SUITE_CASE(a_set_is_described_by_its_last_feature),
	    SUITE_CASE(only_a_definition_of_version_2_needs_search_v2),
	    SUITE_CASE(the_previous_release_lacks_only_the_newest_rules),
	};

	return suite_run("features", cases, SUITE_COUNT(cases), argc, argv);
}
