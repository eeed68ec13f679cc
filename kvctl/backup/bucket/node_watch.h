/*
 * node_watch - what the uploader knows about the node of the current timeline.
 *
 * The node is asked once for each round of its archiver, so that every object
 * has a recent answer.
 *
 * Ownership  A watch owns its provenance. A zeroed watch knows nothing.
 */
#ifndef KVCTL_BACKUP_BUCKET_NODE_WATCH_H
#define KVCTL_BACKUP_BUCKET_NODE_WATCH_H

#include "common/os/path.h"
#include "kvctl/backup/bucket/provenance.h"

struct kvctl;

struct node_watch {
	char timeline[PATH_BYTES_MAX];
	struct provenance provenance; /* the last answer */
	uint64_t archived_s; /* the timeline's time before that answer */
	uint64_t retry_ms; /* monotonic: no question before then */
	/* Since when another instance answers; 0: none does. */
	uint64_t replaced_s;
};

/*
 * Asks the node if that is due. Returns true if watch->provenance has a new
 * answer. Withdraws the timeline's clean stop if the node is running again.
 */
bool node_watch_poll(struct node_watch *watch, const struct kvctl *kvctl,
    const char *data_directory, const char *timeline);

void node_watch_deinit(struct node_watch *watch);

#endif
