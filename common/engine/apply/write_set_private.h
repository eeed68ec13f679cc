/*
 * write_set_private - the state that write_set.c shares with the modules that
 * keep one kind of value in it: open_head.c (metadata of large collections),
 * large_nodes.c (their buckets and nodes), inline_value.c (small collections)
 * and held_value.c (values that outlast a batch). bucket_search.c finds written
 * buckets, and write_limits.c bounds the writes. Together they exceed the limit
 * of a file.
 *
 * Each key has one cell, with its current version. The list of writes has the
 * order and the sequences of all versions, and the values of the earlier ones
 * that still have a reader.
 */
#ifndef COMMON_ENGINE_APPLY_WRITE_SET_PRIVATE_H
#define COMMON_ENGINE_APPLY_WRITE_SET_PRIVATE_H

#include "common/engine/command/key_space.h"
#include "common/engine/apply/node_pool.h"
#include "common/engine/apply/write_set.h"

#define NO_WRITE UINT32_MAX

#define PART_CACHE_BITS 10u

struct large;
struct open_head;

/* The part of a cell that an undo restores. */
struct cell_state {
	struct node_buffer value;
	struct open_head *head; /* or NULL */
	uint32_t write; /* the newest; NO_WRITE: this is the store's version */
	uint32_t epoch;
	bool is_present;
	bool is_open; /* `head` is the value, decoded */
	bool needs_encoding; /* `value` is empty until the head is encoded */
	bool is_held; /* the store refers to it: held_value.h */
};

struct cell {
	struct cell_state state;
	uint64_t hash;
	struct cell *next; /* in its hash bucket */
	struct cell *older; /* the cell that was created before it */
	/* Of a node or a bucket in the cache of parts: large_bucket_key(). */
	uint64_t version; /* 0: it has not been there */
	uint32_t number;
	uint32_t key_size;
	uint8_t key[];
};

struct write {
	struct cell *cell; /* NULL: a range */
	const uint8_t *value; /* set when a later write supersedes it */
	uint64_t sequence;
	uint64_t deadline_ms;
	uint32_t value_size;
	uint8_t kind; /* enum entry_kind */
	uint8_t type; /* enum value_type */
	bool is_passed; /* once superseded: it does not go to the store */
};

/* Free memory for cells, which are adjacent to save cache misses. */
struct cell_block {
	uint8_t *next;
	size_t size;
};

/* The state to which an undo returns. */
struct write_mark {
	size_t count;
	size_t range_count;
	struct cell *newest;
	struct cell_block block;
};

struct write_set {
	struct node_pool pool;
	struct arena scratch;
	struct write *writes;
	size_t count;
	size_t capacity;
	size_t kept; /* writes before this number go to the store */
	struct cell **buckets;
	size_t bucket_mask;
	size_t bucket_capacity;
	struct cell *newest;
	struct cell_block block;
	size_t cell_count;
	size_t last_cell_count; /* of the last batch that had any */
	struct write_mark group;
	struct write_mark transaction;
	size_t range_count;
	struct range_tombstone ranges[WRITE_SET_RANGES_MAX];
	/* The prefix of the stored keys of parts. Its size is 0 if unknown. */
	size_t prefix_size;
	uint8_t prefix[KEY_MARK_BYTES_MAX + 1];
	unsigned part_read_count;
	/* Finds the cells of recent parts without building their keys. */
	struct cell *parts[1u << PART_CACHE_BITS];
};

static inline struct slice
cell_key(const struct cell *cell)
{
	return slice_of(cell->key, cell->key_size);
}

static inline struct cell **
part_cache_entry(struct write_set *set, uint64_t version, uint32_t number)
{
	const uint64_t golden_ratio = UINT64_C(0x9e3779b97f4a7c15);

	return &set->parts[((version << 20U) + number) * golden_ratio >>
	    (64U - PART_CACHE_BITS)];
}

/* Returns NULL if the key has no cell. */
struct cell *
cell_find(const struct write_set *set, struct slice key, uint64_t hash);

/* Adds a cell without a value, for a key that has none. */
struct cell *cell_add(struct write_set *set, struct slice key, uint64_t hash);

static inline struct cell *
cell_find_or_add(struct write_set *set, struct slice key, uint64_t hash)
{
	struct cell *cell = cell_find(set, key, hash);

	return cell != NULL ? cell : cell_add(set, key, hash);
}

/*
 * Returns the sequence of the newest range that deletes the key after its last
 * write, or 0. `cell` may be NULL.
 */
uint64_t cell_cover(
    const struct write_set *set, const struct cell *cell, struct slice key);

/* Returns true if the cell's version goes to the store, whatever follows. */
static inline bool
cell_is_kept(const struct write_set *set, const struct cell *cell)
{
	return cell->state.write < set->kept;
}

static inline void
cell_save(struct write_set *set, struct cell *cell)
{
	node_pool_save(
	    &set->pool, &cell->state, sizeof(cell->state), &cell->state.epoch);
}

/* Gives a cell that needs it the encoding of its head. */
void cell_encode(struct write_set *set, struct cell *cell);

/* Returns the decoded metadata of a cell that has a head. */
const struct large *cell_head(const struct cell *cell);

/* Leaves the value to the cell's last write, which goes to the store. */
void cell_keep_version(struct write_set *set, struct cell *cell);

void write_set_grow(struct write_set *set);

static inline struct write *
write_set_append(struct write_set *set, struct cell *cell, uint64_t sequence)
{
	struct write *write;

	if (UNLIKELY(set->count == set->capacity))
		write_set_grow(set);
	write = &set->writes[set->count++];
	write->cell = cell;
	write->sequence = sequence;
	return write;
}

/*
 * Returns the write of a command that changes the cell. It takes the place of
 * the last one, unless that is kept. The caller then sets the rest of the
 * write, and edits or replaces the value.
 */
static inline struct write *
cell_write(struct write_set *set, struct cell *cell, uint64_t sequence)
{
	struct cell_state *state = &cell->state;

	cell_save(set, cell);
	if (state->write != NO_WRITE) {
		struct write *last = &set->writes[state->write];

		if (last->sequence == sequence)
			return last;
		last->is_passed = true;
		last->value = state->value.data;
		last->value_size =
		    state->value.capacity == 0 ? state->value.size : 0;
		if (UNLIKELY(cell_is_kept(set, cell)))
			cell_keep_version(set, cell);
	}
	state->write = (uint32_t)set->count;
	return write_set_append(set, cell, sequence);
}

static inline void
write_to_entry(const struct write *write, struct slice value, struct entry *out)
{
	*out = (struct entry){.key = cell_key(write->cell),
	    .value = value,
	    .sequence = write->sequence,
	    .deadline_ms = write->deadline_ms,
	    .kind = (enum entry_kind)write->kind,
	    .type = (enum value_type)write->type};
}

/* Describes the version that the cell's write has left. */
static inline void
cell_describe(struct cell *cell, struct write *write, enum entry_kind kind,
    enum value_type type, uint64_t deadline_ms)
{
	write->kind = (uint8_t)kind;
	write->type = (uint8_t)type;
	write->deadline_ms = deadline_ms;
	cell->state.is_present = kind == ENTRY_PUT;
	cell->state.is_open = cell->state.needs_encoding = false;
}

#endif
