/*
 * command - one operation on one key, or on a range of keys.
 *
 * A command is judged when it is applied, from the state of the store and the
 * time of its batch alone. What a key's expired entry leaves is an absent key.
 *
 * Two things can be unmet. A condition on the key (COMMAND_IF_...) fails the
 * whole group. A condition on the deadline (COMMAND_EXPIRE_IF_...), or a key
 * that is absent where there is something to delete, expire or persist, just
 * makes the command one that did not affect anything.
 *
 * Ownership  The slices of a struct command are borrowed.
 */
#ifndef COMMON_ENGINE_COMMAND_COMMAND_H
#define COMMON_ENGINE_COMMAND_COMMAND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/features.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/value_type.h"

/* operations.def says what each does. */
enum command_op {
#define OPERATION(name, number, ...) COMMAND_##name = (number),
#include "common/engine/command/operations.def"
};

/* What is true of all commands of an operation. */
enum command_trait {
	COMMAND_HAS_VALUE = 0x01, /* or a second key */
	COMMAND_HAS_DELTA = 0x02, /* a number that is no time and no sequence */
	COMMAND_READS = 0x04, /* what the store has; PUT: if its flags do */
	/* Writes again a value that the batch does not carry. */
	COMMAND_COPIES = 0x08,
	COMMAND_ADDS = 0x10, /* may make the store larger */
	COMMAND_CHANGES = 0x20, /* a value that it has to know */
	COMMAND_HAS_KEYS = 0x40, /* others than `key`, or bounds */
	COMMAND_HAS_SOURCE = 0x80, /* the database of such a key */
	COMMAND_NEWER = 0x100, /* the first release does not know it */
	COMMAND_TYPED = 0x200, /* it is for collections */
	COMMAND_PUTS = 0x400, /* stores the whole value that it carries */
};

/* By operation, 0 for numbers that are none. */
extern const uint16_t command_traits[16];

#define COMMAND_AT_END (-1)

/* How COMBINE does; these numbers are part of the encoding. */
enum command_combination {
	COMBINE_AND = 0,
	COMBINE_OR = 1,
	COMBINE_XOR = 2,
	COMBINE_NOT = 3, /* of one key */
};

/* A piece of a move may end with an entry of the largest size. */
#define SLOTS_VALUE_BYTES_MAX (VALUE_BYTES_MAX + (1u << 20))

/* What SLOTS does; these numbers are part of the encoding. */
enum command_slots_step {
	SLOTS_ASSIGN = 1, /* stores the slot table that `value` is */
	/* The steps of a move: common/engine/shard/move_step.h. */
	SLOTS_EXPORT = 2,
	SLOTS_IMPORT = 3,
	SLOTS_PIECE = 4,
	SLOTS_RELEASE = 5,
	SLOTS_ACQUIRE = 6,
	SLOTS_DONE = 7,
	SLOTS_PURGE = 8,
	SLOTS_CANCEL = 9,
	SLOTS_DROP = 10,
	SLOTS_CLONE = 11, /* encoded like them; replaces the deployment id */
};

/* What EXTENSION does; these numbers are part of the encoding. */
enum command_extension {
	/* Fails with WRONG_TYPE if the key has a value of another type. */
	EXTENSION_PUT_SAME_TYPE = 1,
	EXTENSION_PUT_ANY_TYPE = 2,
};

/* These bits are part of the encoding: FORMAT.md, "Batch". */
enum command_flag {
	/* At most one of these three, on all operations but DELETE_RANGE. */
	COMMAND_IF_ABSENT = 0x0010,
	COMMAND_IF_PRESENT = 0x0020,
	COMMAND_IF_SEQUENCE = 0x0040, /* present, last written by `sequence` */
	/* The reply carries the old value (PUT, DELETE, CHECK). */
	COMMAND_RETURN_OLD = 0x0080,
	/*
	 * At most one of these three (PUT), one of the latter two (EXPIRE, and
	 * ELEMENTS that replace a value).
	 */
	COMMAND_KEEP_DEADLINE = 0x0100,
	COMMAND_EXPIRY_RELATIVE =
	    0x0200, /* `expiry_ms` from the batch's time */
	COMMAND_EXPIRY_ABSOLUTE = 0x0400, /* `expiry_ms` since 1970 */
	/*
	 * EXPIRE: has none, has one, is earlier, is later than the new one. No
	 * deadline counts as later than any. IF_NONE goes with none of the
	 * others, and of IF_GREATER and IF_LESS only one is allowed.
	 */
	COMMAND_EXPIRE_IF_NONE = 0x0800,
	COMMAND_EXPIRE_IF_SOME = 0x1000,
	COMMAND_EXPIRE_IF_GREATER = 0x2000,
	COMMAND_EXPIRE_IF_LESS = 0x4000,
	/*
	 * On all operations: the last group before this one that has a CHECK
	 * without this flag took effect, or there is none. So several groups,
	 * each of which may fail alone, hang on the same conditions.
	 */
	COMMAND_IF_CHECKED = 0x8000,
};

struct command {
	enum command_op op;
	uint32_t flags; /* of enum command_flag */
	uint8_t database; /* of the key */
	uint8_t source_database; /* COPY */
	struct slice key; /* DELETE_RANGE: its start, empty for no bound */
	/*
	 * DELETE_RANGE: its end, empty for no bound; COPY: the source; else as
	 * the operation says
	 */
	struct slice value;
	uint64_t sequence; /* COMMAND_IF_SEQUENCE */
	int64_t expiry_ms; /* may be negative: then it is past */
	int64_t delta; /* with the trait COMMAND_HAS_DELTA */
};

