#include "common/engine/reader/read_times.h"

#include <stdatomic.h>

#include "common/base/arithmetic.h"
#include "common/base/attributes.h"

#define BUCKET_ENTRIES 4u
#define ENTRIES_PER_KEY 2u

/*
 * An entry is a tag, an epoch, and the level minus 1. It is free if it is 0.
 * Its tag and the number of its bucket hold the whole hash.
 */
#define TAG_SHIFT 16
#define TAG_MASK 0xffff0000u
#define EPOCH_SHIFT 4
#define BUCKETS_MIN (1u << TAG_SHIFT)

#define EPOCHS_MAX 4096u

/*
 * A merged epoch spans at most these parts of its age, in epochs and in time.
 * So a merge keeps under 3,500 epochs, even of a billion over a year.
 */
#define SERIAL_ERROR_DIVISOR 64
#define TIME_ERROR_DIVISOR 32

#define LOAD(field) atomic_load_explicit(&(field), memory_order_acquire)
#define STORE(field, value) \
	atomic_store_explicit(&(field), value, memory_order_release)

struct read_bucket {
	_Atomic uint32_t entries[BUCKET_ENTRIES];
};

struct read_epoch {
	_Atomic uint64_t sequence;
	_Atomic uint64_t time_ms;
	_Atomic uint64_t serial; /* counts all epochs, including merged ones */
};

struct epoch_list {
	_Atomic uint32_t last; /* 0 before the first epoch */
	struct read_epoch epochs[EPOCHS_MAX];
};

/*
 * A merge fills the other list, and renumbers the buckets in order. `merge` is
 * the number of finished merges times 2^32, plus the buckets that the current
 * one has begun. So a reader can tell to which list an entry refers.
 */
struct read_table {
	_Atomic uint64_t merge;
	_Atomic uint64_t origin_ms; /* from which half-lives count */
	_Atomic uint32_t doublings;
	struct epoch_list lists[2];
	_Alignas(16) struct read_bucket buckets[];
};

_Static_assert(sizeof(struct read_table) <= READ_TIMES_BYTES(0), "it fits");
_Static_assert(READ_LEVEL_MAX == 1u << EPOCH_SHIFT, "levels fill their bits");

static inline uint32_t
epoch_of(uint32_t entry)
{
	return (entry >> EPOCH_SHIFT) % EPOCHS_MAX;
}

static inline uint32_t
bucket_count(const struct read_table *table)
{
	return BUCKETS_MIN << LOAD(table->doublings);
}

static inline struct epoch_list *
current_list(struct read_table *table)
{
	return &table->lists[(LOAD(table->merge) >> 32) % 2];
}

static uint64_t
half_lives_at(const struct read_table *table, const struct read_epoch *epoch)
{
	return u64_excess(LOAD(epoch->time_ms), LOAD(table->origin_ms)) /
	    READ_HALF_LIFE_MS;
}

static unsigned
decayed_level(const struct read_table *table, const struct epoch_list *list,
    uint32_t entry)
{
	uint64_t half_lives =
	    u64_excess(half_lives_at(table, &list->epochs[LOAD(list->last)]),
		half_lives_at(table, &list->epochs[epoch_of(entry)]));

	return (unsigned)u64_excess(entry % READ_LEVEL_MAX + 1, half_lives);
}

/* Size */

/* Readers find each entry in its old bucket until they see the new size. */
static void
double_table(struct read_table *table)
{
	uint32_t count = bucket_count(table);
	_Atomic uint32_t *lower = table->buckets[0].entries;
	size_t total = (size_t)count * BUCKET_ENTRIES;

	for (size_t i = 0; i < total; i++) {
		uint32_t entry = LOAD(lower[i]);

		STORE(lower[total + i], (entry & count) != 0 ? entry : 0);
	}
	STORE(table->doublings, (uint32_t)__builtin_ctz(count) - TAG_SHIFT + 1);
	for (size_t i = 0; i < total; i++)
		if ((LOAD(lower[i]) & count) != 0)
			STORE(lower[i], 0);
}

void
read_times_grow(struct read_times *times, uint64_t key_count, size_t bytes_max)
{
	uint64_t wanted = key_count * ENTRIES_PER_KEY / BUCKET_ENTRIES;
	uint64_t count_max =
	    u64_min(bytes_max, times->size - READ_TIMES_BYTES(0)) /
	    sizeof(struct read_bucket);

	while (bucket_count(times->table) < u64_min(wanted, count_max / 2 + 1))
		double_table(times->table);
}

void
read_times_clear(struct read_times *times)
{
	struct read_table *table = times->table;

	STORE(table->doublings, 0);
	for (uint32_t i = 0; i < BUCKETS_MIN; i++)
		for (unsigned j = 0; j < BUCKET_ENTRIES; j++)
			STORE(table->buckets[i].entries[j], 0);
	STORE(table->lists[0].last, 0);
	STORE(table->merge, 0);
}

/* Epochs */

