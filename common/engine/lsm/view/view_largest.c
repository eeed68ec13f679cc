#include "common/engine/lsm/view/view_largest.h"

#include <string.h>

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

struct candidate {
	struct buffer key;
	uint64_t bytes;
	uint64_t sequence;
};

enum step {
	STEP_MEMTABLES,
	STEP_TABLES,
	STEP_VERIFY, /* which candidates nothing newer has replaced */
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

/*
 * Replaces a key of ELEMENTS_DATABASE by that of the detached value whose
 * chunk it is, or else by an empty one.
 */
static enum status
find_string_key(
    struct view_largest *largest, struct slice *key, struct error *err)
{
	struct slice chunk =
	    key_space_strip(&largest->spaces, ELEMENTS_DATABASE, *key);
	struct large_key owner;
	struct slice stored;
	struct entry entry;
	struct large large;
	uint64_t version;

	*key = SLICE_EMPTY;
	if (!large_key_version(chunk, &version))
		return STATUS_OK;
	owner = large_owner_key(version);
	CHECK(key_space_place(&largest->spaces, ELEMENTS_DATABASE,
	    large_key_slice(&owner), &largest->memory, &stored));
	if (find_entry(largest, stored, &entry, err) != STATUS_OK)
		return err->code;
	if (entry.value.size == 0 ||
	    slice_equal(chunk, large_key_slice(&owner)))
		return STATUS_OK;
	stored = arena_dup(&largest->memory, entry.value);
	if (find_entry(largest, stored, &entry, err) != STATUS_OK)
		return err->code;
	if (value_type_has_header(entry.type) &&
	    large_open(entry.value, &large) && large.is_detached &&
	    large.version == version)
		*key = stored;
	return STATUS_OK;
}

static enum status
verify(struct view_largest *largest, const struct candidate *candidate,
    struct error *err)
{
	struct slice key = buffer_slice(&candidate->key);
	struct entry entry;

	if (find_entry(largest, key, &entry, err) != STATUS_OK)
		return err->code;
	if (entry.sequence != candidate->sequence)
		return STATUS_OK;
	if (key_space_database(&largest->spaces, key) ==
		(int)ELEMENTS_DATABASE &&
	    find_string_key(largest, &key, err) != STATUS_OK)
		return err->code;
	if (key.size > 0 && !is_foreign(largest, key))
		largest->found[largest->found_count++] =
		    (struct large_entry){key, candidate->bytes};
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
		return view->table_count;
	default:
		return largest->found_count < LARGEST_COUNT_MAX ? largest->count
								: 0;
	}
}

static enum status
run_guarded(void *context, struct error *err)
{
	struct view_largest *largest = context;

	switch (largest->step) {
	case STEP_MEMTABLES:
		return walk_memtable(largest, err);
	case STEP_TABLES:
		return walk_table(largest, err);
	default:
		if (verify(largest, &largest->candidates[largest->index],
			err) != STATUS_OK)
			return err->code;
		largest->index++;
		return STATUS_OK;
	}
}

enum status
view_largest_run(struct view_largest *largest, struct table_misses *misses,
    bool *is_done, struct error *err)
{
	enum status status;

	while (
	    largest->step < STEP_DONE && largest->index >= step_end(largest)) {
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
