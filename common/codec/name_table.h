/*
 * name_table - things that are found by a name, such as channels and keys.
 *
 * The same bytes name another thing in each space: a database, a kind of
 * subscription. A thing is a struct of the caller's that begins with a struct
 * named.
 *
 * Ownership  Things and the copies of their names belong to the table.
 * Limits     None of its own: whoever adds names from outside bounds them.
 */
#ifndef COMMON_CODEC_NAME_TABLE_H
#define COMMON_CODEC_NAME_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"

struct named {
	struct slice name;
	uint32_t space;
	uint32_t place; /* in `all` */
	uint64_t hash;
	struct named *next; /* in its chain */
};

/* A zeroed one is empty. */
struct name_table {
	void **all; /* the things, without gaps; the last fills one */
	size_t count;
	struct named **chains;
	size_t chain_count; /* a power of two, at least `count` */
};

/* Frees all things; the table is empty and usable again. */
void name_table_deinit(struct name_table *table);

/* NULL: there is none. */
void *name_table_find(
    const struct name_table *table, unsigned space, struct slice name);

/* Makes a zeroed thing of `size` bytes, for a name that has none. */
void *name_table_add(
    struct name_table *table, unsigned space, struct slice name, size_t size);

/* Frees it. A table that has grown gives its memory back with the last one. */
void name_table_remove(struct name_table *table, struct named *thing);

#endif
