/*
 * refused_files - describes the member `refused_files` of a server's status.
 */
#ifndef KVCTL_NODE_REFUSED_FILES_H
#define KVCTL_NODE_REFUSED_FILES_H

#include <jansson.h>

/* Appends a string for each file that must be repaired. */
void refused_files_add_warnings(const json_t *status, json_t *warnings);

#endif
