#include "common/protocols/access/configured_secret.h"

#include "common/codec/append.h"
#include "common/protocols/access/secret.h"
#include "common/protocols/access/user.h"

static bool
is_listed(const struct user *user, size_t index, struct slice list)
{
	struct slice item;

	while (sized_take(&list, &item))
		if (slice_equal(item, buffer_slice(&user->secrets[index])))
			return true;
	return false;
}

static bool
marks_any(const struct user *user)
{
	for (size_t i = 0; i < user->secret_count; i++)
		if (user->secret_sources[i] != SECRET_ADDED)
			return true;
	return false;
}

bool
configured_secret_claim(struct user *user, struct slice hashes)
{
	if (marks_any(user))
		return false;
	for (size_t i = 0; i < user->secret_count; i++)
		if (is_listed(user, i, hashes))
			user->secret_sources[i] = SECRET_CONFIGURED;
	return marks_any(user);
}

void
configured_secret_guess(
    struct user *user, struct slice previous, struct slice hashes)
{
	for (size_t i = 0; i < user->secret_count; i++)
		if (is_listed(user, i, previous) || is_listed(user, i, hashes))
			return;
	for (size_t i = 0; i < user->secret_count && !marks_any(user); i++)
		if (secret_is_slow(buffer_slice(&user->secrets[i])))
			user->secret_sources[i] = SECRET_CONFIGURED;
}

bool
configured_secret_replace(
    struct user *user, struct slice hashes, struct slice previous)
{
	bool has_changed = configured_secret_claim(user, previous);
	struct slice hash;

	for (size_t i = user->secret_count; i-- > 0;) {
		if (user->secret_sources[i] != SECRET_CONFIGURED ||
		    is_listed(user, i, hashes))
			continue;
		user_drop_secret(user, i);
		has_changed = true;
	}
	while (sized_take(&hashes, &hash)) {
		size_t index = user_find_secret(user, hash);

		has_changed |= index == SIZE_MAX ||
		    user->secret_sources[index] == SECRET_ADDED;
		/* The setting takes over a password that was added before. */
		if (index != SIZE_MAX &&
		    user->secret_sources[index] == SECRET_ADDED)
			user->secret_sources[index] = SECRET_CONFIGURED;
		user_add_secret(user, hash, SECRET_CONFIGURED);
	}
	return has_changed;
}

bool
configured_secret_keeps_other(const struct user *user, struct slice hashes)
{
	for (size_t i = 0; i < user->secret_count; i++)
		if (user->secret_sources[i] == SECRET_ADDED_AND_CONFIGURED &&
		    !is_listed(user, i, hashes))
			return true;
	return false;
}
