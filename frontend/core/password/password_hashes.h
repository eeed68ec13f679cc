/*
 * password_hashes - finds the stored forms of the configured password: among
 * those that the node has recorded, and among the secrets of its user. All
 * hashing runs on the threads of passwords.h.
 *
 * Surrounding whitespace is more often left by an editor than intended. So a
 * password that has some gets two hashes: first without it, and then with it.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_PASSWORD_PASSWORD_HASHES_H
#define FRONTEND_CORE_PASSWORD_PASSWORD_HASHES_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "frontend/core/auth/passwords.h"

struct front;
struct user;

/* The owner sets `front`, `asker` and `password`; the rest starts as zeroes. */
struct password_hashes {
	struct front *front;
	struct password_request asker; /* on_known: repeat the call */
	struct buffer password;
	struct buffer list; /* by sized_append(); empty until they are known */
	struct buffer compared; /* the user's secrets at the last search */
	bool has_skipped; /* one of those needs too much memory */
};

enum password_comparison {
	PASSWORD_COMPARISON_WAITS,
	PASSWORD_IS_SAME,
	PASSWORD_IS_OTHER,
	PASSWORD_IS_NOT_COMPARABLE, /* that needs too much memory */
};

/* Replaces the password, and forgets the hashes. Takes `password`. */
void
password_hashes_reset(struct password_hashes *hashes, struct buffer password);

/* Looks for the password in a list of stored secrets. */
enum password_comparison
password_hashes_find(struct password_hashes *hashes, struct slice secrets);

/*
 * Makes `list` the user's secrets that match the password, or new hashes where
 * none does. Returns false while that takes a hash. `user` may be NULL.
 */
bool
password_hashes_search(struct password_hashes *hashes, const struct user *user);

/* Returns true if the user has the password, and it has not expired. */
bool password_hashes_match(
    const struct password_hashes *hashes, const struct user *user);

void password_hashes_deinit(struct password_hashes *hashes);

#endif
