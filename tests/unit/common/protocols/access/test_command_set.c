#include "common/protocols/access/command_set.h"
#include "tests/support/suite.h"

static bool
has(const struct command_set *set, const char *name)
{
	int number = command_set_find(slice_of_string(name));

	CU_ASSERT_TRUE_FATAL(number >= 0);
	return command_set_has(set, (unsigned)number);
}

static bool
change(struct command_set *set, const char *name, bool adds)
{
	return command_set_change(set, slice_of_string(name), adds);
}

static void
commands_are_allowed_one_by_one_and_by_category(void)
{
	struct command_set set = {0};

	CU_ASSERT_FALSE(has(&set, "get"));
	CU_ASSERT_TRUE(change(&set, "get", true));
	CU_ASSERT_TRUE(has(&set, "get"));
	CU_ASSERT_FALSE(has(&set, "mget"));
	CU_ASSERT_TRUE(change(&set, "@read", true));
	CU_ASSERT_TRUE(has(&set, "mget"));
	CU_ASSERT_FALSE(has(&set, "set"));
	CU_ASSERT_TRUE(change(&set, "@all", true));
	CU_ASSERT_TRUE(change(&set, "@write", false));
	CU_ASSERT_TRUE(has(&set, "ping"));
	CU_ASSERT_FALSE(has(&set, "set"));
	CU_ASSERT_FALSE(has(&set, "flushall"));
}

static void
with_a_command_go_its_subcommands(void)
{
	struct command_set set = {0};

	CU_ASSERT_TRUE(change(&set, "acl", true));
	CU_ASSERT_TRUE(has(&set, "acl|setuser"));
	CU_ASSERT_TRUE(change(&set, "acl|setuser", false));
	CU_ASSERT_FALSE(has(&set, "acl|setuser"));
	CU_ASSERT_TRUE(has(&set, "acl|whoami"));
}

/* Rules of tools' manuals name them. */
static void
commands_that_only_redis_has_are_names(void)
{
	struct command_set set = {0};

	CU_ASSERT_TRUE(change(&set, "lolwut", true));
	CU_ASSERT_TRUE(change(&set, "module|load", true));
	CU_ASSERT_TRUE(change(&set, "client", true));
	CU_ASSERT_TRUE(has(&set, "lolwut"));
	CU_ASSERT_FALSE(has(&set, "migrate"));
	CU_ASSERT_TRUE(has(&set, "module|load"));
	CU_ASSERT_TRUE(has(&set, "client|tracking"));
	for (unsigned i = 0; i < command_set_served(); i++)
		CU_ASSERT_EQUAL(command_set_has(&set, i),
		    strncmp(command_set_name(i), "client", 6) == 0);
}

/* A command that becomes supported must leave other_commands.def. */
static void
each_name_is_there_once(void)
{
	const char *name;

	for (unsigned i = 0; (name = command_set_name(i)) != NULL; i++)
		CU_ASSERT_EQUAL(command_set_find(slice_of_string(name)), i);
}

static void
what_is_no_name_changes_nothing(void)
{
	static const char *const names[] = {
	    "", "@", "foo", "@foo", "acl|foo", "GET", "all"};
	struct command_set set = {0};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		CU_ASSERT_FALSE(change(&set, names[i], true));
	for (size_t i = 0; i < COMMAND_SET_MAX / 64; i++)
		CU_ASSERT_EQUAL(set.bits[i], 0);
}

/* A category that COMMAND reports but ACL lacks could not be granted. */
static void
every_command_has_categories_that_there_are(void)
{
	struct command_set set = {0};

	for (size_t i = 0; command_categories[i] != NULL; i++) {
		char category[32] = "@";

		strcat(category, command_categories[i]);
		CU_ASSERT_TRUE(change(&set, category, true));
	}
	for (unsigned i = 0; command_set_name(i) != NULL; i++)
		CU_ASSERT_TRUE(command_set_has(&set, i));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(commands_are_allowed_one_by_one_and_by_category),
	    SUITE_CASE(with_a_command_go_its_subcommands),
	    SUITE_CASE(commands_that_only_redis_has_are_names),
	    SUITE_CASE(each_name_is_there_once),
	    SUITE_CASE(what_is_no_name_changes_nothing),
	    SUITE_CASE(every_command_has_categories_that_there_are),
	};

	return suite_run("command_set", cases, SUITE_COUNT(cases), argc, argv);
}
