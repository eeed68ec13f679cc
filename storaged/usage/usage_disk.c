/* Measures the facts for disk_pressure.h, and carries out its plan. */
#include "storaged/usage/usage_state.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/log/log.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/tree/tree.h"

/* Returns the number of caches. */
static size_t
list_caches(const struct usage *usage, uint64_t *cache_bytes)
{
	size_t count = 0;

	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++)
		if (usage->quotas[i].eviction != EVICT_NOTHING)
			cache_bytes[count++] = usage->quotas[i].evictable_bytes;
	return count;
}

/* The clock's ticks take sequence numbers, but cause no flush. */
static uint64_t
find_reclaimed_sequence(const struct usage *usage)
{
	uint64_t sequence = disk_space_demand(usage->space)->reclaimed_sequence;

	return sequence >= tree_catalog(usage->tree)->recovery.sequence &&
		tree_memtable_bytes(usage->tree) == 0
	    ? usage->published_sequence
	    : sequence;
}

static struct disk_facts
measure_facts(struct usage *usage, uint64_t *cache_bytes)
{
	const struct engine_options *options = &usage->config->options;
	const struct disk_space *space = usage->space;
	const struct disk_demand *demand = disk_space_demand(space);

	return (struct disk_facts){.memtable_bytes = options->memtable_bytes,
	    .segment_bytes = options->journal_segment_bytes,
	    /* Level 1, and as much from level 0. */
	    .merge_bytes_max = 2 * options->level1_bytes_max,
	    .headroom_bytes = disk_space_headroom(space),
	    .borrowed_bytes = disk_space_borrowed_bytes(space),
	    .unflushed_bytes = demand->owed_bytes,
	    .table_bytes = demand->table_bytes,
	    .cache_bytes = cache_bytes,
	    .cache_count = list_caches(usage, cache_bytes),
	    .sequence = usage->published_sequence,
	    .reclaimed_sequence = find_reclaimed_sequence(usage),
	    .is_settled = disk_space_is_settled(space),
	    .refuses_deletes = disk_space_is_full(space),
	    .agreed_cap_bytes = usage->disk_cap_bytes,
	    .are_writes_held =
		!options->replicated || usage->log->holds_caches};
}

static void
set_cap(struct usage *usage, const struct disk_facts *facts, uint64_t cap_bytes)
{
	uint64_t bytes = 0;
	uint64_t excess = 0;
	bool is_lower = cap_bytes != 0 &&
	    (usage->disk_cap_bytes == 0 || cap_bytes < usage->disk_cap_bytes);

	usage->disk_cap_bytes = cap_bytes;
	for (size_t i = 0; is_lower && i < facts->cache_count; i++) {
		bytes += facts->cache_bytes[i];
		excess += u64_excess(facts->cache_bytes[i], cap_bytes);
	}
	if (excess > 0)
		log_event(LOG_WARN, "caches_shrink",
		    "bytes=%" PRIu64 " percent=%.0f cap=%" PRIu64
		    " text=\"the disk has no room for the evicting databases "
		    "at their size\"",
		    bytes, 100 * (double)excess / (double)bytes, cap_bytes);
}

/* The saver may use the surplus, except for what a compaction has borrowed. */
static void
publish_floor(struct usage *usage, const struct disk_facts *facts)
{
	int64_t floor_bytes = (int64_t)disk_space_free_bytes(usage->space) +
	    (int64_t)facts->borrowed_bytes - disk_pressure_surplus(facts);

	usage->page->disk_floor_bytes =
	    floor_bytes > 0 ? (uint64_t)floor_bytes : 0;
}

void
usage_follow_disk(struct usage *usage)
{
	uint64_t cache_bytes[SIZE_LIMIT_COUNT];
	struct disk_facts facts = measure_facts(usage, cache_bytes);
	struct disk_plan *plan = &usage->disk_plan;
	struct disk_signals *signals = &usage->log->disk;

	publish_floor(usage, &facts);
	/* Links take system calls to find, and matter only near the reserve. */
	if (disk_pressure_plan(&facts, plan).reclaims_early)
		facts.linked_bytes = tree_measure_linked_bytes(usage->tree);
	*plan = disk_pressure_plan(&facts, plan);
	disk_space_set_care(usage->space,
	    (struct disk_care){.kept_bytes = plan->kept_bytes,
		.reclaims_early = plan->reclaims_early,
		.pauses_compaction = plan->stage == DISK_SETTLES});
	signals->own_cap_bytes = plan->cap_bytes;
	set_cap(usage, &facts,
	    usage->config->options.replicated ? signals->agreed_cap_bytes
					      : plan->cap_bytes);
}

bool
usage_signal_disk(struct usage *usage)
{
	const struct disk_plan *plan = &usage->disk_plan;
	bool holds =
	    disk_pressure_holds(plan, disk_space_headroom(usage->space));
	uint8_t flags = 0;

	if (holds)
		flags = DISK_SIGNAL_WAIT;
	else if (plan->stage == DISK_SHRINKS)
		flags = DISK_SIGNAL_LOW;
	if (disk_space_state(usage->space) != SPACE_OK)
		flags |= DISK_SIGNAL_SHORT;
	if (usage->log->disk.flags != flags)
		usage->log->disk.flags = flags;
	return holds && !usage->config->options.replicated;
}
