/*
 * replaced_name - the name under which a superseded file or directory is kept.
 */
#ifndef COMMON_OS_REPLACED_NAME_H
#define COMMON_OS_REPLACED_NAME_H

#include <stdio.h>

#include "common/os/path.h"

#define REPLACED_NAME_FORMAT "%s.replaced-%u"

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

#endif
