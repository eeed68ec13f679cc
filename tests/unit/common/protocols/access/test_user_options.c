#include <stdio.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/protocols/access/user.h"
#include "common/protocols/access/user_options.h"
#include "tests/support/suite.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define PICK(rng, array) (array)[rng_below(rng, COUNT(array))]
#define ROUNDS 3000
#define DATABASES 3

static const char *const prefixes[] = {"a", "a:", "a:b", "b", "log:"};
static const char *const keys[] = {
    "", "a", "a:", "a:a", "a:b", "a:bc", "ab", "b", "b1", "c", "log:1"};
static const char *const some_rules[] = {"+@all", "-@all", "+@read", "+@write",
    "-@write", "+@admin", "-@admin", "-@dangerous", "+@scripting", "+rpush",
    "-get", "+config", "-config|get", "+client|list", "-slowlog", "+acl",
    "-role", "+script|flush", "~*", "resetkeys", "~a*", "~a:b", "%R~a:*",
    "%W~a:b*", "%W~log:*", "%R~*", "~b*", "&*", "&a*", "db:0", "db:1", "db:2",
    "alldbs", "off", "on"};

/* Runs `kvctl user` with these options and blank-separated rules. */
static enum status
run(struct user *user, struct user_options options, const char *words)
{
	struct slice rest = slice_of_string(words);
	enum status status = STATUS_OK;
	struct buffer rules = {0};
	struct slice rule;
	struct error err;

	while (text_cut_word(&rest, &rule))
		sized_append(&rules, rule);
	rest = buffer_slice(&rules);
	user_options_grant(&options, rest, user);
	while (status == STATUS_OK && sized_take(&rest, &rule))
		status = user_apply(user, rule, &err);
	buffer_deinit(&rules);
	return status == STATUS_OK ? user_options_restrict(&options, user, &err)
				   : status;
}

/* Returns the user as a node reads it from the store. */
static struct user *
copy_of(const struct user *user)
{
	struct buffer bytes = {0};
	struct user *copy;
	struct error err;

	user_encode(user, &bytes);
	CU_ASSERT_EQUAL_FATAL(
	    user_decode(buffer_slice(&bytes), &copy, &err), STATUS_OK);
	buffer_deinit(&bytes);
	return copy;
}

static struct user_options
random_restrictions(struct rng *rng)
{
	return (struct user_options){.is_read_only = rng_below(rng, 2) == 0,
	    .has_database = rng_below(rng, 3) == 0,
	    .database = (unsigned)rng_below(rng, DATABASES),
	    .prefix = rng_below(rng, 3) == 0
		? slice_of_string(PICK(rng, prefixes))
		: SLICE_EMPTY};
}

/* Half of the users begin with the rules that kvctl gives by default. */
static struct user *
random_user(struct rng *rng)
{
	struct user *user = user_create();
	struct user_options options = random_restrictions(rng);
	struct error ignored;

	options.is_new = true;
	if (rng_below(rng, 2) == 0)
		CU_ASSERT_EQUAL(run(user, options, ""), STATUS_OK);
	for (uint64_t i = rng_below(rng, 7); i > 0; i--)
		(void)!user_apply(
		    user, slice_of_string(PICK(rng, some_rules)), &ignored);
	return user;
}

static void
check_keys(const struct user *before, const struct user *after,
    const struct user_options *options, unsigned database)
{
	bool is_kept = !options->has_database || options->database == database;

	CU_ASSERT_EQUAL(user_may_select(after, database),
	    is_kept && user_may_select(before, database));
	for (size_t i = 0; i < COUNT(keys); i++) {
		struct slice key = slice_of_string(keys[i]);

		for (unsigned uses = 0; uses <= (KEY_READ | KEY_WRITE); uses++)
			CU_ASSERT_EQUAL(
			    user_may_use(after, database, key, uses),
			    is_kept &&
				slice_starts_with(key, options->prefix) &&
				user_may_use(before, database, key, uses));
		CU_ASSERT_EQUAL(user_may_subscribe(after, key, key),
		    user_may_subscribe(before, key, key));
	}
}

