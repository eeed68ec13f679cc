#include "storaged/inspect/offline_store.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/memtable/memtable_reader.h"
#include "common/engine/lsm/memtable/memtable_writer.h"
#include "common/engine/lsm/view/view.h"
#include "common/engine/lsm/view/view_sample.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/lsm/view/view_description.h"
#include "common/os/bus_guard.h"
#include "common/os/progress.h"
#include "common/engine/shard/slot_table.h"
#include "common/engine/types/large.h"
#include "common/engine/apply/apply.h"
#include "storaged/inspect/crash_probe.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/replay.h"
#include "storaged/manifest/catalog.h"
#include "storaged/manifest/manifest.h"

#define CAPACITY_BYTES_FIRST ((size_t)8 << 20)
/* Larger memtables are files on disk, whose pages the kernel can evict. */
#define CAPACITY_BYTES_IN_MEMORY_MAX ((size_t)16 << 20)
#define CAPACITY_BYTES_MAX ((size_t)1 << 30)
/* A database with more entries is sampled. */
#define COUNTED_ENTRIES_MAX 10000
#define SAMPLE_COUNT 512

struct offline_store {
	struct data_folder *folder; /* borrowed */
	struct catalog catalog;
	struct apply *apply;
	struct apply_store store;
	struct memtable_writer **memtables; /* oldest first */
	size_t memtable_count;
	size_t capacity_bytes; /* of the next memtable */
	struct view *view;
	uint64_t sequence;
	volatile uint64_t *probed_sequence; /* only in the probe's child */
	struct crash_finding crash;
	struct fatal_batch fatal;
	struct error replay_failure;
};

static struct view_description
describe(const struct offline_store *store)
{
	struct view_description description = {.number = 1};

	memcpy(
	    description.store_id, store->folder->store_id, VIEW_STORE_ID_BYTES);
	for (size_t i = store->memtable_count; i-- > 0;)
		view_description_add_memtable(
		    &description, memtable_writer_number(store->memtables[i]));
	catalog_describe(&store->catalog, &description);
	return description;
}

static enum status
renew_view(struct offline_store *store, struct error *err)
{
	struct memtable_reader **readers =
	    mem_new_array(store->memtable_count + 1, sizeof(*readers));
	struct view_description description = describe(store);
	struct view_sources sources = {
	    .folders = {"", store->folder->tables_directory},
	    .previous = store->view,
	    .memtables = readers,
	    .memtable_count = store->memtable_count,
	};
	struct view *view;

	for (size_t i = 0; i < store->memtable_count; i++)
		readers[i] = memtable_writer_reader(store->memtables[i]);
	if (view_open(&description, &sources, &view, err) == STATUS_OK) {
		view_close(store->view);
		store->view = view;
		err->code = STATUS_OK;
	}
	view_description_deinit(&description);
	mem_free(readers);
	return err->code;
}

/* Creates a memtable whose file has no name, and so goes with the process. */
static enum status
create_memtable_in(const char *parent, const struct memtable_options *options,
    struct memtable_writer **out, struct error *err)
{
	char folder[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	enum status status;

	snprintf(folder, sizeof(folder), "%.900s/kvctl-XXXXXX", parent);
	if (mkdtemp(folder) == NULL)
		return error_set_errno(
		    err, errno, "create directory %s", folder);
	path_join(path, folder, "memtable");
	status =
	    memtable_writer_create(file_system_real(), path, options, out, err);
	(void)unlink(path);
	(void)rmdir(folder);
	return status;
}

/* Every failure is STATUS_NO_SPACE: it says nothing about the store. */
static enum status
create_memtable(const struct memtable_options *options,
    struct memtable_writer **out, struct error *err)
{
	bool is_small = options->capacity_bytes <= CAPACITY_BYTES_IN_MEMORY_MAX;
	const char *chosen = getenv("TMPDIR");
	bool is_chosen = chosen != NULL && chosen[0] != '\0';
	struct error ignored;

