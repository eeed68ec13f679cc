/*
 * applied - tracks what was applied and from where, and when a memtable is
 * frozen.
 */
#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/sync_point.h"
#include "common/codec/checksum.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/journal/journal.h"
#include "common/engine/lsm/view/control.h"
#include "common/engine/lsm/view/view.h"
#include "common/metrics/metrics.h"
#include "common/os/progress.h"
#include "common/engine/shard/batch_sequences.h"
#include "common/engine/types/elements.h"
#include "storaged/clock/store_clock.h"
#include "storaged/commit/commit_state.h"
#include "storaged/commit/crash_tracker.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/scheduler/scheduler.h"
#include "storaged/tree/expired_keys.h"
#include "storaged/tree/tree.h"
#include "storaged/usage/usage.h"

/* A smaller batch fills the memtable too quickly to hide a disk write. */
#define EARLY_WRITEBACK_BYTES_MIN 8192u

static enum status
store_get(void *context, const struct apply_key *key, struct entry *out,
    bool *found, struct error *err)
{
	struct commit *commit = context;
	struct memtable_query query = {
	    .key = key->key,
	    .hash = key->hash,
	    .sequence_max = UINT64_MAX,
	};

	progress_report();
	return tree_get(commit->tree, &query, key->now_ms, out, found, err);
}

static enum status
store_find_from(void *context, struct slice start, struct slice end,
    uint64_t now_ms, struct buffer *key, struct error *err)
{
	struct commit *commit = context;

	return tree_find_from(commit->tree, &(struct key_range){start, end},
	    commit->point.sequence, now_ms, key, err);
}

void
commit_count_expired(struct commit *commit, uint64_t now_ms)
{
	uint64_t count = expired_keys_count(commit->tree, now_ms);

	/* Writes that are replayed after a start were already counted. */
	if (count > 0 && tree_is_live(commit->tree))
		metrics_add(METRIC_EXPIRED_KEYS, 0, 0, count);
}

static enum status
freeze(struct commit *commit, const struct apply_need *need, struct error *err)
{
	struct recovery_point point = commit->point;

	apply_encode(commit->apply, &point.writers);
	if (scheduler_freeze(commit->scheduler, &point, need, err) != STATUS_OK)
		return err->code;
	/* The new memtable learns what time it is. */
	commit_count_expired(commit, commit->point.clock_ms);
	return STATUS_OK;
}

/*
 * During recovery nothing else frees memory, and the memtables that readers see
 * still exist too. If the next memtable does not fit, flush the full one first.
 */
static enum status
freeze_in_recovery(
    struct commit *commit, const struct apply_need *need, struct error *err)
{
	struct scheduler *scheduler = commit->scheduler;
	enum status status = freeze(commit, need, err);

	if (status == STATUS_NO_SPACE && tree_frozen_count(commit->tree) > 0) {
		status = scheduler_flush_in_recovery(scheduler, true, err);
		if (status == STATUS_OK)
			status = freeze(commit, need, err);
	}
	return status == STATUS_OK
	    ? scheduler_flush_in_recovery(scheduler, false, err)
	    : status;
}

/* The replicator admits writes by the room that is left, so it is published. */
static enum status
spend_space(
    struct commit *commit, const struct apply_need *need, struct error *err)
{
	struct disk_space *space = commit->space;

	if (disk_space_spend(space, need->bytes, err) != STATUS_OK)
		return err->code;
	if (UNLIKELY(disk_space_state(space) != SPACE_OK))
		control_set_space(
		    tree_control(commit->tree), disk_space_room(space));
	return STATUS_OK;
}

/*
 * Finds room for what a batch writes. Memtables are made ahead of need: it is
 * refused only where too many wait to be flushed, or memory is short.
 */
static enum status
store_reserve(void *context, const struct apply_need *need, struct error *err)
{
	struct commit *commit = context;
	enum status status;

	if (spend_space(commit, need, err) != STATUS_OK)
		return err->code;
	if (tree_fits(commit->tree, need))
		return STATUS_OK;
	if (!tree_is_live(commit->tree)) {
		status = freeze_in_recovery(commit, need, err);
	} else {
		if (scheduler_check_load(commit->scheduler, err) != STATUS_OK)
			return err->code;
		status = scheduler_make_room(commit->scheduler, need, err);
		if (status == STATUS_NO_SPACE)
			return status;
		if (status == STATUS_OK)
			status = freeze(commit, need, err);
	}
	/* Where more than space is wrong, the next incarnation is to answer. */
	commit->has_failed = status != STATUS_OK;
	return status;
}

