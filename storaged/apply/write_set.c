#include "storaged/apply/write_set.h"

#include "common/base/arena_mark.h"
#include "common/base/attributes.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "storaged/apply/apply.h"

/* Writes for which the memory is kept when the set is emptied. */
#define KEEP_WRITES_MAX 16384u
#define WRITES_MIN 64u

/* The most that the previous batch may suggest for the next one. */
#define WRITES_PER_COMMAND_MAX 16u

/* So many writes are told to the store before the first of them is put. */
#define WRITES_AHEAD 64u

#define NO_WRITE UINT32_MAX

/* The copy of a part is used again if it has at most so many of these units. */
#define ROOM_UNIT_BYTES 64u
#define ROOM_UNITS_MAX 48u

struct write {
	struct entry entry; /* of a range: start, end and sequence */
	uint64_t hash;
	uint32_t previous; /* the one before it in its bucket */
	uint32_t passed; /* the one whose place it takes, or NO_WRITE */
	bool is_range;
	bool is_passed; /* a later one takes its place in the store */
	bool is_part; /* of a large value, in a room */
};

/* What the value of a part has left. */
struct room {
	struct room *next;
};

struct write_set {
	struct write *writes;
	uint32_t *buckets; /* the newest write of each; twice as many */
	size_t capacity; /* of writes; a power of two */
	size_t bucket_mask;
	size_t count;
	size_t last_count; /* of the last batch that had writes */
	size_t kept; /* writes before this number stay, whatever comes */
	uint32_t ranges[WRITE_SET_RANGES_MAX]; /* which of the writes are */
	size_t range_count;
	struct arena copies;
	struct room *rooms[ROOM_UNITS_MAX + 1]; /* in `copies`, by units */
	/* The state at the last commit; undoing frees the copies after it. */
	size_t committed_count;
	struct arena_mark committed_copies;
	bool has_uncommitted_rooms; /* `rooms` may point to those copies */
	/* The state at the begin of the open transaction. */
	size_t begun_count; /* 0 if there is none */
	struct arena_mark begun_copies;
};

struct write_set *
write_set_create(void)
{
	return mem_new(sizeof(struct write_set));
}

static void
free_writes(struct write_set *set)
{
	mem_free(set->writes);
	mem_free(set->buckets);
	set->writes = NULL;
	set->buckets = NULL;
	set->capacity = 0;
}

void
write_set_close(struct write_set *set)
{
	if (set == NULL)
		return;
	free_writes(set);
	arena_deinit(&set->copies);
	mem_free(set);
}

void
write_set_reset(struct write_set *set, size_t write_count_max)
{
	size_t capacity = WRITES_MIN;

	if (set->count > 0)
		set->last_count = set->count;
	/* Commands on large values write several entries, batch after batch. */
	if (write_count_max < set->last_count &&
	    set->last_count <= write_count_max * WRITES_PER_COMMAND_MAX &&
	    set->last_count <= KEEP_WRITES_MAX)
		write_count_max = set->last_count;
	if (set->copies.size_bytes > 0)
		memset(set->rooms, 0, sizeof(set->rooms));
	arena_deinit(&set->copies);
	set->count = 0;
	set->kept = 0;
	set->committed_count = 0;
	set->committed_copies = (struct arena_mark){0};
	set->has_uncommitted_rooms = false;
	set->begun_count = 0;
	set->range_count = 0;
	if (set->capacity > KEEP_WRITES_MAX)
		free_writes(set);
	if (write_count_max == 0)
		return;
	while (capacity < write_count_max)
		capacity *= 2;
	if (capacity > set->capacity) {
		free_writes(set);
		set->writes = mem_resize(NULL, capacity * sizeof(*set->writes));
		set->buckets =
		    mem_resize(NULL, 2 * capacity * sizeof(*set->buckets));
		set->capacity = capacity;
	}
	/* Only as many buckets as this batch needs have to be cleared. */
	set->bucket_mask = 2 * capacity - 1;
	memset(set->buckets, 0xff, 2 * capacity * sizeof(*set->buckets));
}

static uint32_t *
bucket_of(const struct write_set *set, uint64_t hash)
{
	return &set->buckets[hash & set->bucket_mask];
}

/* The newest write of the key, or NO_WRITE. */
static uint32_t
find(const struct write_set *set, struct slice key, uint64_t hash)
{
	uint32_t at = *bucket_of(set, hash);

	while (at != NO_WRITE &&
	    (set->writes[at].hash != hash ||
		!slice_equal(set->writes[at].entry.key, key)))
		at = set->writes[at].previous;
	return at;
}

static void
link_write(struct write_set *set, size_t number)
{
	struct write *write = &set->writes[number];
	uint32_t *bucket = bucket_of(set, write->hash);

	write->previous = *bucket;
	*bucket = (uint32_t)number;
}

