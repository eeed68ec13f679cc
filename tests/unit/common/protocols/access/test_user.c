#include "common/base/rng.h"
#include "common/protocols/access/secret.h"
#include "common/protocols/access/user.h"
#include "tests/support/suite.h"

#define BAD_DATABASES \
	"db= requires database numbers up to 254, separated by commas"
#define SECRET                              \
	"#30c952fab122c3f9759f02a6d95c3758" \
	"b246b4fee239957b2d4fee46e26170c4"

#define DIGITS_32 "00112233445566778899aabbccddeeff"
#define HASHED "$" DIGITS_32 "$" DIGITS_32 DIGITS_32
#define HASHED_NOW "$scrypt$ln=17,r=8,p=1" HASHED

static struct slice
text(const char *string)
{
	return slice_of_string(string);
}

static enum status
apply(struct user *user, const char *rule, struct error *err)
{
	return user_apply(user, text(rule), err);
}

/* A user made by rules with blanks between. */
static struct user *
user_of(const char *rules)
{
	struct user *user = user_create();
	struct error err;

	while (rules[0] != '\0') {
		size_t size = strcspn(rules, " ");

		ASSERT_OK(user_apply(user, slice_of(rules, size), &err), &err);
		rules += size + (rules[size] == ' ');
	}
	return user;
}

/* Checks the user's resulting rules, as text. */
static void
check_rules(const struct user *user, const char *wanted)
{
	struct buffer rules = {0};

	user_describe(user, ' ', &rules);
	rules.data[rules.end - 1] = '\0';
	CU_ASSERT_STRING_EQUAL((char *)rules.data, wanted);
	buffer_deinit(&rules);
}

static void
a_new_user_may_do_nothing(void)
{
	struct user *user = user_create();

	check_rules(user, "off resetchannels -@all");
	CU_ASSERT_FALSE(user_may_use(user, 0, text("a"), KEY_READ));
	CU_ASSERT_FALSE(
	    user_may_use_range(user, 0, SLICE_EMPTY, SLICE_EMPTY, KEY_READ));
	user_close(user);
	user = user_create_default();
	check_rules(user, "on nopass ~* &* +@all");
	CU_ASSERT_TRUE(user_may_use(user, 254, text("a"), KEY_WRITE));
	user_close(user);
}

static void
rules_are_those_of_redis(void)
{
	static const struct {
		const char *rules;
		const char *wanted;
	} rows[] = {
	    {"on ~a* +@read +set -ttl",
		"on ~a* resetchannels -@all +@read +set -ttl"},
	    {"ON AllKeys AllCommands AllChannels", "on ~* &* +@all"},
	    {"%R~a* %W~b %RW~c %r~d",
		"off %R~a* %W~b ~c %R~d resetchannels "
		"-@all"},
	    {"~a ~* resetkeys ~b", "off ~b resetchannels -@all"},
	    {"+get +GET -get", "off resetchannels -@all -get"},
	    {"+acl|whoami +@all -@write", "off resetchannels +@all -@write"},
	    {"on nopass ~* +@all reset", "off resetchannels -@all"},
	    {"db:1 db:12", "off db:1 db:12 resetchannels -@all"},
	    {"db:1 alldbs", "off resetchannels -@all"},
	    {"db:1 alldbs db:2", "off db:2 resetchannels -@all"},
	    {"DB=254,0,0", "off db:0 db:254 resetchannels -@all"},
	    {"db=1,2 db=3 db:4", "off db:3 db:4 resetchannels -@all"},
	    {"~* db=1 resetdbs", "off ~* resetdbs resetchannels -@all"},
	    {"resetdbs db:1", "off db:1 resetchannels -@all"},
	    {"resetdbs reset", "off resetchannels -@all"},
	    {"&a* &b", "off resetchannels &a* &b -@all"},
	    {"&a* &* resetchannels &b", "off resetchannels &b -@all"},
	    {SECRET " nopass", "off nopass resetchannels -@all"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct user *user = user_of(rows[i].rules);

		check_rules(user, rows[i].wanted);
		user_close(user);
	}
}

static void
wrong_rules_say_what_is_wrong_and_change_nothing(void)
{
	static const struct {
		const char *rule;
		const char *why;
	} rows[] = {
	    {"", "Syntax error"},
	    {"foo", "Syntax error"},
	    {">pw", "Syntax error"},
	    {"%X~a", "Syntax error"},
	    {"%R", "Syntax error"},
	    {"+foo", "Unknown command or category name in ACL"},
	    {"-@foo", "Unknown command or category name in ACL"},
	    {"&news?",
		"a pattern must be a channel, or a channel prefix followed by "
		"*"},
	    {"(~a +get)", "selectors are not supported"},
	    {"#zz",
		"The password hash must be exactly 64 characters and "
		"contain only lowercase hexadecimal characters"},
	    {"!1a2b3c4d", USER_NO_SECRET},
	    {"db:255", "db: requires a database number, up to 254"},
	    {"db:-1", "db: requires a database number, up to 254"},
	    {"db=", BAD_DATABASES},
	    {"db=1,", BAD_DATABASES},
	    {"db=,1", BAD_DATABASES},
	    {"db=1,,2", BAD_DATABASES},
	    {"db=1,255", BAD_DATABASES},
	    {"db=1x", BAD_DATABASES},
	    {"~a*b", "a pattern must be a key, or a key prefix followed by *"},
	    {"~a?", "a pattern must be a key, or a key prefix followed by *"},
	};
	struct user *user = user_of("on ~a* +get");
	struct error err;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		CU_ASSERT_EQUAL(
		    apply(user, rows[i].rule, &err), STATUS_INVALID);
		CU_ASSERT_STRING_EQUAL(err.text, rows[i].why);
	}
	check_rules(user, "on ~a* resetchannels -@all +get");
	user_close(user);
}

