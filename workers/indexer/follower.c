#include "workers/indexer/follower.h"

#include "common/engine/command/system_keys.h"
#include "common/engine/feed/feed_reader.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/progress.h"
#include "common/store/store_layout.h"

/* `storaged` looks for a filter no more often. */
#define FILTER_INTERVAL_MS 100U
/*
 * A clock that is set back by less is waited for, which is cheaper than a scan.
 */
#define CLOCK_STEP_MS_MAX 100U

static void
close_reader(struct follower *follower)
{
	feed_reader_close(follower->reader);
	follower->reader = NULL;
	follower->has_change = false;
}

void
follower_deinit(struct follower *follower)
{
	close_reader(follower);
	feed_close(follower->feed);
	follower->feed = NULL;
}

static enum status
wait_for_ring(struct error *err)
{
	return error_set(
	    err, STATUS_BUSY, "storaged has not reported its changes yet");
}

/* A ring with a new lineage is live only after the view of its store is. */
static enum status
open_reader(struct follower *follower, struct error *err)
{
	struct index_shared *shared = follower->catalog->shared;
	char folder[PATH_BYTES_MAX];
	uint64_t sequence = 0;
	bool is_live;

	path_join(folder, follower->runtime_directory, STORE_ONLY_SHARD_NAME);
	if (follower->feed == NULL)
		(void)!feed_open_named(
		    folder, INDEX_FEED_NAME, &follower->feed, err);
	is_live =
	    follower->feed != NULL && feed_is_live(follower->feed, &sequence);
	/* Even without a ring, operators must see that there are indexes. */
	if (view_reader_idle_refresh(shared->view, err) != STATUS_OK ||
	    index_catalog_load(follower->catalog, err) != STATUS_OK)
		return err->code;
	if (!is_live || !feed_is_current(follower->feed) ||
	    !feed_reader_open(follower->feed, sequence, &follower->reader))
		return wait_for_ring(err);
	memcpy(shared->lineage, feed_store_id(follower->feed),
	    sizeof(shared->lineage));
	index_catalog_reconcile(follower->catalog);
	follower->is_filter_stale = true;
	return STATUS_OK;
}

static enum status
apply_range(struct follower *follower, const struct key_range *stored,
    struct error *err)
{
	struct index_catalog *catalog = follower->catalog;
	struct key_spaces spaces = view_reader_spaces(catalog->shared->view);
	struct key_range definitions = {
	    slice_of_string(INDEX_KEY_PREFIX), slice_of_string(INDEX_KEYS_END)};

	routes_note_range(&catalog->routes, &spaces, stored);
	progress_report_now();
	return range_narrow(&definitions, SYSTEM_DATABASE, &spaces, stored)
	    ? index_catalog_load(catalog, err)
	    : STATUS_OK;
}

static enum status
apply_change(
    struct follower *follower, const struct change *change, struct error *err)
{
	follower->change_count++;
	if (change->kind == CHANGE_DELETE_RANGE)
		return apply_range(follower,
		    &(struct key_range){change->key, change->value}, err);
	if (change->database == SYSTEM_DATABASE) {
		follower->is_filter_stale = true;
		return index_catalog_load_key(
		    follower->catalog, change->key, err);
	}
	progress_report();
	/*
	 * A `storaged` that has restarted passes all keys until a new filter.
	 */
	if (!routes_note_change(&follower->catalog->routes, change) &&
	    !key_filter_passes(
		&follower->filter, change->database, change->key))
		follower->is_filter_stale = true;
	return STATUS_OK;
}

static enum status
read_ring(struct follower *follower, uint64_t target, struct error *err)
{
	for (;;) {
		uint64_t known = 0;
		enum feed_result result = follower->has_change
		    ? FEED_CHANGE
		    : feed_reader_next(
			  follower->reader, &follower->change, &known);

		/* The ring is published a moment after the view. */
		if (result == FEED_NOTHING)
			return known >= target ? STATUS_OK : wait_for_ring(err);
		if (result == FEED_GAP) {
			close_reader(follower);
			return wait_for_ring(err);
		}
		follower->has_change = follower->change.sequence > target;
		if (follower->has_change)
			return STATUS_OK;
		if (apply_change(follower, &follower->change, err) !=
		    STATUS_OK) {
			close_reader(follower);
			return err->code;
		}
	}
}

/* The clock and the slot table hide and reveal keys without writing them. */
static enum status
follow_visibility(
    struct follower *follower, struct view_reader *view, struct error *err)
{
	uint64_t now_ms = view_reader_now_ms(view);

	if (now_ms + CLOCK_STEP_MS_MAX < follower->now_ms ||
	    view_reader_shards_version(view) != follower->shards_version)
		index_catalog_reconcile(follower->catalog);
	else if (now_ms < follower->now_ms)
		return error_set(err, STATUS_BUSY, "the clock was set back");
	follower->now_ms = now_ms;
	follower->shards_version = view_reader_shards_version(view);
	return STATUS_OK;
}

/* Without a filter the ring has all keys, which is only slower. */
static void
publish_filter(struct follower *follower, uint64_t sequence)
{
	uint64_t now_ms = clock_monotonic_ms(&clock_system);
	char path[PATH_BYTES_MAX];
	struct error ignored;

	if (now_ms < follower->filter_ms + FILTER_INTERVAL_MS)
		return;
	follower->filter_ms = now_ms;
	follower->filter.sequence = sequence;
	routes_fill_filter(&follower->catalog->routes, &follower->filter);
	path_join(path, follower->runtime_directory, KEY_FILTER_PATH);
	follower->is_filter_stale =
	    file_put(file_system_real(), path,
		slice_of(&follower->filter, sizeof(follower->filter)),
		&ignored) != STATUS_OK;
}

static enum status
run_round(struct follower *follower, struct error *err)
{
	struct view_reader *view = follower->catalog->shared->view;

	follower->catalog->shared->view_ns = clock_monotonic_ns(&clock_system);
	if (view_reader_refresh(view, err) != STATUS_OK)
		return err->code;
	if (follower->catalog->start_sequence == 0)
		follower->catalog->start_sequence =
		    view_reader_sequence(view) + 1;
	if ((view_reader_features(view) & FEATURE_SEARCH) == 0 &&
	    follower->catalog->names.count == 0)
		return STATUS_OK;
	/* The ring is replaced before the view of a replaced store is shown. */
	if (follower->feed != NULL && !feed_is_current(follower->feed))
		follower_deinit(follower);
	if ((follower->reader == NULL &&
		open_reader(follower, err) != STATUS_OK) ||
	    read_ring(follower, view_reader_sequence(view), err) != STATUS_OK ||
	    follow_visibility(follower, view, err) != STATUS_OK)
		return err->code;
	if (follower->is_filter_stale)
		publish_filter(follower, view_reader_sequence(view));
	return STATUS_OK;
}

bool
follower_round(struct follower *follower)
{
	follower->failure.code = run_round(follower, &follower->failure);
	return follower->failure.code == STATUS_OK;
}
