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
#include "common/types/value_type.h"
#include "frontend/core/worker/request.h"

struct resp_call;

/* Three bits of the flags. */
#define CMD_TYPE_SHIFT 27

/* The words that COMMAND has for them are in the same order. */
enum resp_flag {
	CMD_WRITE = 1 << 0,
	CMD_READONLY = 1 << 1,
	CMD_DENYOOM = 1 << 2,
	CMD_ADMIN = 1 << 3,
	CMD_PUBSUB = 1 << 4,
	CMD_NOSCRIPT = 1 << 5,
	CMD_LOADING = 1 << 6,
	CMD_STALE = 1 << 7,
	CMD_SKIP_MONITOR = 1 << 8,
	CMD_SKIP_SLOWLOG = 1 << 9,
	CMD_FAST = 1 << 10,
	CMD_NO_AUTH = 1 << 11,
	CMD_NO_ASYNC_LOADING = 1 << 12,
	CMD_NO_MULTI = 1 << 13,
	CMD_NO_MANDATORY_KEYS = 1 << 14,
	CMD_ALLOW_BUSY = 1 << 15,
	CMD_MOVABLEKEYS = 1 << 16,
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
	/* The type of its keys' values, if one: resp_value_type(). */
	CMD_HASH = VALUE_HASH << CMD_TYPE_SHIFT,
	CMD_SET = VALUE_SET << CMD_TYPE_SHIFT,
	CMD_ZSET = VALUE_SORTED_SET << CMD_TYPE_SHIFT,
	CMD_LIST = VALUE_LIST << CMD_TYPE_SHIFT,
	CMD_STREAM = VALUE_STREAM << CMD_TYPE_SHIFT,
	CMD_MEMBERS = 1 << 30, /* it needs what its arguments name alone */
};

/* An enum has only 32 bits, so the remaining flags are macros. */
#define CMD_BIT(number) (UINT64_C(1) << (number))
#define CMD_BLOCKING CMD_BIT(32) /* may block its client */
#define CMD_PREFETCHES CMD_BIT(33) /* prefetches the keys of pipelined GETs */

/* Effects on the connection. */
#define CMD_MULTI CMD_BIT(34)
#define CMD_EXEC CMD_BIT(35)
#define CMD_WATCHES CMD_BIT(36)
#define CMD_SELECTS CMD_BIT(37)
#define CMD_SETS_PROTOCOL CMD_BIT(38)
#define CMD_SETS_REPLY_MODE CMD_BIT(39)
#define CMD_UNPAUSES CMD_BIT(59) /* is never held by CLIENT PAUSE */
#define CMD_SENTINEL CMD_BIT(61) /* is served at the Sentinel port */

/* Pub/sub. */
#define CMD_PUBLISHES CMD_BIT(40) /* to the channel in argument 1 */
#define CMD_SUBSCRIBES CMD_BIT(41) /* to the channels in all arguments */
#define CMD_PUSHES CMD_BIT(42) /* sends push messages instead of a reply */
#define CMD_WHILE_SUBSCRIBED CMD_BIT(43) /* allowed for RESP2 subscribers */

/* Syntax that determines the keys, or the permissions that they need. */
#define CMD_COPIES CMD_BIT(44) /* argument 1 to 2; has the option DB */
#define CMD_DB_ARGUMENT CMD_BIT(45) /* argument 2 is the target database */
#define CMD_SORTS CMD_BIT(46) /* has the options BY, GET and LIMIT */
#define CMD_KEYS_AFTER_STREAMS CMD_BIT(60) /* as in XREAD */
#define CMD_BIT_FIELDS CMD_BIT(47) /* writes unless all operations are GET */

/* Properties that determine the route of a MULTI with the command. */
#define CMD_RESTORES CMD_BIT(49) /* stores an argument as a value of any type */
#define CMD_SIZE_LIMITED CMD_BIT(50) /* fails if a stored value is too large */
#define CMD_POPS CMD_BIT(51) /* the same, if it has a count in argument 2 */
#define CMD_READS_ANY_TYPE CMD_BIT(52) /* reads the elements of any type */
#define CMD_READS_DEADLINE CMD_BIT(53)
#define CMD_READS_LENGTH CMD_BIT(54) /* only the number of elements */
#define CMD_CONFIGURES CMD_BIT(55) /* writes, for a persistent parameter */
#define CMD_NEVER_QUEUED CMD_BIT(56) /* aborts a MULTI */
#define CMD_SCRIPT_CACHE CMD_BIT(57) /* reads or changes the script cache */
#define CMD_FLUSHES_SCRIPTS CMD_BIT(58)
#define CMD_SCANS_SLOT CMD_BIT(31) /* iterates over the keys of a hash slot */