	/* A container may have no writable disk, but a large /dev/shm. */
	if ((is_small &&
		create_memtable_in("/dev/shm", options, out, &ignored) ==
		    STATUS_OK) ||
	    create_memtable_in(is_chosen ? chosen : "/var/tmp", options, out,
		err) == STATUS_OK ||
	    (!is_chosen &&
		create_memtable_in("/tmp", options, out, &ignored) ==
		    STATUS_OK) ||
	    (!is_small &&
		create_memtable_in("/dev/shm", options, out, &ignored) ==
		    STATUS_OK))
		return STATUS_OK;
	err->code = STATUS_NO_SPACE;
	return error_wrap(err, "no room (set TMPDIR)");
}

static enum status
add_memtable(struct offline_store *store, size_t need, struct error *err)
{
	struct memtable_options options = {
	    .number = store->memtable_count + 1,
	    .store_id = store->folder->store_id,
	    .first_sequence = store->sequence + 1,
	    .capacity_bytes = store->capacity_bytes,
	};
	struct memtable_writer *made = NULL;

	if (options.capacity_bytes < need)
		options.capacity_bytes = need;
	if (store->capacity_bytes < CAPACITY_BYTES_MAX)
		store->capacity_bytes *= 2;
	if (create_memtable(&options, &made, err) != STATUS_OK)
		return err->code;
	store->memtables = mem_resize(store->memtables,
	    (store->memtable_count + 1) * sizeof(struct memtable_writer *));
	store->memtables[store->memtable_count++] = made;
	return renew_view(store, err);
}

static enum status
store_get(void *context, const struct apply_key *key, struct entry *out,
    bool *found, struct error *err)
{
	struct offline_store *store = context;
	struct memtable_query query = {
	    .key = key->key,
	    .hash = key->hash,
	    .sequence_max = UINT64_MAX,
	};
	enum lookup lookup;
	enum status status =
	    view_get(store->view, &query, key->now_ms, out, &lookup, err);

	progress_report();
	*found = status == STATUS_OK && lookup == LOOKUP_FOUND;
	return status;
}

static enum status
store_find_from(void *context, struct slice start, struct slice end,
    uint64_t now_ms, struct buffer *key, struct error *err)
{
	struct offline_store *store = context;
	struct view_scan_options options = {.start = start,
	    .end = end,
	    .sequence_max = store->sequence,
	    .now_ms = now_ms};

	return view_scan_first(store->view, &options, key, err);
}

static enum status
store_reserve(void *context, const struct apply_need *need, struct error *err)
{
	struct offline_store *store = context;

	if (store->memtable_count > 0 &&
	    memtable_writer_fits(store->memtables[store->memtable_count - 1],
		need->entries, need->bytes, need->ranges))
		return STATUS_OK;
	return add_memtable(store,
	    memtable_capacity_for(need->entries, need->bytes, need->ranges),
	    err);
}

static void
store_put(void *context, const struct entry *entry, uint64_t hash)
{
	struct offline_store *store = context;

	progress_report();
	memtable_writer_add(
	    store->memtables[store->memtable_count - 1], entry, hash);
}

static void
store_delete_range(void *context, const struct range_tombstone *range)
{
	struct offline_store *store = context;

	memtable_writer_add_range(
	    store->memtables[store->memtable_count - 1], range);
}

static enum status
stop_at_fatal_batch(struct offline_store *store,
    const struct replay_batch *next, struct error *err)
{
	char text[BATCH_TEXT_BYTES];

	store->fatal.sequence = next->position.sequence;
	snprintf(store->fatal.text, sizeof(store->fatal.text),
	    "the replay dies (%s) at %s", store->crash.cause,
	    batch_text(next->batch, next->position, text));
	error_set(&store->replay_failure, STATUS_CORRUPT,
	    "the replay dies (%s) at batch %" PRIu64 "; see kvctl db salvage",
	    store->crash.cause, store->fatal.sequence);
	return error_copy(err, &store->replay_failure);
}

static enum status
on_batch(void *context, const struct replay_batch *next, struct error *err)
{
	struct offline_store *store = context;
	uint64_t sequence = next->position.sequence;
	struct apply_result result;
	enum status status;

	if (sequence == store->crash.sequence)
		return stop_at_fatal_batch(store, next, err);
	if (store->probed_sequence != NULL)
		*store->probed_sequence = sequence;
	status = apply_batch(
	    store->apply, next->batch, sequence, &store->store, &result, err);
	if (store->probed_sequence != NULL)
		*store->probed_sequence = 0;
	if (status == STATUS_OK)
		store->sequence += next->sequence_count;
	return status;
}

static enum status
load_batches(struct offline_store *store, struct error *err)
{
	struct replay replay = {.folder = store->folder,
	    .point = &store->catalog.recovery,
	    .on_batch = on_batch,
	    .context = store};

	if (replay_run(&replay, err) == STATUS_OK || store->fatal.sequence != 0)
		return STATUS_OK;
	if (!replay.has_reached_log)
		return err->code;
	store->replay_failure = *err;
	return STATUS_OK;
}

/* The parent meets any failure again in its own replay. */
static void
load_batches_in_child(void *context, volatile uint64_t *sequence)
{
	struct offline_store *store = context;
	struct error ignored;

	store->probed_sequence = sequence;
	(void)load_batches(store, &ignored);
}

static enum status
load_tables(struct offline_store *store, struct error *err)
{
	store->sequence = store->catalog.recovery.sequence;
	if (store->sequence == 0)
		store->apply = apply_create();
	else if (apply_decode(buffer_slice(&store->catalog.recovery.writers),
		     &store->apply, err) != STATUS_OK)
		return error_wrap(err, "recovery point");
	/* As in storaged: a replicated log has entries without a timestamp. */
	if (!store->folder->files.replicated)
		apply_allow_leaps(store->apply);
	return renew_view(store, err);
}

static enum status
load(struct offline_store *store, struct error *err)
{
	struct data_folder *folder = store->folder;
	struct crash_finding crash;
	uint64_t number;
	enum status status;
	bool has_data;

	if (folder->identity.code != STATUS_OK)
		return error_copy(err, &folder->identity);
	status = manifest_read(file_system_real(), folder->shard_directory,
	    folder->store_id, &store->catalog, &number, err);
	/* Only a store that was never written to has no manifest. */
	if (status == STATUS_NOT_FOUND)
		status = shard_files_check_new(&folder->files, &has_data, err);
	if (status != STATUS_OK)
		return status;
	if (load_tables(store, err) != STATUS_OK ||
	    crash_probe_run(load_batches_in_child, store, &crash, err) !=
		STATUS_OK)
		return err->code;
	store->crash = crash;
	return load_batches(store, err);
}

enum status
offline_store_open(struct data_folder *folder, const struct catalog *tables,
    struct offline_store **out, struct error *err)
{
	struct offline_store *store = mem_new(sizeof(*store));

