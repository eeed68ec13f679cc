/*
 * hash_table - a table of fixed-size entries that are keyed by a 64-bit hash
 * alone. Keys with the same hash share an entry; name_table.h compares names.
 *
 * An entry is a caller-defined struct that begins with its uint64_t hash.
 *
 * Ownership  A pointer to an entry is valid until the next hash_table_add().
 */
#ifndef COMMON_CODEC_HASH_TABLE_H
#define COMMON_CODEC_HASH_TABLE_H

#include <stddef.h>
#include <stdint.h>

/* A zeroed table is empty. */
struct hash_table {
	uint64_t *cells; /* open addressing; at least half of them are free */
	size_t entry_bytes;
	size_t capacity; /* a power of two, or 0 */
	size_t count;
};

/* Frees the entries. The table is then empty and usable again. */
void hash_table_deinit(struct hash_table *table);

/* Returns the entry, or NULL. */
void *hash_table_find(const struct hash_table *table, uint64_t hash);

/* Returns the entry. If there is none, adds a zeroed one, and `count` grows. */
void *
hash_table_add(struct hash_table *table, uint64_t hash, size_t entry_bytes);

#endif
