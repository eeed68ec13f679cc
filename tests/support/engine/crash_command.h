/*
 * crash_command - the writes of a crash_workload: random commands on few keys.
 *
 * Strings, numbers, hashes and sets use separate keys, so that no command is
 * refused.
 */
#ifndef TESTS_SUPPORT_ENGINE_CRASH_COMMAND_H
#define TESTS_SUPPORT_ENGINE_CRASH_COMMAND_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/rng.h"
#include "common/engine/command/command.h"

#define CRASH_KEYS 150 /* "key-000" and on, and as many with a suffix "n" */
#define CRASH_VALUE_BYTES 500

/* About the time from one step of the workload to the next. */
#define CRASH_STEP_MS 90

/* The memory that a command borrows. */
struct crash_bytes {
	char key[32];
	char end[32];
	uint8_t value[CRASH_VALUE_BYTES];
};

/* Hashes, sets and other databases come with the second database. */
struct command
crash_command(struct rng *rng, bool has_databases, struct crash_bytes *bytes);

#endif