	bus_guard_install();
	store->folder = folder;
	store->capacity_bytes = CAPACITY_BYTES_FIRST;
	store->store = (struct apply_store){
	    .context = store,
	    .get = store_get,
	    .find_from = store_find_from,
	    .reserve = store_reserve,
	    .report_progress = progress_report_now,
	    .put = store_put,
	    .delete_range = store_delete_range,
	};
	if (tables != NULL)
		catalog_copy(&store->catalog, tables);
	*out = NULL;
	if ((tables != NULL ? load_tables(store, err) : load(store, err)) !=
	    STATUS_OK) {
		offline_store_close(store);
		return err->code;
	}
	*out = store;
	return STATUS_OK;
}

void
offline_store_close(struct offline_store *store)
{
	if (store == NULL)
		return;
	view_close(store->view);
	for (size_t i = 0; i < store->memtable_count; i++)
		memtable_writer_close(store->memtables[i]);
	mem_free(store->memtables);
	apply_close(store->apply);
	catalog_deinit(&store->catalog);
	mem_free(store);
}

const struct fatal_batch *
offline_store_fatal_batch(const struct offline_store *store)
{
	return store->fatal.sequence != 0 ? &store->fatal : NULL;
}

enum status
offline_store_check_replay(const struct offline_store *store, struct error *err)
{
	return store->replay_failure.code == STATUS_OK
	    ? STATUS_OK
	    : error_copy(err, &store->replay_failure);
}

enum status
offline_store_probe(
    struct data_folder *folder, struct fatal_batch *out, struct error *err)
{
	struct offline_store *store;
	enum status status = offline_store_open(folder, NULL, &store, err);

