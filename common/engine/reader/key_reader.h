/*
 * key_reader - reads by database and user key, on top of a view_reader, which
 * uses stored keys (common/engine/command/key_space.h).
 *
 * The owner refreshes the view_reader. Failures are those of its functions.
 *
 * Ownership  Results are borrowed until the next call.
 */
#ifndef COMMON_ENGINE_READER_KEY_READER_H
#define COMMON_ENGINE_READER_KEY_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/status.h"
#include "common/engine/command/key_space.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/lsm/record/key_count.h"

struct buffer;
struct node_cache;
struct view_reader;
struct view_scan;

struct key_reader {
	struct view_reader *view; /* borrowed */
	struct node_cache *nodes; /* borrowed; or NULL */
	struct arena memory; /* for the stored keys of the current call */
	/* Of the last read through tcp_reader_store() that failed; OK: none. */
	enum status failure;
	uint64_t unreadable_count; /* such reads that met unreadable data */
};

void key_reader_deinit(struct key_reader *reader);

/* Returns true if a read that failed with `status` has met unreadable data. */
static inline bool
key_reader_is_unreadable(enum status status)
{
	return status == STATUS_CORRUPT || status == STATUS_IO;
}

/*
 * Finds what the key has; its own bytes are not in *out. STATUS_COLD where that
 * would wait for the disk, if the view_reader's lookups do not. STATUS_MOVED
 * if another shard serves the key.
 */
enum status
key_reader_ask(struct key_reader *reader, unsigned database, struct slice key,
    struct entry *out, bool *found, struct error *err) MUST_CHECK;

/*
 * Like key_reader_ask(), as of the write `sequence`, and including expired
 * entries: view_reader_find_at(). A foreign key is absent.
 */
enum status key_reader_find(struct key_reader *reader, unsigned database,
    struct slice key, uint64_t sequence, struct entry *out, bool *found,
    struct error *err) MUST_CHECK;

/* The get() callback of struct buckets. The context is a key_reader. */
enum status key_reader_get_elements(void *reader, struct slice key,
    struct slice *value, bool *found, struct error *err) MUST_CHECK;

/*
 * Like key_reader_ask(), but blocks on the disk: for callers that cannot retry.
 */
enum status
key_reader_get(struct key_reader *reader, unsigned database, struct slice key,
    struct entry *out, bool *found, struct error *err) MUST_CHECK;

/*
 * Finds a key of database 0 even if it is foreign, and blocks on the disk.
 * Returns false if the key is absent or cannot be read.
 */
bool key_reader_find_imported(
    struct key_reader *reader, struct slice key, struct entry *out);

/* Hints that these keys are looked up next. */
void key_reader_prefetch(struct key_reader *reader, unsigned database,
    const struct slice *keys, size_t count);

/*
 * Begins a scan. It returns stored keys: see key_reader_strip(). No entry of
 * ELEMENTS_DATABASE counts as expired. Foreign keys are skipped.
 */
enum status key_reader_scan(struct key_reader *reader, unsigned database,
    const struct key_range *range, struct view_scan **out,
    struct error *err) MUST_CHECK;

/* Converts a stored key to the user's key. */
struct slice key_reader_strip(
    const struct key_reader *reader, unsigned database, struct slice stored);

/* See `random_key` in tcp_store.h. */
bool key_reader_random_key(struct key_reader *reader, unsigned database,
    uint64_t random, struct buffer *out);

/* Adds `count` samples of the database to the estimate: see view_sample(). */
void key_reader_estimate(struct key_reader *reader, unsigned database,
    size_t count, struct key_estimate *estimate);

#endif
