/*
 * provenance_query - asks the node on this host for its provenance, through the
 * socket of its own system user.
 */
#ifndef KVCTL_BACKUP_BUCKET_PROVENANCE_QUERY_H
#define KVCTL_BACKUP_BUCKET_PROVENANCE_QUERY_H

#include "kvctl/backup/bucket/provenance.h"

struct kvctl;

/*
 * Waits a few seconds at most. The table's period is the time of the answer.
 * Leaves *out zeroed if the node does not answer.
 */
void provenance_query_node(const struct kvctl *kvctl,
    const char *data_directory, struct provenance *out);

/*
 * Describes a checkpoint of that node. The table and the keys are the
 * checkpoint's own, because the node's may have changed since.
 */
void provenance_query_checkpoint(const struct kvctl *kvctl,
    const char *data_directory, const char *checkpoint, struct provenance *out);

#endif
