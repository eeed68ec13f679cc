#include "common/engine/lsm/view/view_largest.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/memtable/memtable_pin.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/table/table_misses.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/view/held_entry.h"
#include "common/engine/lsm/view/view.h"
#include "common/engine/lsm/view/view_private.h"
#include "common/os/bus_guard.h"
#include "common/engine/shard/slot_table.h"
#include "common/engine/types/large.h"

/* The limits on the work of one run. */
#define BLOCKS_PER_RUN 16384u
#define ENTRIES_PER_RUN 2048u
#define SAMPLES_PER_RUN 16U

/* Of all tables together. Closer samples would read the same block again. */
#define SAMPLES_MAX 4096U
#define SAMPLE_BYTES_MIN 4096U
/* Deleted values count until their elements have been collected. */
#define WEIGHTS_MAX 256U

struct candidate {
	struct buffer key;
	uint64_t bytes;
	uint64_t sequence;
};

/* A large value, and the size of its elements that were seen or sampled. */
struct weight {
	uint64_t version; /* 0: none */
	uint64_t bytes;
};

enum step {
	STEP_MEMTABLES,
	STEP_TABLES,
	STEP_SAMPLES,
	STEP_VERIFY, /* which candidates nothing newer has replaced */
	STEP_WEIGH, /* the heaviest large values, by their metadata */
	STEP_DONE,
};

struct view_largest {
	struct view *view; /* retained */
	struct memtable_pin memtable_pin;
	struct key_spaces spaces;
	struct slot_table *slots; /* retained; NULL: no key is foreign */
	struct fence_set *fences; /* retained; NULL: no deadline is held */
	uint64_t sequence_max;
	uint64_t now_ms;
	enum step step;
	size_t index; /* of the current memtable, table or candidate */
	struct iterator *it; /* over the memtable; NULL: it was not begun */
	uint64_t block; /* of the table */
	struct table_pin pin;
	bool has_moved; /* the last step did not miss a page */
	struct arena memory; /* of keys */
	/* From the largest on. */
	struct candidate candidates[LARGEST_CANDIDATES];
	size_t count;
	uint64_t sample_bytes; /* of tables, between two samples */
	uint64_t offset; /* of the next sample in the table */
	struct weight run; /* of the latest elements, which are in key order */
	struct weight weights[WEIGHTS_MAX]; /* in no order */
	struct large_entry found[LARGEST_COUNT_MAX];
	size_t found_count;
};

struct view_largest *
view_largest_create(struct view *view, struct key_spaces spaces,
    struct slot_table *slots, uint64_t sequence_max, uint64_t now_ms)
{
	struct view_largest *largest = mem_new(sizeof(*largest));

	largest->view = view_retain(view);
	memtable_pin_take(
	    &largest->memtable_pin, view_memtable_to_pin(view), sequence_max);
	largest->spaces = spaces;
	largest->slots = slot_table_retain(slots);
	largest->sequence_max = sequence_max;
	largest->now_ms = now_ms;
	for (size_t i = 0; i < view_describe(view)->table_count; i++)
		largest->sample_bytes +=
		    view_describe(view)->tables[i].size_bytes;
	largest->sample_bytes =
	    u64_max(largest->sample_bytes / SAMPLES_MAX, SAMPLE_BYTES_MIN);
	return largest;
}

void
view_largest_resolve_held(
    struct view_largest *largest, struct fence_set *fences)
{
	largest->fences = fence_set_retain(fences);
}

void
view_largest_close(struct view_largest *largest)
{
	if (largest == NULL)
		return;
	iterator_close(largest->it);
	table_pin_release(&largest->pin);
	for (size_t i = 0; i < LARGEST_CANDIDATES; i++)
		buffer_deinit(&largest->candidates[i].key);
	arena_deinit(&largest->memory);
	slot_table_close(largest->slots);
	fence_set_close(largest->fences);
	memtable_pin_release(&largest->memtable_pin);
	view_close(largest->view);
	mem_free(largest);
}

/* The size that an entry has to exceed. */
static uint64_t
least(const struct view_largest *largest)
{
	return largest->count == LARGEST_CANDIDATES
	    ? largest->candidates[largest->count - 1].bytes
	    : LARGEST_BYTES_MIN;
}

static bool
is_foreign(const struct view_largest *largest, struct slice key)
{
	return largest->slots != NULL &&
	    slot_table_is_foreign_stored(largest->slots, &largest->spaces, key);
}

