#include "storaged/options/shard_config.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/arithmetic.h"
#include "common/base/memory_budget.h"
#include "common/engine/feed/feed_format.h"
#include "common/log/log.h"
#include "common/engine/lsm/memtable/memtable_writer.h"
#include "common/engine/lsm/view/memtable_place.h"
#include "common/store/store_files.h"
#include "common/store/store_layout.h"
#include "storaged/options/space.h"

#define MIB ((uint64_t)1 << 20)
#define MEMTABLE_BYTES_DEFAULT 10000000
#define GROWN_MEMTABLE_BYTES_DEFAULT (32 * MIB)
#define LARGE_MEMTABLE_TIMES 4 /* of a grown one */
#define HUGE_PAGE_BYTES (2 * MIB)
#define JOURNAL_SEGMENT_UNIT 4096
#define JOURNAL_SPARES_MAX 16

/* Of a small disk what waits for the archive takes no more than one part. */
#define KEPT_DISK_PARTS 16

/* Of the runtime directory the last changes take no more than one part. */
#define FEED_RUNTIME_PARTS 16

/*
 * One is written to, the next is made ahead, and the rest is being flushed or
 * has just been: an idle reader holds it for another second.
 */
#define MEMTABLES_WANTED 6
#define MEMTABLES_NOT_FROZEN 3

static uint64_t
within(uint64_t value, uint64_t least, uint64_t most)
{
	return value < least ? least : value > most ? most : value;
}

static void
fill_defaults(struct engine_options *options)
{
	if (options->fs == NULL)
		options->fs = file_system_real();
	if (options->clock == NULL)
		options->clock = &clock_system;
	if (options->memtable_bytes == 0)
		options->memtable_bytes = MEMTABLE_BYTES_DEFAULT;
	if (options->grown_memtable_bytes == 0 &&
	    options->memtable_bytes == MEMTABLE_BYTES_DEFAULT)
		options->grown_memtable_bytes = GROWN_MEMTABLE_BYTES_DEFAULT;
	if (options->table_bytes_max == 0)
		options->table_bytes_max =
		    within(4 * options->memtable_bytes, 8 * MIB, 256 * MIB);
	if (options->level1_bytes_max == 0)
		options->level1_bytes_max =
		    within(64 * options->memtable_bytes, 512 * MIB, UINT64_MAX);
	/*
	 * Synced segments are written twice, the first time with zeroes, and
	 * that keeps syncs waiting: not much of it at a time, and little for
	 * a store that takes little.
	 */
	if (options->journal_segment_bytes == 0)
		options->journal_segment_bytes = within(
		    2 * options->memtable_bytes, 4 * MIB,
		    options->sync == ENGINE_SYNC_ALWAYS ? 8 * MIB : 64 * MIB);
	options->journal_segment_bytes -=
	    options->journal_segment_bytes % JOURNAL_SEGMENT_UNIT;
	if (options->manifest_bytes_min == 0)
		options->manifest_bytes_min = MIB / 4;
	if (options->cache_bytes == 0)
		options->cache_bytes = 32 * MIB;
	if (options->scrub_interval_ms == 0)
		options->scrub_interval_ms = 86400000;
	if (options->memtable_age_ms_max == 0)
		options->memtable_age_ms_max = 60000;
	if (options->sync_interval_ms == 0)
		options->sync_interval_ms = 1000;
}

void
shard_config_init(
    struct shard_config *config, const struct engine_options *options)
{
	config->options = *options;
	fill_defaults(&config->options);
	store_path(
	    config->directory, options->data_directory, options->shard, "");
	store_path(config->runtime_directory, options->runtime_directory,
	    options->shard, "");
	path_join(config->journal_directory, config->directory, STORE_JOURNAL);
}

struct own_files {
	const char *folder;
	uint64_t bytes;
};

static enum status
add_own_file(void *context, const char *name, struct error *err)
{
	struct own_files *own = context;
	char path[PATH_BYTES_MAX];
	struct stat info;
	uint64_t number;

	path_join(path, own->folder, name);
	if ((store_file_is(name, STORE_MEMTABLE, &number) ||
		strcmp(name, FEED_FILE_NAME) == 0) &&
	    lstat(path, &info) == 0)
		own->bytes += (uint64_t)info.st_blocks * 512;
	return STATUS_OK;
}

/*
 * Of all that there ever is: so the next incarnation finds as much, and takes
 * over what is there.
 */
static size_t
fit_feed(uint64_t total_bytes, size_t wanted_bytes)
{
	uint64_t bytes = directory_share(total_bytes,
	    u64_max(wanted_bytes, FEED_BYTES_MIN), FEED_RUNTIME_PARTS);

	return wanted_bytes == 0 || bytes < FEED_BYTES_MIN ? 0 : bytes;
}

