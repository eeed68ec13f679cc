/*
 * resp_table - the rows of redis_commands.def: each command and subcommand of
 * the Redis protocol that is served, with all that is asked of its kind.
 */
#ifndef FRONTEND_REDIS_COMMANDS_RESP_TABLE_H
#define FRONTEND_REDIS_COMMANDS_RESP_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "common/base/slice.h"
#include "common/metrics/metric_info.h"
#include "common/engine/types/value_type.h"
#include "frontend/core/worker/request.h"
#include "common/protocols/commands/key_spec.h"

struct resp_call;

/* The words that COMMAND has for them are in the same order. */
enum resp_flag {
	CMD_WRITE = 1 << 0,
	CMD_READONLY = 1 << 1,
	CMD_DENYOOM = 1 << 2,
	CMD_ADMIN = 1 << 3,
	CMD_PUBSUB = 1 << 4,
	CMD_NOSCRIPT = 1 << 5,
	CMD_BLOCKING = 1 << 6, /* may block its client */
	CMD_LOADING = 1 << 7,
	CMD_STALE = 1 << 8,
	CMD_SKIP_MONITOR = 1 << 9,
	CMD_SKIP_SLOWLOG = 1 << 10,
	CMD_FAST = 1 << 11,
	CMD_NO_AUTH = 1 << 12,
	CMD_NO_ASYNC_LOADING = 1 << 13,
	CMD_NO_MULTI = 1 << 14,
	CMD_NO_MANDATORY_KEYS = 1 << 15,
	CMD_ALLOW_BUSY = 1 << 16,
	/* COMMAND does not report the remaining flags. */
	CMD_CONTAINER = 1 << 17, /* the next argument names a subcommand */
	CMD_SCRIPT = 1 << 18, /* the workers for scripts do it */
	CMD_IN_SCRIPTS = 1 << 19, /* scripts may run it, though it has no key */
	CMD_AT_ONCE = 1 << 20, /* a MULTI does not queue it */
	CMD_LOGS_IN = 1 << 21, /* it changes the client's user */
	/* It shows other clients' requests, so it needs all rights. */
	CMD_SHOWS_ALL = 1 << 22,
	/* Which keys it is about, where they are not among its arguments. */
	CMD_LISTS = 1 << 23, /* those that match a pattern */
	CMD_COUNTS = 1 << 24, /* how many there are in the database */
	CMD_ALL_KEYS = 1 << 25, /* those of the database */
	CMD_ALL_DATABASES = 1 << 26, /* all, or state that all users share */
	CMD_SCANS_SLOT = 1 << 27, /* those of a hash slot */
	CMD_MEMBERS = 1 << 28, /* it needs only the members that it names */
	CMD_PREFETCHES = 1 << 29, /* prefetches the keys of pipelined GETs */
	CMD_READ_FORM = 1 << 30, /* a write that some arguments make a read */
};

/* An enum has only 32 bits, so the remaining flags are macros. */
#define CMD_BIT(number) (UINT64_C(1) << (number))
#define CMD_SENTINEL CMD_BIT(31) /* is served at the Sentinel port */
#define CMD_PUSHES CMD_BIT(32) /* sends push messages instead of a reply */
#define CMD_WHILE_SUBSCRIBED CMD_BIT(33) /* allowed for RESP2 subscribers */

/* Properties that determine the route of a MULTI with the command. */
#define CMD_SIZE_LIMITED CMD_BIT(34) /* fails if a stored value is too large */
#define CMD_POPS CMD_BIT(35) /* the same, if it has a count in argument 2 */
#define CMD_READS_ANY_TYPE CMD_BIT(36) /* reads the elements of any type */
#define CMD_READS_METADATA CMD_BIT(37) /* a key's deadline or sequence */
#define CMD_READS_LENGTH CMD_BIT(38) /* only the number of elements */
#define CMD_SCRIPT_CACHE CMD_BIT(39) /* reads or changes the script cache */

/* Writes that may be too large for the write route: resp_bulk.h. */
#define CMD_BULK_BY_VALUE CMD_BIT(40) /* if the value is large */
#define CMD_BULK_BY_ARGUMENTS CMD_BIT(41) /* if it names many members */

/* Whether a read is a use of its keys, for eviction. By default it is. */
#define CMD_INSPECTS CMD_BIT(42) /* never */
#define CMD_TOUCHES CMD_BIT(43) /* even after CLIENT NO-TOUCH */

/* A short request can give a key a long value. */
#define CMD_ENLARGES CMD_BIT(44)

/* The permission for INFO decides, so monitoring users need no new rule. */
#define CMD_AS_INFO CMD_BIT(45)

/* A read whose query always has an answer: resp_query.h. */
#define CMD_QUERY CMD_BIT(46)

/* The number of unused flags, which are the highest. resp_table.c checks it. */
#define CMD_FREE_FLAGS 17

