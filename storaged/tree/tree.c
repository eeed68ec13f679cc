/*
 * Writes go to the active memtable. When it is full it is frozen, and a spare,
 * prepared ahead of time if possible, takes its place. A change of tables has
 * two steps: tree_record_*() makes it durable in the manifest, and
 * tree_install_*() then makes it current. Each change of memtables or tables
 * ends in a new view for the readers.
 */
#include "storaged/tree/tree.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/engine/apply/apply.h"
#include "common/engine/lsm/memtable/memtable_reader.h"
#include "common/engine/lsm/table/block_cache.h"
#include "common/engine/lsm/view/control.h"
#include "common/engine/lsm/view/memtable_place.h"
#include "common/engine/lsm/view/view.h"
#include "common/engine/lsm/view/view_description.h"
#include "common/engine/lsm/view/view_path.h"
#include "common/engine/lsm/view/view_publisher.h"
#include "common/engine/lsm/view/view_read_ahead.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/store/store_files.h"
#include "common/store/store_layout.h"
#include "storaged/manifest/manifest.h"
#include "storaged/options/shard_config.h"
#include "storaged/tree/memtable_pool.h"
#include "storaged/tree/quarantine.h"
#include "storaged/tree/removal.h"

/* With small memtables too, three of the largest values may await a flush. */
#define BACKLOG_BYTES_MIN (48u << 20)

/*
 * File numbers are used freely below a ceiling that the manifest holds, so
 * that a number given out before a crash is never given out after it.
 */
#define NUMBERS_AHEAD (1u << 20)
#define NUMBERS_LEFT_MIN (1u << 18)

/* The engine refuses writes long before so many wait to be flushed. */
#define TREE_MEMTABLES_MAX 256

#define LINK_CHECKS_PER_CALL 64

struct tree {
	const struct shard_config *config; /* borrowed */
	char tables_directory[PATH_BYTES_MAX];
	struct catalog catalog;
	pthread_mutex_t manifest_lock; /* of the next two */
	struct manifest *manifest;
	unsigned recorded_count; /* edits in it, not yet in the catalog */
	bool is_writable; /* see tree_make_writable() */
	_Atomic uint64_t next_number;
	/*
	 * For a memtable that a write cannot wait for. It is drawn early, so
	 * that a spare which is being made meanwhile can follow that memtable.
	 */
	uint64_t urgent_number;
	struct memtable_writer *active;
	struct frozen_memtable *frozen; /* oldest first */
	size_t frozen_count;
	struct memtable_writer *spare;
	_Atomic size_t memtable_bytes; /* of the next memtables */
	bool recycles; /* the next memtables do */
	struct memtable_pool pool;
	/* In tables by now, and in the view that readers still have. */
	struct memtable_writer **flushed;
	size_t flushed_count;
	struct removal removal;
	struct quarantine quarantine;
	struct block_cache *cache;
	struct view *view; /* what this process itself reads in */
	struct view_read_ahead read_ahead;
	struct view_publisher *publisher;
	bool live; /* readers have a view of this incarnation */
	uint64_t first_sequence; /* of the active memtable */
	uint64_t published_sequence; /* once live */
	uint64_t store_clock_ms;
	size_t link_round; /* selects the tables whose links are checked next */
};

/* Making changes durable */

/* Makes `edit` durable, but does not yet apply it to the catalog. */
static enum status
tree_record_edit(struct tree *tree, const struct edit *edit, struct error *err)
{
	enum status status;

	pthread_mutex_lock(&tree->manifest_lock);
	status = manifest_append(tree->manifest, edit, err);
	if (status == STATUS_OK)
		tree->recorded_count++;
	pthread_mutex_unlock(&tree->manifest_lock);
	return status == STATUS_OK ? status : error_wrap(err, "manifest");
}

/* The catalog has what an edit said. */
static void
tree_note_installed(struct tree *tree)
{
	pthread_mutex_lock(&tree->manifest_lock);
	CHECK(tree->recorded_count > 0);
	tree->recorded_count--;
	pthread_mutex_unlock(&tree->manifest_lock);
}

/*
 * Begins a new manifest if the current one has grown enough. Only where it
 * holds what the catalog has can the catalog replace it.
 */
