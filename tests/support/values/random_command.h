/*
 * random_command - valid commands out of a random number generator.
 *
 * Keys are few, so that commands meet; one in some hundred keys and values is
 * as large as the caller allows.
 */
#ifndef TESTS_SUPPORT_VALUES_RANDOM_COMMAND_H
#define TESTS_SUPPORT_VALUES_RANDOM_COMMAND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/rng.h"
#include "common/engine/command/command.h"

struct random_command_options {
	size_t key_count; /* distinct keys */
	size_t value_bytes_max; /* of ordinary values */
	uint64_t now_ms; /* deadlines gather around it */
	uint64_t sequence_max; /* sequences asked for lie below it */
	/* Of which the keys are; up to 1: number 0, and nothing is copied. */
	unsigned databases;
	bool has_types;
	bool has_opaque;
	bool has_order;
	/* lists and sorted sets, too */ /* some are for sets and hashes */
};

/* The name of a key; some begin with bytes 0xff. Returns its size. */
#define RANDOM_KEY_BYTES 32
size_t random_key_name(uint64_t number, char text[RANDOM_KEY_BYTES]);

/* A command that passes command_check(); its bytes lie in `arena`. */
struct command random_command(struct rng *rng, struct arena *arena,
    const struct random_command_options *options);

#endif
