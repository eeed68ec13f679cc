#include "common/codec/placeholder.h"
#include "tests/support/suite.h"

static enum status
check(const char *password)
{
	struct error err;

	return placeholder_check_password(slice_of_string(password), &err);
}

static void
unexpanded_variables_are_refused(void)
{
	static const char *const texts[] = {"${NAME}", " ${db.password}\r\n",
	    "${NAME:-secret}", "$(NAME)", "{{ .Values.password }}",
	    "${{ secrets.KV }}", "$REDIS_PASSWORD", "$PASSWORD"};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		CU_ASSERT_EQUAL(check(texts[i]), STATUS_INVALID);
}

static void
passwords_with_such_characters_pass(void)
{
	static const char *const texts[] = {"", "$", "${", "{{", "a${B}",
	    "${B}c", "$ECRET1", "$ecret_word", "pa$$word", "{x}", "MY_PASS"};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		CU_ASSERT_EQUAL(check(texts[i]), STATUS_OK);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(unexpanded_variables_are_refused),
	    SUITE_CASE(passwords_with_such_characters_pass),
	};

	return suite_run("placeholder", cases, SUITE_COUNT(cases), argc, argv);
}
