/*
 * The size of a limited database comes from a scan in the background, and from
 * the writes since then: each adds its entry and subtracts the one that it
 * replaces. If that entry is not in memory, it is looked up later, so that no
 * write waits for the disk. usage_step() starts the scans that are due, follows
 * the free disk space, compares the sizes with the limits, and publishes the
 * result for the frontends.
 */
#include "storaged/usage/usage.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/arena.h"
#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/event_label.h"
#include "common/engine/command/follow_up.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/view/view.h"
#include "common/engine/quota/access_log.h"
#include "common/engine/quota/database_figures.h"
#include "common/engine/quota/key_parts.h"
#include "common/engine/quota/usage_page.h"
#include "common/engine/types/elements.h"
#include "common/executor/executor.h"
#include "common/log/log.h"
#include "common/metrics/metrics.h"
#include "storaged/options/lanes.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/tree/tree.h"
#include "storaged/usage/disk_pressure.h"
#include "storaged/usage/size_tracker.h"

#define USED_HASHES_MAX 128

#define LIMITED_RUN_MS 1000
#define UNLIMITED_RUN_MS 100
/* Between the runs that only look up cold writes. */
#define LOOKUPS_PAUSE_MS 100
#define SCAN_CACHE_BYTES (1u << 20)

/* Frontends keep the cache lines of the fields that do not change. */
#define PUBLISH(field, value)                                         \
	do {                                                          \
		if ((field) != (value))                               \
			atomic_store_explicit(                        \
			    &(field), (value), memory_order_release); \
	} while (0)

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

static void usage_update_page(struct usage *usage);

/* Applying the limits to the sizes, and publishing the result */

static void
load_limit(struct usage *usage, const char *name)
{
	char key[sizeof(LIMIT_KEY_PREFIX MAXMEMORY_POLICY_NAME)];
	struct memtable_query query = {.sequence_max = UINT64_MAX};
	struct arena memory = {0};
	struct entry entry;
	struct error err;
	bool found = false;

	snprintf(key, sizeof(key), LIMIT_KEY_PREFIX "%s", name);
	if (key_space_place(usage->spaces, SYSTEM_DATABASE,
		slice_of_string(key), &memory, &query.key)) {
		query.hash = hash64(query.key);
		if (tree_get(usage->tree, &query, 0, &entry, &found, &err) !=
		    STATUS_OK)
			log_event(LOG_ERROR, "size_limit_unreadable",
			    "name=%s error=\"%s\"", name, err.text);
	}
	if (found &&
	    !size_limits_set(
		&usage->limits, slice_of_string(name), entry.value))
		log_event(LOG_WARN, "size_limit_invalid", "name=%s", name);
	arena_deinit(&memory);
}

static void
read_limits(struct usage *usage)
{
	char name[sizeof("4294967295")];

	usage->limits = (struct size_limits){0};
	size_limits_set_list(&usage->limits,
	    slice_of_string(usage->config->options.size_limits));
	usage->page->configured_digest = size_limits_digest(&usage->limits);
	load_limit(usage, MAXMEMORY_NAME);
	load_limit(usage, MAXMEMORY_POLICY_NAME);
	for (unsigned i = 0; i < usage->database_count; i++) {
		snprintf(name, sizeof(name), "%u", i);
		load_limit(usage, name);
	}
	usage->page->effective_digest = size_limits_digest(&usage->limits);
}

static void
set_quota(struct usage *usage, unsigned number)
{
	const struct size_limit *limit = &usage->limits.limits[number];
	struct usage_quota *published = &usage->page->quotas[number];
	struct quota *quota = &usage->quotas[number];

	if (published->limit_bytes != limit->bytes)
		quota->full_bytes = 0;
	if (quota->eviction == EVICT_NOTHING)
		*quota = (struct quota){.full_bytes = quota->full_bytes,
		    .follow_up_bytes = quota->follow_up_bytes};
	quota->eviction = limit->bytes > 0 ? eviction_of_policy(limit->policy)
					   : EVICT_NOTHING;
	/* The evictor must not pair the new limit with the old size. */
	published->may_evict = false;
	published->limit_bytes = limit->bytes;
	published->policy = (uint8_t)limit->policy;
}