static void
consider(struct view_largest *largest, const struct entry *entry)
{
	struct candidate *candidates = largest->candidates;
	struct candidate last;
	size_t place;

	if (entry->kind != ENTRY_PUT || entry->value.size <= least(largest) ||
	    entry_is_expired(entry, largest->now_ms) ||
	    is_foreign(largest, entry->key))
		return;
	if (largest->count < LARGEST_CANDIDATES)
		largest->count++;
	place = largest->count - 1;
	last = candidates[place];
	while (place > 0 && candidates[place - 1].bytes < entry->value.size) {
		candidates[place] = candidates[place - 1];
		place--;
	}
	buffer_clear(&last.key, SIZE_MAX);
	last.bytes = entry->value.size;
	last.sequence = entry->sequence;
	candidates[place] = last;
	buffer_append_slice(&candidates[place].key, entry->key);
}

/* The run replaces the lightest value, if it is heavier. */
static void
end_run(struct view_largest *largest)
{
	struct weight *lightest = &largest->weights[0];
	struct weight run = largest->run;

	largest->run = (struct weight){0};
	for (size_t i = 0; i < WEIGHTS_MAX; i++) {
		struct weight *weight = &largest->weights[i];

		if (weight->version == run.version) {
			weight->bytes += run.bytes;
			return;
		}
		if (weight->bytes < lightest->bytes)
			lightest = weight;
	}
	if (run.bytes > lightest->bytes)
		*lightest = run;
}

/* If the entry holds elements, counts `bytes` for their value. */
static void
weigh(struct view_largest *largest, const struct entry *entry, uint64_t bytes)
{
	uint64_t version;

	if (entry->kind != ENTRY_PUT ||
	    key_space_database(&largest->spaces, entry->key) !=
		(int)ELEMENTS_DATABASE ||
	    !large_key_version(key_space_strip(&largest->spaces,
				   ELEMENTS_DATABASE, entry->key),
		&version))
		return;
	if (version != largest->run.version)
		end_run(largest);
	largest->run.version = version;
	largest->run.bytes += bytes;
}

static enum status
walk_memtable(struct view_largest *largest, struct error *err)
{
	struct iterator *it = largest->it;
	enum status status = STATUS_OK;

	if (it == NULL) {
		it = largest->it = memtable_iterator_create(
		    largest->view->memtables[largest->index],
		    largest->sequence_max);
		status = iterator_seek(it, SLICE_EMPTY, err);
	}
	for (unsigned i = 0;
	     status == STATUS_OK && it->valid && i < ENTRIES_PER_RUN; i++) {
		consider(largest, &it->entry);
		weigh(largest, &it->entry, it->entry.value.size);
		status = it->ops->next(it, err);
	}
	if (status == STATUS_OK && !it->valid) {
		iterator_close(it);
		largest->it = NULL;
		largest->index++;
	}
	return status;
}

static enum status
walk_table(struct view_largest *largest, struct error *err)
{
	struct table_reader *table =
	    largest->view->tables[largest->index].reader;
	uint64_t next = largest->block;
	struct entry entry;
	uint32_t size;

	if (table_reader_find_large(table, &next, BLOCKS_PER_RUN,
		(uint32_t)least(largest), &largest->pin, &size,
		err) != STATUS_OK)
		return err->code;
	if (size > 0) {
		if (table_reader_first_entry(table, next - 1, &largest->pin,
			&entry, err) != STATUS_OK)
			return err->code;
		consider(largest, &entry);
	} else if (next == 0) {
		largest->index++;
	}
	largest->block = next;
	return STATUS_OK;
}

static enum status
sample_table(struct view_largest *largest, struct error *err)
{
	uint64_t size_bytes =
	    view_describe(largest->view)->tables[largest->index].size_bytes;
	struct entry entry;
	double ignored;

	for (unsigned i = 0;
	     i < SAMPLES_PER_RUN && largest->offset < size_bytes; i++) {
		struct table_reader *table =
		    largest->view->tables[largest->index].reader;

		if (table_reader_summary(table)->entry_count > 0) {
			if (table_reader_entry_at(table,
				(double)largest->offset / (double)size_bytes,
				&largest->pin, &entry, &ignored,
				err) != STATUS_OK)
				return err->code;
			weigh(largest, &entry, largest->sample_bytes);
		}
		largest->offset += largest->sample_bytes;
		largest->has_moved = true;
	}
	if (largest->offset >= size_bytes) {
		largest->offset -= size_bytes;
		largest->index++;
	}
	return STATUS_OK;
}

/* *out is zeroed if the key is absent or has expired. */
static enum status
find_entry(const struct view_largest *largest, struct slice key,
    struct entry *out, struct error *err)
{
	struct memtable_query query = {key, hash64(key), largest->sequence_max};
	struct table_misses *misses =
	    view_defer(largest->view, largest->pin.misses);
	enum lookup found;
	enum status status = view_find(largest->view, &query, out, &found, err);

