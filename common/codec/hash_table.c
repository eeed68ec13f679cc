#include "common/codec/hash_table.h"

#include <string.h>

#include "common/base/mem.h"

#define CAPACITY_MIN 16

void
hash_table_deinit(struct hash_table *table)
{
	mem_free(table->cells);
	*table = (struct hash_table){0};
}

static uint64_t *
cell_at(const struct hash_table *table, size_t index)
{
	return table->cells +
	    (index & (table->capacity - 1)) *
	    (table->entry_bytes / sizeof(uint64_t));
}

/* The hash 0 marks a free cell, so it is stored as 1. */
static uint64_t
nonzero(uint64_t hash)
{
	return hash != 0 ? hash : 1;
}

/* Returns the cell that has the hash, or the free one where it belongs. */
static uint64_t *
probe(const struct hash_table *table, uint64_t hash)
{
	for (size_t index = hash;; index++) {
		uint64_t *cell = cell_at(table, index);

		if (*cell == 0 || *cell == hash)
			return cell;
	}
}

void *
hash_table_find(const struct hash_table *table, uint64_t hash)
{
	uint64_t *cell = table->count > 0 ? probe(table, nonzero(hash)) : NULL;

	return cell != NULL && *cell != 0 ? cell : NULL;
}

static void
grow(struct hash_table *table, size_t entry_bytes)
{
	const struct hash_table old = *table;

	table->entry_bytes = entry_bytes;
	table->capacity = old.capacity > 0 ? 2 * old.capacity : CAPACITY_MIN;
	table->cells = mem_new_array(table->capacity, entry_bytes);
	for (size_t i = 0; i < old.capacity; i++) {
		const uint64_t *cell = cell_at(&old, i);

		if (*cell != 0)
			memcpy(probe(table, *cell), cell, entry_bytes);
	}
	mem_free(old.cells);
}

void *
hash_table_add(struct hash_table *table, uint64_t hash, size_t entry_bytes)
{
	uint64_t *cell;

	if (2 * table->count >= table->capacity)
		grow(table, entry_bytes);
	cell = probe(table, nonzero(hash));
	table->count += *cell == 0;
	*cell = nonzero(hash);
	return cell;
}