static void
channels_are_allowed_by_name_or_beginning(void)
{
	struct user *user = user_of("&news:* &a");
	static const struct {
		const char *channel;
		const char *start;
		bool may;
	} rows[] = {
	    {"news:1", "news:1", true},
	    {"news", "news", false},
	    {"a", "a", true},
	    {"ab", "ab", false},
	    {"news:?", "news:", true},
	    {"new*", "new", false},
	    {"a*", "a", false},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		CU_ASSERT_EQUAL(user_may_subscribe(user, text(rows[i].channel),
				    text(rows[i].start)),
		    rows[i].may);
	user_close(user);
	user = user_of("&*");
	CU_ASSERT_TRUE(user_may_subscribe(user, text("x"), text("x")));
	user_close(user);
}

static void
keys_are_allowed_for_what_the_rules_say(void)
{
	struct user *user = user_of("~a* %R~b* %W~b1 %R~c %W~c db:0 db:3");
	unsigned both = KEY_READ | KEY_WRITE;

	CU_ASSERT_TRUE(user_may_use(user, 0, text("a"), both));
	CU_ASSERT_TRUE(user_may_use(user, 3, text("abc"), both));
	CU_ASSERT_FALSE(user_may_use(user, 1, text("abc"), KEY_READ));
	CU_ASSERT_TRUE(user_may_use(user, 0, text("b2"), KEY_READ));
	CU_ASSERT_FALSE(user_may_use(user, 0, text("b2"), KEY_WRITE));
	/* Two rules together allow both. */
	CU_ASSERT_TRUE(user_may_use(user, 0, text("b1"), both));
	CU_ASSERT_TRUE(user_may_use(user, 0, text("c"), both));
	CU_ASSERT_FALSE(user_may_use(user, 0, text("cc"), KEY_READ));
	CU_ASSERT_TRUE(user_may_use(user, 0, text("c"), 0));
	CU_ASSERT_FALSE(user_may_use(user, 0, text("cc"), 0));
	CU_ASSERT_FALSE(user_may_use(user, 0, SLICE_EMPTY, KEY_READ));
	user_close(user);
}

static void
ranges_must_lie_within_what_is_allowed(void)
{
	struct user *user = user_of("~a* %R~b* ~\xff*");

	CU_ASSERT_TRUE(
	    user_may_use_range(user, 0, text("a"), text("b"), KEY_WRITE));
	CU_ASSERT_TRUE(
	    user_may_use_range(user, 0, text("a5"), text("a7"), KEY_WRITE));
	CU_ASSERT_FALSE(
	    user_may_use_range(user, 0, text("a"), text("b1"), KEY_READ));
	CU_ASSERT_FALSE(
	    user_may_use_range(user, 0, text("a"), SLICE_EMPTY, KEY_READ));
	CU_ASSERT_FALSE(
	    user_may_use_range(user, 0, SLICE_EMPTY, text("b"), KEY_READ));
	CU_ASSERT_TRUE(
	    user_may_use_range(user, 0, text("b"), text("c"), KEY_READ));
	CU_ASSERT_FALSE(
	    user_may_use_range(user, 0, text("b"), text("c"), KEY_WRITE));
	/* Behind the last prefix there is no key. */
	CU_ASSERT_TRUE(
	    user_may_use_range(user, 0, text("\xff"), SLICE_EMPTY, KEY_READ));
	user_close(user);
}

static void
secrets_are_removed_by_their_names(void)
{
	struct user *user = user_of("on " SECRET " " SECRET);
	char rule[SECRET_NAME_DIGITS + 2] = "!";
	struct error err;

	CU_ASSERT_EQUAL(user->secret_count, 1);
	secret_name(text(SECRET), rule + 1);
	ASSERT_OK(apply(user, rule, &err), &err);
	CU_ASSERT_EQUAL(user->secret_count, 0);
	user_close(user);
}

static void
names_are_text_that_needs_no_quotes(void)
{
	static const char *const good[] = {
	    "a", "svc.app-1_x@example", "jos\u00e9", "a/b", "\u5c71"};
	static const char *const bad[] = {
	    "", "a b", "a:b", "a\"b", "a\\b", "a\nb", "\xff"};
	char name[USER_NAME_BYTES_MAX + 1];

	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++)
		CU_ASSERT_TRUE(user_is_name(text(good[i])));
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		CU_ASSERT_FALSE(user_is_name(text(bad[i])));
	memset(name, 'a', sizeof(name));
	CU_ASSERT_TRUE(user_is_name(slice_of(name, sizeof(name) - 1)));
	CU_ASSERT_FALSE(user_is_name(slice_of(name, sizeof(name))));
}

