/*
 * redis_export_private - the state of an export. redis_export.c follows the
 * changes, redis_export_copy.c compares the two sides, redis_export_large.c
 * copies large values, redis_export_indexes.c search indexes, and
 * redis_export_libraries.c function libraries. Together they exceed the limit
 * of a file.
 */
#ifndef KVCTL_MIGRATE_TO_REDIS_REDIS_EXPORT_PRIVATE_H
#define KVCTL_MIGRATE_TO_REDIS_REDIS_EXPORT_PRIVATE_H

#include "common/base/buffer.h"
#include "common/client/event_reader.h"
#include "common/client/failover.h"
#include "kvctl/migrate/to_redis/change_set.h"
#include "kvctl/migrate/to_redis/export_progress.h"
#include "kvctl/migrate/target/import_mark.h"
#include "kvctl/migrate/target/function_libraries.h"
#include "kvctl/migrate/target/node_link.h"
#include "kvctl/migrate/to_redis/redis_export.h"
#include "kvctl/migrate/to_redis/redis_target.h"
#include "kvctl/migrate/digest/value_digest.h"
#include "common/protocols/search/index_list.h"

/* Where the deletion of ranges is. */
struct export_sweep {
	bool is_on; /* in the last one of those that were begun */
	struct redis_databases databases; /* that the target had then */
	unsigned database;
	uint64_t cursor;
	struct buffer keys;
};

/* A value that is copied in parts: redis_export_large.c. */
struct export_large {
	struct redis_client *node; /* NULL: no value is being copied */
	struct changed_key key;
	enum value_kind kind;
	char cursor[48]; /* where the next part begins */
	uint64_t count; /* of what has been copied */
	bool has_groups; /* of a stream: they have been copied */
	bool is_read; /* to its end */
	bool is_refused; /* the target cannot store the value */
};

/* The function libraries: redis_export_libraries.c. */
struct export_libraries {
	struct function_libraries sent; /* what the node had at the last poll */
	bool is_sent; /* on the current connection to the target */
};

/* The search indexes: redis_export_indexes.c. */
struct export_indexes {
	struct index_list seen; /* what the node had at the last poll */
	struct index_list written; /* those of them that the target has taken */
	bool is_sent; /* on the current connection to the target */
};

/* New changes are coalesced while the previous ones are being sent. */
struct redis_export {
	struct redis_export_options options;
	struct failover told_by; /* the node that sends the events ... */
	struct node_link node; /* ... and the one that is read */
	struct redis_target target; /* closed: the export has to begin */
	char store[EXPORT_STORE_BYTES + 1]; /* the id of the node's */
	struct event_reader reader;
	bool has_begun; /* once; what is at the target is ours to replace */
	bool ignores_position; /* at its start, since clients have written */
	struct change_set changes; /* those that came last */
	struct change_set sending; /* keys are taken off its end */
	bool is_sending; /* it was not yet seen that all of it is there */
	/* Ranges in which the target may have stale keys, in any order. */
	struct change_set deletions;
	struct export_sweep sweep;
	struct export_large large;
	struct export_libraries libraries;
	struct export_indexes indexes;
	uint64_t polled_ms; /* for both; 0: not on this connection */
	struct export_progress
	    now; /* with `changes`, all is known up to here */
	struct export_progress then; /* the same with `sending` */
	struct export_progress reached; /* all of that is at the target */
	uint64_t saved_ms;
	uint64_t allowed_ms; /* when the next bytes may be sent */
	struct redis_export_stats figures;
	uint64_t evicted_before; /* by the target, when the export began */
};

/* Returns the target's number for a database of the node. */
static inline unsigned
redis_export_database(const struct redis_export *export, unsigned database)
{
	return export->options.database < 0 ? database
					    : export->options.target_database;
}

/* -- redis_export.c -- */

/* Schedules the deletion of all keys of the target that the node lacks. */
void redis_export_clean(struct redis_export *export);

/* Counts and reports something that the target cannot store. */
void redis_export_refuse(struct redis_export *export, unsigned database,
    struct slice key, struct slice reason);

/* A key has changed, or may have. */
void redis_export_note(
    struct redis_export *export, uint8_t database, struct slice key);

/* Reads a list of keys (frame_request.h) from the node, with a quorum. */
enum status redis_export_read(struct redis_export *export, unsigned database,
    struct slice keys, uint32_t count, uint8_t flags, struct frame_reply *out,
    struct error *err) MUST_CHECK;

/* -- The parts of redis_export_definitions() -- */

enum status redis_export_libraries(
    struct redis_export *export, struct error *err) MUST_CHECK;
enum status
redis_export_indexes(struct redis_export *export, struct error *err) MUST_CHECK;
void redis_export_indexes_deinit(struct export_indexes *indexes);

/* -- redis_export_large.c -- */

/* Begins to copy a value that no reply has room for. */
enum status redis_export_large_begin(struct redis_export *export,
    const struct changed_key *key, struct error *err) MUST_CHECK;

/* Copies a part of it; large.node is NULL when all is there. */
enum status redis_export_large_step(
    struct redis_export *export, struct error *err) MUST_CHECK;

/* Abandons the value. The target keeps what it has under that key. */
void
redis_export_large_refuse(struct redis_export *export, struct slice reason);

void redis_export_large_end(struct export_large *large);

/* -- redis_export_copy.c -- */

/* Whether the target has any of the keys that it is to be given. */
enum status redis_export_look(
    struct redis_export *export, bool *has_keys, struct error *err) MUST_CHECK;

/*
 * Fails if the target has the position of a cutover or an export with another
 * scope, which shares keys with this one. The node may have changed them since.
 */
enum status redis_export_refuse_other_position(
    struct redis_export *export, struct error *err) MUST_CHECK;

/* Scans a page of the node's keys, and adds the changed ones to `changes`. */
enum status
redis_export_compare(struct redis_export *export, struct error *err) MUST_CHECK;

/* Deletes a part of the keys in `deletions` that the node has not. */
enum status
redis_export_sweep(struct redis_export *export, struct error *err) MUST_CHECK;

#endif
