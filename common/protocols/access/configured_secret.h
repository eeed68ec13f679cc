/*
 * configured_secret - the changes that a configured password makes to a user.
 *
 * A user's entry says which of its secrets the configuration has set (enum
 * secret_source), so backups and other shards get that with the entry. Release
 * 0.7.0 drops this information when it changes the user.
 *
 * A password is given as its hashes: a list made by sized_append(), with the
 * user's own secrets where it has the password already.
 *
 * Threads  Pure.
 */
#ifndef COMMON_PROTOCOLS_ACCESS_CONFIGURED_SECRET_H
#define COMMON_PROTOCOLS_ACCESS_CONFIGURED_SECRET_H

#include <stdbool.h>

#include "common/base/slice.h"

struct user;

/*
 * Makes `hashes` the user's configured password, which ends `nopass`. Removes
 * the previous one, unless a command has added it since. If the entry does
 * not say which that is, it is `previous`. With no `hashes`, only removes.
 * Returns true if the user has changed.
 */
bool configured_secret_replace(
    struct user *user, struct slice hashes, struct slice previous);

/*
 * Marks those of `hashes` that the user has as configured, if the entry marks
 * no secret. Returns true if the user has changed.
 */
bool configured_secret_claim(struct user *user, struct slice hashes);

/*
 * Marks the user's first password as configured, if the entry marks no secret,
 * and has neither the previous nor the new one.
 */
void configured_secret_guess(
    struct user *user, struct slice previous, struct slice hashes);

/* Returns true if a replaced password stays, because a command has added it. */
bool
configured_secret_keeps_other(const struct user *user, struct slice hashes);

#endif