/* Reads the limits from the options and the store. */
static void
usage_load_limits(struct usage *usage, uint64_t now_ms)
{
	read_limits(usage);
	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++)
		set_quota(usage, i);
	usage->has_limits = false;
	usage->has_eviction = false;
	for (unsigned i = 0; i < usage->database_count; i++) {
		struct usage_database *published = &usage->page->databases[i];
		struct size_tracker *tracker = &usage->trackers[i];
		unsigned number = size_limits_number(&usage->limits, i);
		bool is_limited = usage->limits.limits[number].bytes > 0;

		if (is_limited && !tracker->is_limited)
			size_tracker_limit(tracker, now_ms);
		else if (!is_limited && tracker->is_limited)
			size_tracker_unlimit(tracker);
		published->quota = (uint8_t)number;
		published->eviction = (uint8_t)usage->quotas[number].eviction;
		published->is_limited = is_limited;
		usage->has_limits |= is_limited;
		usage->has_eviction |= published->eviction != EVICT_NOTHING;
	}
	usage_update_page(usage);
	usage->page->database_count = (uint8_t)usage->database_count;
	usage->page->has_limits = usage->has_limits;
	usage->page->has_eviction = usage->has_eviction;
}

static uint64_t
not_negative(int64_t number)
{
	return number > 0 ? (uint64_t)number : 0;
}

static void
publish_database(struct usage *usage, unsigned number)
{
	const struct size_tracker *tracker = &usage->trackers[number];
	struct usage_database *published = &usage->page->databases[number];

	PUBLISH(published->bytes, not_negative(tracker->size.bytes));
	PUBLISH(published->keys, not_negative(tracker->size.keys));
	PUBLISH(published->expiring_keys,
	    not_negative(tracker->size.expiring_keys));
	PUBLISH(published->is_measured, tracker->is_measured);
}

static void
add_database(struct quota *quota, const struct size_tracker *tracker)
{
	quota->bytes += not_negative(tracker->size.bytes);
	quota->evictable_bytes += not_negative(quota->eviction == EVICT_EXPIRING
		? tracker->size.expiring_bytes
		: tracker->size.bytes);
	if (size_tracker_awaits_first_scan(tracker))
		quota->unmeasured_growth += not_negative(tracker->size.bytes);
	if (quota->eviction == EVICT_ANY)
		quota->has_evictable_keys |= tracker->size.bytes > 0;
	else if (quota->eviction == EVICT_EXPIRING)
		quota->has_evictable_keys |= tracker->size.expiring_keys > 0;
	if (tracker->accuracy > quota->accuracy)
		quota->accuracy = tracker->accuracy;
}

static void
reset_sums(struct quota *quota)
{
	quota->bytes = 0;
	quota->evictable_bytes = 0;
	quota->unmeasured_growth = 0;
	quota->has_evictable_keys = false;
	quota->accuracy = SIZE_CURRENT;
}

/* Returns true if the quota is not open. */
static bool
publish_quota(struct usage *usage, unsigned number, bool waits_for_disk)
{
	struct quota *quota = &usage->quotas[number];
	struct usage_quota *published = &usage->page->quotas[number];
	const struct quota_facts facts = {
	    .limit_bytes = usage->limits.limits[number].bytes,
	    .bytes = quota->bytes,
	    .full_bytes = quota->full_bytes,
	    .follow_up_bytes = quota->follow_up_bytes,
	    .unmeasured_growth = quota->unmeasured_growth,
	    .accuracy = quota->accuracy,
	    .has_evictable_keys = quota->has_evictable_keys,
	    .disk_cap_bytes =
		usage->disk_cap_bytes == 0 || quota->eviction == EVICT_NOTHING
		? UINT64_MAX
		: usage->disk_cap_bytes +
		    u64_excess(quota->bytes, quota->evictable_bytes),
	    .waits_for_disk = waits_for_disk};
	struct quota_verdict verdict;

	if (facts.limit_bytes == 0)
		return false;
	verdict = quota_check(&facts);
	quota->full_bytes = verdict.full_bytes;
	quota->follow_up_bytes = verdict.follow_up_bytes;
	PUBLISH(published->bytes, quota->bytes);
	PUBLISH(published->refuses_follow_ups, verdict.refuses_follow_ups);
	PUBLISH(published->target_bytes, verdict.target_bytes);
	PUBLISH(published->room_bytes, verdict.room_bytes);
	PUBLISH(published->state, (uint8_t)verdict.state);
	PUBLISH(published->may_evict, verdict.may_evict);
	return verdict.state != QUOTA_OPEN;
}

