#include <string.h>

#include "common/base/buffer.h"
#include "kvctl/backup/s3/age/age_key.h"
#include "tests/support/suite.h"

/* The example of the specification, whose 32 bytes are all 0x42. */
#define SECRET_DIGITS \
	"GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX"
#define SECRET AGE_SECRET_PREFIX "1" SECRET_DIGITS
#define PUBLIC "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj"

static void
assert_keys(struct slice file, size_t count)
{
	char text[AGE_RECIPIENT_TEXT_BYTES];
	struct age_identities identities;
	struct error err;

	ASSERT_OK(age_key_parse_file(file, &identities, &err), &err);
	CU_ASSERT_EQUAL_FATAL(identities.count, count);
	age_key_format_recipient(identities.keys[count - 1].recipient, text);
	CU_ASSERT_STRING_EQUAL(text, PUBLIC);
}

static void
a_file_is_read_however_it_was_saved(void)
{
	static const char windows[] = "# created\r\n" SECRET "\r\n";
	struct buffer wide = {0};

	assert_keys(slice_of_string(SECRET), 1);
	assert_keys(slice_of_string(windows), 1);
	assert_keys(slice_of_string("\xef\xbb\xbf# a\n\n " SECRET
				    " \n\xef\xbb\xbf# b\n" SECRET "\n\n"),
	    2);
	buffer_append(&wide, "\xff\xfe", 2);
	for (const char *at = windows; *at != '\0'; at++)
		buffer_append(&wide, (char[]){*at, 0}, 2);
	assert_keys(buffer_slice(&wide), 1);
	buffer_deinit(&wide);
}

static void
assert_refused(struct slice file, const char *cause)
{
	struct age_identities identities;
	struct error err;

	CU_ASSERT_EQUAL_FATAL(
	    age_key_parse_file(file, &identities, &err), STATUS_INVALID);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, cause));
	CU_ASSERT_PTR_NULL(strstr(err.text, "GFPY"));
}

static void
a_wrong_file_is_refused_with_its_cause(void)
{
	static const char *const cases[][2] = {
	    {"", "no key"},
	    {"# " SECRET "\n", "no key"},
	    {"# a\n" PUBLIC, "line 2 is a public key"},
	    {SECRET "Q", "mistyped"},
	    {SECRET "\n" SECRET_DIGITS, "line 2 is not a key"},
	    {"AGE-SECRET-KEY-PQ-1" SECRET_DIGITS, "post-quantum"},
	    {"age-encryption.org/v1\n", "decrypt it"},
	};
	struct buffer many = {0};

	for (size_t i = 0; i < SUITE_COUNT(cases); i++)
		assert_refused(slice_of_string(cases[i][0]), cases[i][1]);
	for (size_t i = 0; i <= AGE_KEYS_MAX; i++)
		buffer_printf(&many, SECRET "\n");
	assert_refused(buffer_slice(&many), "more than 32");
	buffer_deinit(&many);
}

static void
each_mistyped_digit_is_noticed(void)
{
	for (size_t i = strlen(AGE_SECRET_PREFIX "1"); i < strlen(SECRET);
	     i++) {
		char text[] = SECRET;

		text[i] = 'L';
		assert_refused(slice_of_string(text), "mistyped");
	}
}

static void
recipients_are_checked_and_counted_once(void)
{
	static const uint8_t low_order[AGE_KEY_BYTES] = {1};
	char text[AGE_RECIPIENT_TEXT_BYTES];
	struct age_recipients recipients = {0};
	struct error err;

	ASSERT_OK(age_key_add_recipients(
		      slice_of_string(" " PUBLIC ", " PUBLIC "\r\n"),
		      &recipients, &err),
	    &err);
	CU_ASSERT_EQUAL(recipients.count, 1);
	CU_ASSERT_EQUAL_FATAL(
	    age_key_add_recipients(
		slice_of_string(PUBLIC "," SECRET), &recipients, &err),
	    STATUS_INVALID);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "entry 2 is a secret key"));
	CU_ASSERT_PTR_NULL(strstr(err.text, "GFPY"));
	age_key_format_recipient(low_order, text);
	CU_ASSERT_EQUAL(
	    age_key_add_recipients(slice_of_string(text), &recipients, &err),
	    STATUS_INVALID);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_file_is_read_however_it_was_saved),
	    SUITE_CASE(a_wrong_file_is_refused_with_its_cause),
	    SUITE_CASE(each_mistyped_digit_is_noticed),
	    SUITE_CASE(recipients_are_checked_and_counted_once),
	};

	return suite_run("age_key", cases, SUITE_COUNT(cases), argc, argv);
}
