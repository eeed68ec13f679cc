/* Follows the writes to limited databases. */
#include "storaged/usage/usage_state.h"

#include "common/base/arena.h"
#include "common/codec/checksum.h"
#include "common/engine/command/follow_up.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/view/view.h"
#include "storaged/tree/tree.h"
#include "common/engine/quota/key_parts.h"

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

/* An empty end means unbounded. */
static bool
is_before_end(struct slice key, struct slice end)
{
	return end.size == 0 || slice_compare(key, end) < 0;
}

static void
delete_from(struct size_tracker *tracker, const struct key_range *database,
    const struct range_tombstone *range)
{
	if (!is_before_end(database->start, range->end) ||
	    !is_before_end(range->start, database->end))
		return;
	if (slice_compare(range->start, database->start) <= 0 &&
	    (range->end.size == 0 || !is_before_end(range->end, database->end)))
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
