#include "common/protocols/access/user_change.h"

#include "common/base/check.h"
#include "common/base/word.h"
#include "common/codec/append.h"
#include "common/protocols/access/secret.h"
#include "common/protocols/access/user.h"

static bool
is_password(struct slice rule)
{
	return rule.size > 0 && (rule.data[0] == '>' || rule.data[0] == '<');
}

bool
user_needs_hash(struct slice rules)
{
	struct slice rule;

	while (sized_take(&rules, &rule))
		if (is_password(rule))
			return true;
	return false;
}

bool
user_sets_nopass(struct slice rules)
{
	struct slice rule;

	while (sized_take(&rules, &rule))
		if (slice_is_word(rule, "nopass"))
			return true;
	return false;
}

enum status
user_check_memory(struct slice secrets, struct slice rules,
    const struct secret_limits *limits, struct error *err)
{
	struct user *user = user_create();
	struct buffer left = {0};
	enum status status = STATUS_OK;
	struct error ignored;
	struct slice item;

	while (sized_take(&secrets, &item))
		user_add_secret(user, item, SECRET_ADDED);
	/* Earlier rules may remove secrets. user_change() reports bad rules. */
	while (status == STATUS_OK && sized_take(&rules, &item)) {
		if (is_password(item)) {
			buffer_clear(&left, SIZE_MAX);
			user_list_secrets(user, &left);
			status = secret_check_memory(
			    buffer_slice(&left), limits, err);
		} else if (user_apply(user, item, &ignored) != STATUS_OK) {
			break;
		}
	}
	buffer_deinit(&left);
	user_close(user);
	return status;
}

/*
 * Outputs two strings per password: the stored secret that it matches, and its
 * new hash.
 */
void
user_hash(struct slice secrets, struct slice rules,
    const struct secret_limits *limits, struct buffer *out)
{
	struct slice rule;

	while (sized_take(&rules, &rule)) {
		char kept[SECRET_TEXT_BYTES_MAX] = "";
		struct slice password;
		struct slice found;

		if (!is_password(rule))
			continue;
		password = slice_of(rule.data + 1, rule.size - 1);
		found = secret_find(secrets, password, limits);
		if (rule.data[0] == '>' &&
		    (found.size == 0 || secret_is_weak(found)))
			secret_keep_password(password, limits, kept);
		sized_append(out, found);
		sized_append(out, slice_of_string(kept));
	}
}

static enum status
change_password(struct user *user, bool is_added, struct slice found,
    struct slice kept, struct error *err)
{
	size_t place = user_find_secret(user, found);

	if (!is_added && place == SIZE_MAX)
		return error_set(err, STATUS_INVALID, USER_NO_SECRET);
	if (place != SIZE_MAX && (!is_added || kept.size > 0))
		user_drop_secret(user, place);
	return is_added ? user_apply(user, kept.size > 0 ? kept : found, err)
			: STATUS_OK;
}

enum status
user_change(struct user *user, struct slice rules, struct slice hashed,
    struct slice *wrong, struct error *err)
{
	enum status status = STATUS_OK;
	struct slice found;
	struct slice kept;

	while (status == STATUS_OK && sized_take(&rules, wrong)) {
		if (!is_password(*wrong)) {
			status = user_apply(user, *wrong, err);
			continue;
		}
		CHECK(sized_take(&hashed, &found));
		CHECK(sized_take(&hashed, &kept));
		wrong->size = 1;
		status = change_password(
		    user, wrong->data[0] == '>', found, kept, err);
	}
	return status;
}
