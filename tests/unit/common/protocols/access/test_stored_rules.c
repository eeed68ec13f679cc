#include "common/protocols/access/stored_rules.h"
#include "tests/support/suite.h"

static void
replace(struct buffer *text, uint8_t from, uint8_t to)
{
	for (size_t i = text->start; i < text->end; i++)
		if (text->data[i] == from)
			text->data[i] = to;
}

/* In `wanted`, a blank stands for a zero byte. Frees `rules`. */
static void
check_rules(struct buffer *rules, const char *wanted)
{
	replace(rules, '\0', ' ');
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(rules), slice_of_string(wanted)));
	buffer_deinit(rules);
}

static void
check_encoded(const char *rules, const char *wanted)
{
	struct buffer stored = {0};

	stored_rules_encode(slice_of_string(rules), &stored);
	check_rules(&stored, wanted);
}

static void
check_decoded(const char *text, const char *wanted)
{
	struct buffer stored = {0};
	struct buffer rules = {0};

	buffer_printf(&stored, "%s", text);
	replace(&stored, ' ', '\0');
	CU_ASSERT_TRUE(stored_rules_decode(buffer_slice(&stored), &rules));
	check_rules(&rules, wanted);
	buffer_deinit(&stored);
}

static void
rules_are_stored_without_a_preamble(void)
{
	check_encoded("-@all +get +acl|cat", "-@all +get +acl|cat ");
	check_encoded("+@all -kv.status -@later", "+@all -kv.status -@later ");
}

static void
a_preamble_replaces_only_the_rules_on_commands(void)
{
	check_decoded(
	    "&+@all &-getdel resetchannels on &+get +@all -pfselftest ",
	    "+@all -getdel resetchannels on &+get ");
}

static void
a_lost_denial_denies_all_new_commands(void)
{
	check_decoded("on +@all -pfselftest +@read ",
	    "on +@all -pfselftest -kv.status +@read ");
}

static void
an_own_rule_on_pfselftest_denies_nothing_else(void)
{
	check_encoded("+@all -pfselftest", "+@all -PFSELFTEST ");
	check_decoded("+@all -PFSELFTEST ", "+@all -PFSELFTEST ");
	check_decoded("&+@all &-pfselftest resetchannels +@all -pfselftest ",
	    "+@all -pfselftest resetchannels ");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(rules_are_stored_without_a_preamble),
	    SUITE_CASE(a_preamble_replaces_only_the_rules_on_commands),
	    SUITE_CASE(a_lost_denial_denies_all_new_commands),
	    SUITE_CASE(an_own_rule_on_pfselftest_denies_nothing_else),
	};

	return suite_run("stored_rules", cases, SUITE_COUNT(cases), argc, argv);
}
