#include "common/engine/reader/key_reader.h"

#include "common/base/buffer.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_sample.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/shard/slot_table.h"

/* If one entry in 20 is a key, these find one in 998 cases of 1,000. */
#define RANDOM_KEY_SAMPLES 128u

void
key_reader_deinit(struct key_reader *reader)
{
	arena_deinit(&reader->memory);
}

/* Converts *key to its stored form. Returns false if it has none. */
static inline bool
place(struct key_reader *reader, unsigned database, struct slice *key)
{
	struct key_spaces spaces;

	if (LIKELY(key_is_plain(database, *key)))
		return true;
	spaces = view_reader_spaces(reader->view);
	arena_clear(&reader->memory);
	return key_space_place(&spaces, database, *key, &reader->memory, key);
}

/* Replaces the result of a lookup if the key is foreign. */
static __attribute__((noinline)) enum status
check_owner(const struct key_reader *reader, unsigned database,
    struct slice key, enum status status, struct error *err)
{
	return slot_table_is_foreign(
		   view_reader_slots(reader->view), database, key)
	    ? slot_set_moved(err, slot_of_key(database, key))
	    : status;
}

enum status
key_reader_ask(struct key_reader *reader, unsigned database, struct slice key,
    struct entry *out, bool *found, struct error *err)
{
	enum lookup lookup = LOOKUP_ABSENT;
	enum status status = STATUS_OK;
	const struct slot_table *slots;
	struct slice stored = key;

	if (LIKELY(place(reader, database, &stored)))
		status =
		    view_reader_get(reader->view, stored, out, &lookup, err);
	slots = view_reader_slots(reader->view);
	/* A key that exists is this shard's, unless it stores foreign keys. */
	if (UNLIKELY(slots != NULL) &&
	    (lookup != LOOKUP_FOUND || slots->stores_foreign_keys))
		status = check_owner(reader, database, key, status, err);
	*found = status == STATUS_OK && lookup == LOOKUP_FOUND;
	return status;
}

enum status
key_reader_find(struct key_reader *reader, unsigned database, struct slice key,
    uint64_t sequence, struct entry *out, bool *found, struct error *err)
{
	const struct slot_table *slots = view_reader_slots(reader->view);
	enum lookup lookup = LOOKUP_ABSENT;

	if ((slots == NULL || !slot_table_is_foreign(slots, database, key)) &&
	    place(reader, database, &key) &&
	    view_reader_find_at(
		reader->view, key, sequence, out, &lookup, err) != STATUS_OK)
		return err->code;
	*found = lookup == LOOKUP_FOUND;
	return STATUS_OK;
}

enum status
key_reader_get_elements(void *reader, struct slice key, struct slice *value,
    bool *found, struct error *err)
{
	struct entry entry = {0};

	if (key_reader_ask(reader, ELEMENTS_DATABASE, key, &entry, found,
		err) != STATUS_OK)
		return err->code;
	*value = entry.value;
	return STATUS_OK;
}

enum status
key_reader_get(struct key_reader *reader, unsigned database, struct slice key,
    struct entry *out, bool *found, struct error *err)
{
	struct table_misses *misses = view_reader_defer(reader->view, NULL);
	enum status status =
	    key_reader_ask(reader, database, key, out, found, err);

	(void)view_reader_defer(reader->view, misses);
	return status;
}

bool
key_reader_find_imported(
    struct key_reader *reader, struct slice key, struct entry *out)
{
	struct table_misses *misses = view_reader_defer(reader->view, NULL);
	struct error ignored;
	enum lookup lookup;
	bool is_found = place(reader, 0, &key) &&
	    view_reader_get(reader->view, key, out, &lookup, &ignored) ==
		STATUS_OK &&
	    lookup == LOOKUP_FOUND;

	(void)view_reader_defer(reader->view, misses);
	return is_found;
}

void
key_reader_prefetch(struct key_reader *reader, unsigned database,
    const struct slice *keys, size_t count)
{
	struct key_spaces spaces;
	struct slice *places;

	if (LIKELY(database == 0)) {
		/* Keys that need a prefix are simply not prefetched. */
		view_reader_prefetch(reader->view, keys, count);
		return;
	}
	spaces = view_reader_spaces(reader->view);
	arena_clear(&reader->memory);
	places = arena_new(&reader->memory, count * sizeof(*places));
	for (size_t i = 0; i < count; i++)
		if (!key_space_place(&spaces, database, keys[i],
			&reader->memory, &places[i]))
			return;
	view_reader_prefetch(reader->view, places, count);
}

enum status
key_reader_scan(struct key_reader *reader, unsigned database,
    const struct key_range *range, struct view_scan **out, struct error *err)
{
	struct key_spaces spaces = view_reader_spaces(reader->view);
	struct key_range placed;

	arena_clear(&reader->memory);
	/* A range that ends where it begins has nothing. */
	if (!key_space_range(
		&spaces, database, range, &reader->memory, &placed))
		placed = (struct key_range){slice_of("", 1), slice_of("", 1)};
	if (view_reader_scan(
		reader->view, placed.start, placed.end, out, err) != STATUS_OK)
		return err->code;
	/* A bucket of expired fields looks like an expired hash to a scan. */
	if (database == ELEMENTS_DATABASE)
		view_scan_backdate(*out, UINT64_MAX, 0);
	view_scan_hide_foreign(*out, view_reader_slots(reader->view), &spaces);
	return STATUS_OK;
}

struct slice
key_reader_strip(
    const struct key_reader *reader, unsigned database, struct slice stored)
{
	struct key_spaces spaces = view_reader_spaces(reader->view);

	return key_space_strip(&spaces, database, stored);
}

static bool
keep_key(void *key, const struct entry *entry)
{
	buffer_append_slice(key, entry->key);
	return false;
}

bool
key_reader_random_key(struct key_reader *reader, unsigned database,
    uint64_t random, struct buffer *out)
{
	struct key_spaces spaces = view_reader_spaces(reader->view);
	struct key_estimate estimate = {.drawn = random};
	const struct key_range all = {0};
	struct buffer stored = {0};
	const struct view_sample_visitor visitor = {keep_key, &stored};
	struct key_range placed;

	arena_clear(&reader->memory);
	if (!key_space_range(&spaces, database, &all, &reader->memory, &placed))
		return true;
	view_reader_sample(reader->view, placed.start, placed.end,
	    RANDOM_KEY_SAMPLES, &estimate, &visitor);
	if (buffer_size(&stored) > 0)
		buffer_append_slice(out,
		    key_space_strip(&spaces, database, buffer_slice(&stored)));
	buffer_deinit(&stored);
	return estimate.entries == 0 || estimate.drawn != random;
}

void
key_reader_estimate(struct key_reader *reader, unsigned database, size_t count,
    struct key_estimate *estimate)
{
	struct key_spaces spaces = view_reader_spaces(reader->view);
	const struct key_range all = {0};
	struct key_range placed;

	arena_clear(&reader->memory);
	if (key_space_range(&spaces, database, &all, &reader->memory, &placed))
		view_reader_sample(reader->view, placed.start, placed.end,
		    count, estimate, NULL);
}
