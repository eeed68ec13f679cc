/*
 * slot_table - the slots that one shard owns: the entry SLOTS_KEY of its store.
 *
 * Bytes: FORMAT.md, "Slot table".
 *
 * Ownership  Tables are counted: a caller that creates, decodes or retains one
 *            closes it. Only a table with one owner may be changed.
 * Threads    A table is retained and closed by one thread.
 */
#ifndef COMMON_ENGINE_SHARD_SLOT_TABLE_H
#define COMMON_ENGINE_SHARD_SLOT_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/shard/slot.h"

#define DEPLOYMENT_ID_BYTES 16

/* Shards are numbered from 1, and a number is never reused. */
#define SHARD_NUMBER_MAX 255u

/* The instance id in the table of a store that another one has replaced. */
#define INSTANCE_REPLACED UINT64_MAX

struct buffer;
struct slot_set;

/* These numbers are part of the encoding. */
enum slot_state {
	SLOTS_ABSENT = 0, /* the slot is in no range */
	SLOTS_SERVED = 1,
	/* The shard has given the slots up, and may still store their keys. */
	SLOTS_RELEASED = 2,
	/* The other states belong to a move: common/engine/move/README.md. */
	SLOTS_EXPORTING = 3, /* served */
	SLOTS_IMPORTING = 4,
	SLOTS_IMPORTED = 5, /* a round has ended, so ACQUIRE may be next */
	SLOTS_PURGING = 6,
};

struct slot_range {
	uint16_t first;
	uint16_t last;
	enum slot_state state;
	/* From 1. Of two shards that serve a slot, the higher epoch wins. */
	uint64_t epoch;
};

static inline bool
slot_state_is_served(enum slot_state state)
{
	return state == SLOTS_SERVED || state == SLOTS_EXPORTING;
}

static inline bool
slot_state_is_import(enum slot_state state)
{
	return state == SLOTS_IMPORTING || state == SLOTS_IMPORTED;
}

/* Returns true if the stored keys of a foreign slot may yet be served. */
static inline bool
slot_state_keeps_keys(enum slot_state state)
{
	return state != SLOTS_ABSENT && state != SLOTS_PURGING;
}

struct slot_table {
	uint8_t deployment_id[DEPLOYMENT_ID_BYTES];
	unsigned shard; /* 0 only in the table of a malformed entry */
	/* The cluster or single node that may serve the slots: README.md. */
	uint64_t instance_id;
	struct slot_range *ranges; /* ascending; a slot in none is foreign */
	size_t range_count;
	/* The shard to which a move has released slots; 0 after their purge. */
	unsigned successor;
	/* Derived from the ranges: */
	unsigned states; /* a bit for each enum slot_state that a range has */
	unsigned served_count; /* of the hash slots */
	bool is_whole; /* it is shard 1, and serves every slot */
	bool stores_foreign_keys; /* that may be so */
	unsigned references;
	uint64_t served[KEY_SLOTS / 64 + 1]; /* a bit for each slot */
};

/* Returns a table without ranges. */
struct slot_table *
slot_table_create(const uint8_t deployment_id[DEPLOYMENT_ID_BYTES],
    unsigned shard, uint64_t instance_id);

/* Returns `table`, which may be NULL. */
struct slot_table *slot_table_retain(struct slot_table *table);

/* NULL is allowed. */
void slot_table_close(struct slot_table *table);

/* Gives the slots of `range` its state and epoch. */
void slot_table_set(struct slot_table *table, const struct slot_range *range);

/*
 * Gives the slots a state, and an epoch unless that is 0. A slot that is in no
 * range needs an epoch.
 */
void slot_table_change(struct slot_table *table, const struct slot_set *slots,
    enum slot_state state, uint64_t epoch);

/* Returns the state of a hash slot. */
enum slot_state slot_table_state(const struct slot_table *table, int slot);

/* Returns the state of a stored key's slot; SERVED outside database 0. */
enum slot_state slot_table_state_stored(const struct slot_table *table,
    const struct key_spaces *spaces, struct slice stored);

/* Replaces `out` by the slots that have a state other than SLOTS_ABSENT. */
void slot_table_collect(const struct slot_table *table, enum slot_state state,
    struct slot_set *out);

static inline bool
slot_table_has(const struct slot_table *table, enum slot_state state)
{
	return (table->states >> state & 1) != 0;
}

static inline bool
slot_table_is_importing(const struct slot_table *table)
{
	return slot_table_has(table, SLOTS_IMPORTING) ||
	    slot_table_has(table, SLOTS_IMPORTED);
}

/*
 * Returns true if a request for a foreign slot must wait for the next table,
 * because the source of a move may already redirect here. `slot` may be any
 * value of slot.h.
 */
bool slot_table_must_wait(const struct slot_table *table, int slot);

/*
 * Returns the shard to which this one has just released a slot, or 0. The map
 * of shards learns that later. `slot` may be any value of slot.h.
 */
unsigned slot_table_successor(const struct slot_table *table, int slot);

/* Returns the first range that does not end before a hash slot, or NULL. */
const struct slot_range *
slot_table_seek(const struct slot_table *table, int slot);

/* Either table may be NULL. */
bool slot_table_equal(const struct slot_table *a, const struct slot_table *b);

/*
 * Returns true if both tables serve a hash slot in the same epoch, or neither
 * serves it. Any other value of slot.h stands for all hash slots.
 */
bool slot_table_same_owner(
    const struct slot_table *a, const struct slot_table *b, int slot);

/* Appends the served ranges as elements of a JSON array: "[0,9],[20,29]". */
void
slot_table_print_served(const struct slot_table *table, struct buffer *out);

void slot_table_encode(const struct slot_table *table, struct buffer *out);

/* INVALID if the bytes are malformed, VERSION if a later release wrote them. */
enum status slot_table_decode(
    struct slice bytes, struct slot_table **out, struct error *err) MUST_CHECK;

/* Decodes a stored table. A malformed entry gives one that serves nothing. */
struct slot_table *slot_table_decode_stored(struct slice bytes);

/* `slot` is a hash slot or SLOT_OTHER_DATABASES. */
static inline bool
slot_table_serves(const struct slot_table *table, int slot)
{
	return (table->served[(unsigned)slot / 64] >> ((unsigned)slot % 64) &
		   1) != 0;
}

/* Returns true for a client's key whose slot the shard does not serve. */
static inline bool
slot_table_is_foreign(
    const struct slot_table *table, unsigned database, struct slice key)
{
	return !table->is_whole && database < SYSTEM_DATABASE &&
	    !slot_table_serves(table, slot_of_key(database, key));
}

/* Like slot_table_is_foreign(), for a key in its stored form. */
bool slot_table_is_foreign_stored(const struct slot_table *table,
    const struct key_spaces *spaces, struct slice stored);

#endif
