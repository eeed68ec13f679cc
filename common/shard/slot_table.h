/*
 * slot_table - the slots that one shard owns: the entry SLOTS_KEY of its store.
 *
 * Bytes: FORMAT.md, "Slot table".
 *
 * Ownership  Tables are counted: a caller that creates, decodes or retains one
 *            closes it. Only a table with one owner may be changed.
 * Threads    A table is retained and closed by one thread.
 */
#ifndef COMMON_SHARD_SLOT_TABLE_H
#define COMMON_SHARD_SLOT_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/shard/slot.h"

#define DEPLOYMENT_ID_BYTES 16

/* Shards are numbered from 1, and a number is never reused. */
#define SHARD_NUMBER_MAX 255u

/* The instance id in the table of a store that another one has replaced. */
#define INSTANCE_REPLACED UINT64_MAX

struct buffer;

/* These numbers are part of the encoding. */
enum slot_state {
	SLOTS_SERVED = 1,
	/* The shard has given the slots up, and may still store their keys. */
	SLOTS_RELEASED = 2,
};

struct slot_range {
	uint16_t first;
	uint16_t last;
	enum slot_state state;
	/* From 1. Of two shards that serve a slot, the higher epoch wins. */
	uint64_t epoch;
};

struct slot_table {
	uint8_t deployment_id[DEPLOYMENT_ID_BYTES];
	unsigned shard; /* 0 only in the table of a malformed entry */
	/* The cluster or single node that may serve the slots: README.md. */
	uint64_t instance_id;
	struct slot_range *ranges; /* ascending; a slot in none is foreign */
	size_t range_count;
	/* Derived from the ranges: */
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

/* Returns the first range that does not end before a hash slot, or NULL. */
const struct slot_range *
slot_table_seek(const struct slot_table *table, int slot);

/* Either table may be NULL. */
bool slot_table_equal(const struct slot_table *a, const struct slot_table *b);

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
