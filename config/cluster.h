/*
 * cluster - the settings that make a node one of several, checked together.
 *
 * A node is in a cluster if -replication-addr says where its peers reach it.
 *
 * Failure  STATUS_INVALID; the text names the setting, by where it was
 *          written, its value, and the remedy.
 * Threads  Pure, but that a node without a name takes the host's.
 */
#ifndef CONFIG_CLUSTER_H
#define CONFIG_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

#define CLUSTER_NODE_ID_BYTES 65

struct config;
struct peers;

bool cluster_is_wanted(const struct config *config);

/* The node's name: what is set, else the host name. */
void
cluster_node_id(const struct config *config, char out[CLUSTER_NODE_ID_BYTES]);

enum status
cluster_check(const struct config *config, struct error *err) MUST_CHECK;

/* Of settings that were checked: 0 is the majority. */
uint64_t cluster_quorum_size(const struct config *config);

/* Lists the peers of the node `self`, from settings that were checked. */
void
cluster_peers(const struct config *config, const char *self, struct peers *out);

#endif