static enum status
tree_renew_manifest(struct tree *tree, struct error *err)
{
	enum status status = STATUS_OK;

	pthread_mutex_lock(&tree->manifest_lock);
	if (tree->recorded_count == 0 &&
	    manifest_wants_renewal(
		tree->manifest, tree->config->options.manifest_bytes_min))
		status = manifest_renew(tree->manifest, &tree->catalog, err);
	pthread_mutex_unlock(&tree->manifest_lock);
	/* Where there is no space now, the next change tries again. */
	return status == STATUS_OK || status == STATUS_NO_SPACE
	    ? STATUS_OK
	    : error_wrap(err, "manifest");
}

/* The next memtables, in new or reused files */

static struct memtable_options
describe_memtable(const struct tree *tree, uint64_t number)
{
	return (struct memtable_options){
	    .number = number,
	    .store_id = tree->config->options.store_id,
	    .shard = tree->config->options.shard,
	    .first_sequence = 1,
	    .capacity_bytes = tree->memtable_bytes,
	};
}

/* A memtable does not grow if others have filled the runtime directory. */
static enum status
create_memtable(const struct tree *tree, struct memtable_options *options,
    size_t needed_bytes, struct memtable_writer **out, struct error *err)
{
	const struct shard_config *config = tree->config;
	size_t least = u64_max(needed_bytes, config->options.memtable_bytes);
	struct memtable_place place = {
	    .fs = config->options.fs,
	    .runtime = config->runtime_directory,
	    .disk = config->directory,
	    .prefers_disk = needed_bytes > config->options.memtable_bytes &&
		needed_bytes > memory_budget(BUDGET_BATCH_MEMTABLE, SIZE_MAX),
	};

	if (options->capacity_bytes > least &&
	    !memtable_place_fits(&place, 2 * options->capacity_bytes))
		options->capacity_bytes = least;
	return memtable_place_create(&place, options, out, err);
}

/* Makes a memtable of the planned size, or a larger one if `need` takes it. */
static enum status
tree_make_memtable(struct tree *tree, uint64_t number, uint64_t first_sequence,
    const struct apply_need *need, struct memtable_writer **out,
    struct error *err)
{
	struct memtable_options options = describe_memtable(tree, number);
	size_t needed =
	    memtable_capacity_for(need->entries, need->bytes, need->ranges);

	options.first_sequence = first_sequence;
	if (needed > options.capacity_bytes) {
		options.capacity_bytes = needed;
		memtable_pool_clear(&tree->pool);
	}
	*out = memtable_pool_reuse(&tree->pool, &options);
	return *out != NULL ? STATUS_OK
			    : create_memtable(tree, &options, needed, out, err);
}

bool
tree_wants_spare(const struct tree *tree)
{
	return tree->spare == NULL;
}

enum status
tree_make_spare(
    struct tree *tree, struct memtable_writer **out, struct error *err)
{
	struct memtable_options options =
	    describe_memtable(tree, atomic_fetch_add(&tree->next_number, 1));

	return create_memtable(tree, &options, 0, out, err);
}

void
tree_give_spare(struct tree *tree, struct memtable_writer *spare)
{
	/*
	 * Numbers tell which memtable is newer: one that was numbered before
	 * the active memtable cannot follow it. Two others may have been made
	 * in the meantime, for batches that could not wait.
	 */
	if (tree->spare != NULL ||
	    (tree->active != NULL &&
		memtable_writer_number(spare) <
		    memtable_writer_number(tree->active)))
		memtable_pool_add(&tree->pool, spare);
	else
		tree->spare = spare;
}

bool
tree_reuse_spare(struct tree *tree)
{
	struct memtable_options options;

	if (tree->spare != NULL || tree->pool.count == 0)
		return false;
	options =
	    describe_memtable(tree, atomic_fetch_add(&tree->next_number, 1));
	tree->spare = memtable_pool_reuse(&tree->pool, &options);
	return tree->spare != NULL;
}

/* Returns true if the spare has that size, and the plan a smaller one. */
static bool
is_spare_over(const struct tree *tree, size_t bytes)
{
	return tree->spare != NULL && tree->memtable_bytes < bytes &&
	    memtable_writer_has_capacity(tree->spare, bytes);
}

void
tree_plan_recycling(struct tree *tree, bool recycles)
{
	tree->recycles = recycles;
}

