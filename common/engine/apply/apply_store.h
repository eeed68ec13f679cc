/* apply_store - the store, as the evaluation of a batch sees it. */
#ifndef COMMON_ENGINE_APPLY_APPLY_STORE_H
#define COMMON_ENGINE_APPLY_APPLY_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

struct batch;
struct entry;
struct range_tombstone;
struct cell;

/* What a batch writes; the bytes are those of keys, values and bounds. */
struct apply_need {
	size_t entries;
	size_t bytes;
	size_t ranges;
};

/* A key to look up, with hash64() of it and the time that is now. */
struct apply_key {
	struct slice key;
	uint64_t hash;
	uint64_t now_ms;
};

/* How applying sees the store. */
struct apply_store {
	void *context;
	/*
	 * Finds the key's live entry: *found is false if there is none or it is
	 * deleted, also by a range, or expired at key->now_ms. *out is borrowed
	 * until the next call.
	 */
	enum status (*get)(void *context, const struct apply_key *key,
	    struct entry *out, bool *found, struct error *err);
	/*
	 * Appends the first live key from `start` on to `key`, or nothing. It
	 * is before `end`, unless that is empty. NULL in overlays.
	 */
	enum status (*find_from)(void *context, struct slice start,
	    struct slice end, uint64_t now_ms, struct buffer *key,
	    struct error *err);
	/*
	 * Called once before the first write of a batch, if it has any, with
	 * all that it writes: the place to begin a new memtable.
	 */
	enum status (*reserve)(
	    void *context, const struct apply_need *need, struct error *err);
	/*
	 * Called once for each batch when it is evaluated and has room, before
	 * it changes anything: the place to make it durable. Or NULL.
	 */
	enum status (*keep)(
	    void *context, const struct batch *batch, struct error *err);
	/* Announces the next lookups. It may make some itself. Or NULL. */
	void (*look_ahead)(
	    void *context, const struct apply_key *keys, size_t count);
	/* Announces the hashes of keys that are about to be put. Or NULL. */
	void (*put_ahead)(void *context, const uint64_t *hashes, size_t count);
	/* Called during long work that needs no lookup. Or NULL. */
	void (*report_progress)(void);
	/* The writes of a batch, in ascending order of sequences. */
	void (*put)(void *context, const struct entry *entry, uint64_t hash);
	/*
	 * One that is not kept, since a later one takes its place; of a large
	 * value only the metadata, maybe without its bytes. Or NULL.
	 */
	void (*pass)(void *context, const struct entry *entry);
	void (*delete_range)(
	    void *context, const struct range_tombstone *range);
	/*
	 * Takes the place of put() for a value that stays in the write set, and
	 * whose held_value_bytes() get() then returns. Or NULL. With this, each
	 * batch has one group, and only the store resets the write set.
	 */
	void (*hold)(
	    void *context, const struct entry *entry, struct cell *cell);
	/* pass() may get inline collections without their bytes too. */
	bool ignores_passed_values;
	/* The batch is in no log yet, so a failure only refuses it. */
	bool can_refuse;
};

#endif