static void
users_come_back_from_the_store(void)
{
	static const char *const rules[] = {"on", "off", "nopass", (SECRET),
	    "~*", "resetkeys", "~a b*", "%R~\xff*", "%W~k", "+@all", "-@write",
	    "+get", "-acl", "+acl|whoami", "db:0", "db:254", "allchannels",
	    "resetchannels", "&a*", "&b", "resetdbs", "db=1,2", "alldbs"};
	struct rng rng = {suite_seed()};
	struct error err;

	for (int i = 0; i < 2000; i++) {
		struct user *user = user_create();
		struct user *again;
		struct buffer bytes = {0};
		struct buffer same = {0};

		for (uint64_t n = rng_below(&rng, 12); n > 0; n--)
			(void)!apply(user,
			    rules[rng_below(
				&rng, sizeof(rules) / sizeof(rules[0]))],
			    &err);
		user_encode(user, &bytes);
		ASSERT_OK(
		    user_decode(buffer_slice(&bytes), &again, &err), &err);
		user_encode(again, &same);
		CU_ASSERT_TRUE(
		    slice_equal(buffer_slice(&bytes), buffer_slice(&same)));
		CU_ASSERT_EQUAL(memcmp(&user->commands, &again->commands,
				    sizeof(user->commands)),
		    0);
		user_close(again);
		/* Cut short or of another format it is refused. */
		CU_ASSERT_NOT_EQUAL(
		    user_decode(slice_of(bytes.data,
				    rng_below(&rng, buffer_size(&bytes))),
			&again, &err),
		    STATUS_OK);
		CU_ASSERT_PTR_NULL(again);
		bytes.data[0] = 3;
		CU_ASSERT_EQUAL(user_decode(buffer_slice(&bytes), &again, &err),
		    STATUS_VERSION);
		buffer_deinit(&bytes);
		buffer_deinit(&same);
		user_close(user);
	}
}

/* A release with only the first format refuses secrets it cannot verify. */
static void
a_secret_that_names_its_cost_makes_the_second_format(void)
{
	static const struct {
		const char *rules;
		uint8_t format;
	} rows[] = {
	    {"on " SECRET " " HASHED " ~a* +get", 1},
	    {"on " HASHED_NOW " " SECRET " ~a* +get", 2},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct user *user = user_of(rows[i].rules);
		struct user *again;
		struct buffer bytes = {0};
		struct error err;

		user_encode(user, &bytes);
		CU_ASSERT_EQUAL(bytes.data[0], rows[i].format);
		ASSERT_OK(
		    user_decode(buffer_slice(&bytes), &again, &err), &err);
		CU_ASSERT_EQUAL(again->secret_count, 2);
		buffer_deinit(&bytes);
		user_close(again);
		user_close(user);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_new_user_may_do_nothing),
	    SUITE_CASE(rules_are_those_of_redis),
	    SUITE_CASE(wrong_rules_say_what_is_wrong_and_change_nothing),
	    SUITE_CASE(channels_are_allowed_by_name_or_beginning),
	    SUITE_CASE(keys_are_allowed_for_what_the_rules_say),
	    SUITE_CASE(ranges_must_lie_within_what_is_allowed),
	    SUITE_CASE(secrets_are_removed_by_their_names),
	    SUITE_CASE(names_are_text_that_needs_no_quotes),
	    SUITE_CASE(users_come_back_from_the_store),
	    SUITE_CASE(a_secret_that_names_its_cost_makes_the_second_format),
	};

	return suite_run("user", cases, SUITE_COUNT(cases), argc, argv);
}