/* Writes that may be too large for the write route: resp_bulk.h. */
#define CMD_BULK_BY_VALUE CMD_BIT(62) /* if the value is large */
#define CMD_BULK_BY_ARGUMENTS CMD_BIT(63) /* if it names many members */

/* Where a command runs: frontend/redis/resp_route.h. */
enum resp_route {
	ROUTE_LOCAL = REQUEST_LOCAL, /* touches no data */
	ROUTE_READ = REQUEST_READ,
	ROUTE_WRITE = REQUEST_WRITE,
	ROUTE_TRANSACTION,
};

/* How a command uses a key. COMMAND reports these flags too. */
enum resp_use {
	USE_RO = 1 << 0,
	USE_RW = 1 << 1,
	USE_OW = 1 << 2,
	USE_RM = 1 << 3,
	USE_ACCESS = 1 << 4,
	USE_UPDATE = 1 << 5,
	USE_INSERT = 1 << 6,
	USE_DELETE = 1 << 7,
	USE_VARIABLE = 1 << 8, /* that depends on its other arguments */
	USE_NOT_KEY = 1 << 9, /* not a key, but it has a hash slot */
	/* A write, or WATCH, never creates it. COMMAND does not report this. */
	USE_NO_CREATE = 1 << 10,
	/* Needs both key permissions, although Redis's flags imply only one. */
	USE_READ_WRITE = 1 << 11,
	USE_INCREMENTED = 1 << 12, /* needs both with the option INCR */
	/* The command names no key, but uses all with argument 1 as prefix. */
	USE_PREFIX = 1 << 15,
	/* Nor these, whose options may need a worker: resp_conditional.h. */
	USE_COMPARED = 1 << 14, /* by IFEQ or IFNE */
	USE_COMBINED = 1 << 13, /* by the operator in argument 1 */
};

/* Where it does something else with the first key than with the others. */
#define USES_DIFFER(first, others) ((first) | (others) << 16)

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
	uint32_t uses; /* of enum resp_use */
	int first_key; /* 0: none has a fixed place */
	int last_key;
	int key_step;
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
#include "frontend/redis/table/redis_commands.def"
	    ,
	RESP_ROWS = RESP_SUBCOMMANDS
#define RESP_SUBCOMMAND(...) +1
#include "frontend/redis/table/redis_commands.def"
};

/* VALUE_STRING: of no other one. */
static inline enum value_type
resp_value_type(const struct resp_command *command)
{
	return (enum value_type)(command->flags >> CMD_TYPE_SHIFT & 7);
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

/* Returns the index of the numkeys argument, for a command that has one. */
static inline uint32_t
resp_key_count_at(const struct resp_command *command)
{
	return (command->flags & (CMD_SCRIPT | CMD_BLOCKING)) != 0
	    ? SCRIPT_ARGUMENTS - 1
	    : 1;
}

/*
 * Which arguments are keys: from `first` up to, not including, `end`, and
 * sometimes one elsewhere.
 */
struct resp_keys {
	uint32_t first;
	uint32_t end;
	uint32_t step;
	uint32_t other; /* 0: none */
};

/* Whether that argument is one. */
static inline bool
resp_keys_have(const struct resp_keys *keys, uint32_t index)
{
	return (index > 0 && index == keys->other) ||
	    (index >= keys->first && index < keys->end &&
		(index - keys->first) % keys->step == 0);
}

/* Returns the index of the next key after `last` (0 to start), or 0 if none. */
static inline uint32_t
resp_keys_next(const struct resp_keys *keys, uint32_t last)
{
	uint32_t next = last < keys->first ? keys->first
	    : last < keys->end             ? last + keys->step
					   : keys->end;

	if (keys->other > last && (next >= keys->end || keys->other < next))
		return keys->other;
	return next < keys->end ? next : 0;
}

/* Those of a command with these arguments, its name first. */
struct resp_keys resp_keys_find(const struct resp_command *command,
    const struct slice *arguments, uint32_t count);

/* Returns how a command uses its first key, or its other keys. */
static inline unsigned
resp_keys_uses(const struct resp_command *command, bool is_first)
{
	return is_first || command->uses >> 16 == 0 ? command->uses & 0xffff
						    : command->uses >> 16;
}

/* Returns how a command with these arguments uses the key at `index`. */
unsigned resp_key_uses(const struct resp_command *command,
    const struct slice *arguments, uint32_t count, uint32_t index);

/* Returns true for the word IFEQ or IFNE. */
bool resp_is_comparison(struct slice word);

/* Returns true if one of those is among the options of a SET. */
bool resp_has_comparison(const struct slice *arguments, uint32_t count);

/* Whether an argument may be, or contain, a secret. */
bool resp_is_secret(const struct slice *arguments, uint32_t index);

#endif
