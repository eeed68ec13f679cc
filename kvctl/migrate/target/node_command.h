/*
 * node_command - translates a source's command for a node: reduces it to the
 * imported keys, holds its deadlines, and removes what only a replica accepts.
 */
#ifndef KVCTL_MIGRATE_TARGET_NODE_COMMAND_H
#define KVCTL_MIGRATE_TARGET_NODE_COMMAND_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "kvctl/migrate/target/deadline.h"
#include "kvctl/migrate/target/key_range.h"

/* The part of a source that is imported, and its destination. */
struct import_scope {
	int database; /* of the source; -1: all */
	int target; /* where that one goes */
	struct import_range keys;
};

/* Returns the node's number for a database of the source. */
static inline int
import_scope_target(const struct import_scope *scope, int database)
{
	return scope->database < 0 ? database : scope->target;
}

/* One command as it came. */
struct stream_command {
	const struct slice *words;
	size_t count;
	uint64_t position; /* the offset after the command */
	uint64_t received_ms; /* from when its times to live count */
};

enum command_use {
	COMMAND_WRITTEN, /* as the words say */
	COMMAND_OUTSIDE, /* it is about what is not imported */
	COMMAND_CLEARS, /* all that is imported; no command does that alone */
	COMMAND_MIXED, /* it needs what is not imported, too */
};

/* Zeroed: none. Its words are borrowed until the next one. */
struct node_command {
	struct slice *words;
	size_t count;
	struct slice next[5]; /* a command that must follow it ... */
	size_t next_count; /* ... or 0 */
	struct timed_command timed; /* `holds_fields`: of any command so far */
	char key_count[DECIMAL_BYTES_MAX];
	size_t capacity; /* of `words` */
};

void node_command_deinit(struct node_command *command);

/* `database` is the one that the source has selected. */
enum command_use
node_command_make(struct node_command *out, const struct import_scope *scope,
    int database, uint64_t horizon_ms, const struct stream_command *command);

/* Turns a command such as MSET into one command for each key. */
struct command_split {
	struct slice key;
	struct slice words[8];
	size_t count;
	const struct node_command *whole;
	struct resp_keys keys; /* that remain */
};

/* Returns false if the command needs all its keys together. */
bool command_split_init(
    struct command_split *split, const struct node_command *whole);

/* Sets `key`, `words` and `count`. Returns false after the last key. */
bool command_split_next(struct command_split *split);

#endif