/*
 * Passes the state of this node's disk to the evictor. Returns true if writes
 * to caches wait, which in a cluster is the evictor's decision instead.
 */
static bool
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

/* Writes the sizes of all databases and the state of all quotas to the page. */
static void
usage_update_page(struct usage *usage)
{
	bool waits = usage_signal_disk(usage);
	bool is_closed = false;

	reset_sums(&usage->quotas[SHARED_LIMIT]);
	for (unsigned i = 0; i < usage->database_count; i++) {
		unsigned number = size_limits_number(&usage->limits, i);

		publish_database(usage, i);
		reset_sums(&usage->quotas[i]);
		if (!usage->trackers[i].is_limited)
			continue;
		add_database(&usage->quotas[number], &usage->trackers[i]);
		if (number != SHARED_LIMIT)
			is_closed |= publish_quota(usage, number, waits);
	}
	is_closed |= publish_quota(usage, SHARED_LIMIT, waits);
	PUBLISH(usage->page->has_closed_quota, is_closed);
}

/* Measuring the facts for disk_pressure.h, and carrying out its plan */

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

/* Shrinks the evicting quotas, or lets them grow again. */
static void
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

/* Reporting to the evictor the existing keys that write commands use */

/* Hands the hashes of the used keys to the evictor. */
static void
usage_flush_uses(struct usage *usage)
{
	if (usage->used_count > 0 && usage->log->is_leader)
		access_log_add(usage->log, usage->used, usage->used_count);
	usage->used_count = 0;
}

/* A client's write to a key that exists is a use of it, as a read is. */
static void
usage_note_use(struct usage *usage, unsigned database, struct slice key)
{
	usage->used[usage->used_count++] = access_hash(database, hash64(key));
	if (usage->used_count == USED_HASHES_MAX)
		usage_flush_uses(usage);
}

/* A key whose lookup would wait for the disk is assumed to exist. */
static void
note_if_present(struct usage *usage, unsigned database, struct slice key)
{
	struct memtable_query query = {.sequence_max = UINT64_MAX};
	struct arena memory = {0};
	struct error ignored;
	struct entry entry;
	bool found;

	if (database >= usage->database_count ||
	    usage->page->databases[database].eviction == EVICT_NOTHING)
		return;
	if (key_space_place(
		usage->spaces, database, key, &memory, &query.key)) {
		query.hash = hash64(query.key);
		if (tree_get_resident(usage->tree, &query,
			usage->trackers[database].live.time_ms, &entry, &found,
			&ignored) != STATUS_OK ||
		    found)
			usage_note_use(usage, database, key);
	}
	arena_deinit(&memory);
}

static void
note_sources(struct usage *usage, const struct command *command)
{
	struct slice list = command->value;
	struct slice key;

	if (command->op == COMMAND_COPY)
		note_if_present(
		    usage, command->source_database, command->value);
	else if (command->op == COMMAND_COMBINE)
		while (command_list_take(&list, &key))
			note_if_present(usage, command->database, key);
}

/* A CHECK repeats a read that its frontend has already reported. */
static bool
uses_its_key(const struct command *command)
{
	enum event_label label;

	return command_reads(command) && command->op != COMMAND_DELETE &&
	    command->op != COMMAND_CHECK &&
	    !event_label_decode(command, &label);
}

/*
 * Notes the uses that leave no entry, up to the command that wrote at
 * `written_sequence`: sources, and keys that a command such as SETNX left as
 * they were.
 */