void
tree_plan_memtables(struct tree *tree, size_t bytes, size_t kept_count)
{
	tree->memtable_bytes = bytes;
	memtable_pool_limit(&tree->pool, bytes, kept_count);
	if (is_spare_over(tree, tree->config->options.grown_memtable_bytes) ||
	    is_spare_over(tree, tree->config->large_memtable_bytes)) {
		memtable_pool_add(&tree->pool, tree->spare);
		tree->spare = NULL;
	}
}

/* Memtables, tables and views */

void
tree_close(struct tree *tree)
{
	if (tree == NULL)
		return;
	view_close(tree->view);
	memtable_pool_clear(&tree->pool);
	memtable_writer_close(tree->active);
	memtable_writer_close(tree->spare);
	for (size_t i = 0; i < tree->flushed_count; i++)
		memtable_writer_close(tree->flushed[i]);
	mem_free(tree->flushed);
	for (size_t i = 0; i < tree->frozen_count; i++) {
		memtable_writer_close(tree->frozen[i].memtable);
		buffer_deinit(&tree->frozen[i].point.writers);
	}
	mem_free(tree->frozen);
	view_publisher_close(tree->publisher);
	block_cache_close(tree->cache);
	manifest_close(tree->manifest);
	removal_deinit(&tree->removal);
	catalog_deinit(&tree->catalog);
	pthread_mutex_destroy(&tree->manifest_lock);
	mem_free(tree);
}

const struct catalog *
tree_catalog(const struct tree *tree)
{
	return &tree->catalog;
}

struct control *
tree_control(const struct tree *tree)
{
	return view_publisher_control(tree->publisher);
}

struct removal *
tree_removal(struct tree *tree)
{
	return &tree->removal;
}

_Atomic uint64_t *
tree_next_number(struct tree *tree)
{
	return &tree->next_number;
}

static struct view_description
describe(const struct tree *tree)
{
	struct view_description description = {
	    .shard = tree->config->options.shard,
	    .first_sequence = tree->active == NULL ? 0 : tree->first_sequence,
	    .store_clock_ms = tree->store_clock_ms,
	    .applied_index = tree->catalog.recovery.applied_index,
	};

	memcpy(description.store_id, tree->config->options.store_id,
	    VIEW_STORE_ID_BYTES);
	if (tree->active != NULL)
		view_description_add_memtable(
		    &description, memtable_writer_number(tree->active));
	for (size_t i = tree->frozen_count; i-- > 0;)
		view_description_add_memtable(&description,
		    memtable_writer_number(tree->frozen[i].memtable));
	catalog_describe(&tree->catalog, &description);
	return description;
}

/*
 * Makes the view of what is current now: opens it for this process, and once
 * live publishes it to the readers.
 */
static enum status
renew_view(struct tree *tree, struct error *err)
{
	struct memtable_reader *readers[TREE_MEMTABLES_MAX];
	struct view_description description = describe(tree);
	struct view_sources sources = {
	    .folders = {tree->config->runtime_directory,
		tree->tables_directory},
	    .cache = tree->cache,
	    .previous = tree->view,
	    .memtables = readers,
	};
	struct view *view = NULL;
	enum status status = STATUS_OK;

	if (tree->active != NULL)
		readers[sources.memtable_count++] =
		    memtable_writer_reader(tree->active);
	for (size_t i = 0; i < tree->frozen_count; i++)
		readers[sources.memtable_count++] =
		    memtable_writer_reader(tree->frozen[i].memtable);
	if (tree->live) {
		control_set_flushed(
		    tree_control(tree), tree->catalog.recovery.sequence);
		status =
		    view_publisher_publish(tree->publisher, &description, err);
	}
	if (status == STATUS_OK)
		status = view_open(&description, &sources, &view, err);
	if (status == STATUS_OK) {
		view_close(tree->view);
		tree->view = view;
	} else {
		error_wrap(err, "view");
	}
	view_description_deinit(&description);
	return status;
}

/* Here, since whoever asks for space comes by: so a full disk gets it back. */
static void
tend_quarantine(struct tree *tree)
{
	if (!tree->quarantine.is_empty)
		quarantine_tend(&tree->quarantine, &tree->removal,
		    clock_wall_ms(tree->config->options.clock));
}

/*
 * Before anything is changed that readers have to be told of: from then on it
 * cannot be that there is no space to tell them.
 */