/*
 * Some commands write more than one entry, up to many thousands. Room for them
 * may be there from another batch, but not as many buckets.
 */
static __attribute__((noinline)) void
grow(struct write_set *set)
{
	size_t bucket_count = 2 * (set->bucket_mask + 1);

	if (set->count == set->capacity) {
		set->capacity *= 2;
		set->writes = mem_resize(
		    set->writes, set->capacity * sizeof(*set->writes));
		set->buckets = mem_resize(
		    set->buckets, 2 * set->capacity * sizeof(*set->buckets));
	}
	set->bucket_mask = bucket_count - 1;
	memset(set->buckets, 0xff, bucket_count * sizeof(*set->buckets));
	for (size_t i = 0; i < set->count; i++)
		if (!set->writes[i].is_range)
			link_write(set, i);
}

static inline void
make_room(struct write_set *set)
{
	if (UNLIKELY(2 * set->count > set->bucket_mask))
		grow(set);
}

/* Sets the fields one by one, which is faster than clearing them first. */
static inline struct write *
append_write(struct write_set *set, const struct entry *entry, uint64_t hash)
{
	struct write *write;

	make_room(set);
	write = &set->writes[set->count];
	write->entry = *entry;
	write->hash = hash;
	write->passed = NO_WRITE;
	write->is_range = write->is_passed = write->is_part = false;
	link_write(set, set->count++);
	return write;
}

void
write_set_add(struct write_set *set, const struct entry *entry, uint64_t hash)
{
	(void)append_write(set, entry, hash);
}

static size_t
units_of(struct slice value)
{
	return (value.size + ROOM_UNIT_BYTES - 1) / ROOM_UNIT_BYTES;
}

static struct slice
copy_to_room(struct write_set *set, struct slice value)
{
	size_t units = units_of(value);
	struct room *room = set->rooms[units];

	if (room == NULL)
		room = arena_new(&set->copies, units * ROOM_UNIT_BYTES);
	else
		set->rooms[units] = room->next;
	return slice_of(memcpy(room, value.data, value.size), value.size);
}

static void
leave_room(struct write_set *set, struct write *write)
{
	struct room *room = (struct room *)(uintptr_t)write->entry.value.data;
	size_t units = units_of(write->entry.value);

	room->next = set->rooms[units];
	set->rooms[units] = room;
	write->entry.value = SLICE_EMPTY;
}

static void
put(struct write_set *set, const struct entry *entry, uint64_t hash,
    bool is_part)
{
	uint32_t at = find(set, entry->key, hash);
	struct slice key = at == NO_WRITE ? write_set_dup(set, entry->key)
					  : set->writes[at].entry.key;
	struct slice value = is_part ? copy_to_room(set, entry->value)
				     : write_set_dup(set, entry->value);
	struct write *write;

	if (at != NO_WRITE &&
	    set->writes[at].entry.sequence == entry->sequence) {
		write = &set->writes[at];
		if (write->is_part) {
			leave_room(set, write);
			set->has_uncommitted_rooms = true;
		}
		write->entry = *entry;
	} else {
		write = append_write(set, entry, hash);
		if (at != NO_WRITE && at >= set->kept) {
			set->writes[at].is_passed = true;
			write->passed = at;
		}
	}
	write->entry.key = key;
	write->entry.value = value;
	write->is_part = is_part;
}

void
write_set_put(struct write_set *set, const struct entry *entry, uint64_t hash)
{
	put(set, entry, hash, false);
}

void
write_set_put_part(
    struct write_set *set, const struct entry *entry, uint64_t hash)
{
	put(set, entry, hash,
	    entry->value.size > 0 && units_of(entry->value) <= ROOM_UNITS_MAX);
}

/*
 * Frees the parts numbered from `from` to before `end` that the writes from
 * `first` on have replaced.
 */
static void
free_passed_parts(struct write_set *set, size_t first, size_t from, size_t end)
{
	for (size_t i = first; i < set->count; i++) {
		uint32_t passed = set->writes[i].passed;

		if (passed >= from && passed < end &&
		    set->writes[passed].is_part)
			leave_room(set, &set->writes[passed]);
	}
}

void
write_set_commit(struct write_set *set, size_t size)
{
	/* An abort would need the parts from before the transaction. */
	free_passed_parts(set, size, set->begun_count, set->count);
	set->committed_count = set->count;
	set->committed_copies = arena_mark(&set->copies);
	set->has_uncommitted_rooms = false;
}

void
write_set_keep(struct write_set *set)
{
	set->kept = set->count;
}