bool
read_times_is_intact(const struct read_times *times)
{
	return (uint32_t)LOAD(times->table->merge) == 0;
}

static void
renumber_entries(struct read_table *table, const uint16_t *new_epochs)
{
	uint64_t merge_count = LOAD(table->merge) >> 32;
	uint32_t count = bucket_count(table);

	for (uint32_t i = 0; i < count; i++) {
		STORE(table->merge, (merge_count << 32) + i + 1);
		for (unsigned j = 0; j < BUCKET_ENTRIES; j++) {
			uint32_t entry = LOAD(table->buckets[i].entries[j]);

			STORE(table->buckets[i].entries[j],
			    (entry & (TAG_MASK | (READ_LEVEL_MAX - 1))) |
				(uint32_t)new_epochs[epoch_of(entry)]
				    << EPOCH_SHIFT);
		}
	}
	STORE(table->merge, (merge_count + 1) << 32);
}

static void
set_epoch(struct read_epoch *epoch, uint64_t sequence, uint64_t time_ms,
    uint64_t serial)
{
	STORE(epoch->sequence, sequence);
	STORE(epoch->time_ms, time_ms);
	STORE(epoch->serial, serial);
}

/* Returns true if the epochs after `before`, up to `last`, may become one. */
static bool
is_short_run(const struct read_epoch *before, const struct read_epoch *last,
    const struct read_epoch *now)
{
	return last->serial - before->serial <=
	    (now->serial - last->serial) / SERIAL_ERROR_DIVISOR &&
	    last->time_ms - before->time_ms <=
	    (now->time_ms - last->time_ms) / TIME_ERROR_DIVISOR;
}

/* Merges each short run of epochs into its last epoch. */
static void
merge_epochs(struct read_table *table)
{
	const struct epoch_list *old = current_list(table);
	struct epoch_list *merged = &table->lists[old == table->lists];
	uint16_t new_epochs[EPOCHS_MAX] = {0};
	uint16_t count = 1;

	for (uint32_t i = 1; i < EPOCHS_MAX; i++) {
		const struct read_epoch *epoch = &old->epochs[i];

		if (i > 1 &&
		    !is_short_run(&merged->epochs[count - 1], epoch,
			&old->epochs[EPOCHS_MAX - 1]))
			count++;
		set_epoch(&merged->epochs[count], epoch->sequence,
		    epoch->time_ms, epoch->serial);
		new_epochs[i] = count;
	}
	STORE(merged->last, count);
	renumber_entries(table, new_epochs);
}

void
read_times_begin_epoch(
    struct read_times *times, uint64_t sequence, uint64_t time_ms)
{
	struct read_table *table = times->table;
	struct epoch_list *list;
	uint32_t last;

	if (LOAD(current_list(table)->last) == EPOCHS_MAX - 1)
		merge_epochs(table);
	list = current_list(table);
	/* Two evictors can overlap in a reload, so do not rely on the merge. */
	last = (uint32_t)u64_min(LOAD(list->last), EPOCHS_MAX - 2);
	if (last == 0)
		STORE(table->origin_ms, time_ms);
	set_epoch(&list->epochs[last + 1], sequence, time_ms,
	    LOAD(list->epochs[last].serial) + 1);
	STORE(list->last, last + 1);
}

/* Returns the first epoch that has reached both, or the one after the last. */
static uint32_t
search_epochs(
    const struct epoch_list *list, uint64_t sequence, uint64_t time_ms)
{
	uint32_t low = 1;
	uint32_t high = LOAD(list->last) + 1;

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;
		const struct read_epoch *epoch = &list->epochs[middle];

		if (LOAD(epoch->sequence) >= sequence &&
		    LOAD(epoch->time_ms) >= time_ms)
			high = middle;
		else
			low = middle + 1;
	}
	return low;
}

/* Writing entries */

/* Sets *entry as well. A free entry matches the tag 0. */
static inline _Atomic uint32_t *
find_cell(struct read_bucket *bucket, uint32_t hash, uint32_t *entry)
{
#pragma GCC unroll 4
	for (unsigned i = 0; i < BUCKET_ENTRIES; i++) {
		*entry = LOAD(bucket->entries[i]);
		if (((*entry ^ hash) & TAG_MASK) == 0)
			return &bucket->entries[i];
	}
	return NULL;
}

static _Atomic uint32_t *
oldest_cell(struct read_bucket *bucket)
{
	_Atomic uint32_t *oldest = &bucket->entries[0];

	for (unsigned i = 1; i < BUCKET_ENTRIES; i++)
		if ((uint16_t)LOAD(bucket->entries[i]) <
		    (uint16_t)LOAD(*oldest))
			oldest = &bucket->entries[i];
	return oldest;
}

