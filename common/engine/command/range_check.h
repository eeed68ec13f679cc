/*
 * range_check - the condition of a transaction that has listed or counted keys:
 * no key in these ranges was written after its snapshot.
 *
 * The condition is a CHECK of a system key that never exists, and whose name
 * encodes the snapshot and the ranges (FORMAT.md, "Range checks"). The write
 * sink decides it before it logs the batch (write_history.h), so applying it
 * costs one lookup and needs no format feature.
 *
 * Ownership  Decoded values borrow the command.
 * Limits     A list may cover more keys than were added to it, never fewer.
 *            Bounds are cut to RANGE_BOUND_BYTES_MAX, and ranges of one
 *            database are joined once there are RANGE_LIST_COUNT_MAX.
 */
#ifndef COMMON_ENGINE_COMMAND_RANGE_CHECK_H
#define COMMON_ENGINE_COMMAND_RANGE_CHECK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/command/command.h"
#include "common/engine/command/key_space.h"

#define RANGE_BOUND_BYTES_MAX 96u
#define RANGE_LIST_COUNT_MAX 16u

/* A snapshot has every write up to both numbers. */
struct snapshot_position {
	uint64_t sequence;
	uint64_t index; /* of the replicated log; 0 outside a cluster */
};

struct range_check {
	struct snapshot_position snapshot;
	struct slice ranges; /* a list from range_list_add() */
};

/* The clients' keys that a command may create, change or delete. */
struct written_keys {
	enum {
		WRITTEN_KEY,
		WRITTEN_RANGE,
		WRITTEN_ALL
	} extent;
	uint8_t database;
	struct key_range keys; /* WRITTEN_KEY has only `start` */
};

/* Adds a range of a client's database to an encoded list. */
void range_list_add(
    struct buffer *list, uint8_t database, const struct key_range *range);

/* Appends a range that covers all databases. Nothing may be added after it. */
void range_list_add_all(struct buffer *list);

/* Returns true if the write is in a range, or if the list is malformed. */
bool range_list_overlaps(struct slice list, const struct written_keys *written);

/* Returns false if the command writes no client's key. */
bool written_keys_find(const struct command *command, struct written_keys *out);

/*
 * Returns the command, which borrows its key from the empty buffer `key`. It
 * must precede the writes of its group.
 */
struct command
range_check_encode(const struct range_check *check, struct buffer *key);

/* Returns false for any other command, and for a check that has failed. */
bool range_check_decode(const struct command *command, struct range_check *out);

static inline bool
range_check_matches(const struct command *command)
{
	struct range_check ignored;

	return command->database == SYSTEM_DATABASE &&
	    range_check_decode(command, &ignored);
}

/* Makes the encoded range check at `command` fail its group. */
void range_check_fail(uint8_t *command);

#endif
