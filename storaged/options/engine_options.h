/*
 * engine_options - the options for opening an engine: a plain value.
 */
#ifndef STORAGED_OPTIONS_ENGINE_OPTIONS_H
#define STORAGED_OPTIONS_ENGINE_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/engine/lsm/table/compression.h"
#include "common/os/clock.h"
#include "common/os/file_system.h"

#define ENGINE_LEVEL_COUNT 7

enum engine_sync {
	ENGINE_SYNC_ALWAYS, /* before each reply */
	ENGINE_SYNC_INTERVAL, /* every sync_interval_ms */
	ENGINE_SYNC_NEVER, /* when the kernel likes */
};

/* Zero means the default for sizes and times. */
struct engine_options {
	struct file_system *fs; /* NULL: the real one */
	const struct clock *clock; /* NULL: the system's */
	const char *data_directory; /* exists */
	const char *runtime_directory; /* exists */
	unsigned shard;
	uint8_t store_id[16];
	size_t memtable_bytes; /* 10 MB */
	/* Under a heavy load: 32 MiB if memtables have the default size. */
	size_t grown_memtable_bytes;
	uint64_t table_bytes_max; /* 4 memtables, at least 8 MiB */
	uint64_t level1_bytes_max; /* 64 memtables, at least 512 MiB */
	/* 2 memtables, from 4 MiB to 64, or, synced always, to 8. */
	uint64_t journal_segment_bytes;
	uint64_t journal_kept_bytes_max; /* as journal.h has it */
	uint64_t manifest_bytes_min; /* 256 KiB; a shorter one is kept */
	size_t block_bytes; /* as table_builder.h has it */
	size_t cache_bytes; /* 32 MiB of decompressed blocks */
	/* The feed of recent changes; smaller if memory is scarce. */
	size_t feed_bytes;
	/* Of disk space: options/space.h; by default by the disk's size. */
	uint64_t disk_soft_bytes; /* less left: only deletes are taken */
	uint64_t disk_hard_bytes; /* less left: only reads */
	uint64_t disk_reserve_bytes; /* reserved for essential work */
	uint64_t scrub_bytes_per_s; /* 0: tables are not read for damage */
	uint64_t scrub_interval_ms; /* between rounds; 1 day */
	uint64_t memtable_age_ms_max; /* 60 s; older ones are flushed */
	enum engine_sync sync;
	uint64_t sync_interval_ms; /* 1 s */
	enum compression compression[ENGINE_LEVEL_COUNT];
	/* The configured list of size_limit.h; NULL: sizes are not tracked. */
	const char *size_limits;
	unsigned database_count; /* whose sizes are tracked */
	bool tracks_crashes; /* see commit/crash_tracker.h */
	bool without_threads; /* flush and compact inside engine_tick() */
	/*
	 * The store applies a log that others keep and replicate: it has no
	 * journal, and engine_apply() takes the place of engine_write().
	 */
	bool replicated;
	/*
	 * Of that: nothing is compacted before the first entry, so that copies
	 * of one checkpoint keep the same tables until they are in a cluster.
	 */
	bool keeps_tables;
	/* The owner refuses clients' writes; the engine publishes that. */
	bool is_read_only;
};

#endif
