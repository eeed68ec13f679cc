/*
 * node_report - a node's state in its cluster, as JSON.
 */
#ifndef REPLICATOR_MEMBERSHIP_NODE_REPORT_H
#define REPLICATOR_MEMBERSHIP_NODE_REPORT_H

#include <stdbool.h>

#include "replicator/membership/node_status.h"

/* Appends an object. Only the leader knows the other members' lag. */
void node_report(
    const struct node_parts *parts, bool has_caught_up, struct buffer *json);

#endif
