/* Each password that is hashed at today's cost takes its time: so it is one. */
#include "common/codec/append.h"
#include "common/protocols/access/secret.h"
#include "common/protocols/access/user.h"
#include "common/protocols/access/user_change.h"
#include "tests/support/suite.h"

/* "geheim", as releases before have kept it: that one is cheap. */
#define GEHEIM                              \
	"$00112233445566778899aabbccddeeff" \
	"$dba67ab2f1f7a765369ffb685e09d362" \
	"61ee48776667a0ed8b45485d368ab9ab"

/* A token is a secret, too, and its hash is a fast one. */
#define TOKEN "tom.0123"

/* Applies rules with blanks between; the wrong one goes to `wrong`. */
static enum status
change(struct user *user, const char *words, char wrong[16], struct error *err)
{
	struct buffer rules = {0};
	struct buffer secrets = {0};
	struct buffer hashed = {0};
	struct slice rule = SLICE_EMPTY;
	enum status status;

	while (words[0] != '\0') {
		size_t size = strcspn(words, " ");

		sized_append(&rules, slice_of(words, size));
		words += size + (words[size] == ' ');
	}
	user_list_secrets(user, &secrets);
	user_hash(buffer_slice(&secrets), buffer_slice(&rules),
	    &SECRET_NO_LIMITS, &hashed);
	status = user_change(
	    user, buffer_slice(&rules), buffer_slice(&hashed), &rule, err);
	snprintf(wrong, 16, "%.*s", (int)rule.size, (const char *)rule.data);
	buffer_deinit(&rules);
	buffer_deinit(&secrets);
	buffer_deinit(&hashed);
	return status;
}

static bool
has_secret(const struct user *user, const char *text)
{
	return user_find_secret(user, slice_of_string(text)) != SIZE_MAX;
}

static void
a_secret_that_is_given_again_stays_the_same(void)
{
	struct user *user = user_create();
	char token[SECRET_TEXT_BYTES_MAX];
	char wrong[16];
	struct error err;

	secret_keep_token(slice_of_string(TOKEN), 0, token);
	user_add_secret(user, slice_of_string(token), SECRET_ADDED);
	ASSERT_OK(change(user, "reset on >" TOKEN " ~*", wrong, &err), &err);
	CU_ASSERT_EQUAL(user->secret_count, 1);
	CU_ASSERT_TRUE(has_secret(user, token));
	ASSERT_OK(change(user, "<" TOKEN, wrong, &err), &err);
	CU_ASSERT_EQUAL(user->secret_count, 0);
	user_close(user);
}

static void
a_password_that_was_kept_cheaply_is_kept_anew(void)
{
	struct user *user = user_create();
	char wrong[16];
	struct error err;

	user_add_secret(user, slice_of_string(GEHEIM), SECRET_ADDED);
	ASSERT_OK(change(user, ">geheim", wrong, &err), &err);
	CU_ASSERT_EQUAL(user->secret_count, 1);
	CU_ASSERT_FALSE(has_secret(user, GEHEIM));
	CU_ASSERT_FALSE(secret_is_weak(buffer_slice(&user->secrets[0])));
	user_close(user);
}

static void
the_wrong_rule_is_named_and_no_password(void)
{
	struct user *user = user_create();
	char wrong[16];
	struct error err;

	CU_ASSERT_EQUAL(
	    change(user, "on +nothing off", wrong, &err), STATUS_INVALID);
	CU_ASSERT_STRING_EQUAL(wrong, "+nothing");
	CU_ASSERT_EQUAL(change(user, "<geheim", wrong, &err), STATUS_INVALID);
	CU_ASSERT_STRING_EQUAL(wrong, "<");
	CU_ASSERT_STRING_EQUAL(err.text, USER_NO_SECRET);
	user_close(user);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_secret_that_is_given_again_stays_the_same),
	    SUITE_CASE(a_password_that_was_kept_cheaply_is_kept_anew),
	    SUITE_CASE(the_wrong_rule_is_named_and_no_password),
	};

	return suite_run("user_change", cases, SUITE_COUNT(cases), argc, argv);
}
