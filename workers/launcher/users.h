/*
 * users - the users that the configuration declares, as rules of ACL SETUSER.
 *
 * They come from `user` lines or the `aclfile`. The password and the disabled
 * commands become further rules.
 *
 * Failure  STATUS_INVALID, with the file and line, and without any secret.
 */
#ifndef WORKERS_LAUNCHER_USERS_H
#define WORKERS_LAUNCHER_USERS_H

#include "common/protocols/access/user.h"
#include "workers/launcher/translation.h"

#define USERS_DEFAULT "default"

struct declared_user {
	char name[USER_NAME_BYTES_MAX + 1];
	/* Each is followed by a NUL. They replace all rules of the user. */
	struct buffer rules;
	size_t line_bytes; /* of `rules`, before those that options add */
	struct buffer own_denials; /* of KV commands, to follow `rules` */
	bool is_on;
	bool needs_no_password;
};

/* Zeroed: none. */
struct users {
	struct declared_user *all;
	size_t count;
	const char *file; /* the ACL file, borrowed; "" if there is none */
	bool has_user_lines;
	bool has_password; /* for the user "default", outside its rules */
	struct buffer denials; /* such as "-flushall", each followed by a NUL */
	struct buffer default_denials; /* with those of KV commands */
};

/*
 * `disabled` has names of commands, separated by commas or blanks. Call
 * users_deinit() afterwards, also after a failure.
 */
enum status users_load(struct users *users,
    const struct translation *translation, const struct directives *directives,
    struct slice disabled, struct error *err) MUST_CHECK;
void users_deinit(struct users *users);

/* Returns NULL if no such user is declared. */
const struct declared_user *
users_find(const struct users *users, struct slice name);

#endif