enum status
tree_reserve_view(struct tree *tree, size_t more_tables, struct error *err)
{
	if (!tree->live)
		return STATUS_OK;
	tend_quarantine(tree);
	return view_publisher_reserve(tree->publisher, tree->frozen_count + 2,
	    catalog_table_count(&tree->catalog) + more_tables, err);
}

/* Makes sure that enough numbers lie below the durable ceiling. */
static enum status
reserve_numbers(struct tree *tree, struct error *err)
{
	uint64_t next = atomic_load(&tree->next_number);
	struct edit edit = {.number_ceiling = next + NUMBERS_AHEAD};
	enum status status;

	if (tree->catalog.number_ceiling > next + NUMBERS_LEFT_MIN)
		return STATUS_OK;
	status = tree_record_edit(tree, &edit, err);
	if (status == STATUS_OK) {
		tree->catalog.number_ceiling = edit.number_ceiling;
		tree_note_installed(tree);
	}
	/* Without space for it there are still many numbers left. */
	if (status == STATUS_NO_SPACE &&
	    tree->catalog.number_ceiling > next + NUMBERS_LEFT_MIN / 2)
		return STATUS_OK;
	return status;
}

/* No job uses the manifest before this has succeeded, so it takes no lock. */
enum status
tree_make_writable(struct tree *tree, struct error *err)
{
	if (tree->is_writable)
		return STATUS_OK;
	if (!manifest_is_writable(tree->manifest) &&
	    manifest_renew(tree->manifest, &tree->catalog, err) != STATUS_OK)
		return error_wrap(err, "manifest");
	if (reserve_numbers(tree, err) != STATUS_OK)
		return err->code;
	tree->is_writable = true;
	return STATUS_OK;
}

enum status
tree_reserve_numbers(
    struct tree *tree, uint64_t count, uint64_t *first, struct error *err)
{
	if (count > NUMBERS_LEFT_MIN / 2)
		return error_set(err, STATUS_INVALID,
		    "%" PRIu64
		    " tables are more than a store can import at once",
		    count);
	/* Those that are left lie below the ceiling, which is on disk. */
	if (tree_make_writable(tree, err) != STATUS_OK ||
	    reserve_numbers(tree, err) != STATUS_OK)
		return err->code;
	*first = atomic_fetch_add(&tree->next_number, count);
	return STATUS_OK;
}

/* Opens the manifest, and the publisher of views. */
static enum status
open_files(struct tree *tree, uint64_t manifest_number, struct error *err)
{
	const struct shard_config *config = tree->config;
	const struct engine_options *options = &config->options;
	uint64_t number;

	if (directory_create(options->fs, tree->tables_directory, 0750, err) !=
		STATUS_OK ||
	    directory_sync(options->fs, config->directory, err) != STATUS_OK ||
	    quarantine_take_manifests(&tree->quarantine, manifest_number,
		clock_wall_ms(options->clock), err) != STATUS_OK ||
	    manifest_open(options->fs, config->directory, options->store_id,
		&tree->catalog, &tree->manifest, err) != STATUS_OK ||
	    view_publisher_open(options->fs, config->runtime_directory,
		options->shard, options->store_id, &tree->publisher,
		err) != STATUS_OK)
		return err->code;
	number = view_publisher_memtable_number_max(tree->publisher) + 1;
	if (number < tree->catalog.number_ceiling)
		number = tree->catalog.number_ceiling;
	tree->urgent_number = number;
	atomic_init(&tree->next_number, number + 1);
	tree->store_clock_ms = tree->catalog.recovery.clock_ms;
	if (tree_make_writable(tree, err) != STATUS_OK &&
	    err->code != STATUS_NO_SPACE)
		return err->code;
	return STATUS_OK;
}

enum status
tree_open_view(struct tree *tree, struct error *err)
{
	return renew_view(tree, err);
}

enum status
tree_open(const struct shard_config *config, uint64_t manifest_number,
    struct executor *executor, struct tree **out, struct error *err)
{
	struct file_system *fs = config->options.fs;
	struct tree *tree = mem_new(sizeof(*tree));

