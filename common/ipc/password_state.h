/*
 * password_state - whether the store accepts this node's configured password
 * (auth.password or auth.password_file).
 *
 * The first TCP worker keeps the file `password-state` in the runtime directory
 * current (frontend/core/password/README.md). It judges by this node's own
 * store, so it needs no leader, and lags as far as that store does. A change of
 * the user shows within PASSWORD_STATE_PERIOD_MS.
 *
 * Reading opens one small file in memory, and never waits for the writer. All
 * processes are of one release, so the struct is stored as it is.
 */
#ifndef COMMON_IPC_PASSWORD_STATE_H
#define COMMON_IPC_PASSWORD_STATE_H

#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/status.h"

#define PASSWORD_STATE_PERIOD_MS 250
#define PASSWORD_STATE_NAMES_BYTES 200

struct file;

enum password_verdict {
	/*
	 * The worker has not compared them yet, or the store is still empty.
	 * It stays so if no worker has a password: none is configured,
	 * auth.access is not `users`, or the node has no port for clients.
	 */
	PASSWORD_UNKNOWN,
	/* Also a new password that only waits for its write. */
	PASSWORD_ACCEPTED,
	/* It was replaced or revoked, or its user is disabled or deleted. */
	PASSWORD_REFUSED,
};

/* Each flag is 0 or 1. */
struct password_state {
	uint8_t verdict; /* enum password_verdict */
	uint8_t holds_logins; /* of the user: its password may be changing */
	uint8_t is_write_delayed; /* a new password could not be stored yet */
	uint8_t needs_reload; /* the file has a password that is not in use */
	uint8_t keeps_former; /* a password configured earlier is still valid */
	/* Users that admit other hosts without a secret, separated by ", ". */
	char open_users[PASSWORD_STATE_NAMES_BYTES];
};

/* Returns zeroes, and thus PASSWORD_UNKNOWN, if the file cannot be read. */
struct password_state password_state_read(const char *runtime_directory);

/*
 * Writes the first state, and returns the file for the later ones. A worker
 * calls this before it enters its sandbox.
 */
enum status password_state_open(const char *runtime_directory,
    const struct password_state *state, struct file **out,
    struct error *err) MUST_CHECK;

/* Empties the file, if there is one: the node has no password any more. */
void password_state_clear(const char *runtime_directory);

/* Overwrites the state in place, which a full file system allows too. */
void
password_state_publish(struct file *file, const struct password_state *state);

#endif
