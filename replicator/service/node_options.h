/*
 * node_options - turns the worker's settings into the options of its node.
 *
 * Ownership  Strings are borrowed from the settings.
 */
#ifndef REPLICATOR_SERVICE_NODE_OPTIONS_H
#define REPLICATOR_SERVICE_NODE_OPTIONS_H

#include "replicator/node/replicator.h"

struct settings;

/* Returns the options that follow from the settings and the disk's size. */
struct replicator_options
node_options_read(const struct settings *settings, uint64_t disk_bytes);

#endif