static void
usage_note_commands(struct usage *usage, uint64_t written_sequence)
{
	struct use_cursor *cursor = &usage->uses;
	struct command command;
	bool is_group_end;

	while (cursor->sequence < written_sequence &&
	    batch_cursor_next(&cursor->commands, &command, &is_group_end)) {
		note_sources(usage, &command);
		cursor->is_reclaim = command.op == COMMAND_ELEMENTS &&
		    elements_mutation_op(command.value) == ELEMENTS_RECLAIM;
		if (++cursor->sequence < written_sequence &&
		    !cursor->is_reclaim && uses_its_key(&command))
			note_if_present(usage, command.database, command.key);
	}
}

/* Following the writes to limited databases */

static bool
is_limited(const struct usage *usage, int database)
{
	return database >= 0 && database < (int)usage->database_count &&
	    usage->trackers[database].is_limited;
}

static void
count_follow_ups(struct usage *usage, const struct batch *batch)
{
	struct batch_cursor commands = batch_cursor_at_start(batch);
	struct follow_up follow_up;
	struct command command;
	bool is_group_end;

	while (batch_cursor_next(&commands, &command, &is_group_end))
		if (follow_up_decode(&command, &follow_up) &&
		    is_limited(usage, (int)follow_up.database)) {
			unsigned number = size_limits_number(
			    &usage->limits, follow_up.database);

			usage->quotas[number].follow_up_bytes +=
			    follow_up.bytes;
		}
}

void
usage_begin_batch(
    struct usage *usage, const struct batch *batch, uint64_t first_sequence)
{
	usage->has_unpublished_batch = true;
	usage->has_writes |= batch->command_count > 0;
	usage->labels =
	    (struct label_cursor){.commands = batch_cursor_at_start(batch),
		.sequence = first_sequence};
	usage->prefetched = (struct prefetch_cursor){
	    .commands = usage->labels.commands, .sequence = first_sequence};
	usage->uses = (struct use_cursor){.commands = usage->labels.commands,
	    .sequence = first_sequence,
	    .is_on =
		batch->reads && usage->has_eviction && usage->log->is_leader};
	if (UNLIKELY(usage->page->has_closed_quota))
		count_follow_ups(usage, batch);
}

/*
 * Prefetches the old values of the commands from `sequence` on, so that their
 * cache misses overlap. A command that reads has already fetched its key.
 */
static void
prefetch_old_values(struct usage *usage, uint64_t sequence)
{
	struct prefetch_cursor *cursor = &usage->prefetched;
	struct memtable_query queries[VIEW_PREFETCH_MAX];
	struct arena memory = {0};
	struct command command;
	size_t count = 0;
	bool is_group_end;
	struct slice key;

	while (count < VIEW_PREFETCH_MAX &&
	    batch_cursor_next(&cursor->commands, &command, &is_group_end)) {
		if (++cursor->sequence >= sequence &&
		    command.op == COMMAND_PUT && !command_reads(&command) &&
		    is_limited(usage, command.database) &&
		    key_space_place(usage->spaces, command.database,
			command.key, &memory, &key))
			queries[count++] = (struct memtable_query){
			    .key = key, .hash = hash64(key)};
	}
	if (count > 1)
		tree_prefetch(usage->tree, queries, count);
	arena_deinit(&memory);
}

/* Entries arrive in the order of their sequences. */
static bool
is_eviction(struct label_cursor *cursor, uint64_t sequence)
{
	struct command command;

	while (cursor->sequence < sequence) {
		if (cursor->is_group_end)
			cursor->label = EVENT_LABEL_NONE;
		if (!batch_cursor_next(
			&cursor->commands, &command, &cursor->is_group_end))
			return false;
		if (command.op == COMMAND_EXPIRE)
			(void)event_label_decode(&command, &cursor->label);
		cursor->sequence++;
	}
	return cursor->label == EVENT_LABEL_EVICTED;
}

