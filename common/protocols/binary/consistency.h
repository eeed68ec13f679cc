/*
 * consistency - how new what a read shows must be, in a cluster.
 *
 * Threads  Pure.
 */
#ifndef COMMON_PROTOCOLS_BINARY_CONSISTENCY_H
#define COMMON_PROTOCOLS_BINARY_CONSISTENCY_H

#include <stdbool.h>

#include "common/base/slice.h"

/* The later ones promise more. */
enum consistency {
	CONSISTENCY_DEFAULT, /* as the node is set */
	CONSISTENCY_LOCAL, /* what this node has */
	CONSISTENCY_LEASE, /* all that is acknowledged, as far as clocks run */
	CONSISTENCY_QUORUM, /* all that is acknowledged, whatever they do */
};

#define CONSISTENCY_WORDS "quorum, lease or local"

/* Takes one of the CONSISTENCY_WORDS, in any case; false for other text. */
bool consistency_parse(struct slice word, enum consistency *out);

/* "default" for the first one. */
const char *consistency_name(enum consistency consistency);

#endif