	*out = NULL;
	CHECK(pthread_mutex_init(&tree->manifest_lock, NULL) == 0);
	tree->config = config;
	path_join(tree->tables_directory, config->directory, STORE_TABLES);
	tree->removal = (struct removal){.executor = executor,
	    .fs = fs,
	    .shard_directory = config->directory};
	tree->pool = (struct memtable_pool){
	    .runtime_directory = config->runtime_directory,
	    .removal = &tree->removal};
	atomic_init(&tree->memtable_bytes, config->options.memtable_bytes);
	tree->quarantine =
	    (struct quarantine){.fs = fs, .shard_directory = config->directory};
	tree->cache = block_cache_create(config->options.cache_bytes);
	if (open_files(tree, manifest_number, err) != STATUS_OK) {
		tree_close(tree);
		return err->code;
	}
	*out = tree;
	return STATUS_OK;
}

static bool
fits(const struct memtable_writer *memtable, const struct apply_need *need)
{
	return memtable != NULL &&
	    memtable_writer_fits(
		memtable, need->entries, need->bytes, need->ranges);
}

bool
tree_fits(const struct tree *tree, const struct apply_need *need)
{
	return fits(tree->active, need);
}

static uint64_t
take_urgent_number(struct tree *tree)
{
	uint64_t number = tree->urgent_number;

	tree->urgent_number = atomic_fetch_add(&tree->next_number, 1);
	return number;
}

static void
freeze(struct tree *tree, struct recovery_point *point)
{
	struct frozen_memtable *frozen;

	tree->frozen = mem_resize(
	    tree->frozen, (tree->frozen_count + 1) * sizeof(*tree->frozen));
	frozen = &tree->frozen[tree->frozen_count++];
	frozen->memtable = tree->active;
	frozen->point = *point;
	point->writers = (struct buffer){0};
	tree->active = NULL;
}

enum status
tree_rotate(struct tree *tree, struct recovery_point *point,
    const struct apply_need *need, struct error *err)
{
	uint64_t first_sequence = point->sequence + 1;

	CHECK(tree->frozen_count + 2 <= TREE_MEMTABLES_MAX);
	if (tree_reserve_view(tree, 0, err) != STATUS_OK ||
	    (tree->is_writable && reserve_numbers(tree, err) != STATUS_OK)) {
		buffer_deinit(&point->writers);
		return err->code;
	}
	tree->first_sequence = first_sequence;
	if (tree->active != NULL)
		freeze(tree, point);
	buffer_deinit(&point->writers);
	if (fits(tree->spare, need)) {
		tree->active = tree->spare;
		tree->spare = NULL;
		/* It may be older than that of the spare. */
		(void)take_urgent_number(tree);
	} else {
		if (tree->spare != NULL)
			memtable_pool_add(&tree->pool, tree->spare);
		tree->spare = NULL;
		if (tree_make_memtable(tree, take_urgent_number(tree),
			first_sequence, need, &tree->active, err) != STATUS_OK)
			return err->code;
	}
	if (tree->frozen_count > 0)
		memtable_writer_link(
		    tree->frozen[tree->frozen_count - 1].memtable,
		    tree->active);
	/* The variable lets any test run with recycling: tests/README.md. */
	if (tree->recycles || getenv("RECYCLE_ALWAYS") != NULL)
		memtable_writer_enable_recycling(tree->active);
	return renew_view(tree, err);
}

enum status
tree_make_room(
    struct tree *tree, const struct apply_need *need, struct error *err)
{
	struct memtable_writer *made;

	if (tree_reserve_view(tree, 1, err) != STATUS_OK)
		return err->code;
	if (fits(tree->active, need) || fits(tree->spare, need))
		return STATUS_OK;
	if (tree_make_memtable(tree, take_urgent_number(tree), 1, need, &made,
		err) != STATUS_OK)
		return err->code;
	if (tree->spare != NULL)
		memtable_pool_add(&tree->pool, tree->spare);
	tree->spare = made;
	return STATUS_OK;
}

void
tree_prefetch_adding(struct tree *tree, const uint64_t *hashes, size_t count)
{
	const struct memtable_reader *active =
	    memtable_writer_reader(tree->active);

	for (size_t i = 0; i < count; i++)
		memtable_reader_prefetch(active, hashes[i]);
	for (size_t i = 0; i < count; i++)
		(void)memtable_reader_prefetch_node(active, hashes[i]);
}

void
tree_add(struct tree *tree, const struct entry *entry, uint64_t hash)
{
	memtable_writer_add(tree->active, entry, hash);
}