/* Commands that code outside their handlers must recognize. */
enum resp_kind {
	KIND_OTHER,
	KIND_MULTI,
	KIND_SELECT,
	KIND_CLIENT_CACHING,
	KIND_EXEC,
	KIND_WATCH,
	KIND_HELLO,
	KIND_CLIENT_REPLY,
	KIND_CLIENT_UNPAUSE,
	KIND_CONFIG_SET,
	KIND_SCRIPT_FLUSH,
	KIND_SWAPDB,
	KIND_KV_STATUS,
	KIND_KV_WATCH,
	KIND_COPY,
	KIND_MOVE,
	KIND_RESTORE,
	KIND_JSON_GET,
	KIND_SEARCH, /* all FT commands */
	KIND_PUBLISH, /* also SPUBLISH */
	KIND_SUBSCRIBE, /* also PSUBSCRIBE and SSUBSCRIBE */
};

/* Where a command runs: frontend/redis/resp_route.h. */
enum resp_route {
	ROUTE_LOCAL = REQUEST_LOCAL, /* touches no data */
	ROUTE_READ = REQUEST_READ,
	ROUTE_WRITE = REQUEST_WRITE,
	ROUTE_TRANSACTION,
};

typedef enum answer resp_handler(struct resp_call *call);

struct resp_command {
	const char *name;
	size_t name_bytes;
	const char *container; /* of a subcommand; else NULL */
	resp_handler *run;
	int arity;
	enum resp_route route;
	enum request_class class; /* what the route needs from the session */
	uint8_t form; /* of the reply to a write: write_replies.def */
	enum metric_operation operation; /* as which it is counted */
	uint64_t flags; /* of enum resp_flag */
	struct key_spec keys[KEY_SPECS_MAX];
	uint8_t type; /* of its keys' values: resp_value_type() */
	enum resp_kind kind;
	/* Words parted by blanks. */
	const char *categories;
	const char *tips;
	const char *since;
	const char *group;
	const char *summary;
};

/*
 * The commands, and from RESP_SUBCOMMANDS on the subcommands, up to RESP_ROWS:
 * in the order of command_set.h.
 */
extern const struct resp_command resp_commands[];
enum {
	RESP_SUBCOMMANDS = 0
#define RESP_COMMAND(...) +1
#include "common/protocols/commands/redis_commands.def"
	    ,
	RESP_ROWS = RESP_SUBCOMMANDS
#define RESP_SUBCOMMAND(...) +1
#include "common/protocols/commands/redis_commands.def"
};

/* VALUE_STRING: of no other one. */
static inline enum value_type
resp_value_type(const struct resp_command *command)
{
	return (enum value_type)command->type;
}

static inline unsigned
resp_number(const struct resp_command *command)
{
	return (unsigned)(command - resp_commands);
}

/* NULL if there is none. `container` NULL looks for a command. */
const struct resp_command *
resp_command_find(const char *container, struct slice name);

/*
 * Returns the command or subcommand that the arguments name. Returns the
 * container for an unknown subcommand, and NULL for an unknown command.
 */
const struct resp_command *
resp_command_of(const struct slice *arguments, uint32_t count);

/*
 * Returns the container's subcommand after `last`, or its first for NULL.
 * Returns NULL at the end, or if the command is not a container.
 */
const struct resp_command *resp_subcommand_next(
    const struct resp_command *container, const struct resp_command *last);

/* Whether that is a container, and what it should do is not known. */
static inline bool
resp_is_unnamed(const struct resp_command *command, uint32_t count)
{
	return (command->flags & CMD_CONTAINER) != 0 && count > 1;
}

/* Returns true if `count` arguments match the command's arity. */
static inline bool
resp_command_takes(const struct resp_command *command, uint32_t count)
{
	return command->arity >= 0 ? count == (uint32_t)command->arity
				   : count >= (uint32_t)-command->arity;
}

/*
 * Whether scripts may call it: it is about the store, or needs nothing but its
 * arguments.
 */
bool resp_is_for_scripts(const struct resp_command *command);

/* Returns true if the command exists only at the Sentinel port. */
static inline bool
resp_is_sentinel_only(const struct resp_command *command)
{
	return (command->flags & CMD_SENTINEL) != 0 &&
	    strcmp(command->group, "sentinel") == 0;
}

/*
 * Returns true for a read that describes the node or the cluster, such as INFO.
 * It is answered without a majority too, and then reports that.
 */
static inline bool
resp_needs_no_majority(const struct resp_command *command)
{
	return (command->flags & CMD_SENTINEL) != 0 &&
	    command->route == ROUTE_READ;
}

/* Where the keys of a script begin, or its own arguments. */
#define SCRIPT_ARGUMENTS 3u

/* Returns true if the command's arguments may name keys. */
static inline bool
resp_names_keys(const struct resp_command *command)
{
	return command->keys[0].form >= SPEC_RANGE;
}

/* Returns the index of the first key, or 0 if that has no fixed position. */
static inline uint32_t
resp_first_key(const struct resp_command *command)
{
	return command->keys[0].form == SPEC_RANGE ? command->keys[0].index : 0;
}

static inline struct resp_keys
resp_keys_find(const struct resp_command *command,
    const struct slice *arguments, uint32_t count)
{
	return key_specs_find(command->keys, arguments, count);
}

/* Whether an argument may be, or contain, a secret. */
bool resp_is_secret(const struct slice *arguments, uint32_t index);

#endif