void
read_times_add(struct read_times *times, const uint32_t *hashes, size_t count)
{
	struct read_bucket *buckets = times->table->buckets;
	uint32_t mask = bucket_count(times->table) - 1;
	uint32_t stamp = LOAD(current_list(times->table)->last) << EPOCH_SHIFT;

#pragma GCC unroll 4
	for (size_t i = 0; i < count; i++) {
		uint32_t hash = hashes[i];
		uint32_t entry;
		_Atomic uint32_t *cell =
		    find_cell(&buckets[hash & mask], hash, &entry);

		if (UNLIKELY(cell == NULL))
			cell = oldest_cell(&buckets[hash & mask]);
		STORE(*cell, (hash & TAG_MASK) | stamp);
	}
}

/* A use raises the level n with the probability 2^(1-n). */
static inline unsigned
raise_level(unsigned level, uint32_t *random)
{
	*random = *random * 1664525u + 1013904223u;
	return level +
	    (level < READ_LEVEL_MAX && (uint64_t)*random << level >> 33 == 0);
}

void
read_times_count(struct read_times *times, const uint32_t *hashes, size_t count)
{
	struct read_table *table = times->table;
	const struct epoch_list *list = current_list(table);
	uint32_t mask = bucket_count(table) - 1;
	uint32_t epoch = LOAD(list->last);
	/* The levels from this epoch on have not fallen yet. */
	uint32_t fresh_epoch = search_epochs(list, 0,
	    LOAD(table->origin_ms) +
		half_lives_at(table, &list->epochs[epoch]) * READ_HALF_LIFE_MS);
	uint32_t random = times->random;

	for (size_t i = 0; i < count; i++) {
		uint32_t hash = hashes[i];
		struct read_bucket *bucket = &table->buckets[hash & mask];
		uint32_t entry;
		_Atomic uint32_t *cell = find_cell(bucket, hash, &entry);
		unsigned level = 0;

		if (UNLIKELY(cell == NULL))
			cell = oldest_cell(bucket);
		else if (LIKELY(epoch_of(entry) >= fresh_epoch))
			level = entry % READ_LEVEL_MAX + 1;
		else if (entry != 0)
			level = decayed_level(table, list, entry);
		STORE(*cell,
		    (hash & TAG_MASK) | epoch << EPOCH_SHIFT |
			(raise_level(level, &random) - 1));
	}
	times->random = random;
}

void
read_times_forget(struct read_times *times, uint32_t hash)
{
	struct read_table *table = times->table;
	uint32_t entry;
	_Atomic uint32_t *cell = find_cell(
	    &table->buckets[hash & (bucket_count(table) - 1)], hash, &entry);

	if (cell != NULL)
		STORE(*cell, 0);
}

/* Reading entries */

struct found_entry {
	uint32_t entry; /* 0: none */
	bool is_own; /* else it is the oldest of the key's bucket */
	const struct epoch_list *list;
};

/* Returns an even number unless the bucket is being renumbered. */
static uint64_t
bucket_version(uint64_t merge, uint32_t number)
{
	uint32_t begun = (uint32_t)merge;

	return 2 * (merge >> 32) + (begun > number) + (begun > number + 1);
}

static struct found_entry
find_entry(struct read_table *table, uint32_t hash)
{
	struct found_entry found;
	uint64_t version;
	uint32_t number;
	uint32_t count;

	do {
		count = bucket_count(table);
		number = hash & (count - 1);
		version = bucket_version(LOAD(table->merge), number);
		found.is_own = find_cell(&table->buckets[number], hash,
				   &found.entry) != NULL;
		if (!found.is_own)
			found.entry =
			    LOAD(*oldest_cell(&table->buckets[number]));
	} while (count != bucket_count(table) ||
	    version != bucket_version(LOAD(table->merge), number));
	found.list = &table->lists[version / 2 % 2];
	/* Its epoch can refer to either list, so assume the latest. */
	if (version % 2 != 0 && found.entry != 0)
		found.entry = found.entry % READ_LEVEL_MAX |
		    LOAD(found.list->last) << EPOCH_SHIFT;
	return found;
}

bool
read_times_find(
    const struct read_times *times, uint32_t hash, struct last_read *out)
{
	struct found_entry found = find_entry(times->table, hash);

	if (!found.is_own || found.entry == 0)
		return false;
	out->epoch = epoch_of(found.entry);
	out->sequence = LOAD(found.list->epochs[out->epoch].sequence);
	out->time_ms = LOAD(found.list->epochs[out->epoch].time_ms);
	out->level = decayed_level(times->table, found.list, found.entry);
	return true;
}

uint64_t
read_times_read_by(const struct read_times *times, uint32_t hash)
{
	struct found_entry found = find_entry(times->table, hash);

	return LOAD(found.list->epochs[epoch_of(found.entry)].time_ms);
}

uint64_t
read_times_written_by(const struct read_times *times, uint64_t sequence)
{
	const struct epoch_list *list = current_list(times->table);
	uint32_t epoch = search_epochs(list, sequence, 0);

	return epoch <= LOAD(list->last) ? LOAD(list->epochs[epoch].time_ms)
					 : UINT64_MAX;
}
