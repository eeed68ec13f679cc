#include "common/protocols/access/user_compare.h"

#include "common/protocols/access/secret.h"
#include "common/protocols/access/user.h"

/* Returns true if `other` has a salted hash for each hash that it lacks. */
static bool
may_have_secrets_of(const struct user *other, const struct user *user)
{
	size_t missing_count = 0;
	size_t salted_count = 0;

	for (size_t i = 0; i < user->secret_count; i++) {
		struct slice text = buffer_slice(&user->secrets[i]);

		missing_count += !secret_is_slow(text) &&
		    user_find_secret(other, text) == SIZE_MAX;
	}
	for (size_t i = 0; i < other->secret_count; i++) {
		struct slice text = buffer_slice(&other->secrets[i]);

		salted_count += secret_is_slow(text) &&
		    user_find_secret(user, text) == SIZE_MAX;
	}
	return missing_count <= salted_count;
}

bool
user_compare_may_equal(const struct user *a, const struct user *b)
{
	struct buffer a_rules = {0};
	struct buffer b_rules = {0};
	bool have_same_rules;

	user_describe(a, '\0', &a_rules);
	user_describe(b, '\0', &b_rules);
	have_same_rules =
	    slice_equal(buffer_slice(&a_rules), buffer_slice(&b_rules));
	buffer_deinit(&a_rules);
	buffer_deinit(&b_rules);
	return have_same_rules && a->secret_count == b->secret_count &&
	    may_have_secrets_of(a, b);
}
