/*
 * schema - which settings exist: names, types, defaults, bounds.
 *
 * The table itself is common/worker/schema.def, since workers read settings by
 * its keys. A setting has one path in the YAML file, one environment variable
 * and, for the common ones, one flag.
 */
#ifndef CONFIG_SCHEMA_H
#define CONFIG_SCHEMA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/worker/config_key.h"

enum config_type {
	CONFIG_TYPE_TEXT,
	CONFIG_TYPE_LIST, /* text with commas between; in the file a list too */
	CONFIG_TYPE_WORD,
	CONFIG_TYPE_SIZE,
	CONFIG_TYPE_DURATION,
	CONFIG_TYPE_COUNT,
	CONFIG_TYPE_ADDRESS,
};

struct schema_key {
	enum config_type type;
	const char *path;
	const char *flag; /* "" where there is none */
	const char *fallback;
	uint64_t least;
	uint64_t most;
	const char *words;
	const char *help;
};

#define SCHEMA_NAME_BYTES_MAX 64
#define SCHEMA_RANGE_BYTES_MAX 72

/* Borrowed for ever. */
const struct schema_key *schema_key(enum config_key key);

/* Finds a setting; false if there is none of that name. */
bool schema_find_path(const char *path, enum config_key *out);
bool schema_find_flag(const char *flag, enum config_key *out);

/* True if some setting's path begins with `name` and a point. */
bool schema_find_section(const char *name, enum config_key *first);

/* Writes the name of a setting's environment variable. */
void
schema_environment_name(enum config_key key, char out[SCHEMA_NAME_BYTES_MAX]);

/* Writes "1MiB to 1GiB" for a size, duration or count, and otherwise "". */
void schema_format_range(
    const struct schema_key *key, char out[SCHEMA_RANGE_BYTES_MAX]);

/* The path nearest to a wrong one; NULL when none is near. */
const char *schema_nearest_path(const char *wrong);

#endif