static void
check_commands(
    const struct user *before, const struct user *after, bool is_read_only)
{
	for (unsigned i = 0; command_set_name(i) != NULL; i++) {
		bool had = command_set_has(&before->commands, i);
		bool has = command_set_has(&after->commands, i);

		/* ACL does nothing without a subcommand, which has its bit. */
		if (strcmp(command_set_name(i), "acl") == 0)
			continue;
		if (has && !had)
			printf("gained %s\n", command_set_name(i));
		CU_ASSERT_FATAL(had || !has);
		if (is_read_only &&
		    command_is_in(i, slice_of_string("write"))) {
			CU_ASSERT_FALSE(has);
		} else if (command_is_in(i, slice_of_string("read")) &&
		    !command_is_in(i, slice_of_string("admin"))) {
			CU_ASSERT_EQUAL(has, had);
		}
	}
}

static void
no_restricting_option_adds_a_right(void)
{
	struct rng rng = rng_seeded(suite_seed());
	unsigned applied = 0;

	for (int round = 0; round < ROUNDS; round++) {
		struct user_options options = random_restrictions(&rng);
		struct user *before = random_user(&rng);
		struct user *changed = copy_of(before);

		if (run(changed, options, "") == STATUS_OK) {
			struct user *after = copy_of(changed);

			applied++;
			CU_ASSERT_EQUAL(after->is_on, before->is_on);
			check_commands(before, after, options.is_read_only);
			for (unsigned i = 0; i < DATABASES; i++)
				check_keys(before, after, &options, i);
			user_close(after);
		}
		user_close(changed);
		user_close(before);
	}
	CU_ASSERT(applied > ROUNDS / 2);
}

static void
check_rules(const struct user *user, const char *expected)
{
	struct buffer rules = {0};

	user_describe_keys(user, ' ', &rules);
	buffer_append_slice(&rules, buffer_slice(&user->command_rules));
	buffer_append_byte(&rules, '\0');
	CU_ASSERT_STRING_EQUAL(buffer_slice(&rules).data, expected);
	buffer_deinit(&rules);
}

static void
the_options_of_a_new_user_restrict_its_rules(void)
{
	const struct user_options options = {.is_new = true,
	    .is_read_only = true,
	    .prefix = slice_of_string("a:")};
	static const char *const rows[][2] = {
	    {"+rpush %W~*", "%W~a:* -@all +rpush -@write"},
	    {"+get +set", "~a:* -@all +get +set -@write"},
	    {"~a* ~b*",
		"~a:* +@all -@write -@admin +config|get -script|flush "
		"-script|kill -function|kill"},
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct user *user = user_create();

		CU_ASSERT_EQUAL(run(user, options, rows[i][0]), STATUS_OK);
		check_rules(user, rows[i][1]);
		user_close(user);
	}
}

static void
lifting_a_restriction_grants_nothing_else(void)
{
	struct user *user = user_create();

	user_apply_valid(user, "+rpush %W~log:*");
	CU_ASSERT_EQUAL(
	    run(user, (struct user_options){.is_read_only = true}, ""),
	    STATUS_OK);
	for (int i = 0; i < 2; i++) {
		CU_ASSERT_EQUAL(run(user,
				    (struct user_options){.allows_writes = true,
					.allows_all_keys = true},
				    ""),
		    STATUS_OK);
		check_rules(user, "%W~* -@all +rpush");
	}
	user_close(user);
}

static void
a_user_with_the_most_rules_can_be_restricted(void)
{
	struct user *user = user_create();
	struct error err;

	user_apply_valid(user, "on +@all");
	for (unsigned i = 0; i < USER_RULES_MAX; i++)
		user_apply_valid(user, "~a*");
	CU_ASSERT_EQUAL(
	    user_apply(user, slice_of_string("~b*"), &err), STATUS_INVALID);
	CU_ASSERT_EQUAL(run(user,
			    (struct user_options){.is_read_only = true,
				.prefix = slice_of_string("a:")},
			    "off"),
	    STATUS_OK);
	CU_ASSERT_FALSE(user->is_on);
	CU_ASSERT_EQUAL(
	    user_apply(user, slice_of_string("allkeys"), &err), STATUS_OK);
	user_close(user);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(no_restricting_option_adds_a_right),
	    SUITE_CASE(the_options_of_a_new_user_restrict_its_rules),
	    SUITE_CASE(lifting_a_restriction_grants_nothing_else),
	    SUITE_CASE(a_user_with_the_most_rules_can_be_restricted),
	};

	return suite_run("user_options", cases, SUITE_COUNT(cases), argc, argv);
}
