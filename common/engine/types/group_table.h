/*
 * group_table - all consumer groups of one stream, in memory.
 *
 * RDB files and JSON nest the pending entries in their consumers and groups,
 * while the tree sorts records by kind (stream_groups.h). A table converts
 * between the two orders: records are added in any order, and are then sorted,
 * searched, and encoded in the order of the tree.
 *
 * Ownership  A table copies added records, and borrows the elements that it is
 *            loaded from. Zeroed, it is empty.
 * Threads    Pure.
 */
#ifndef COMMON_ENGINE_TYPES_GROUP_TABLE_H
#define COMMON_ENGINE_TYPES_GROUP_TABLE_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/arena.h"
#include "common/engine/types/stream_groups.h"

struct group_table {
	struct slice *records; /* encoded elements */
	size_t count;
	struct arena memory;
	struct buffer scratch;
};

void group_table_deinit(struct group_table *table);

/* Adds a record; for a PENDING also its OWNED. */
void
group_table_add(struct group_table *table, const struct group_record *record);

/* Sorts the records. Returns false if two had one key; one of them is kept. */
bool group_table_sort(struct group_table *table);

/*
 * Fills an empty table with the records among encoded elements, and sorts it.
 * Records that `db repair` could not save are replaced, so that each pending
 * entry has its consumer and its group. Such a group starts at 0-0.
 */
void group_table_load(struct group_table *table, struct slice elements);

/* Appends the records of a sorted table as encoded elements. */
void group_table_encode(const struct group_table *table, struct buffer *row);

/* As stream_groups_list(), with the indexes of a sorted table. */
struct tree_range
group_table_list(struct group_table *table, const struct group_record *record);

struct group_record
group_table_at(const struct group_table *table, size_t index);

/* Returns the PENDING record for an OWNED one of a loaded table. */
struct group_record
group_table_pending(struct group_table *table, size_t index);

#endif