	*out = (struct fatal_batch){0};
	if (store == NULL)
		return status;
	*out = store->fatal;
	if (out->sequence == 0)
		status = offline_store_check_replay(store, err);
	offline_store_close(store);
	return status;
}

const struct catalog *
offline_store_catalog(const struct offline_store *store)
{
	return &store->catalog;
}

struct memtable_reader *
offline_store_memtable(const struct offline_store *store, size_t index)
{
	if (index >= store->memtable_count)
		return NULL;
	return memtable_writer_reader(
	    store->memtables[store->memtable_count - 1 - index]);
}

const struct key_spaces *
offline_store_spaces(const struct offline_store *store)
{
	return apply_spaces(store->apply);
}

uint64_t
offline_store_sequence(const struct offline_store *store)
{
	return store->sequence;
}

uint64_t
offline_store_clock_ms(const struct offline_store *store)
{
	return apply_clock_ms(store->apply);
}

static enum status
scan_range(const struct offline_store *store, const struct offline_scan *scan,
    const struct key_range *range, struct error *err)
{
	static const struct view_scan_limits limits = {
	    .entries_max = 1000, .bytes_max = 8 << 20, .steps_max = 10000};
	struct view_scan *view_scan = view_scan_create(store->view,
	    &(struct view_scan_options){.start = range->start,
		.end = range->end,
		.sequence_max = UINT64_MAX,
		.now_ms = scan->now_ms,
		.slots = scan->slots,
		.spaces = *apply_spaces(store->apply)});
	struct view_scan_page page = {0};
	enum status status = STATUS_OK;
	bool goes_on = true;

	if (scan->fences != NULL)
		view_scan_resolve_held(
		    view_scan, scan->fences, *apply_spaces(store->apply));
	while (status == STATUS_OK && !page.is_end && goes_on) {
		status = view_scan_read(view_scan, &limits, &page, err);
		for (size_t i = 0;
		     status == STATUS_OK && i < page.count && goes_on; i++) {
			struct entry entry = page.entries[i];

			entry.key = key_space_strip(apply_spaces(store->apply),
			    scan->database, entry.key);
			goes_on = scan->on_entry(scan->context, &entry);
		}
	}
	view_scan_close(view_scan);
	return status;
}

enum status
offline_store_scan(const struct offline_store *store,
    const struct offline_scan *scan, struct error *err)
{
	struct arena memory = {0};
	struct key_range range;
	enum status status = STATUS_OK;

	if (key_space_range(apply_spaces(store->apply), scan->database,
		&scan->range, &memory, &range))
		status = scan_range(store, scan, &range, err);
	arena_deinit(&memory);
	if (status == STATUS_OK && scan->failure != NULL &&
	    scan->failure->code != STATUS_OK)
		return error_copy(err, scan->failure);
	return status;
}

static bool
copy_value(void *context, const struct entry *entry)
{
	buffer_append_slice(context, entry->value);
	return false;
}

enum status
offline_store_get(const struct offline_store *store, struct large_key key,
    struct buffer *value, struct error *err)
{
	uint8_t end[LARGE_KEY_BYTES_MAX + 1] = {0};
	const struct offline_scan scan = {
	    .database = ELEMENTS_DATABASE,
	    .range = {large_key_slice(&key), slice_of(end, key.size + 1u)},
	    .on_entry = copy_value,
	    .context = value,
	};

