/*
 * staged_key - the hidden keys under which large values are built. They are in
 * SYSTEM_DATABASE, where clients cannot see them, and expire.
 */
#ifndef FRONTEND_CORE_SESSION_STAGED_KEY_H
#define FRONTEND_CORE_SESSION_STAGED_KEY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/engine/command/command.h"
#include "common/engine/command/system_keys.h"

#define STAGED_KEY_BYTES (sizeof(STAGED_KEY_PREFIX) - 1 + 2 * sizeof(uint64_t))

struct staged_key {
	uint8_t bytes[STAGED_KEY_BYTES];
};

struct staged_key staged_key_make(uint64_t high, uint64_t low);

static inline struct slice
staged_key_slice(const struct staged_key *key)
{
	return slice_of(key->bytes, sizeof(key->bytes));
}

/* Both return a command on the hidden key, which it borrows. */
struct command
staged_key_command(enum command_op op, const struct staged_key *key);
struct command
staged_key_mutation(const struct staged_key *key, struct slice mutation);

/* Returns such a command with the deadline of an abandoned key. */
struct command staged_key_expiring(struct command command);

/* Returns true if the key of the command is a staged value or a receipt. */
bool staged_key_is_target(const struct command *command);

/* Consumes a key. Returns false if the bytes begin with no staged key. */
bool staged_key_take(struct slice *bytes, struct staged_key *out);

#endif
