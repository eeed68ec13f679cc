#include "common/codec/encoding.h"

#include <string.h>

#include "tests/support/suite.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)

static void
expect_text(struct slice bytes, const char *expected)
{
	struct buffer out = {0};
	struct error err;

	ASSERT_OK(encoding_decode(bytes, &out, &err), &err);
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(&out), slice_of_string(expected)));
	buffer_deinit(&out);
}

static void
expect_refusal(struct slice bytes, const char *reason)
{
	struct buffer out = {0};
	struct error err;

	CU_ASSERT_EQUAL_FATAL(
	    encoding_decode(bytes, &out, &err), STATUS_INVALID);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, reason));
	CU_ASSERT_EQUAL(buffer_size(&out), 0);
	buffer_deinit(&out);
}

static void
a_mark_selects_the_encoding(void)
{
	static const char text[] = "z\u00e9\u20ac\U0001f600";

	expect_text(BYTES("\ufeffz\u00e9\u20ac\U0001f600"), text);
	expect_text(BYTES("\xfe\xff\0z\0\xe9\x20\xac\xd8\x3d\xde\x00"), text);
	expect_text(BYTES("\xff\xfez\0\xe9\0\xac\x20\x3d\xd8\x00\xde"), text);
	expect_text(BYTES("\xff\xfe\xac\x20"), "\u20ac");
	expect_text(BYTES("\xff\xfez\0\n"), "z");
	expect_text(BYTES("\xff\xfe"), "");
}

static void
bytes_without_a_mark_are_unchanged(void)
{
	expect_text(BYTES("M\xfcller"), "M\xfcller");
	expect_text(BYTES("\xff"), "\xff");
	expect_text(SLICE_EMPTY, "");
}

static void
utf16_without_a_mark_is_refused(void)
{
	expect_refusal(BYTES("y\0z\0"), "without a byte-order mark");
	expect_refusal(BYTES("\0y\0z"), "without a byte-order mark");
}

static void
unpaired_surrogates_and_utf32_are_refused(void)
{
	expect_refusal(BYTES("\xfe\xff\0z\xd8\x3d"), "valid UTF-16");
	expect_refusal(BYTES("\xfe\xff\xd8\x3d\0z"), "valid UTF-16");
	expect_refusal(BYTES("\xfe\xff\0z\xde\x00"), "valid UTF-16");
	expect_refusal(BYTES("\xff\xfe\0\0z\0\0\0"), "valid UTF-16");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_mark_selects_the_encoding),
	    SUITE_CASE(bytes_without_a_mark_are_unchanged),
	    SUITE_CASE(utf16_without_a_mark_is_refused),
	    SUITE_CASE(unpaired_surrogates_and_utf32_are_refused),
	};

	return suite_run("encoding", cases, SUITE_COUNT(cases), argc, argv);
}
