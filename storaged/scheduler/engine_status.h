/*
 * engine_status - how a store is, for operators and metrics.
 */
#ifndef STORAGED_SCHEDULER_ENGINE_STATUS_H
#define STORAGED_SCHEDULER_ENGINE_STATUS_H

#include <stddef.h>
#include <stdint.h>

#include "common/engine/lsm/view/control.h"
#include "storaged/options/engine_options.h"
#include "storaged/scrub/scrub_status.h"

struct engine_status {
	uint64_t sequence;
	bool has_fences; /* common/engine/command/fence.h */
	uint64_t recovery_sequence;
	uint64_t frozen_sequence; /* the active memtable begins after it */
	uint64_t batch_count; /* applied since the start, without ticks */
	uint64_t store_clock_ms;
	uint64_t memtable_bytes;
	size_t memtable_count;
	uint64_t table_bytes;
	size_t old_table_count; /* without entry checksums */
	size_t table_count;
	struct {
		size_t tables;
		uint64_t bytes;
	} levels[ENGINE_LEVEL_COUNT];
	uint64_t compaction_debt_bytes;
	uint64_t compaction_lacks_bytes; /* of disk space, for its next step */
	bool has_left_linked_garbage; /* after the last `kvctl compact` */
	uint64_t expired_bytes; /* in tables, at least */
	uint64_t reclaim_lag_ms; /* since the first deadline of those */
	uint64_t disk_free_bytes;
	uint64_t disk_reserve_bytes; /* held now */
	const char *disk_state; /* "ok", "soft", "hard" */
	enum control_write_state write_state;
	size_t writer_count;
	struct scrub_status scrub;
	const char *trouble; /* what goes wrong and is tried again, or "" */
	const char *flush_trouble; /* the same of flushing alone */
};

#endif
