/*
 * catalog_flush - the range deletions by which FLUSHALL and FLUSHDB delete
 * indexes and aliases (common/protocols/search/catalog_key.h).
 */
#ifndef COMMON_ENGINE_COMMAND_CATALOG_FLUSH_H
#define COMMON_ENGINE_COMMAND_CATALOG_FLUSH_H

#include "common/engine/command/command.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"

/* The prefix, with the number of a database in place of its NUL. */
struct catalog_bounds {
	uint8_t start[sizeof(INDEX_KEY_PREFIX)];
	uint8_t end[sizeof(INDEX_KEY_PREFIX)];
};

static inline struct command
catalog_flush_all(void)
{
	return (struct command){.op = COMMAND_DELETE_RANGE,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(INDEX_KEY_PREFIX),
	    .value = slice_of_string(INDEX_KEYS_END)};
}

/* The command borrows *bounds. */
static inline struct command
catalog_flush_database(uint8_t database, struct catalog_bounds *bounds)
{
	struct command command = catalog_flush_all();

	*bounds = (struct catalog_bounds){INDEX_KEY_PREFIX, INDEX_KEY_PREFIX};
	bounds->start[command.key.size] = database;
	bounds->end[command.key.size] = (uint8_t)(database + 1);
	command.key = slice_of(bounds->start, sizeof(bounds->start));
	command.value = slice_of(bounds->end, sizeof(bounds->end));
	return command;
}

/* Returns true if the command deletes a range within the catalog. */
static inline bool
catalog_flush_matches(const struct command *command)
{
	const struct command all = catalog_flush_all();

	return command->op == all.op && command->database == all.database &&
	    slice_starts_with(command->key, all.key) &&
	    command->value.size > 0 &&
	    slice_compare(command->value, all.value) <= 0;
}

#endif
