/*
 * offline_store - a store read without a server and without changing it.
 *
 * The tables are read in place; the journal behind the recovery point is
 * applied into memtables, as recovery does. So it shows what a server that
 * starts now would show. If the data folder has a replicated log, its entries
 * after the recovery point are applied in the same way. The first 24 MiB of
 * memtables are in /dev/shm, and the rest in $TMPDIR.
 *
 * A child process replays first (crash_probe.h). If it finds a fatal batch, the
 * store has the state before that batch.
 *
 * Failure    STATUS_CORRUPT, naming file and offset, where a server would not
 *            start; db_check gives details. STATUS_NO_SPACE: the memtables do
 *            not fit.
 * Ownership  Borrows the data folder.
 * Threads    That of the caller; SIGBUS is taken over.
 */
#ifndef STORAGED_INSPECT_OFFLINE_STORE_H
#define STORAGED_INSPECT_OFFLINE_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/command/batch_text.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/large.h"
#include "common/engine/types/packed.h"

struct catalog;
struct data_folder;
struct entry;
struct fence_set;
struct memtable_reader;
struct offline_store;
struct slot_table;

/* With `tables`, of these alone and without the journal; else of all. */
enum status
offline_store_open(struct data_folder *folder, const struct catalog *tables,
    struct offline_store **out, struct error *err) MUST_CHECK;

/* NULL is allowed. */
void offline_store_close(struct offline_store *store);

struct fatal_batch {
	uint64_t sequence; /* 0: there is none */
	char text[BATCH_TEXT_BYTES + 80];
};

/* Returns the batch before which the replay has stopped; or NULL. */
const struct fatal_batch *
offline_store_fatal_batch(const struct offline_store *store);

/* Fails if the replay has stopped at a fatal batch, or at a damaged log. */
enum status offline_store_check_replay(
    const struct offline_store *store, struct error *err) MUST_CHECK;

/* Finds the first fatal batch. Fails if there is damage before it. */
enum status offline_store_probe(struct data_folder *folder,
    struct fatal_batch *out, struct error *err) MUST_CHECK;

/* All of these are borrowed until the close. */
const struct catalog *offline_store_catalog(const struct offline_store *store);

/* Newest first; NULL behind the last one. */
struct memtable_reader *
offline_store_memtable(const struct offline_store *store, size_t index);

const struct key_spaces *
offline_store_spaces(const struct offline_store *store);
uint64_t offline_store_sequence(const struct offline_store *store);
uint64_t offline_store_clock_ms(const struct offline_store *store);

struct offline_scan {
	unsigned database; /* or ELEMENTS_DATABASE */
	struct key_range range; /* of keys as its users have them */
	uint64_t now_ms;
	struct slot_table *slots; /* if not NULL, foreign keys are skipped */
	struct fence_set *fences; /* if not NULL, held deadlines are resolved */
	/* Gets the live entries, in order, with such keys; false ends it. */
	bool (*on_entry)(void *context, const struct entry *entry);
	void *context;
	/* Or NULL; where on_entry() notes one, the scan fails with it. */
	const struct error *failure;
};

enum status offline_store_scan(const struct offline_store *store,
    const struct offline_scan *scan, struct error *err) MUST_CHECK;

/* Appends the value of a key in ELEMENTS_DATABASE; nothing if it has none. */
enum status offline_store_get(const struct offline_store *store,
    struct large_key key, struct buffer *value, struct error *err) MUST_CHECK;

/*
 * Reads the slot table as slot_table_decode_stored() does. *out is NULL if the
 * store has none. The caller closes it.
 */
enum status offline_store_slots(const struct offline_store *store,
    struct slot_table **out, struct error *err) MUST_CHECK;

/*
 * Counts the keys of all databases, at the store's clock. A large database is
 * only sampled. If `slots` is not NULL, foreign keys are left out.
 */
enum status offline_store_count_keys(const struct offline_store *store,
    struct slot_table *slots, uint64_t *out, struct error *err) MUST_CHECK;

/* A bucket; or a leaf of a tree, of which the elements alone are told. */
struct offline_part {
	uint32_t number;
	uint64_t sequence; /* of its entry */
	struct packed elements;
};

/* False: no more are to be shown. */
typedef bool offline_on_part(void *context, const struct offline_part *part);

/*
 * Shows the buckets of a large value, but for empty ones, in order, until
 * `on_bucket` returns false. Those of a sorted set are of the hash that it has.
 * CORRUPT if one cannot be read.
 */
enum status offline_store_buckets(const struct offline_store *store,
    const struct large *large, offline_on_part *on_bucket, void *context,
    struct error *err) MUST_CHECK;

#endif
