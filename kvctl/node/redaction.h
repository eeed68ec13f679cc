/*
 * redaction - reduces a node's reports to what may leave its site.
 *
 * Both functions keep only what is on their lists, so a text that a later
 * change adds to a report is left out until it is listed here.
 */
#ifndef KVCTL_NODE_REDACTION_H
#define KVCTL_NODE_REDACTION_H

#include <jansson.h>

#include "common/base/slice.h"

/*
 * Replaces each text by "(omitted)", unless it is empty, or its member is known
 * to hold only the product's own words, node names or addresses.
 */
void redaction_apply(json_t *report);

/*
 * Returns the samples of a Prometheus page as a new array of lines, without
 * those whose labels name a key, a group, an index or a backup target.
 */
json_t *redaction_take_samples(struct slice page);

#endif