void
tree_add_part(struct tree *tree, const struct entry *entry, uint64_t hash)
{
	memtable_writer_add_part(tree->active, entry, hash);
}

/* The first readers of this incarnation will see all that it has applied. */
void
tree_recycle(struct tree *tree, uint64_t applied)
{
	if (tree->active != NULL &&
	    memtable_writer_wants_recycling(tree->active))
		memtable_writer_recycle(tree->active,
		    control_oldest_lock(tree_control(tree),
			tree->live ? tree->published_sequence : applied));
}

void
tree_add_range(struct tree *tree, const struct range_tombstone *range)
{
	memtable_writer_add_range(tree->active, range);
}

const struct frozen_memtable *
tree_frozen(const struct tree *tree, size_t index)
{
	return index < tree->frozen_count ? &tree->frozen[index] : NULL;
}

size_t
tree_frozen_count(const struct tree *tree)
{
	return tree->frozen_count;
}

uint64_t
tree_frozen_sequence(const struct tree *tree)
{
	return tree->frozen_count == 0
	    ? tree->catalog.recovery.sequence
	    : tree->frozen[tree->frozen_count - 1].point.sequence;
}

struct memtable_writer *
tree_active(const struct tree *tree)
{
	return tree->active;
}

const struct memtable_stats *
tree_active_stats(const struct tree *tree)
{
	return tree->active == NULL ? NULL
				    : memtable_writer_stats(tree->active);
}

void
tree_discard_tables(struct tree *tree, struct table_file *const *tables,
    size_t count, enum status status)
{
	if (status != STATUS_NO_SPACE)
		return;
	/* A quota can refuse a write while the disk shows plenty of room. */
	release_queue_disable(&tree->removal.released, tree->removal.executor);
	for (size_t i = 0; i < count; i++)
		removal_add_table(&tree->removal, tables[i]->summary.number);
}

enum status
tree_record_flush(struct tree *tree, const struct recovery_point *point,
    struct table_file **tables, size_t count, struct error *err)
{
	const struct edit edit = {
	    .added = tables,
	    .added_count = count,
	    .recovery = point,
	};

	return tree_record_edit(tree, &edit, err);
}

/* Moves the recovery point behind the `count` oldest frozen memtables. */
static void
take_flushed(struct tree *tree, size_t count)
{
	CHECK(count > 0 && count <= tree->frozen_count);
	tree->flushed =
	    mem_resize(tree->flushed, count * sizeof(*tree->flushed));
	tree->flushed_count = count;
	for (size_t i = 0; i < count; i++) {
		tree->flushed[i] = tree->frozen[i].memtable;
		buffer_deinit(&tree->catalog.recovery.writers);
		tree->catalog.recovery = tree->frozen[i].point;
	}
	tree->frozen_count -= count;
	memmove(tree->frozen, tree->frozen + count,
	    tree->frozen_count * sizeof(*tree->frozen));
}

enum status
tree_install_flush(struct tree *tree, size_t flushed_count,
    struct table_file **tables, size_t count, struct error *err)
{
	for (size_t i = 0; i < count; i++)
		catalog_add(&tree->catalog, tables[i]);
	take_flushed(tree, flushed_count);
	tree_note_installed(tree);
	if (renew_view(tree, err) != STATUS_OK)
		return err->code;
	while (tree->flushed_count > 0)
		memtable_pool_add(
		    &tree->pool, tree->flushed[--tree->flushed_count]);
	return tree_renew_manifest(tree, err);
}

static uint64_t *
numbers_of(struct table_file *const *tables, size_t count)
{
	uint64_t *numbers = mem_new_array(count, sizeof(*numbers));

	for (size_t i = 0; i < count; i++)
		numbers[i] = tables[i]->summary.number;
	return numbers;
}

enum status
tree_record_tables(struct tree *tree, struct table_file *const *removed,
    size_t removed_count, struct table_file **added, size_t added_count,
    struct error *err)
{
	uint64_t *numbers = numbers_of(removed, removed_count);
	const struct edit edit = {
	    .added = added,
	    .added_count = added_count,
	    .removed = numbers,
	    .removed_count = removed_count,
	};
	enum status status = tree_record_edit(tree, &edit, err);

	mem_free(numbers);
	return status;
}

