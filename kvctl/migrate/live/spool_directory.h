/*
 * spool_directory - where an import keeps its files without --spool.
 */
#ifndef KVCTL_MIGRATE_LIVE_SPOOL_DIRECTORY_H
#define KVCTL_MIGRATE_LIVE_SPOOL_DIRECTORY_H

#include <unistd.h>

/*
 * Returns "" for the current directory, or "data/" if only that is writable, as
 * in the container image. In /tmp, other users could read or plant the files.
 */
static inline const char *
spool_directory_default(void)
{
	return access(".", W_OK) != 0 && access("data", W_OK) == 0 ? "data/"
								   : "";
}

#endif
