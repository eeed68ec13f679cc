#include "common/codec/append.h"
#include "common/protocols/access/configured_secret.h"
#include "common/protocols/access/secret.h"
#include "common/protocols/access/user.h"
#include "tests/support/golden.h"
#include "tests/support/suite.h"

/* Returns a list of one hash, or an empty one for NULL. */
static struct buffer
list_of(const char *password)
{
	char hash[SECRET_TEXT_BYTES_MAX];
	struct buffer list = {0};

	if (password != NULL) {
		secret_keep_token(slice_of_string(password), 0, hash);
		sized_append(&list, slice_of_string(hash));
	}
	return list;
}

/* Every step goes through the stored form, as it does in a node. */
static void
store(struct user **user)
{
	struct buffer entry = {0};
	struct error err;

	user_encode(*user, &entry);
	user_close(*user);
	ASSERT_OK(user_decode(buffer_slice(&entry), user, &err), &err);
	buffer_deinit(&entry);
}

static bool
configure(struct user **user, const char *password, const char *previous)
{
	struct buffer hashes = list_of(password);
	struct buffer recorded = list_of(previous);
	bool has_changed = configured_secret_replace(
	    *user, buffer_slice(&hashes), buffer_slice(&recorded));

	store(user);
	buffer_deinit(&hashes);
	buffer_deinit(&recorded);
	return has_changed;
}

static void
apply(struct user **user, const char *rule)
{
	struct error err;

	ASSERT_OK(user_apply(*user, slice_of_string(rule), &err), &err);
	store(user);
}

static void
add(struct user **user, const char *password)
{
	char hash[SECRET_TEXT_BYTES_MAX];

	secret_keep_token(slice_of_string(password), 0, hash);
	apply(user, hash);
}

static bool
has(const struct user *user, const char *password)
{
	char hash[SECRET_TEXT_BYTES_MAX];

	secret_keep_token(slice_of_string(password), 0, hash);
	return user_find_secret(user, slice_of_string(hash)) != SIZE_MAX;
}

static void
only_the_configured_secret_is_replaced(void)
{
	struct user *user = user_create_default();

	CU_ASSERT_TRUE(configure(&user, "one", NULL));
	CU_ASSERT_FALSE(user->needs_no_password);
	add(&user, "token");
	/* A restored store has no previous setting. */
	CU_ASSERT_TRUE(configure(&user, "two", NULL));
	CU_ASSERT(!has(user, "one") && has(user, "two") && has(user, "token"));
	/* The next node of the cluster finds nothing to do. */
	CU_ASSERT_FALSE(configure(&user, "two", "one"));
	user_close(user);
}

static void
secret_that_was_also_added_stays(void)
{
	struct user *user = user_create_default();
	struct buffer entry = {0};

	(void)configure(&user, "one", NULL);
	add(&user, "one");
	(void)configure(&user, "two", "one");
	add(&user, "two");
	(void)configure(&user, "three", "two");
	add(&user, "token");
	CU_ASSERT(has(user, "one") && has(user, "two") && has(user, "three"));
	user_encode(user, &entry);
	golden_compare("user-secret-sources", buffer_slice(&entry));
	buffer_deinit(&entry);
	user_close(user);
}

static void
secret_that_was_added_before_is_replaced(void)
{
	struct user *user = user_create();

	add(&user, "one");
	(void)configure(&user, "one", NULL);
	(void)configure(&user, "two", "one");
	CU_ASSERT(!has(user, "one") && has(user, "two"));
	user_close(user);
}

static void
record_decides_only_if_the_entry_marks_nothing(void)
{
	struct user *user = user_create();

	add(&user, "one");
	add(&user, "token");
	(void)configure(&user, "two", "one");
	CU_ASSERT(!has(user, "one") && has(user, "token"));
	(void)configure(&user, "three", "token");
	CU_ASSERT(!has(user, "two") && has(user, "token"));
	user_close(user);
}

static void
other_hosts_stay_admitted_until_nopass_is_set_or_removed(void)
{
	struct user *user = user_create_default();

	user->admits_other_hosts = true;
	apply(&user, "-get");
	CU_ASSERT_TRUE(user->admits_other_hosts);
	apply(&user, "nopass");
	CU_ASSERT(user->needs_no_password && !user->admits_other_hosts);
	user->admits_other_hosts = true;
	add(&user, "one");
	CU_ASSERT(!user->needs_no_password && !user->admits_other_hosts);
	user_close(user);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(only_the_configured_secret_is_replaced),
	    SUITE_CASE(secret_that_was_also_added_stays),
	    SUITE_CASE(secret_that_was_added_before_is_replaced),
	    SUITE_CASE(record_decides_only_if_the_entry_marks_nothing),
	    SUITE_CASE(
		other_hosts_stay_admitted_until_nopass_is_set_or_removed),
	};

	return suite_run(
	    "configured_secret", cases, SUITE_COUNT(cases), argc, argv);
}
