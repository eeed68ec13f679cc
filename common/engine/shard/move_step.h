/*
 * move_step - the steps of a move, as the values of SLOTS commands.
 *
 * Bytes: FORMAT.md, "Moves". Meaning: common/engine/move/README.md.
 *
 * Ownership  A decoded step or entry borrows its bytes.
 */
#ifndef COMMON_ENGINE_SHARD_MOVE_STEP_H
#define COMMON_ENGINE_SHARD_MOVE_STEP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/command.h"
#include "common/engine/shard/move_state.h"
#include "common/engine/types/value_type.h"

/* The large values that one piece may introduce. Part of the format. */
#define MOVE_PIECE_VERSION_BITS 11u
#define MOVE_PIECE_VERSIONS_MAX (1u << MOVE_PIECE_VERSION_BITS)

/* A step encodes only the fields that name it. */
struct move_step {
	enum command_slots_step kind; /* any but SLOTS_ASSIGN */
	uint32_t features; /* IMPORT, PIECE: of the source's store */
	/* EXPORT has none. PURGE: the sequence of the slot table. */
	struct move_id id;
	unsigned source; /* IMPORT */
	unsigned target; /* EXPORT, IMPORT */
	uint64_t bytes_per_s; /* EXPORT */
	uint64_t epoch; /* IMPORT */
	uint64_t start; /* RELEASE: of the last complete round */
	uint64_t released_ms; /* ACQUIRE */
	enum move_cause cause; /* CANCEL */
	struct slot_set slots; /* EXPORT, IMPORT */
	/* PIECE, PURGE: */
	struct move_cursor before;
	struct move_cursor after;
	struct slice entries; /* for move_entry_decode(); CLONE: the new id */
};

/* Replaces the contents of `bytes`, from which the command borrows. */
struct command
move_step_encode(const struct move_step *step, struct buffer *bytes);

/* Returns false if a SLOTS command is malformed. Does not check `entries`. */
bool move_step_decode(const struct command *command, struct move_step *out);

/* A stored entry: a key of database 0, or a part of a large value. */
struct move_entry {
	struct slice key; /* as clients know it; empty for a part */
	uint64_t version; /* of a part, at the source */
	uint32_t part; /* its number: large_bucket_key() */
	bool is_tombstone; /* then the other fields are zero */
	enum value_type type;
	uint64_t deadline_ms; /* of a key */
	struct slice value;
};

void move_entry_encode(const struct move_entry *entry, struct buffer *out);

/* Decodes and consumes an entry. Returns false if it is malformed. */
bool move_entry_decode(struct slice *input, struct move_entry *out);

#endif
