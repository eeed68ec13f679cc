/*
 * open_users - lists the users that admit other hosts without a secret although
 * a password is configured, for `kvctl status`.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_PASSWORD_OPEN_USERS_H
#define FRONTEND_CORE_PASSWORD_OPEN_USERS_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/ipc/password_state.h"

struct key_reader;

/* Starts as zeroes. */
struct open_users {
	struct buffer cursor;
	struct buffer found; /* in the current pass */
	uint64_t sequence; /* of the store when that pass began */
};

/*
 * Reads one page of users, if the store has changed. At the end of a pass,
 * replaces `names`. A list that does not fit ends with "...".
 */
void open_users_step(struct open_users *users, struct key_reader *reader,
    char names[PASSWORD_STATE_NAMES_BYTES]);

void open_users_deinit(struct open_users *users);

#endif
