/*
 * shard_writes - stores slot tables, the steps of moves, the rows of maps, and
 * other entries of a shard's system database.
 */
#ifndef KVCTL_SHARD_SHARD_WRITES_H
#define KVCTL_SHARD_SHARD_WRITES_H

#include "kvctl/shard/shard_link.h"

struct frame_entry;
struct move_step;

/* Leaves *out zeroed if the entry is absent. Borrows it until the next call. */
enum status shard_read_entry(const struct shard_link *link, struct slice key,
    struct frame_entry *out, struct error *err) MUST_CHECK;

/* An empty value deletes the entry. */
enum status shard_write_entry(const struct shard_link *link, struct slice key,
    struct slice value, struct error *err) MUST_CHECK;

/*
 * Stores the table, unless the shard has it. Returns STATUS_CONFLICT if another
 * table has been stored since the link's last report.
 */
enum status shard_write_table(const struct shard_link *link,
    const struct slot_table *table, struct error *err) MUST_CHECK;

/*
 * Returns STATUS_CONFLICT if the step is stale, or if `table_sequence` is
 * neither 0 nor that of the slot table.
 */
enum status
shard_write_step(const struct shard_link *link, const struct move_step *step,
    uint64_t table_sequence, struct error *err) MUST_CHECK;

/* Stores all rows of the map, atomically. */
enum status shard_write_map(const struct shard_link *link,
    const struct shard_map *map, struct error *err) MUST_CHECK;

/*
 * Stores one row. Returns STATUS_CONFLICT if the stored row names an instance
 * that is neither the one in the link's last report nor the new one.
 */
enum status shard_write_row(const struct shard_link *link,
    const struct shard_info *row, struct error *err) MUST_CHECK;

#endif
