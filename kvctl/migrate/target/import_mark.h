/*
 * import_mark - how far an import has come, as the node has it: in a key that
 * is written in one transaction with what was imported.
 */
#ifndef KVCTL_MIGRATE_TARGET_IMPORT_MARK_H
#define KVCTL_MIGRATE_TARGET_IMPORT_MARK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/command/import_failures.h"
#include "common/engine/command/import_keys.h"
#include "kvctl/migrate/spool/spool.h"

struct failover;
struct frame_reply;

/* The name in CLIENT LIST of a connection that keeps a mark up to date. */
#define IMPORT_CLIENT_NAME "kvctl-import"
#define IMPORT_MARK_KEY_BYTES 450
#define IMPORT_MARK_BYTES_MAX 330

enum import_phase {
	IMPORT_COPYING, /* the copy is not all there */
	IMPORT_FOLLOWING,
	IMPORT_SWITCHED, /* nothing is taken from the source any more */
	/* These two are never written. */
	IMPORT_NONE, /* there is no mark */
	IMPORT_FOREIGN, /* what is there is none of this release's */
};

struct import_mark {
	enum import_phase phase;
	struct copy_name copy;
	/* The stream is applied up to here, where this database is selected. */
	char id[REPLICATION_ID_BYTES + 1];
	uint64_t position;
	int database;
	/* Sooner deadlines are held (deadline.h). */
	uint64_t horizon_ms;
	bool holds_fields; /* some hash field may have a held deadline */
	uint64_t split_count; /* transactions that other targets shared */
	/*
	 * Commands before `position` that failed, and the first of them, as the
	 * node has recorded them. The import does not continue until the user
	 * accepts their loss.
	 */
	uint32_t failed_count;
	char failed_command[IMPORT_COMMAND_NAME_BYTES];
};

/* Returns true if the mark's replication id is one of a source's two. */
bool import_mark_is_of(
    const struct import_mark *mark, const char *id, const char *previous_id);

/*
 * Makes *common a state from which the target of `other` can resume too. If the
 * two do not continue the same snapshot, that is a copy without a name.
 */
void
import_mark_join(struct import_mark *common, const struct import_mark *other);

/* Appends its text. */
void import_mark_write(const struct import_mark *mark, struct buffer *out);

/* Returns false if the text is not a mark. */
bool import_mark_read(struct slice text, struct import_mark *out);

/* Reads the keys of a node's database that may be marks, with their values. */
enum status import_mark_list(struct failover *nodes, unsigned database,
    bool is_shard, struct frame_reply *out, struct error *err) MUST_CHECK;

/*
 * Looks in database 0 of a store or a shard, and optionally in the others. Also
 * returns false on an error: an administrator need not have the right to read
 * keys.
 */
bool import_mark_exists(struct failover *nodes, bool in_all_databases);

#endif
