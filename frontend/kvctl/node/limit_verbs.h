/*
 * limit_verbs - sets the size limits of databases, and prints their figures.
 */
#ifndef FRONTEND_KVCTL_NODE_LIMIT_VERBS_H
#define FRONTEND_KVCTL_NODE_LIMIT_VERBS_H

#include <jansson.h>

/* Prints the table of `kvctl status`: common/quota/database_figures.h. */
void limit_print_databases(const json_t *databases);

#endif