static void
count_write(struct usage *usage, unsigned database, const struct entry *entry,
    uint64_t hash)
{
	struct size_tracker *tracker = &usage->trackers[database];
	struct quota *quota =
	    &usage->quotas[size_limits_number(&usage->limits, database)];
	const struct memtable_query query = {
	    .key = entry->key, .hash = hash, .sequence_max = UINT64_MAX};
	struct slice key = key_space_strip(usage->spaces, database, entry->key);
	bool is_put = entry->kind == ENTRY_PUT;
	struct size_part parts[KEY_PARTS_MAX];
	struct database_size size = {0};
	size_t part_count = is_put ? key_parts_split(key, entry, parts) : 0;
	struct error ignored;
	struct entry old;
	bool found;

	for (size_t i = 0; i < part_count; i++)
		database_size_add(&size, &parts[i].size, 1);
	size_tracker_count(tracker, entry->key, parts, part_count, 1);
	/* No write may wait for the disk only to be counted. */
	if (tree_get_resident(usage->tree, &query, tracker->live.time_ms, &old,
		&found, &ignored) != STATUS_OK)
		cold_writes_add(&usage->cold, tracker,
		    &(struct cold_write){
			database, entry->key, key, entry->sequence, size});
	else if (found)
		size_tracker_count(tracker, entry->key, parts,
		    key_parts_split(key, &old, parts), -1);
	if (is_put && found && quota->eviction != EVICT_NOTHING &&
	    !usage->uses.is_reclaim)
		usage_note_use(usage, database, key);
}

void
usage_put(struct usage *usage, const struct entry *entry, uint64_t hash)
{
	int database = key_is_plain(0, entry->key)
	    ? 0
	    : key_space_database(usage->spaces, entry->key);

	if (!is_limited(usage, database))
		return;
	if (entry->kind == ENTRY_PUT &&
	    entry->sequence > usage->prefetched.sequence)
		prefetch_old_values(usage, entry->sequence);
	if (usage->uses.is_on)
		usage_note_commands(usage, entry->sequence);
	count_write(usage, (unsigned)database, entry, hash);
	if (entry->kind == ENTRY_TOMBSTONE &&
	    is_eviction(&usage->labels, entry->sequence))
		usage->evicted_counts[database]++;
}

void
usage_end_batch(struct usage *usage)
{
	if (usage->uses.is_on)
		usage_note_commands(usage, UINT64_MAX);
}

void
usage_put_system(struct usage *usage, struct slice stored_key)
{
	if (usage->spaces != NULL &&
	    slice_starts_with(
		key_space_strip(usage->spaces, SYSTEM_DATABASE, stored_key),
		slice_of_string(LIMIT_KEY_PREFIX)))
		usage->must_load_limits = true;
}

static void
delete_from(struct size_tracker *tracker, const struct key_range *database,
    const struct range_tombstone *range)
{
	if (!key_is_before_end(database->start, range->end) ||
	    !key_is_before_end(range->start, database->end))
		return;
	if (slice_compare(range->start, database->start) <= 0 &&
	    (range->end.size == 0 ||
		!key_is_before_end(range->end, database->end)))
		size_tracker_clear(tracker);
	else
		size_tracker_mark_stale(tracker);
}

void
usage_delete_range(struct usage *usage, const struct range_tombstone *range)
{
	struct arena memory = {0};
	int first;

	if (usage->spaces == NULL)
		return;
	first = key_space_database(usage->spaces, range->start);
	usage->must_load_limits |= first == (int)SYSTEM_DATABASE;
	if (first < 0 || first >= (int)SYSTEM_DATABASE)
		return;
	for (unsigned i = (unsigned)first; i < usage->database_count; i++) {
		const struct key_range all = {.start = key_space_start(i)};
		struct key_range database;

		if (key_space_range(usage->spaces, i, &all, &memory, &database))
			delete_from(&usage->trackers[i], &database, range);
	}
	arena_deinit(&memory);
	usage->is_due = true;
}

static uint64_t
monotonic_ms(const struct usage *usage)
{
	return clock_monotonic_ms(usage->config->options.clock);
}

/* Brings the sizes up to the writes so far, and to the time of readers. */
static void
advance_sizes(struct usage *usage, bool only_limited)
{
	struct control_state shown;
	uint64_t time_ms;

	control_load(tree_control(usage->tree), &shown);
	time_ms = control_now_ms(&shown, usage->config->options.clock);
	for (unsigned i = 0; i < usage->database_count; i++)
		if (usage->trackers[i].is_limited || !only_limited)
			size_tracker_advance(&usage->trackers[i], time_ms);
}

