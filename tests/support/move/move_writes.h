/* move_writes - groups of commands that build and change each kind of value. */
#ifndef TESTS_SUPPORT_MOVE_MOVE_WRITES_H
#define TESTS_SUPPORT_MOVE_MOVE_WRITES_H

#include "common/base/arena.h"
#include "common/base/rng.h"
#include "common/engine/command/command.h"

enum sample_kind {
	KIND_STRING,
	KIND_CHUNKED,
	KIND_DETACHED,
	KIND_OPAQUE, /* detached at first; a change may leave it inline */
	KIND_HASH,
	KIND_TIMED_HASH, /* all its fields expire after FIELD_LIFETIME_MS */
	KIND_SET,
	KIND_SORTED_SET,
	KIND_LIST,
	KIND_STREAM, /* with a consumer group */
	KIND_COUNT
};

#define FIELD_LIFETIME_MS 600

/* A collection with this many elements is large. */
#define LARGE_ELEMENT_COUNT 100u

#define WRITE_COMMANDS_MAX 16

/* Zeroed: empty. The commands borrow their keys. */
struct write_group {
	struct command commands[WRITE_COMMANDS_MAX];
	size_t count;
	struct arena memory;
};

/* Frees the memory, and leaves the group empty. */
void write_group_deinit(struct write_group *group);

/* Each function appends commands. A key "staged:..." is in database 255. */

/* Returns the command, for further fields. */
struct command *
write_add(struct write_group *group, enum command_op op, const char *key);

/* Gives a store the format features for all kinds. */
void write_features(struct write_group *group);

/* Adds the elements `first` to `first + count - 1`, or writes a string. */
void write_fill(struct write_group *group, enum sample_kind kind,
    const char *key, unsigned first, unsigned count);

/* Adds, changes or removes some of the elements. */
void write_change(struct write_group *group, enum sample_kind kind,
    const char *key, struct rng *rng);

void write_rename(struct write_group *group, const char *from, const char *to);
void write_expire(struct write_group *group, const char *key, int64_t after_ms);

/* Copies the mutation. */
void
write_mutation(struct write_group *group, const char *key, struct slice bytes);

#endif
