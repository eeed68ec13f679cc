/*
 * growth - classifies writes by what they can add to the store, so that a short
 * disk and a full quota admit those that lead to free space.
 *
 * The class follows from the commands alone, before they are logged, and has no
 * effect on how they are applied. Writes of one class have that class together,
 * too. A mix can have the class of its best part, so frontends keep the classes
 * in separate batches while the disk is short.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_COMMAND_GROWTH_H
#define COMMON_ENGINE_COMMAND_GROWTH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/batch.h"

/*
 * The bytes that a write may add for each command that removes elements from a
 * list, set, sorted set or stream, or delivers them to a consumer. This leaves
 * room for a job's lock, state, result and events.
 */
#define GROWTH_BYTES_PER_REMOVAL 8192u

enum growth {
	/*
	 * The collector's writes. They pass the hard limit too: without them,
	 * the elements of a deleted or expired collection stay on a full disk.
	 */
	GROWTH_COLLECTS,
	GROWTH_NONE, /* only reads and removes */
	/*
	 * Deadline changes, and the writes that draining a queue needs: moves
	 * (LMOVE, RENAME), deliveries to consumers, removals with their
	 * bookkeeping or with a new copy of what they leave, and the texts of
	 * scripts.
	 */
	GROWTH_DRAINS,
	GROWTH_ADDS,
};

/* Sums up commands in their order. Zeroed: there are none. */
struct growth_count {
	uint64_t added_bytes; /* that removals must allow */
	uint64_t removal_count;
	bool has_gc_command;
	bool has_other_command;
	bool has_exempt; /* a command drains without any removal */
	bool has_removal_marker;
	bool is_unbounded; /* a command writes more than it carries */
	struct command last; /* borrowed */
};

/*
 * Returns true if the command allows GROWTH_BYTES_PER_REMOVAL. Trimming does
 * not count, nor does deleting a key or a field: producers do that with each
 * job that they add.
 */
bool growth_is_removal(const struct command *command);

/* Returns true if `command` is a COPY, and `next` makes it a RENAME or MOVE. */
bool
growth_is_rename(const struct command *command, const struct command *next);

/*
 * LMOVE is a pop, and a push of what the group has last popped. The binary
 * protocol can also send such a push in other places, where it makes a copy.
 */
bool growth_is_list_pop(const struct command *command);
bool growth_pushes_popped(const struct command *command);
bool
growth_is_list_move(const struct command *command, const struct command *next);

/*
 * Returns true for the PUT by which the collector writes a tombstone over a key
 * that has expired.
 */
bool growth_is_purge(const struct command *command);

/*
 * Returns a command without effect. It declares that its group drains at any
 * size: it writes what a removal leaves of a collection, checks a queue for
 * stalled jobs, or has earned credit in its frontend. Its key is that of a
 * staged value, so clients cannot send it.
 */
struct command growth_removal_marker(void);
bool growth_is_removal_marker(const struct command *command);

/* A deadline up to `now_ms` counts as a deletion. */
void growth_count_add(
    struct growth_count *count, const struct command *command, uint64_t now_ms);

enum growth growth_of_count(const struct growth_count *count);

/* Returns the class of all commands from the cursor on. */
enum growth growth_of_commands(struct batch_cursor commands, uint64_t now_ms);

#endif
