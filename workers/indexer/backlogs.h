/*
 * backlogs - decides for which indexes the frontends pace writes, and publishes
 * them (frontend/core/worker/backlog_page.h).
 *
 * An index that is being queried is listed as soon as it is behind, so that the
 * frontends learn who writes to it. It is paced while its oldest pending change
 * is over 500 ms old, or its pending changes will take longer than that.
 *
 * Limits  BACKLOGS_MAX indexes at once. Others get a place when one catches up.
 */
#ifndef WORKERS_INDEXER_BACKLOGS_H
#define WORKERS_INDEXER_BACKLOGS_H

#include "frontend/core/worker/backlog_page.h"
#include "workers/indexer/index.h"

#define BACKLOG_SAMPLES 6U

/* The bytes of an index's changes, since it was defined. */
struct backlog_sample {
	uint64_t time_ms;
	int64_t noted_bytes;
	int64_t done_bytes;
};

struct listed_index {
	struct index *index; /* NULL: the place is free */
	uint64_t behind_ms; /* when it was last seen behind */
	struct backlog_sample samples[BACKLOG_SAMPLES]; /* the oldest first */
	unsigned sample_count;
};

struct backlogs {
	bool is_enabled;
	/* Private: */
	struct shared_file file;
	struct backlog_page *page;
	uint64_t published_ms;
	struct listed_index listed[BACKLOGS_MAX];
};

/* Call before the sandbox is entered. Both end all pacing. */
void backlogs_init(struct backlogs *backlogs, const char *runtime_directory);
void backlogs_deinit(struct backlogs *backlogs);

/* Call in each turn whose round has succeeded. */
void backlogs_publish(struct backlogs *backlogs, struct index_shared *shared);

#endif