/*
 * Lets the disk write the journal while the batch goes into the memtable. An
 * earlier batch of the commit must not do so: the next one would change its
 * last page, and the sync would then wait for two writes of that page.
 */
static enum status
start_writeback(
    struct commit *commit, const struct batch *batch, struct error *err)
{
	if (batch->bytes.size < EARLY_WRITEBACK_BYTES_MIN ||
	    !commit->is_sync_next)
		return STATUS_OK;
	commit->has_failed =
	    journal_start_writeback(commit->journal, err) != STATUS_OK;
	return commit->has_failed ? err->code : STATUS_OK;
}

/* Appends a batch to the journal. After that it cannot be refused. */
static enum status
store_keep(void *context, const struct batch *batch, struct error *err)
{
	struct commit *commit = context;
	uint64_t first_sequence = commit->point.sequence + 1;
	uint64_t count = batch_sequences(batch, first_sequence);
	enum status status;

	if (commit->journal == NULL)
		return STATUS_OK;
	status = journal_append(
	    commit->journal, first_sequence, count, batch->bytes, err);
	/* There is no next segment to be had, and nothing was appended. */
	if (status == STATUS_NO_SPACE &&
	    disk_space_give(commit->space,
		commit->config->journal.segment_bytes + batch->bytes.size))
		status = journal_append(
		    commit->journal, first_sequence, count, batch->bytes, err);
	if (status == STATUS_OK) {
		metrics_add(METRIC_JOURNAL_BYTES, 0, 0, batch->bytes.size);
		return start_writeback(commit, batch, err);
	}
	commit->has_failed = status != STATUS_NO_SPACE;
	return error_wrap(err, "journal");
}

static void
store_look_ahead(void *context, const struct apply_key *keys, size_t count)
{
	const struct commit *commit = context;
	struct memtable_query queries[VIEW_PREFETCH_MAX];

	if (count > VIEW_PREFETCH_MAX)
		count = VIEW_PREFETCH_MAX;
	for (size_t i = 0; i < count; i++)
		queries[i] = (struct memtable_query){.key = keys[i].key,
		    .hash = keys[i].hash,
		    .sequence_max = UINT64_MAX};
	tree_read_ahead(commit->tree, queries, count);
	tree_prefetch(commit->tree, queries, count);
	/* A rewritten node or bucket lies apart from its key. */
	if (key_space_database(apply_spaces(commit->apply), keys->key) ==
	    ELEMENTS_DATABASE)
		tree_prefetch_values(commit->tree, queries, count);
}

static void
store_put_ahead(void *context, const uint64_t *hashes, size_t count)
{
	const struct commit *commit = context;

	progress_report();
	tree_prefetch_adding(commit->tree, hashes, count);
}

/*
 * Adds an entry whose key is not plain. Returns true if the change feed has
 * already got it.
 */
static bool
put_placed_entry(
    struct commit *commit, const struct entry *entry, uint64_t hash)
{
	int database =
	    key_space_database(apply_spaces(commit->apply), entry->key);

	/* One command may rewrite hundreds of huge buckets. */
	if (UNLIKELY(entry->value.size > ELEMENTS_BYTES_MAX))
		progress_report_now();
	if (database == ELEMENTS_DATABASE)
		tree_add_part(commit->tree, entry, hash);
	else
		tree_add(commit->tree, entry, hash);
	if (database != SYSTEM_DATABASE)
		return false;
	if (slice_equal(key_space_strip(apply_spaces(commit->apply),
			    SYSTEM_DATABASE, entry->key),
		slice_of_string(FENCES_KEY)))
		commit->fences_sequence =
		    entry->kind == ENTRY_PUT ? entry->sequence : 0;
	if (commit->usage != NULL)
		usage_put_system(commit->usage, entry->key);
	store_clock_keep_moved(
	    commit->clock, changes_put_handover(&commit->changes, entry));
	return changes_put_enabling(&commit->changes, entry);
}

static void
store_put(void *context, const struct entry *entry, uint64_t hash)
{
	struct commit *commit = context;

	if (UNLIKELY(commit->counts_writes))
		usage_put(commit->usage, entry, hash);
	if (UNLIKELY(commit->index_feed.is_live) &&
	    (!key_is_plain(0, entry->key) ||
		key_filter_passes(&commit->index_feed.filter, 0, entry->key)))
		index_feed_put(
		    &commit->index_feed, apply_spaces(commit->apply), entry);
	if (LIKELY(key_is_plain(0, entry->key)))
		tree_add(commit->tree, entry, hash);
	else if (put_placed_entry(commit, entry, hash))
		return;
	if (changes_have_listeners(&commit->changes))
		changes_put(&commit->changes, entry);
}

