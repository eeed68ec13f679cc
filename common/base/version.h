/*
 * version - this release's number, by which nodes know what a peer can do.
 */
#ifndef COMMON_BASE_VERSION_H
#define COMMON_BASE_VERSION_H

#include <stdbool.h>
#include <string.h>

#define KVSTORE_VERSION "0.8.0"

/* The oldest release that this one shares a cluster with, or rolls back to. */
#define VERSION_PREVIOUS "0.7.0"

/* A format that completes a sentence about a node, given its release. */
#define VERSION_TOO_OLD_TEXT                                               \
	"runs %s, which cannot share a cluster with " KVSTORE_VERSION ": " \
	"install " VERSION_PREVIOUS " on it first"

/* Returns false for "", which stands for a release that is not known. */
static inline bool
version_is_too_old(const char *release)
{
	return release[0] != '\0' && strverscmp(release, VERSION_PREVIOUS) < 0;
}

#endif
