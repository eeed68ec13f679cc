/*
 * name_table - a table of objects looked up by name, such as channels and keys.
 *
 * Each space, such as a database or a kind of subscription, is a separate
 * namespace. An object is a caller-defined struct that begins with a struct
 * named.
 *
 * Ownership  The table owns the objects and the copies of their names.
 * Limits     None. A caller that adds names from clients must bound them.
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
