/*
 * rights - a user's permissions in the non-Redis protocols. A request needs the
 * same rights as the equivalent Redis command.
 */
#ifndef COMMON_PROTOCOLS_ACCESS_RIGHTS_H
#define COMMON_PROTOCOLS_ACCESS_RIGHTS_H

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/types/value_type.h"

struct command;
struct user;

/* These numbers are sent between workers. */
enum access {
	ACCESS_GRANTED,
	ACCESS_NO_LOGIN, /* the name, or the secret, is wrong */
	ACCESS_NO_COMMAND,
	ACCESS_NO_KEY,
	ACCESS_NO_DATABASE,
	ACCESS_NO_CHANNEL,
};

/* Returns the reason for a refusal, to follow "user NAME " in a message. */
const char *access_text(enum access access);

/*
 * Checks the permission for the store's own entries, such as users and size
 * limits. It is the permission to change users.
 */
enum access rights_on_system(const struct user *user);

/*
 * Checks a read of a key whose type is not known yet: the user must be able to
 * read some type. The value must then pass its rights_type_filter().
 */
enum access
rights_read(const struct user *user, unsigned database, struct slice key);

/* Checks a read that is equivalent to a command, such as "hget". */
enum access rights_read_by(const struct user *user, const char *command,
    unsigned database, struct slice key);

/*
 * Checks a write that is equivalent to a command, such as "lset", and whose
 * result depends on what the key holds.
 */
enum access rights_edit_by(const struct user *user, const char *command,
    unsigned database, struct slice key);

/* The types of values that a user may not read. Zeroed: it may read all. */
struct type_filter {
	unsigned hidden; /* a bit for each enum value_type */
	/* The command that a failed check has missed; otherwise NULL. */
	const char *missing;
};

/* A type needs the command that returns a whole value, such as HGETALL. */
struct type_filter
rights_type_filter(const struct user *user, unsigned database);

static inline bool
rights_hide_type(const struct type_filter *filter, enum value_type type)
{
	return (filter->hidden >> type & 1) != 0;
}

/* Follows "user NAME ", and takes the missing command. */
#define RIGHTS_TYPE_TEXT "may not read this value, which requires '%s'"

/* Fails for a hidden type, and then sets filter->missing. */
enum status rights_check_type(struct type_filter *filter, enum value_type type,
    struct error *err) MUST_CHECK;

/* The keys from `start` on up to, not including, `end`; empty: no bound. */
enum access rights_scan(const struct user *user, unsigned database,
    struct slice start, struct slice end);

/*
 * Checks a watch of a prefix, or of one key. `command` is the Redis command
 * that requests it. If that is NULL, the watch counts as a scan or a read.
 */
enum access rights_watch(const struct user *user, const char *command,
    unsigned database, struct slice prefix, bool is_key);

enum access
rights_write(const struct user *user, const struct command *command);

/* Checks the permission to make those keys read-only, as for deleting them. */
enum access rights_fence(const struct user *user, unsigned database,
    struct slice start, struct slice end);

/* Checks the permission to write behind fences, as an import does. */
enum access rights_import(const struct user *user);

/* Checks the permission for FUNCTION LOAD. */
enum access rights_load_library(const struct user *user);

/* Checks the permission to see the requests of all clients, as MONITOR does. */
enum access rights_trace(const struct user *user);

/* Checks the permission to see the node's statistics, as INFO does. */
enum access rights_info(const struct user *user);

/*
 * As rights_write(), for an EXTENSION that needs the right to its module's own
 * write command. Without DEL or SET, it may then replace only the same type,
 * and without PERSIST too, the key keeps its deadline.
 */
enum access
rights_restrict_module_write(const struct user *user, struct command *command);

/* Checks the permission for FT._LIST in a database. */
enum access rights_list_indexes(const struct user *user, unsigned database);

#endif
