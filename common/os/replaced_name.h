/*
 * replaced_name - the name under which a superseded file or directory is kept.
 */
#ifndef COMMON_OS_REPLACED_NAME_H
#define COMMON_OS_REPLACED_NAME_H

#include <stdio.h>
#include <string.h>

#include "common/os/path.h"

#define REPLACED_NAME_INFIX ".replaced-"
#define REPLACED_NAME_FORMAT "%s" REPLACED_NAME_INFIX "%u"

/* Writes PATH.replaced-N, with the lowest N from 1 that is free. */
static inline void
replaced_name_find(char out[PATH_BYTES_MAX], const char *path)
{
	unsigned number = 1;

	do
		snprintf(
		    out, PATH_BYTES_MAX, REPLACED_NAME_FORMAT, path, number++);
	while (path_exists(out));
}

/* Writes the newest PATH.replaced-N, or PATH if there is none. */
static inline void
replaced_name_find_last(char out[PATH_BYTES_MAX], const char *path)
{
	char next[PATH_BYTES_MAX];
	unsigned number = 1;

	snprintf(next, sizeof(next), "%s", path);
	do {
		memcpy(out, next, sizeof(next));
		snprintf(
		    next, sizeof(next), REPLACED_NAME_FORMAT, path, number++);
	} while (path_exists(next));
}

#endif