	(void)view_defer(largest->view, misses);
	if (status != STATUS_OK || found != LOOKUP_FOUND ||
	    entry_is_expired(out, largest->now_ms) ||
	    !held_entry_resolve(
		largest->fences, &largest->spaces, key, out, largest->now_ms))
		*out = (struct entry){0};
	return status;
}

/* Inserts a key by its size. Sampling may find a long string a second time. */
static void
add_found(struct view_largest *largest, struct slice key, uint64_t bytes)
{
	struct large_entry *found = largest->found;
	size_t place = 0;

	if (bytes <= LARGEST_BYTES_MIN || is_foreign(largest, key))
		return;
	for (size_t i = 0; i < largest->found_count; i++) {
		if (slice_equal(found[i].key, key))
			return;
		place += found[i].bytes >= bytes;
	}
	if (place == LARGEST_COUNT_MAX)
		return;
	if (largest->found_count < LARGEST_COUNT_MAX)
		largest->found_count++;
	memmove(&found[place + 1], &found[place],
	    (largest->found_count - 1 - place) * sizeof(*found));
	found[place] = (struct large_entry){key, bytes};
}

/* Adds the large value of this version, unless it was deleted or replaced. */
static enum status
add_large(struct view_largest *largest, uint64_t version, struct error *err)
{
	struct large_key owner = large_owner_key(version);
	struct slice stored;
	struct entry entry;
	struct large large;

	CHECK(key_space_place(&largest->spaces, ELEMENTS_DATABASE,
	    large_key_slice(&owner), &largest->memory, &stored));
	if (find_entry(largest, stored, &entry, err) != STATUS_OK)
		return err->code;
	if (entry.value.size == 0)
		return STATUS_OK;
	stored = arena_dup(&largest->memory, entry.value);
	if (find_entry(largest, stored, &entry, err) != STATUS_OK)
		return err->code;
	if (value_type_has_header(entry.type) &&
	    large_open(entry.value, &large) && large.version == version)
		add_found(largest, stored, large.bytes);
	return STATUS_OK;
}

static enum status
verify(struct view_largest *largest, const struct candidate *candidate,
    struct error *err)
{
	struct slice key = buffer_slice(&candidate->key);
	struct entry entry;
	uint64_t version;

	if (find_entry(largest, key, &entry, err) != STATUS_OK)
		return err->code;
	if (entry.sequence != candidate->sequence)
		return STATUS_OK;
	if (key_space_database(&largest->spaces, key) != (int)ELEMENTS_DATABASE)
		add_found(largest, key, candidate->bytes);
	else if (large_key_version(
		     key_space_strip(&largest->spaces, ELEMENTS_DATABASE, key),
		     &version))
		return add_large(largest, version, err);
	return STATUS_OK;
}

/* How many there are of what the step goes through. */
static size_t
step_end(const struct view_largest *largest)
{
	const struct view_description *view = view_describe(largest->view);

	switch (largest->step) {
	case STEP_MEMTABLES:
		return view->memtable_count;
	case STEP_TABLES:
	case STEP_SAMPLES:
		return view->table_count;
	case STEP_VERIFY:
		return largest->count;
	default:
		return WEIGHTS_MAX;
	}
}

static enum status
run_guarded(void *context, struct error *err)
{
	struct view_largest *largest = context;
	enum status status = STATUS_OK;

	switch (largest->step) {
	case STEP_MEMTABLES:
		return walk_memtable(largest, err);
	case STEP_TABLES:
		return walk_table(largest, err);
	case STEP_SAMPLES:
		return sample_table(largest, err);
	case STEP_VERIFY:
		status =
		    verify(largest, &largest->candidates[largest->index], err);
		break;
	default:
		if (largest->weights[largest->index].version != 0)
			status = add_large(largest,
			    largest->weights[largest->index].version, err);
	}
	largest->index += status == STATUS_OK;
	return status;
}

enum status
view_largest_run(struct view_largest *largest, struct table_misses *misses,
    bool *is_done, struct error *err)
{
	enum status status;

	while (
	    largest->step < STEP_DONE && largest->index >= step_end(largest)) {
		end_run(largest);
		largest->step++;
		largest->index = 0;
	}
	*is_done = largest->step == STEP_DONE;
	if (*is_done)
		return STATUS_OK;
	largest->pin.misses = misses;
	/* view_find() has a guard of its own, which may be inside of this. */
	status = bus_guard_run(run_guarded, largest, err);
	if (status == STATUS_COLD)
		misses->has_moved |= largest->has_moved;
	largest->has_moved = status == STATUS_OK;
	return status == STATUS_COLD ? STATUS_OK : status;
}

size_t
view_largest_found(
    const struct view_largest *largest, const struct large_entry **out)
{
	*out = largest->found;
	return largest->found_count;
}
