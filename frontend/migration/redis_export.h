/*
 * redis_export - makes a Redis have what a node has, and then what changes
 * there: a way back for who has moved from the one to the other.
 *
 * A key that has changed is read, and written there whole: so nothing depends
 * on how often or in which order that is done, and changes that come faster
 * than they can be sent are joined. How far it has come is kept at the Redis
 * itself, under EXPORT_KEY, so that it goes with the data if that server loses
 * its last seconds. Whatever fails, the next step goes on from there.
 *
 * Failure    UNAVAILABLE, TIMEOUT, BUSY: the node or the Redis is away; go on
 *            later. CONFLICT: it has keys that would be replaced. Else it
 *            cannot be done.
 * Ownership  What the options point to is borrowed until it closes.
 * Threads    None inside.
 * Limits     Of two who write to a Redis the later one goes on.
 */
#ifndef FRONTEND_MIGRATION_REDIS_EXPORT_H
#define FRONTEND_MIGRATION_REDIS_EXPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

struct failover;
struct redis_address;
struct redis_export;

/* The key of the export's position in the Redis. A prefix is appended to it. */
#define EXPORT_KEY "kvctl:export"

/* What an export does that finds no place there. */
enum redis_export_start {
	EXPORT_INTO_EMPTY, /* it copies all, if no key is there */
	EXPORT_REPLACES, /* it copies all, and deletes what the node has not */
	EXPORT_FROM_NOW, /* both are equal: only changes are sent */
	EXPORT_ANEW, /* the same, also where it finds one */
};

struct redis_export_options {
	const struct redis_address *address;
	const struct failover *nodes; /* how the node is reached */
	int database; /* the only one; -1: all */
	unsigned target_database; /* what it is there, if it is only one */
	struct slice prefix; /* of the keys; empty: all */
	uint64_t bytes_per_s; /* 0: as many as can be */
	enum redis_export_start start;
	/* Gets each value that the Redis cannot store, and their count. */
	void (*on_refused)(uint64_t count, unsigned database, struct slice key,
	    struct slice reason);
};

/*
 * Has the next export to this Redis begin with what changes at the node from
 * now on, whenever that is. `start` of the options counts for nothing.
 */
enum status redis_export_prepare(
    const struct redis_export_options *options, struct error *err) MUST_CHECK;

struct redis_export_figures {
	uint64_t written; /* keys */
	uint64_t deleted;
	uint64_t bytes; /* of values */
	uint64_t refused; /* values */
	/* The lag. It does not cover a copy in progress. */
	uint64_t behind_ms;
	bool is_copying; /* all keys are gone over */
	bool lacks_libraries; /* the node refuses to list its functions */
	/* Writes up to this one are there, unless it copies. */
	uint64_t sequence;
};

struct redis_export *
redis_export_create(const struct redis_export_options *options);

/* NULL is allowed. */
void redis_export_close(struct redis_export *export);

/*
 * Does a part of what is to be done, or waits a moment if there is nothing:
 * *is_current then.
 */
enum status redis_export_step(struct redis_export *export, bool *is_current,
    struct error *err) MUST_CHECK;

/*
 * Copies the function libraries now, as the steps do every second. An export of
 * a prefix copies none.
 */
enum status redis_export_libraries(
    struct redis_export *export, struct error *err) MUST_CHECK;

/*
 * Keeps the place at once, as is done every now and then. OK: the Redis has all
 * that the figures say.
 */
enum status
redis_export_save(struct redis_export *export, struct error *err) MUST_CHECK;

/*
 * Removes the place: from now on the Redis is written to by others, and no
 * export may overwrite that unasked.
 */
enum status
redis_export_forget(struct redis_export *export, struct error *err) MUST_CHECK;

/* Counts the keys that the Redis has evicted since this export began. */
enum status redis_export_count_evicted(
    struct redis_export *export, uint64_t *out, struct error *err) MUST_CHECK;

struct redis_export_figures
redis_export_figures(const struct redis_export *export);

#endif