void
write_set_add_range(struct write_set *set, const struct range_tombstone *range)
{
	CHECK(set->range_count < WRITE_SET_RANGES_MAX);
	make_room(set);
	set->ranges[set->range_count++] = (uint32_t)set->count;
	set->writes[set->count++] = (struct write){
	    .entry = {.key = write_set_dup(set, range->start),
		.value = write_set_dup(set, range->end),
		.sequence = range->sequence},
	    .passed = NO_WRITE,
	    .is_range = true,
	};
}

static struct range_tombstone
range_of(const struct write *write)
{
	return (struct range_tombstone){
	    .start = write->entry.key,
	    .end = write->entry.value,
	    .sequence = write->entry.sequence,
	};
}

struct arena *
write_set_memory(struct write_set *set)
{
	return &set->copies;
}

struct slice
write_set_dup(struct write_set *set, struct slice bytes)
{
	return arena_dup(&set->copies, bytes);
}

/* The newest range over `key`; its sequence, or 0 if there is none. */
static uint64_t
cover(const struct write_set *set, struct slice key)
{
	for (size_t i = set->range_count; i > 0; i--) {
		struct range_tombstone range =
		    range_of(&set->writes[set->ranges[i - 1]]);

		if (range_tombstone_holds(&range, key))
			return range.sequence;
	}
	return 0;
}

enum lookup
write_set_find(const struct write_set *set, struct slice key, uint64_t hash,
    struct entry *out)
{
	uint64_t covered = cover(set, key);
	uint32_t at = find(set, key, hash);

	if (at != NO_WRITE && set->writes[at].entry.sequence > covered) {
		*out = set->writes[at].entry;
		return LOOKUP_FOUND;
	}
	if (covered == 0)
		return LOOKUP_ABSENT;
	*out = (struct entry){
	    .key = key, .sequence = covered, .kind = ENTRY_TOMBSTONE};
	return LOOKUP_FOUND;
}

size_t
write_set_size(const struct write_set *set)
{
	return set->count;
}

size_t
write_set_range_count(const struct write_set *set)
{
	return set->range_count;
}

void
write_set_undo(struct write_set *set, size_t size)
{
	CHECK(size <= set->count);
	while (set->count > size) {
		const struct write *write = &set->writes[--set->count];
		uint32_t before;

		if (write->is_range) {
			set->range_count--;
			continue;
		}
		*bucket_of(set, write->hash) = write->previous;
		before = find(set, write->entry.key, write->hash);
		if (before != NO_WRITE)
			set->writes[before].is_passed = false;
	}
	if (set->kept > size)
		set->kept = size;
	if (size > set->committed_count)
		return;
	arena_rewind(&set->copies, &set->committed_copies);
	if (set->has_uncommitted_rooms)
		memset(set->rooms, 0, sizeof(set->rooms));
	set->has_uncommitted_rooms = false;
}

void
write_set_begin_transaction(struct write_set *set)
{
	set->begun_count = set->count;
	set->begun_copies = arena_mark(&set->copies);
}

void
write_set_end_transaction(struct write_set *set)
{
	free_passed_parts(set, set->begun_count, 0, set->begun_count);
	set->begun_count = 0;
}

void
write_set_abort_transaction(struct write_set *set)
{
	set->committed_count = set->begun_count;
	set->committed_copies = set->begun_copies;
	set->has_uncommitted_rooms = true;
	write_set_undo(set, set->begun_count);
	set->begun_count = 0;
}

struct apply_need
write_set_need(const struct write_set *set)
{
	struct apply_need need = {.ranges = set->range_count};

	for (size_t i = 0; i < set->count; i++) {
		const struct write *write = &set->writes[i];

		if (write->is_passed)
			continue;
		need.entries += !write->is_range;
		/* A range has its bounds there. */
		need.bytes += write->entry.key.size + write->entry.value.size;
	}
	return need;
}

static void
put_ahead(
    const struct write_set *set, size_t first, const struct apply_store *store)
{
	uint64_t hashes[WRITES_AHEAD];
	size_t count = 0;

	for (size_t i = first; i < set->count && i < first + WRITES_AHEAD; i++)
		if (!set->writes[i].is_range && !set->writes[i].is_passed)
			hashes[count++] = set->writes[i].hash;
	if (count > 1)
		store->put_ahead(store->context, hashes, count);
}

void
write_set_emit(const struct write_set *set, const struct apply_store *store)
{
	for (size_t i = 0; i < set->count; i++) {
		const struct write *write = &set->writes[i];

		if (i % WRITES_AHEAD == 0 && store->put_ahead != NULL)
			put_ahead(set, i, store);
		if (write->is_range) {
			struct range_tombstone range = range_of(write);

			store->delete_range(store->context, &range);
		} else if (!write->is_passed) {
			store->put(store->context, &write->entry, write->hash);
		} else if (store->pass != NULL) {
			store->pass(store->context, &write->entry);
		}
	}
}