/* Scans */

static void
run_scan(struct executor_job *job)
{
	size_scan_run(&((struct usage *)job->context)->scan);
}

static void
on_scanned(struct executor_job *job)
{
	struct usage *usage = job->context;
	struct size_scan *scan = &usage->scan;

	usage->is_scanning = false;
	usage->run_ended_ms = monotonic_ms(usage);
	cold_writes_settle(&scan->cold, usage->trackers);
	for (size_t i = 0; i < scan->part_count; i++) {
		struct scan_part *part = &scan->parts[i];

		if (part->outcome != SCAN_NOT_BEGUN)
			usage->next_database = part->database + 1;
		size_tracker_end_run(&usage->trackers[part->database], part,
		    !scan->is_snapshot_newer, usage->run_ended_ms);
	}
	scan->part_count = 0;
}

static bool
is_scan_due(struct usage *usage, unsigned database, struct scan_facts facts)
{
	const struct usage_quota *quota =
	    &usage->page->quotas[size_limits_number(&usage->limits, database)];

	facts.quota_bytes = quota->bytes;
	facts.target_bytes = quota->target_bytes;
	facts.state = quota->state;
	return size_tracker_is_due(&usage->trackers[database], &facts);
}

/* Adds the limited databases that are due, or the unlimited ones. */
static void
add_parts(struct usage *usage, const bool *is_due, bool are_limited)
{
	struct size_scan *scan = &usage->scan;

	scan->duration_ms = are_limited ? LIMITED_RUN_MS : UNLIMITED_RUN_MS;
	for (unsigned i = 0; i < usage->database_count; i++) {
		unsigned number =
		    (usage->next_database + i) % usage->database_count;
		struct size_tracker *tracker = &usage->trackers[number];
		struct scan_part *part = &scan->parts[scan->part_count];

		if (!is_due[number] || tracker->is_limited != are_limited)
			continue;
		*part = (struct scan_part){.database = number};
		size_tracker_begin_run(tracker, part);
		scan->part_count++;
	}
}

static void
start_due_scans(struct usage *usage, uint64_t now_ms)
{
	struct scan_facts facts = {.now_ms = now_ms};
	bool is_due[SHARED_LIMIT];

	for (unsigned i = 0; i < usage->database_count; i++) {
		struct size_tracker *tracker = &usage->trackers[i];

		tracker->is_inexact |=
		    usage->has_writes && !tracker->is_limited;
		is_due[i] = is_scan_due(usage, i, facts);
	}
	usage->has_writes = false;
	if (usage->is_scanning || usage->has_unpublished_batch)
		return;
	add_parts(usage, is_due, true);
	/* A scan keeps replaced tables, which only a limit is worth. */
	if (usage->scan.part_count == 0 && !disk_space_is_tight(usage->space))
		add_parts(usage, is_due, false);
	if (usage->scan.part_count == 0 &&
	    (cold_writes_count(&usage->cold) == 0 ||
		now_ms < usage->run_ended_ms + LOOKUPS_PAUSE_MS))
		return;
	usage->scan.cold = usage->cold;
	usage->cold = (struct cold_writes){0};
	usage->scan.sequence = usage->published_sequence;
	usage->is_scanning = true;
	executor_submit(usage->executor, LANE_MEASURE, &usage->job);
}

bool
usage_is_due(const struct usage *usage)
{
	return usage->is_due;
}

bool
usage_is_counting(const struct usage *usage)
{
	for (unsigned i = 0; i < usage->database_count; i++) {
		const struct size_tracker *tracker = &usage->trackers[i];

		if (tracker->is_limited &&
		    (tracker->pass.is_under_way ||
			tracker->accuracy == SIZE_PENDING ||
			tracker->accuracy == SIZE_AWAITED))
			return true;
	}
	return usage->is_scanning;
}

void
usage_step(struct usage *usage, uint64_t now_ms)
{
	usage->is_due = false;
	if (usage->spaces == NULL)
		return;
	advance_sizes(usage, false);
	start_due_scans(usage, now_ms);
	usage_follow_disk(usage);
	usage_update_page(usage);
}

