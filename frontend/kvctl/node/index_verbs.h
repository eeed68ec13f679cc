/* index_verbs - shows the indexer's reports (common/ipc/index_status.h). */
#ifndef FRONTEND_KVCTL_NODE_INDEX_VERBS_H
#define FRONTEND_KVCTL_NODE_INDEX_VERBS_H

#include <jansson.h>

/* Appends a string if an index cannot answer. `status` is the supervisor's. */
void index_add_warning(const json_t *status, json_t *warnings);

#endif
