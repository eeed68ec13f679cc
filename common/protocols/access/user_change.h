/*
 * user_change - applies rules to a user, including passwords. ACL SETUSER,
 * kvctl and the settings all use this module.
 *
 *     read the entry -> user_hash() -> user_change() -> write the entry
 *
 * A password is also a rule: ">secret" adds it and "<secret" removes it. Each
 * takes about 0.4 s to hash, so hashing is a separate step that can run on a
 * thread. The entry is written on the condition that it is unchanged since it
 * was read; after a conflict the caller starts again.
 */
#ifndef COMMON_PROTOCOLS_ACCESS_USER_CHANGE_H
#define COMMON_PROTOCOLS_ACCESS_USER_CHANGE_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

struct secret_limits;
struct user;

/* All lists of rules and secrets are made by sized_append(). */

/* Whether there is a password among them. */
bool user_needs_hash(struct slice rules);

/*
 * Returns true if one of the rules is `nopass`. On a node with a configured
 * password, the caller then sets `admits_other_hosts` if `nopass` remains.
 */
bool user_sets_nopass(struct slice rules);

/*
 * Returns INVALID if a password of the rules has to be compared with a secret
 * that needs too much memory. Call before user_hash(), which skips such a
 * secret: it may be the same password, which a later removal would leave valid.
 */
enum status user_check_memory(struct slice secrets, struct slice rules,
    const struct secret_limits *limits, struct error *err) MUST_CHECK;

/* Appends what the passwords are among the user's secrets, or become. */
void user_hash(struct slice secrets, struct slice rules,
    const struct secret_limits *limits, struct buffer *out);

/*
 * Applies the rules, of which user_hash() has said `hashed`. INVALID at the
 * first that is none: *wrong is that one, or just the sign of a password.
 */
enum status user_change(struct user *user, struct slice rules,
    struct slice hashed, struct slice *wrong, struct error *err) MUST_CHECK;

#endif
