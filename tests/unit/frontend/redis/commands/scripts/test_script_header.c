/* test_script_header - the first line of a script. */
#include "frontend/redis/commands/scripts/script_header.h"

#include "tests/support/suite.h"

static void
expect(const char *text, enum status status, unsigned flags)
{
	unsigned said = 0;
	struct error err;

	CU_ASSERT_EQUAL(
	    script_header_check(slice_of_string(text), &said, &err), status);
	CU_ASSERT_EQUAL(said, flags);
}

static void
a_script_needs_none(void)
{
	expect("", STATUS_OK, SCRIPT_FLAG_ALLOW_CROSS_SLOT);
	expect("return 1", STATUS_OK, SCRIPT_FLAG_ALLOW_CROSS_SLOT);
	expect("#!lua\nreturn 1", STATUS_OK, 0);
}

static void
flags_say_what_it_does(void)
{
	expect("#!lua flags=no-writes\n", STATUS_OK, SCRIPT_FLAG_NO_WRITES);
	expect("#!lua  flags=no-cluster,no-writes\n", STATUS_OK,
	    SCRIPT_FLAG_NO_CLUSTER | SCRIPT_FLAG_NO_WRITES);
	expect("#!lua flags=allow-cross-slot-keys\n", STATUS_OK,
	    SCRIPT_FLAG_ALLOW_CROSS_SLOT);
}

static void
what_is_not_known_is_refused(void)
{
	expect("#!lua", STATUS_INVALID, 0);
	expect("#!js\n", STATUS_INVALID, 0);
	expect("#!lua name=x\n", STATUS_INVALID, 0);
	expect("#!lua flags=x\n", STATUS_INVALID, 0);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_script_needs_none),
	    SUITE_CASE(flags_say_what_it_does),
	    SUITE_CASE(what_is_not_known_is_refused),
	};

	return suite_run(
	    "script_header", cases, SUITE_COUNT(cases), argc, argv);
}