	memcpy(end, key.bytes, key.size);
	return offline_store_scan(store, &scan, err);
}

static bool
decode_slots(void *context, const struct entry *entry)
{
	struct slot_table **out = context;

	*out = slot_table_decode_stored(entry->value);
	return false;
}

enum status
offline_store_slots(const struct offline_store *store, struct slot_table **out,
    struct error *err)
{
	const struct offline_scan scan = {
	    .database = SYSTEM_DATABASE,
	    .range = {slice_of_string(SLOTS_KEY),
		slice_of(SLOTS_KEY, sizeof(SLOTS_KEY))},
	    .on_entry = decode_slots,
	    .context = out,
	};

	*out = NULL;
	return (apply_features(store->apply) & FEATURE_SHARDS) != 0
	    ? offline_store_scan(store, &scan, err)
	    : STATUS_OK;
}

static enum status
add_keys(const struct offline_store *store,
    const struct view_scan_options *options, uint64_t *sum, struct error *err)
{
	struct view_scan *scan = view_scan_create(store->view, options);
	struct key_estimate estimate = {0};
	struct key_count count = {0};
	bool is_end = false;
	enum status status =
	    view_scan_count(scan, COUNTED_ENTRIES_MAX, &count, &is_end, err);

	view_scan_close(scan);
	if (status == STATUS_OK && !is_end)
		view_sample(
		    store->view, options, SAMPLE_COUNT, &estimate, NULL);
	*sum +=
	    u64_max(count.keys, estimate.weight / u64_max(estimate.samples, 1));
	return status;
}

enum status
offline_store_count_keys(const struct offline_store *store,
    struct slot_table *slots, uint64_t *out, struct error *err)
{
	const struct key_spaces *spaces = apply_spaces(store->apply);
	const struct key_range all = {0};
	enum status status = STATUS_OK;
	struct arena memory = {0};
	struct key_range range;

	*out = 0;
	for (unsigned i = 0; i < SYSTEM_DATABASE && status == STATUS_OK; i++)
		if (key_space_range(spaces, i, &all, &memory, &range))
			status = add_keys(store,
			    &(struct view_scan_options){.start = range.start,
				.end = range.end,
				.sequence_max = store->sequence,
				.now_ms = apply_clock_ms(store->apply),
				.slots = slots,
				.spaces = *spaces},
			    out, err);
	arena_deinit(&memory);
	return status;
}

struct bucket_scan {
	const struct large *large;
	offline_on_part *on_bucket;
	void *context;
	struct error failure;
};

static bool
on_bucket_entry(void *context, const struct entry *entry)
{
	struct bucket_scan *scan = context;
	struct offline_part bucket = {.sequence = entry->sequence};
	enum value_type type = type_layout(scan->large->type)->bucket_type;
	bool is_named = large_bucket_take(entry->key, &bucket.number);

	/* Among them are the nodes of a tree. */
	if (is_named && bucket.number % 2 != 0)
		return true;
	if (is_named && packed_open(entry->value, &bucket.elements) &&
	    value_type_stored(bucket.elements.type) == type)
		return scan->on_bucket(scan->context, &bucket);
	error_set(&scan->failure, STATUS_CORRUPT,
	    "some elements of the value cannot be read");
	return false;
}

enum status
offline_store_buckets(const struct offline_store *store,
    const struct large *large, offline_on_part *on_bucket, void *context,
    struct error *err)
{
	struct large_key start = large_bucket_key(large->version, 0);
	struct large_key end = large_owner_key(large->version + 1);
	struct bucket_scan buckets = {large, on_bucket, context, {0}};
	const struct offline_scan scan = {
	    .database = ELEMENTS_DATABASE,
	    .range = {large_key_slice(&start), large_key_slice(&end)},
	    .on_entry = on_bucket_entry,
	    .context = &buckets,
	    .failure = &buckets.failure,
	};

	return offline_store_scan(store, &scan, err);
}
