/*
 * rights - what a user may do by other protocols than that of Redis: they need
 * the rights that the Redis command needs which does the same.
 */
#ifndef FRONTEND_ACCESS_RIGHTS_H
#define FRONTEND_ACCESS_RIGHTS_H

#include "common/base/slice.h"

struct command;
struct user;

/* Workers tell one another these numbers. */
enum access {
	ACCESS_GRANTED,
	ACCESS_NO_LOGIN, /* the name, or the secret, is wrong */
	ACCESS_NO_COMMAND,
	ACCESS_NO_KEY,
	ACCESS_NO_DATABASE,
	ACCESS_NO_CHANNEL,
};

/* Why not, for people, behind "user NAME ". */
const char *access_text(enum access access);

/*
 * Checks the permission for the store's own entries, such as users and size
 * limits. It is the permission to change users.
 */
enum access rights_on_system(const struct user *user);

enum access
rights_read(const struct user *user, unsigned database, struct slice key);

/* The keys from `start` on up to, not including, `end`; empty: no bound. */
enum access rights_scan(const struct user *user, unsigned database,
    struct slice start, struct slice end);

enum access
rights_write(const struct user *user, const struct command *command);

/* Checks the permission to see the requests of all clients, as MONITOR does. */
enum access rights_trace(const struct user *user);

/* Checks the permission to see the node's statistics, as INFO does. */
enum access rights_info(const struct user *user);

#endif