enum status
tree_install_tables(struct tree *tree, struct table_file *const *removed,
    size_t removed_count, struct table_file **added, size_t added_count,
    struct error *err)
{
	uint64_t *numbers = numbers_of(removed, removed_count);
	enum status status;

	for (size_t i = 0; i < removed_count; i++)
		table_file_close(catalog_remove(&tree->catalog, numbers[i]));
	for (size_t i = 0; i < added_count; i++)
		catalog_add(&tree->catalog, added[i]);
	tree_note_installed(tree);
	status = tree->view == NULL ? STATUS_OK : renew_view(tree, err);
	for (size_t i = 0; status == STATUS_OK && i < removed_count; i++)
		removal_add_table(&tree->removal, numbers[i]);
	mem_free(numbers);
	return status == STATUS_OK ? tree_renew_manifest(tree, err) : status;
}

enum status
tree_move_tables(struct tree *tree, struct table_file *const *tables,
    size_t count, unsigned level, struct error *err)
{
	uint64_t *numbers = numbers_of(tables, count);
	struct table_file **moved = mem_new_array(count, sizeof(*moved));
	const struct edit edit = {
	    .added = moved,
	    .added_count = count,
	    .removed = numbers,
	    .removed_count = count,
	};
	unsigned before = tables[0]->level;
	enum status status;

	for (size_t i = 0; i < count; i++) {
		moved[i] = catalog_remove(&tree->catalog, numbers[i]);
		moved[i]->level = level;
	}
	status = tree_reserve_view(tree, 0, err);
	if (status == STATUS_OK)
		status = tree_record_edit(tree, &edit, err);
	for (size_t i = 0; i < count; i++) {
		if (status != STATUS_OK)
			moved[i]->level = before;
		catalog_add(&tree->catalog, moved[i]);
	}
	if (status == STATUS_OK) {
		tree_note_installed(tree);
		status = renew_view(tree, err);
	}
	mem_free(moved);
	mem_free(numbers);
	return status;
}

/* Lowers *next to the start of [least, most], if that ends after `after`. */
static void
lower_deadline(uint64_t *next, uint64_t least, uint64_t most, uint64_t after)
{
	if (least != 0 && most > after && least < *next)
		*next = least;
}

uint64_t
tree_least_deadline(const struct tree *tree, uint64_t after_ms)
{
	const struct memtable_stats *stats = tree_active_stats(tree);
	struct catalog_cursor cursor = {0};
	const struct table_file *table;
	uint64_t next = UINT64_MAX;

	if (stats != NULL)
		lower_deadline(
		    &next, stats->deadline_min, stats->deadline_max, after_ms);
	for (size_t i = 0; i < tree->frozen_count; i++) {
		stats = memtable_writer_stats(tree->frozen[i].memtable);
		lower_deadline(
		    &next, stats->deadline_min, stats->deadline_max, after_ms);
	}
	while ((table = catalog_next(&tree->catalog, &cursor)) != NULL)
		lower_deadline(&next, table->summary.deadline_min,
		    table->summary.deadline_max, after_ms);
	return next;
}

bool
tree_has_deadline(const struct tree *tree, uint64_t after_ms, uint64_t until_ms)
{
	uint64_t least = tree_least_deadline(tree, after_ms);

	return least != UINT64_MAX && least <= until_ms;
}

static uint64_t
frozen_bytes(const struct tree *tree)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < tree->frozen_count; i++)
		bytes +=
		    memtable_writer_stats(tree->frozen[i].memtable)->used_bytes;
	return bytes;
}

bool
tree_has_recyclable_parts(const struct tree *tree)
{
	const struct memtable_stats *stats = tree_active_stats(tree);

	for (size_t i = 0; i < tree->frozen_count; i++)
		if (memtable_writer_stats(tree->frozen[i].memtable)
			->recyclable_bytes > 0)
			return true;
	return stats != NULL && stats->recyclable_bytes > 0;
}

bool
tree_is_backlog_large(const struct tree *tree)
{
	const struct shard_config *config = tree->config;
	uint64_t bytes = frozen_bytes(tree);

	return bytes >= BACKLOG_BYTES_MIN &&
	    bytes >=
	    config->frozen_count_max * config->options.grown_memtable_bytes;
}