/* Reports each command to the feed, if it has listeners. */
static void
store_pass(void *context, const struct entry *entry)
{
	struct commit *commit = context;

	if (changes_have_listeners(&commit->changes))
		changes_put(&commit->changes, entry);
}

/*
 * Returns the sequence of a system entry, or 0 if there is none. The entry has
 * no deadline, so the time does not matter.
 */
static uint64_t
find_system_entry(struct commit *commit, const char *key)
{
	struct apply_key wanted = {0};
	struct arena memory = {0};
	struct error unread;
	struct entry entry;
	bool found = false;

	if (key_space_place(apply_spaces(commit->apply), SYSTEM_DATABASE,
		slice_of_string(key), &memory, &wanted.key)) {
		wanted.hash = hash64(wanted.key);
		(void)store_get(commit, &wanted, &entry, &found, &unread);
	}
	arena_deinit(&memory);
	return found ? entry.sequence : 0;
}

static void
store_delete_range(void *context, const struct range_tombstone *range)
{
	struct commit *commit = context;

	tree_add_range(commit->tree, range);
	if (UNLIKELY(commit->fences_sequence != 0))
		commit->fences_sequence = find_system_entry(commit, FENCES_KEY);
	if (commit->index_feed.is_live)
		index_feed_delete_range(
		    &commit->index_feed, apply_spaces(commit->apply), range);
	if (commit->usage != NULL)
		usage_delete_range(commit->usage, range);
	if (changes_have_listeners(&commit->changes))
		changes_delete_range(&commit->changes, range);
}

/* R10 of common/engine/move/README.md. If in doubt, keeps all tombstones. */
static void
keep_tombstones(struct commit *commit, uint64_t applied_sequence)
{
	uint64_t export_sequence;
	struct error ignored;

	if (apply_find_export(commit->apply, &commit->store, &export_sequence,
		&ignored) != STATUS_OK)
		export_sequence = 1;
	scheduler_keep_tombstones(
	    commit->scheduler, export_sequence, applied_sequence);
}

/* Call after a batch that may have changed the slot table. */
static __attribute__((noinline)) void
follow_slots(struct commit *commit, uint64_t first_sequence)
{
	if (apply_reassigned_sequence(commit->apply) == first_sequence)
		changes_report_gap(&commit->changes, first_sequence);
	keep_tombstones(commit, first_sequence);
}

enum status
commit_create(const struct shard_config *config, struct tree *tree,
    struct scheduler *scheduler, struct store_clock *clock, struct commit **out,
    struct error *err)
{
	const struct recovery_point *point = &tree_catalog(tree)->recovery;
	bool is_replicated = config->options.replicated;
	struct commit *commit = mem_new(sizeof(*commit));

	*out = commit;
	commit->config = config;
	commit->tree = tree;
	commit->scheduler = scheduler;
	commit->space = scheduler_space(scheduler);
	commit->clock = clock;
	if (config->options.tracks_crashes)
		commit->crashes =
		    crash_tracker_open(config->options.data_directory,
			config->options.runtime_directory);
	commit->store = (struct apply_store){
	    .context = commit,
	    .get = store_get,
	    .find_from = store_find_from,
	    .reserve = store_reserve,
	    .keep = store_keep,
	    .look_ahead = store_look_ahead,
	    .put_ahead = store_put_ahead,
	    .report_progress = progress_report_now,
	    .put = store_put,
	    .pass = store_pass,
	    .delete_range = store_delete_range,
	};
	commit->point.sequence = commit->opened_sequence = point->sequence;
	if (is_replicated) {
		commit->point.applied_index = point->applied_index;
		commit->point.applied_term = point->applied_term;
		commit->point.applied_batches = point->applied_batches;
	}
	if (point->sequence == 0)
		commit->apply = apply_create();
	else if (apply_decode(buffer_slice(&point->writers), &commit->apply,
		     err) != STATUS_OK)
		return error_wrap(
		    err, "recovery point %" PRIu64, point->sequence);
	commit->point.clock_ms = apply_clock_ms(commit->apply);
	if (!is_replicated)
		apply_allow_leaps(commit->apply);
	keep_tombstones(commit, point->sequence);
	commit->fences_sequence = find_system_entry(commit, FENCES_KEY);
	changes_init(&commit->changes, config, tree, point->sequence);
	if (find_system_entry(commit, WATCHED_KEY) != 0)
		changes_start(&commit->changes, point->sequence);
	return STATUS_OK;
}

