/*
 * db_dump - what a data directory holds, entry by entry, without a server.
 *
 * Either what a client would see (live entries, each key once, in order) or,
 * raw, what is stored: from the newest source to the oldest, its range
 * tombstones and the newest version, expired or a tombstone though it be, that
 * it has of each key. (Of the journal too, which is applied to memtables: what
 * it overwrote in one of them is not shown.) There a large value is its head,
 * and its buckets are entries of their own.
 *
 * Failure  What a callback was given before a failure is right. If a
 *          replicated log is damaged, the dump shows the state before the
 *          damage, and then fails.
 * Threads  That of the caller.
 */
#ifndef STORAGED_INSPECT_DB_DUMP_H
#define STORAGED_INSPECT_DB_DUMP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/types/value_type.h"

struct data_folder;
struct dump_elements;
struct packed;

enum db_dump_kind {
	DB_DUMP_PUT,
	DB_DUMP_TOMBSTONE,
	DB_DUMP_RANGE
};

/* Borrowed for the length of the call. */
struct db_dump_entry {
	enum db_dump_kind kind;
	unsigned database; /* raw: 0, and the key is where it is stored */
	struct slice key; /* a range: its first key */
	struct slice value; /* a range: the key behind it; empty: no end */
	uint64_t sequence;
	uint64_t deadline_ms; /* since 1970; 0: never */
	enum value_type type; /* of the value */
	/* Not NULL: it is large, and db_dump_elements() has what is in it. */
	struct dump_elements *elements;
	const char *source; /* raw: "journal", or the table's file */
	unsigned level; /* raw: of the table */
};

#define DB_DUMP_ALL (-1)

struct db_dump_options {
	int database; /* DB_DUMP_ALL: one after the other */
	struct slice prefix;
	struct slice start; /* the first key shown; empty: of all */
	struct slice end; /* the first that is not; empty: none */
	uint64_t limit; /* entries; 0: all */
	bool raw;
	/*
	 * Shows an unfinished import as it is stored, as `raw` does. Otherwise
	 * its own keys are left out, and held deadlines have their true values.
	 */
	bool shows_imports;
	uint64_t now_ms; /* by the wall clock; expiry is judged as at a start */
	/* False ends the dump. */
	bool (*on_entry)(void *context, const struct db_dump_entry *entry);
	void *context;
	/* Gets the store's number if it is one of several shards; or NULL. */
	unsigned *shard;
};

enum status db_dump_run(struct data_folder *folder,
    const struct db_dump_options *options, struct error *err) MUST_CHECK;

/*
 * Returns false if no database has a key with the prefix, or if the store
 * cannot be read. Unlike a dump, this only reads the journal, and does not
 * apply it. It does not read a replicated log.
 */
bool db_dump_may_have_prefix(struct data_folder *folder, struct slice prefix);

/*
 * Within on_entry(): shows what a large value has, part by part, since it may
 * be too much for the memory, until `on_part` returns false. False if it
 * failed: then the dump ends, and db_dump_run() says why.
 */
bool db_dump_elements(struct dump_elements *elements,
    bool (*on_part)(void *context, const struct packed *part), void *context);

#endif