uint64_t
tree_memtable_bytes(const struct tree *tree)
{
	const struct memtable_stats *stats = tree_active_stats(tree);

	return (stats == NULL ? 0 : stats->used_bytes) + frozen_bytes(tree);
}

enum status
tree_go_live(struct tree *tree, uint64_t sequence, uint64_t store_clock_ms,
    struct error *err)
{
	uint64_t shown = control_published_sequence(tree_control(tree));

	if (sequence < shown)
		return error_set(err, STATUS_CORRUPT,
		    "recovered up to sequence %" PRIu64
		    ", but readers have already seen %" PRIu64,
		    sequence, shown);
	tree->live = true;
	tree->store_clock_ms = store_clock_ms;
	if (renew_view(tree, err) != STATUS_OK)
		return err->code;
	tree_publish(tree, sequence, store_clock_ms);
	/* Only now does no reader depend on what was there before. */
	if (view_publisher_sweep(tree->publisher, err) != STATUS_OK)
		return err->code;
	if (quarantine_take_tables(&tree->quarantine, &tree->catalog,
		clock_wall_ms(tree->config->options.clock), err) != STATUS_OK)
		return err->code;
	tend_quarantine(tree);
	return STATUS_OK;
}

bool
tree_is_live(const struct tree *tree)
{
	return tree->live;
}

void
tree_publish(struct tree *tree, uint64_t sequence, uint64_t store_clock_ms)
{
	tree->store_clock_ms = store_clock_ms;
	tree->published_sequence = sequence;
	view_publisher_publish_sequence(
	    tree->publisher, sequence, store_clock_ms);
}

enum status
tree_get(struct tree *tree, const struct memtable_query *query, uint64_t now_ms,
    struct entry *out, bool *found, struct error *err)
{
	enum lookup lookup;
	enum status status =
	    view_get(tree->view, query, now_ms, out, &lookup, err);

	*found = status == STATUS_OK && lookup == LOOKUP_FOUND;
	return status;
}

enum status
tree_get_resident(struct tree *tree, const struct memtable_query *query,
    uint64_t now_ms, struct entry *out, bool *found, struct error *err)
{
	enum lookup lookup;
	enum status status =
	    view_get_resident(tree->view, query, now_ms, out, &lookup, err);

	*found = status == STATUS_OK && lookup == LOOKUP_FOUND;
	return status;
}

void
tree_read_ahead(
    struct tree *tree, const struct memtable_query *queries, size_t count)
{
	view_read_ahead(&tree->read_ahead, tree->view, queries, count);
}

void
tree_prefetch(
    struct tree *tree, const struct memtable_query *queries, size_t count)
{
	view_prefetch(tree->view, queries, count);
}

void
tree_prefetch_values(
    struct tree *tree, const struct memtable_query *queries, size_t count)
{
	view_prefetch_values(tree->view, queries, count);
}

enum status
tree_find_from(struct tree *tree, const struct key_range *range,
    uint64_t sequence, uint64_t now_ms, struct buffer *key, struct error *err)
{
	struct view_scan_options options = {.start = range->start,
	    .end = range->end,
	    .sequence_max = sequence,
	    .now_ms = now_ms};

	return view_scan_first(tree->view, &options, key, err);
}

uint64_t
tree_take_damaged(struct tree *tree)
{
	return tree->view == NULL ? 0 : view_take_damaged(tree->view);
}

/* The tables that a backup or a snapshot shares by hard links */

static bool
has_second_link(const struct tree *tree, const struct table_file *table)
{
	char path[PATH_BYTES_MAX];
	struct stat info;

	store_table_path(path, tree->config->directory, table->summary.number);
	return lstat(path, &info) == 0 && info.st_nlink > 1;
}

uint64_t
tree_measure_linked_bytes(struct tree *tree)
{
	size_t rounds =
	    catalog_table_count(&tree->catalog) / LINK_CHECKS_PER_CALL + 1;
	struct catalog_cursor cursor = {0};
	struct table_file *table;
	uint64_t bytes = 0;

	tree->link_round = (tree->link_round + 1) % rounds;
	for (size_t i = 0;
	     (table = catalog_next(&tree->catalog, &cursor)) != NULL; i++) {
		if (i % rounds == tree->link_round)
			table->is_linked = has_second_link(tree, table);
		if (table->is_linked)
			bytes += table->summary.size_bytes;
	}
	return bytes;
}