void
commit_close(struct commit *commit)
{
	if (commit == NULL)
		return;
	crash_tracker_close(commit->crashes);
	apply_close(commit->apply);
	changes_deinit(&commit->changes);
	index_feed_close(&commit->index_feed, commit->point.sequence);
	bundle_deinit(&commit->bundle);
	write_history_deinit(&commit->history);
	mem_free(commit);
}

const struct recovery_point *
commit_point(const struct commit *commit)
{
	return &commit->point;
}

uint32_t
commit_features(const struct commit *commit)
{
	return apply_features(commit->apply);
}

size_t
commit_writer_count(const struct commit *commit)
{
	return apply_writer_count(commit->apply);
}

uint64_t
commit_now_ms(struct commit *commit)
{
	return apply_time_ms(commit->apply,
	    store_clock_now(commit->clock, commit->point.sequence));
}

bool
commit_look_up(
    struct commit *commit, const struct command *command, struct entry *out)
{
	struct apply_key wanted = {.now_ms = commit_now_ms(commit)};
	struct arena memory = {0};
	struct error unread;
	bool found = false;

	if (key_space_place(apply_spaces(commit->apply), command->database,
		command->key, &memory, &wanted.key)) {
		wanted.hash = hash64(wanted.key);
		(void)store_get(commit, &wanted, out, &found, &unread);
	}
	arena_deinit(&memory);
	return found;
}

static enum status
apply_next(struct commit *commit, const struct batch *batch,
    struct apply_result *result, struct error *err)
{
	struct recovery_point *point = &commit->point;
	uint64_t first_sequence = point->sequence + 1;
	uint64_t before_ms = point->clock_ms;
	uint32_t features = commit_features(commit);

	tree_recycle(commit->tree, point->sequence);
	commit_count_expired(
	    commit, apply_time_ms(commit->apply, batch->stamp_ms));
	/* Also while the feed is off: a command of the batch may start it. */
	changes_begin(&commit->changes, batch, first_sequence,
	    apply_spaces(commit->apply),
	    apply_time_ms(commit->apply, batch->stamp_ms));
	if (commit->usage != NULL)
		usage_begin_batch(commit->usage, batch, first_sequence);
	/* If the feed starts mid-batch, no watcher needs those values. */
	commit->store.ignores_passed_values =
	    !changes_have_listeners(&commit->changes);
	if (apply_batch(commit->apply, batch, first_sequence, &commit->store,
		result, err) != STATUS_OK)
		return err->code;
	if (UNLIKELY(commit->counts_writes))
		usage_end_batch(commit->usage);
	if (changes_have_listeners(&commit->changes))
		changes_end(&commit->changes);
	if (UNLIKELY(((features | batch->features) & FEATURE_SHARDS) != 0) &&
	    apply_shards_sequence(commit->apply) == first_sequence)
		follow_slots(commit, first_sequence);
	point->sequence += batch_sequences(batch, first_sequence);
	point->clock_ms = apply_clock_ms(commit->apply);
	control_add_time(tree_control(commit->tree),
	    u64_load(batch->origin.writer),
	    &(struct batch_time){
		first_sequence, point->sequence, point->clock_ms});
	store_clock_note(commit->clock, batch, point, before_ms);
	/*
	 * After a flush the manifest lists a new feature, so a release that
	 * lacks it refuses the store before it replays anything. The batch that
	 * adds the floor is exempt, or a new store would begin with a table.
	 */
	if (commit_features(commit) != features &&
	    (commit_features(commit) & ~features &
		(FEATURE_APPLY_V2 | FEATURE_SHARDS)) != FEATURE_APPLY_V2)
		scheduler_request_flush(commit->scheduler, point->sequence);
	if (batch->kind != BATCH_TICK)
		scheduler_note_applied(commit->scheduler, batch->bytes.size);
	metrics_add(METRIC_COMMANDS_APPLIED, 0, 0, batch->command_count);
	return STATUS_OK;
}

enum status
commit_apply(struct commit *commit, const struct batch *batch,
    struct apply_result *result, struct error *err)
{
	struct batch_position position = {
	    .sequence = commit->point.sequence + 1};
	enum status status;

	if (commit->config->options.replicated)
		position.index = commit->point.applied_index + 1;
	if (commit->crashes != NULL)
		crash_tracker_begin(commit->crashes, batch, position);
	status = apply_next(commit, batch, result, err);
	if (commit->crashes != NULL)
		crash_tracker_end(commit->crashes, status == STATUS_OK);
	return status;
}