/* Publication */

static void
publish_evictions(struct usage *usage)
{
	for (unsigned i = 0; i < usage->database_count; i++) {
		uint64_t count = usage->evicted_counts[i];

		if (count == 0)
			continue;
		usage->page->databases[i].evicted_keys += count;
		metrics_add(METRIC_EVICTED_KEYS, 0, 0, count);
		usage->evicted_counts[i] = 0;
	}
}

bool
usage_publish(
    struct usage *usage, uint64_t sequence, const struct key_spaces *spaces)
{
	usage->spaces = spaces;
	usage->published_sequence = sequence;
	usage->has_unpublished_batch = false;
	if (usage->has_limits) {
		publish_evictions(usage);
		usage_flush_uses(usage);
	}
	if (usage->must_load_limits) {
		usage->must_load_limits = false;
		usage->is_due = true;
		advance_sizes(usage, false);
		usage_load_limits(usage, monotonic_ms(usage));
	} else if (usage->has_limits) {
		advance_sizes(usage, true);
		usage_update_page(usage);
	}
	return usage->has_limits;
}

void
usage_append_json(const struct usage *usage, struct buffer *out)
{
	struct database_figures list[SHARED_LIMIT];

	database_figures_append_json(
	    out, list, database_figures_list(usage->page, usage->log, list));
}

/* Start and end */

/*
 * The previous storaged has left its sizes in the page. They lack the writes
 * that it did not publish, but serve until a scan has ended.
 */
static void
resume_tracker(struct size_tracker *tracker,
    const struct usage_database *published, uint64_t now_ms)
{
	*tracker = (struct size_tracker){.is_limited = published->is_limited,
	    .is_measured = published->is_measured,
	    .scanned_ms = now_ms};
	size_tracker_inherit(tracker,
	    (struct database_size){.bytes = (int64_t)published->bytes,
		.keys = (int64_t)published->keys,
		.expiring_keys = (int64_t)published->expiring_keys});
}

struct usage *
usage_create(const struct shard_config *config, struct tree *tree,
    struct disk_space *space, struct executor *executor)
{
	const struct engine_options *options = &config->options;
	struct shared_file file;
	struct usage *usage;
	struct error err;

	if (options->size_limits == NULL)
		return NULL;
	if (usage_page_map(options->runtime_directory, &file, &err) !=
	    STATUS_OK) {
		log_event(
		    LOG_ERROR, "size_limits_off", "error=\"%s\"", err.text);
		return NULL;
	}
	usage = mem_new(sizeof(*usage));
	usage->config = config;
	usage->tree = tree;
	usage->space = space;
	usage->executor = executor;
	usage->file = file;
	usage->page = file.bytes;
	usage->log = access_log_open(options->runtime_directory);
	usage->database_count = options->database_count;
	usage->must_load_limits = true;
	usage->job = (struct executor_job){.name = "sizes",
	    .run = run_scan,
	    .on_done = on_scanned,
	    .context = usage};
	usage->scan.stop = executor_stop(executor);
	usage->scan.reader = (struct view_reader_options){
	    .runtime_directory = options->runtime_directory,
	    .data_directory = options->data_directory,
	    .shard = options->shard,
	    .clock = options->clock,
	    .goes_by_store_clock = options->replicated,
	    .cache_bytes = SCAN_CACHE_BYTES};
	for (unsigned i = 0; i < usage->database_count; i++)
		resume_tracker(&usage->trackers[i], &usage->page->databases[i],
		    monotonic_ms(usage));
	return usage;
}

void
usage_close(struct usage *usage)
{
	if (usage == NULL)
		return;
	for (size_t i = 0; i < usage->scan.part_count; i++)
		scan_part_deinit(&usage->scan.parts[i]);
	cold_writes_clear(&usage->scan.cold);
	cold_writes_clear(&usage->cold);
	for (unsigned i = 0; i < usage->database_count; i++)
		size_tracker_deinit(&usage->trackers[i]);
	access_log_close(usage->log);
	shared_file_unmap(&usage->file);
	mem_free(usage);
}
