/*
 * usage_state - what the files of usage.h share. usage_writes.c counts writes,
 * usage_quotas.c applies the limits, usage_disk.c follows the free disk space,
 * usage_uses.c reports the keys that writes use, and usage.c runs the scans.
 */
#ifndef STORAGED_USAGE_USAGE_STATE_H
#define STORAGED_USAGE_USAGE_STATE_H

#include "common/engine/command/batch.h"
#include "common/engine/command/event_label.h"
#include "common/executor/executor.h"
#include "common/engine/quota/access_log.h"
#include "common/engine/quota/usage_page.h"
#include "storaged/usage/disk_pressure.h"
#include "storaged/usage/size_tracker.h"
#include "storaged/usage/usage.h"

#define USED_HASHES_MAX 128

struct quota {
	enum eviction eviction;
	/* Sums of its databases, as last published: */
	uint64_t bytes;
	uint64_t evictable_bytes; /* all of them, if the quota does not evict */
	uint64_t unmeasured_growth; /* quota_policy.h */
	bool has_evictable_keys;
	enum size_accuracy accuracy;
	uint64_t full_bytes; /* quota_policy.h */
	uint64_t follow_up_bytes; /* likewise */
};

/* The position in the current batch up to which labels were looked for. */
struct label_cursor {
	struct batch_cursor commands;
	uint64_t sequence; /* of the last command that was taken */
	bool is_group_end;
	enum event_label label;
};

/* The position in the current batch up to which old values are prefetched. */
struct prefetch_cursor {
	struct batch_cursor commands;
	uint64_t sequence; /* of the last command that was taken */
};

/* The position in the current batch up to which uses are noted. */
struct use_cursor {
	struct batch_cursor commands;
	uint64_t sequence; /* of the last command that was taken */
	bool is_reclaim; /* that command deletes expired fields */
	bool is_on; /* the batch can use keys without writing them */
};

struct usage {
	const struct shard_config *config; /* borrowed, as the next four */
	struct tree *tree;
	struct disk_space *space;
	struct executor *executor;
	const struct key_spaces *spaces; /* NULL until the first publication */
	struct shared_file file;
	struct usage_page *page;
	struct access_log *log;
	unsigned database_count;
	struct size_limits limits;
	bool has_limits;
	bool has_eviction;
	bool must_load_limits;
	struct size_tracker trackers[SHARED_LIMIT];
	struct quota quotas[SIZE_LIMIT_COUNT];
	struct disk_plan disk_plan; /* for this node's disk */
	uint64_t disk_cap_bytes; /* in force, as in struct disk_plan */
	/* Since the last publication: */
	uint64_t evicted_counts[SHARED_LIMIT];
	uint32_t used[USED_HASHES_MAX];
	size_t used_count;
	bool has_unpublished_batch;
	struct label_cursor labels;
	struct prefetch_cursor prefetched;
	struct use_cursor uses;
	uint64_t published_sequence;
	struct cold_writes cold; /* since the last run began */
	bool has_writes; /* since the last step */
	bool is_due;
	/* The thread owns `scan` while `is_scanning`. */
	struct executor_job job;
	struct size_scan scan;
	bool is_scanning;
	uint64_t run_ended_ms;
	unsigned next_database; /* with which the next scan begins */
};

/* Reads the limits from the options and the store. */
void usage_load_limits(struct usage *usage, uint64_t now_ms);

/* Writes the sizes of all databases and the state of all quotas to the page. */
void usage_update_page(struct usage *usage);

/* Shrinks the evicting quotas, or lets them grow again. */
void usage_follow_disk(struct usage *usage);

/*
 * Passes the state of this node's disk to the evictor. Returns true if writes
 * to caches wait, which in a cluster is the evictor's decision instead.
 */
bool usage_signal_disk(struct usage *usage);

/* A client's write to a key that exists is a use of it, as a read is. */
void usage_note_use(struct usage *usage, unsigned database, struct slice key);

/*
 * Notes the uses that leave no entry, up to the command that wrote at
 * `written_sequence`: sources, and keys that a command such as SETNX left as
 * they were.
 */
void usage_note_commands(struct usage *usage, uint64_t written_sequence);

/* Hands the hashes of the used keys to the evictor. */
void usage_flush_uses(struct usage *usage);

#endif
