/*
 * spool_directory - where an import keeps its files without --spool.
 */
#ifndef FRONTEND_KVCTL_LIVE_SPOOL_DIRECTORY_H
#define FRONTEND_KVCTL_LIVE_SPOOL_DIRECTORY_H

#include <unistd.h>

/*
 * Returns the first writable one of the current directory, ./data and /tmp,
 * as a prefix for a file name. In the container image that is the volume.
 */
static inline const char *
spool_directory_default(void)
{
	if (access(".", W_OK) == 0)
		return "";
	return access("data", W_OK) == 0 ? "data/" : "/tmp/";
}

#endif
