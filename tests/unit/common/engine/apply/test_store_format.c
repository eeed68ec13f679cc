#include <string.h>

#include "common/codec/integer.h"
#include "common/engine/command/features.h"
#include "common/engine/apply/store_format.h"
#include "tests/support/suite.h"

static const struct store_format formats[] = {
    {.features = 0},
    {.features = 1, .spaces = {9, 1}},
    {.features = 3, .spaces = {9, 2}, .seed = {5, 6}},
};

static void
each_comes_back_and_names_its_version(void)
{
	for (size_t i = 0; i < SUITE_COUNT(formats); i++) {
		struct buffer bytes = {0};
		struct store_format out;
		struct slice rest;
		struct error err;
		uint64_t clock_ms;

		store_format_encode(&formats[i], 77, &bytes);
		CU_ASSERT_EQUAL(buffer_slice(&bytes).data[0], i + 1);
		CU_ASSERT_EQUAL(buffer_size(&bytes), 16 + 8 * i);
		buffer_append_byte(&bytes, 1);
		rest = buffer_slice(&bytes);
		ASSERT_OK(
		    store_format_take(&rest, &out, &clock_ms, &err), &err);
		CU_ASSERT_EQUAL(rest.size, 1);
		CU_ASSERT_EQUAL(clock_ms, 77);
		CU_ASSERT_EQUAL(features_version(out.features), i + 1);
		CU_ASSERT_EQUAL(
		    out.spaces.mark_bytes, formats[i].spaces.mark_bytes);
		CU_ASSERT_EQUAL(out.features, formats[i].features);
		CU_ASSERT_EQUAL(
		    memcmp(out.seed, formats[i].seed, sizeof(out.seed)), 0);
		buffer_deinit(&bytes);
	}
}

static enum status
take(struct buffer *bytes)
{
	struct slice rest = buffer_slice(bytes);
	struct store_format out;
	struct error err;
	uint64_t clock_ms;

	return store_format_take(&rest, &out, &clock_ms, &err);
}

/* Another release's format is not corruption. */
static void
later_rules_are_told_from_damage(void)
{
	struct buffer bytes = {0};

	store_format_encode(&formats[2], 77, &bytes);
	bytes.data[1] = 2;
	CU_ASSERT_EQUAL(take(&bytes), STATUS_CORRUPT);
	bytes.data[1] = 0;
	CU_ASSERT_EQUAL(take(&bytes), STATUS_CORRUPT);
	bytes.data[1] = 4;
	bytes.data[0] = 7;
	CU_ASSERT_EQUAL(take(&bytes), STATUS_VERSION);
	bytes.data[1] = 1;
	bytes.data[0] = 2;
	CU_ASSERT_EQUAL(take(&bytes), STATUS_CORRUPT);
	bytes.data[0] = 3;
	memset(bytes.data + 24, 0, 8);
	CU_ASSERT_EQUAL(take(&bytes), STATUS_CORRUPT);
	bytes.data[24] = 1;
	CU_ASSERT_EQUAL(take(&bytes), STATUS_OK);
	for (bytes.end = 31; bytes.end > 0; bytes.end--)
		CU_ASSERT_EQUAL(take(&bytes), STATUS_CORRUPT);
	buffer_deinit(&bytes);
}

static void
rules_are_learnt_from_the_last_key(void)
{
	uint8_t bytes[STORE_FORMAT_VALUE_BYTES];
	struct store_format format = {0};
	struct slice value;

	CU_ASSERT_EQUAL(store_format_value(&formats[1], bytes).size, 0);
	value = store_format_value(&formats[2], bytes);
	store_format_learn(&format, SLICE_EMPTY);
	store_format_learn(&format, slice_of(value.data, value.size - 1));
	CU_ASSERT_EQUAL(format.features, 0);
	store_format_learn(&format, value);
	CU_ASSERT_EQUAL(format.features, FEATURE_SPACES | FEATURE_HASHES);
	CU_ASSERT_EQUAL(format.seed[1], 6);
}

/* The refusal must survive a repair that rebuilds the manifest. */
static void
a_store_with_an_unknown_feature_is_refused(void)
{
	for (size_t i = 1; i < SUITE_COUNT(formats); i++) {
		struct store_format later = formats[i];
		struct store_format repaired = {.spaces = later.spaces};
		uint8_t value[STORE_FORMAT_VALUE_BYTES];
		struct buffer bytes = {0};
		struct slice rest;
		struct error err;
		uint64_t clock_ms;

		later.features |= 1u << 30;
		store_format_learn(
		    &repaired, store_format_value(&later, value));
		CU_ASSERT_EQUAL(repaired.features, later.features);
		CU_ASSERT_EQUAL(repaired.seed[1], later.seed[1]);
		store_format_encode(&repaired, 77, &bytes);
		CU_ASSERT_EQUAL(bytes.data[0], 6);
		CU_ASSERT_EQUAL(u32_load(bytes.data + 4), later.features);
		rest = buffer_slice(&bytes);
		CU_ASSERT_EQUAL(
		    store_format_take(&rest, &repaired, &clock_ms, &err),
		    STATUS_VERSION);
		CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "format feature 30 "));
		/* The remaining features have a version number. */
		bytes.data[7] = 0;
		CU_ASSERT_EQUAL(take(&bytes), STATUS_CORRUPT);
		buffer_deinit(&bytes);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_comes_back_and_names_its_version),
	    SUITE_CASE(later_rules_are_told_from_damage),
	    SUITE_CASE(rules_are_learnt_from_the_last_key),
	    SUITE_CASE(a_store_with_an_unknown_feature_is_refused),
	};

	return suite_run("store_format", cases, SUITE_COUNT(cases), argc, argv);
}
