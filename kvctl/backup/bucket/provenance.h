/*
 * provenance - which node and shard a backup or a piece of the archive is from.
 *
 * Releases up to 0.6.0 record none. A provenance that is absent or malformed
 * reads as a zeroed one, and is never an error.
 *
 * Ownership  A provenance holds a reference to its table.
 */
#ifndef KVCTL_BACKUP_BUCKET_PROVENANCE_H
#define KVCTL_BACKUP_BUCKET_PROVENANCE_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "storaged/archive/timeline_writer.h"

/* The file in a backup (storaged/backup/FORMAT.md). */
#define PROVENANCE_NAME "provenance"

struct slot_table;

struct provenance {
	bool is_recorded;
	char node[TIMELINE_NODE_BYTES_MAX + 1];
	/*
	 * The cluster or single node that ran the store, as in a slot table
	 * (common/engine/shard/README.md), also if it is no shard. 0: unknown.
	 */
	uint64_t instance_id;
	/* Of the data directory, which keeps it in a cluster. 0: unknown. */
	uint64_t directory_id;
	uint64_t key_count; /* an estimate, of all databases */
	uint64_t interval_ms; /* backup.archive_interval; 0: unknown */
	struct slot_table *table; /* NULL: the store is not a shard */
	/* In a piece: the node had this table throughout this period. */
	uint64_t table_from_ms;
	uint64_t table_until_ms;
};

/* Adds a member to an index or a piece, if the provenance is recorded. */
void provenance_encode(const struct provenance *provenance, json_t *parent);

/* `parent` may be NULL. */
void provenance_decode(const json_t *parent, struct provenance *out);

/* Writes the file, which a backup of the checkpoint then has too. */
enum status provenance_write(const char *checkpoint,
    const struct provenance *provenance, struct error *err) MUST_CHECK;

/* Reads the provenance of a backup in a directory. */
void provenance_read(const char *backup, struct provenance *out);

/* Removes the file from what was copied from a backup. */
enum status
provenance_forget(const char *directory, struct error *err) MUST_CHECK;

/*
 * Reads the table and the key count from a backup or a stopped data directory,
 * including its journal. Changes nothing. Leaves *out zeroed after a failure,
 * as for a directory that a restore is still filling.
 */
void provenance_inspect(const char *directory, struct provenance *out);

/* `to` is zeroed, or is released first. */
void provenance_copy(struct provenance *to, const struct provenance *from);

void provenance_deinit(struct provenance *provenance);

#endif