/*
 * OK if the command may stand in a batch: known operation, fitting flags, sizes
 * within the limits, no field set that it does not use; else INVALID. VERSION:
 * it needs rules for values that a later release has.
 */
enum status
command_check(const struct command *command, struct error *err) MUST_CHECK;

/* Whether one of these is true of it. */
static inline bool
command_is(enum command_op op, unsigned traits)
{
	return (command_traits[op] & traits) != 0;
}

/* How it is shown to people. */
const char *command_word(enum command_op op);

/*
 * Takes the next key of a COMBINE's list, which varint_sized_append() builds.
 * Returns false at its end, or if it is malformed.
 */
bool command_list_take(struct slice *list, struct slice *key);

/*
 * The most that the value has behind the command, if it had `old_bytes`, or the
 * longest of those that a COMBINE names. 0 if it leaves none of its own making.
 */
size_t command_result_bytes(const struct command *command, size_t old_bytes);

/* Returns true if a command is on the catalog, or on the code of a library. */
bool command_is_on_functions(const struct command *command);

/*
 * Returns a command that writes nothing, and only adds FEATURE_CHUNKED_STRINGS
 * to the store.
 */
struct command command_enable_chunks(void);

/* Returns a command that writes nothing, and only adds FEATURE_APPLY_V2. */
struct command command_enable_apply_v2(void);

/* Returns a command that writes nothing, and only adds FEATURE_APPLY_V3. */
struct command command_enable_apply_v3(void);

/* Likewise for FEATURE_APPLY_V4, which includes FEATURE_APPLY_V3. */
struct command command_enable_apply_v4(void);

/* Likewise for FEATURE_APPLY_V5, which includes FEATURE_APPLY_V4. */
struct command command_enable_apply_v5(void);

/*
 * Returns true for the steps of a move that bring data into a store. Their
 * value begins with the format features of that data.
 */
static inline bool
command_imports(const struct command *command)
{
	return command->op == COMMAND_SLOTS &&
	    (command->delta == SLOTS_IMPORT || command->delta == SLOTS_PIECE);
}

/* Returns the type that a valid command with the trait COMMAND_PUTS stores. */
static inline enum value_type
command_put_type(const struct command *command)
{
	return command->op == COMMAND_PUT
	    ? VALUE_STRING
	    : (enum value_type)command->value.data[0];
}

/* Returns true for a CHECK that reads: common/engine/types/key_query.h. */
static inline bool
command_is_query(const struct command *command)
{
	return command->op == COMMAND_CHECK && command->value.size > 0;
}

/* FEATURE_APPLY_V5, with the features that it includes. */
#define FEATURES_APPLY_V5                                       \
	(FEATURE_SPACES | FEATURE_APPLY_V2 | FEATURE_APPLY_V3 | \
	    FEATURE_APPLY_V4 | FEATURE_APPLY_V5)

/* Implements command_features() for a string command in SYSTEM_DATABASE. */
uint32_t command_system_features(const struct command *command);

/* Returns the format features that the command needs: features.h. */
static inline uint32_t
command_features(const struct command *command)
{
	if (LIKELY(command->database == 0 &&
		!command_is(command->op, COMMAND_NEWER) &&
		(command->flags & COMMAND_IF_CHECKED) == 0))
		return 0;
	if (command_is(command->op, COMMAND_TYPED))
		return features_of_delta((unsigned)command->delta);
	/* A detached value is collected like a large collection. */
	if (command->op == COMMAND_EXTENSION)
		return FEATURES_NUMBERED |
		    features_of_type(command_put_type(command));
	if (command_is_query(command))
		return FEATURES_APPLY_V5;
	return command->database == SYSTEM_DATABASE
	    ? command_system_features(command)
	    : FEATURE_SPACES;
}

/* Returns true for APPEND, SETRANGE, SETBIT and BITFIELD. */
static inline bool
command_edits_bytes(const struct command *command)
{
	return command->op == COMMAND_OVERWRITE || command->op == COMMAND_BITS;
}

/*
 * Returns the condition that a key is unchanged since a read that found
 * `sequence`, which is 0 for an absent key.
 */
static inline enum command_flag
command_if_unchanged(uint64_t sequence)
{
	return sequence == 0 ? COMMAND_IF_ABSENT : COMMAND_IF_SEQUENCE;
}

/* The bytes that the command takes in a batch. */
size_t command_size(const struct command *command);

/* Whether applying it takes a look at what the store has. */
static inline bool
command_reads(const struct command *command)
{
	return command_is(command->op, COMMAND_READS) ||
	    (command->flags &
		(COMMAND_IF_ABSENT | COMMAND_IF_PRESENT | COMMAND_IF_SEQUENCE |
		    COMMAND_RETURN_OLD | COMMAND_KEEP_DEADLINE)) != 0;
}

/*
 * Whether it returns or writes again a value that the batch does not carry, so
 * that only the store knows how much that is.
 */
static inline bool
command_copies(const struct command *command)
{
	return (command->flags & COMMAND_RETURN_OLD) != 0 ||
	    command_is(command->op, COMMAND_COPIES);
}

/*
 * Whether it may make the store larger, when the time is `now_ms`. Deleting
 * does not count, although a tombstone has a few bytes.
 */
bool command_adds(const struct command *command, uint64_t now_ms);

#endif
