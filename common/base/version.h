/*
 * version - this release's number, by which nodes know what a peer can do.
 */
#ifndef COMMON_BASE_VERSION_H
#define COMMON_BASE_VERSION_H

#define KVSTORE_VERSION "0.6.0"

/* The first release, which does not always say so. */
#define VERSION_FIRST "0.1.0"

#endif