enum status
commit_replay(void *context, uint64_t first_sequence, uint64_t count,
    struct slice record, struct error *err)
{
	struct commit *commit = context;
	struct apply_result result;
	struct batch batch;

	sync_point("replay");
	progress_report_now();
	if (apply_decode_record(first_sequence, count, record,
		commit->point.sequence, &batch, err) != STATUS_OK)
		return err->code;
	return commit_apply(commit, &batch, &result, err) == STATUS_OK
	    ? STATUS_OK
	    : error_wrap(
		  err, "apply batch at sequence %" PRIu64, first_sequence);
}

enum status
commit_freeze(struct commit *commit, struct error *err)
{
	static const struct apply_need nothing = {0};

	/* Without entries there may still be a point to move: ticks. */
	if (commit->point.sequence == tree_frozen_sequence(commit->tree))
		return STATUS_OK;
	return freeze(commit, &nothing, err);
}

/* Behind the sequence, in which it is: see control.h. */
static void
publish_index(struct commit *commit)
{
	if (commit->point.applied_index > 0)
		control_publish_index(
		    tree_control(commit->tree), commit->point.applied_index);
}

/* Before the sequence from which on they hold. */
static void
publish_spaces(struct commit *commit)
{
	if (UNLIKELY((commit_features(commit) & FEATURE_SEARCH) != 0) &&
	    commit->index_feed.config == NULL)
		index_feed_open(&commit->index_feed, commit->config,
		    commit->point.sequence,
		    control_published_sequence(tree_control(commit->tree)) > 0);
	control_publish_spaces(tree_control(commit->tree),
	    key_spaces_encode(apply_spaces(commit->apply)));
	control_set_features(
	    tree_control(commit->tree), apply_features(commit->apply));
	control_publish_fences(
	    tree_control(commit->tree), commit->fences_sequence);
	/* The tables may hold changes that readers have not seen. */
	if (UNLIKELY((apply_features(commit->apply) & FEATURE_SHARDS) != 0))
		control_publish_shards(tree_control(commit->tree),
		    u64_max(apply_shards_sequence(commit->apply),
			commit->opened_sequence));
}

/* After the sequence, so that a scan can read the state that was counted. */
static void
publish_usage(struct commit *commit)
{
	commit->counts_writes = commit->usage != NULL &&
	    usage_publish(commit->usage, commit->point.sequence,
		apply_spaces(commit->apply));
}

/*
 * Readers keep using the state of the last incarnation until this one has
 * caught up with it, for which a replicated store needs the log.
 */
static enum status
go_live(struct commit *commit, struct error *err)
{
	const struct recovery_point *point = &commit->point;

	if (commit->config->options.replicated &&
	    point->sequence <
		control_published_sequence(tree_control(commit->tree)))
		return STATUS_OK;
	scheduler_begin(commit->scheduler, commit->journal);
	publish_spaces(commit);
	if (tree_go_live(commit->tree, point->sequence, point->clock_ms, err) !=
	    STATUS_OK)
		return err->code;
	publish_index(commit);
	changes_show(&commit->changes, point->sequence);
	index_feed_publish(&commit->index_feed, point->sequence);
	publish_usage(commit);
	return STATUS_OK;
}

void
commit_look_for_followers(struct commit *commit, uint64_t now_ms)
{
	if (tree_is_live(commit->tree))
		changes_tick(&commit->changes, now_ms);
	index_feed_tick(&commit->index_feed, commit->point.sequence, now_ms);
}

enum status
commit_publish(struct commit *commit, struct error *err)
{
	struct tree *tree = commit->tree;

	if (!tree_is_live(tree))
		return go_live(commit, err);
	publish_spaces(commit);
	tree_publish(tree, commit->point.sequence, commit->point.clock_ms);
	publish_index(commit);
	changes_show(&commit->changes, commit->point.sequence);
	index_feed_publish(&commit->index_feed, commit->point.sequence);
	publish_usage(commit);
	return STATUS_OK;
}

enum status
commit_begin(struct commit *commit, struct journal *journal,
    struct usage *usage, struct error *err)
{
	commit->journal = journal;
	commit->store.can_refuse = journal != NULL;
	commit->usage = usage;
	write_history_reset(&commit->history, false, commit->point.sequence);
	if (commit->crashes != NULL && !commit->config->options.replicated)
		crash_tracker_on_recovered(commit->crashes);
	return commit_publish(commit, err);
}