/* Computes the space for memtables in the runtime directory. */
static enum status
find_room(struct shard_config *config, uint64_t *room, struct error *err)
{
	struct file_system *fs = config->options.fs;
	struct own_files own = {.folder = config->runtime_directory};
	struct memtable_place place = {
	    .fs = fs,
	    .runtime = config->runtime_directory,
	    .disk = config->directory,
	};
	struct directory_space space;

	/* The last incarnation's files there will be removed. */
	if (memtable_place_sweep(&place, err) != STATUS_OK ||
	    directory_space(fs, config->runtime_directory, &space, err) !=
		STATUS_OK ||
	    directory_list(config->runtime_directory, add_own_file, &own,
		err) != STATUS_OK)
		return err->code;
	config->options.feed_bytes =
	    fit_feed(space.total_bytes, config->options.feed_bytes);
	*room = space.free_bytes + own.bytes;
	*room -= within(
	    *room, 0, MEMTABLE_PLACE_VIEWS_BYTES + config->options.feed_bytes);
	return STATUS_OK;
}

/* Returns how many memtables the memory budget allows. */
static uint64_t
count_affordable(size_t memtable_bytes)
{
	uint64_t count = MEMTABLES_NOT_FROZEN +
	    memory_budget(BUDGET_FROZEN_MEMTABLES, SIZE_MAX) / memtable_bytes;

	return count > MEMTABLES_WANTED ? count : MEMTABLES_WANTED;
}

/* Memtables grow only as far as the longest backlog of flushes still fits. */
static size_t
fit_growth(const struct engine_options *options, uint64_t room, size_t wanted)
{
	uint64_t bytes = memory_budget(BUDGET_FROZEN_MEMTABLES, room) /
	    (MEMTABLES_NOT_FROZEN + FROZEN_COUNT_MAX);

	bytes = within(bytes, 0, wanted);
	if (bytes > HUGE_PAGE_BYTES)
		bytes -= bytes % HUGE_PAGE_BYTES;
	return within(bytes, options->memtable_bytes, SIZE_MAX);
}

/* As many find room as it takes to write and flush at once. */
static enum status
fit_memtables(struct shard_config *config, struct error *err)
{
	struct engine_options *options = &config->options;
	size_t wanted = options->memtable_bytes;
	uint64_t room = 0;
	uint64_t count;

	if (find_room(config, &room, err) != STATUS_OK)
		return err->code;
	if (room / MEMTABLES_WANTED < wanted)
		options->memtable_bytes = room / MEMTABLES_WANTED;
	if (options->memtable_bytes < MEMTABLE_CAPACITY_BYTES_MIN)
		options->memtable_bytes = MEMTABLE_CAPACITY_BYTES_MIN;
	options->grown_memtable_bytes =
	    fit_growth(options, room, options->grown_memtable_bytes);
	config->large_memtable_bytes =
	    options->grown_memtable_bytes > options->memtable_bytes
	    ? fit_growth(options, room,
		  LARGE_MEMTABLE_TIMES * options->grown_memtable_bytes)
	    : options->memtable_bytes;
	count = within(room / options->memtable_bytes, 0,
	    count_affordable(options->memtable_bytes));
	config->frozen_count_max =
	    within(count, MEMTABLES_NOT_FROZEN + 1,
		MEMTABLES_NOT_FROZEN + FROZEN_COUNT_MAX) -
	    MEMTABLES_NOT_FROZEN;
	if (options->memtable_bytes < wanted)
		log_event(LOG_WARN, "memtables_smaller",
		    "bytes=%zu wanted=%zu path=%s room=%" PRIu64
		    " text=\"too little space for memtables; enlarge this file "
		    "system (in a container: --shm-size), or set runtime_dir "
		    "or memory.max_mem_size\"",
		    options->memtable_bytes, wanted, config->runtime_directory,
		    room);
	return STATUS_OK;
}

/* A flush releases the segments of two memtables, or fewer. */
unsigned
shard_config_count_spares(
    const struct shard_config *config, size_t memtable_bytes)
{
	return (unsigned)within(
	    2 * memtable_bytes / config->options.journal_segment_bytes, 2,
	    JOURNAL_SPARES_MAX);
}

enum status
shard_config_fit(struct shard_config *config, struct error *err)
{
	struct engine_options *options = &config->options;
	struct space_sizes sizes = {
	    .memtable_bytes = options->memtable_bytes,
	    .grown_memtable_bytes = options->grown_memtable_bytes,
	    .segment_bytes = options->journal_segment_bytes,
	    .table_bytes = options->table_bytes_max,
	};
	struct directory_space disk;

	if (directory_space(options->fs, config->directory, &disk, err) !=
	    STATUS_OK)
		return err->code;
	sizes.disk_bytes = disk.total_bytes;
	space_fit(&sizes);
	options->memtable_bytes = sizes.memtable_bytes;
	options->grown_memtable_bytes = sizes.grown_memtable_bytes;
	options->journal_segment_bytes = sizes.segment_bytes;
	options->table_bytes_max = sizes.table_bytes;
	if (fit_memtables(config, err) != STATUS_OK)
		return err->code;
	config->journal = (struct journal_options){
	    .fs = options->fs,
	    .directory = config->journal_directory,
	    .store_id = options->store_id,
	    .shard = options->shard,
	    .segment_bytes = options->journal_segment_bytes,
	    .spares_max = shard_config_count_spares(
		config, options->grown_memtable_bytes),
	    .mapped = options->sync != ENGINE_SYNC_ALWAYS,
	    .helped = !options->without_threads,
	    .kept_bytes_max = options->journal_kept_bytes_max == 0
		? 0
		: directory_share(disk.total_bytes,
		      options->journal_kept_bytes_max, KEPT_DISK_PARTS),
	};
	return STATUS_OK;
}
