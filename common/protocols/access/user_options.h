/*
 * user_options - the options of `kvctl user add` and `kvctl user set`.
 *
 *     user_options_grant() -> the command's rules -> user_options_restrict()
 *
 * The restrictions come last, and only remove permissions, whichever rules the
 * user has.
 *
 * Threads  Pure.
 */
#ifndef COMMON_PROTOCOLS_ACCESS_USER_OPTIONS_H
#define COMMON_PROTOCOLS_ACCESS_USER_OPTIONS_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/base/status.h"

struct user;

/* Zeroed: no option. */
struct user_options {
	bool is_new;
	/* Grants: */
	bool allows_writes;
	bool allows_all_keys;
	bool allows_all_databases;
	/* Restrictions: */
	bool is_read_only;
	bool has_database;
	unsigned database;
	struct slice prefix; /* empty: none */
};

/*
 * Applies the granting options, and the defaults of a new user. `rules` are the
 * command's, made by sized_append(). They are only inspected.
 */
void user_options_grant(
    const struct user_options *options, struct slice rules, struct user *user);

/*
 * Applies the restricting options. Returns INVALID if the user has no key with
 * the prefix, or lacks the database; the user must then be discarded.
 */
enum status user_options_restrict(const struct user_options *options,
    struct user *user, struct error *err) MUST_CHECK;

#endif
