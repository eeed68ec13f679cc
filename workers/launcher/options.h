/*
 * options - the options of Redis and Valkey, and how each is treated.
 */
#ifndef WORKERS_LAUNCHER_OPTIONS_H
#define WORKERS_LAUNCHER_OPTIONS_H

#include <stdbool.h>

enum option_kind {
	OPTION_TRANSLATED, /* has one word, and an equivalent */
	OPTION_IGNORED,
	OPTION_REFUSED, /* ignoring it would lose data or protection */
};

struct redis_option {
	const char *patterns; /* for fnmatch(), separated by spaces */
	enum option_kind kind;
	const char *advice; /* why it is ignored, or what to use instead */
	/* A refused option is accepted with this value. */
	const char *harmless_value;
};

/* Returns NULL if neither Redis nor Valkey has such an option. */
const struct redis_option *options_find(const char *name);

/* Returns true if `loadmodule` with this path asks for what is built in. */
bool options_is_built_in(const char *path);

#endif
