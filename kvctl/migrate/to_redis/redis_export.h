/*
 * redis_export - copies a node's keys to a Redis, and then their changes.
 *
 * A changed key is read and written whole, so order and repetition do not
 * matter, and changes that outpace the export are coalesced. The position is
 * stored in the Redis, under EXPORT_KEY, so it rolls back with the data if that
 * server loses its last writes. After a failure, the next step resumes there.
 *
 * Failure    UNAVAILABLE, TIMEOUT, BUSY: retry later. CONFLICT: the target has
 *            keys that would be replaced. Any other failure is permanent,
 *            also that clients have written to the target (redis_target.h).
 * Ownership  The options' pointers are borrowed until the export is closed.
 * Limits     A second export to the same Redis stops the first.
 */
#ifndef KVCTL_MIGRATE_TO_REDIS_REDIS_EXPORT_H
#define KVCTL_MIGRATE_TO_REDIS_REDIS_EXPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/import_keys.h"

struct failover;
struct listed_index;
struct redis_address;
struct redis_export;

/* The key of the export's position in the Redis. A prefix is appended to it. */
#define EXPORT_KEY "kvctl:export"

/* Returns false for the position of an import or an export. */
static inline bool
redis_export_is_data(struct slice key)
{
	return !slice_starts_with(key, slice_of_string(EXPORT_KEY)) &&
	    !import_key_is_reserved(key);
}

/* How an export starts if the Redis holds no position. */
enum redis_export_start {
	EXPORT_INTO_EMPTY, /* it copies all, if no key is there */
	EXPORT_REPLACES, /* it copies all, and deletes what the node has not */
	EXPORT_FROM_NOW, /* both are equal: only changes are sent */
	EXPORT_FROM_START, /* the same, also where it finds one */
};

struct redis_export_options {
	const struct redis_address *address;
	const struct failover *nodes; /* how the node is reached */
	int database; /* the only one; -1: all */
	unsigned target_database; /* what it is there, if it is only one */
	struct slice prefix; /* of the keys; empty: all */
	/* Of a cutover with --start or --end. No export resumes from it. */
	bool has_bounds;
	uint64_t bytes_per_s; /* 0: as many as can be */
	enum redis_export_start start;
	bool is_closed; /* the Redis refuses writes since a cutover */
	bool is_shared; /* the writes of other clients do not stop the export */
	/* Gets each value that the Redis cannot store, and their count. */
	void (*on_refused)(uint64_t count, unsigned database, struct slice key,
	    struct slice reason);
	/* Gets each search index that the Redis refuses. NULL: copies none. */
	void (*on_index_refused)(
	    const struct listed_index *index, const struct error *err);
};

static inline bool
redis_export_is_partial(const struct redis_export_options *options)
{
	return options->database >= 0 || options->prefix.size > 0;
}

/* Appends the key of the position. */
void redis_export_position_key(
    const struct redis_export_options *options, struct buffer *out);

/*
 * Has the next export to this Redis begin with what changes at the node from
 * now on, whenever that is. `start` of the options counts for nothing.
 */
enum status redis_export_prepare(
    const struct redis_export_options *options, struct error *err) MUST_CHECK;

struct redis_export_stats {
	uint64_t written; /* keys */
	uint64_t deleted;
	uint64_t bytes; /* of values */
	uint64_t refused; /* values */
	uint64_t index_conflicts; /* the Redis has another definition */
	/* The lag. It does not cover a copy in progress. */
	uint64_t behind_ms;
	bool is_copying; /* all keys are gone over */
	bool lacks_libraries; /* the node refuses to list its functions */
	bool lacks_indexes; /* or its search indexes */
	bool lacks_replicas; /* the last step failed with NOREPLICAS */
	/* Writes up to this one are there, unless it copies. */
	uint64_t sequence;
};

struct redis_export *
redis_export_create(const struct redis_export_options *options);

/* NULL is allowed. */
void redis_export_close(struct redis_export *export);

/* Does some work. If there is none, waits briefly and sets *is_current. */
enum status redis_export_step(struct redis_export *export, bool *is_current,
    struct error *err) MUST_CHECK;

/*
 * Copies the function libraries and the search indexes now, as the steps do
 * every second. An export of a prefix copies no library.
 */
enum status redis_export_definitions(
    struct redis_export *export, struct error *err) MUST_CHECK;

/* Saves the position now. After OK, the Redis has all that was counted. */
enum status
redis_export_save(struct redis_export *export, struct error *err) MUST_CHECK;

/* Deletes the position, so that no export resumes over the clients' writes. */
enum status
redis_export_forget(struct redis_export *export, struct error *err) MUST_CHECK;

/* Counts the keys that the Redis has evicted since this export began. */
enum status redis_export_count_evicted(
    struct redis_export *export, uint64_t *out, struct error *err) MUST_CHECK;

struct redis_export_stats redis_export_stats(const struct redis_export *export);

#endif
