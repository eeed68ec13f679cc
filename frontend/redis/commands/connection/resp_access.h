/*
 * resp_access - checks whether a user may run a Redis command on its keys, by
 * the ACL rules of Redis 7.0.
 *
 * KEYS and SCAN need a pattern whose literal prefix the user may read. A
 * command on a whole database needs access to all keys.
 *
 * The check has no parser of its own, which could disagree with the command's.
 * Keys come from resp_keys_find(), and options from the handlers' parsers. A
 * call that its parser rejects is granted, and fails when it runs.
 */
#ifndef FRONTEND_REDIS_COMMANDS_CONNECTION_RESP_ACCESS_H
#define FRONTEND_REDIS_COMMANDS_CONNECTION_RESP_ACCESS_H

#include <stdbool.h>

#include "common/protocols/access/rights.h"
#include "frontend/redis/commands/resp_commands.h"

struct identity;
struct user;

/* Checks a parsed call. On denial, *object is the key or command at fault. */
enum access resp_access_check(const struct resp_call *call,
    const struct user *user, struct slice *object);

/* Checks the call for its own client. Returns false after writing the error. */
bool resp_access_allows(struct resp_call *call);

/* Likewise for a new request: DONE, DENIED, or WAITS while the user is cold. */
enum answer resp_access_admit(struct resp_call *call);

/* Returns true if the user may subscribe to the channel or pattern. */
bool resp_access_may_subscribe(
    const struct user *user, struct slice name, bool is_pattern);

/*
 * Returns true if the client may run every command on every key, and so may see
 * the requests of others.
 */
bool resp_access_sees_all(struct identity *identity);

/* Returns true if the client may read every key of every database. */
bool resp_access_reads_all(struct identity *identity);

#endif
