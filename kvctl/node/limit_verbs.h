/*
 * limit_verbs - sets the size limits of databases, and prints their figures.
 */
#ifndef KVCTL_NODE_LIMIT_VERBS_H
#define KVCTL_NODE_LIMIT_VERBS_H

#include <jansson.h>

/*
 * Returns a new array of the problems with size limits, as strings. `cluster`
 * is the cluster's status, or NULL.
 */
json_t *limit_warnings(const json_t *databases, const json_t *cluster);

/*
 * Prints the table of `kvctl status`: common/engine/quota/database_figures.h.
 */
void limit_print_databases(const json_t *databases);

#endif
