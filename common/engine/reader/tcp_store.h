/*
 * tcp_store - how the protocols of the TCP port read the store.
 *
 * A table of functions over the current state of the store, so that the
 * protocols are plain functions over bytes. Slices that are returned are
 * borrowed until the next call.
 */
#ifndef COMMON_ENGINE_READER_TCP_STORE_H
#define COMMON_ENGINE_READER_TCP_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/range_check.h"
#include "common/engine/lsm/record/key_count.h"
#include "common/engine/types/value_type.h"
#include "common/engine/reader/lookups.h"

struct count_cache;
struct exact_counts;
struct node_cache;
struct slot_table;
struct string_part;
struct summary_cache;

/* Keys that are told to be looked up next. */
#define TCP_PREFETCH_MAX 32u

/* A live entry. */
struct tcp_entry {
	struct slice key; /* of a scan */
	struct slice value; /* empty in a scan of keys alone */
	uint64_t sequence;
	uint64_t ttl_ms; /* that remain, at least 1; 0: never expires */
	uint64_t deadline_ms; /* since 1970, or 0 likewise */
	enum value_type type; /* also in a scan of keys alone */
};

/* Part of the keys, in their order, and how much of it at once. */
struct tcp_range {
	unsigned database;
	struct slice start; /* the first key; empty: of all */
	struct slice end; /* the first not in it; empty: no bound */
	bool is_reverse; /* of a scan: from the last key to the first */
	bool keys_only;
	bool has_advanced; /* an earlier scan of this run has made progress */
	size_t steps_max; /* entries inspected */
	size_t entries_max; /* shown, at least 1 */
	size_t bytes_max; /* of keys and values; one entry is always shown */
};

struct tcp_time {
	uint64_t now_ms; /* by which reads expire keys and fields */
	uint64_t shown_ms; /* by which they report the time that remains */
	bool resolves_held; /* view_reader_resolves_held() */
};

struct tcp_store {
	void *context;

	enum status (*get)(void *context, unsigned database, struct slice key,
	    struct tcp_entry *out, bool *found, struct error *err);

	/* As get(), for who can run again: STATUS_COLD if it would wait. */
	enum status (*ask)(void *context, unsigned database, struct slice key,
	    struct tcp_entry *out, bool *found, struct error *err);

	/* As view_reader_skip_strings(). NULL where that would save nothing. */
	void (*skip_strings)(void *context, bool skips);

	/* As view_reader_select_part(). May be NULL likewise. */
	void (*select_part)(void *context, const struct string_part *part);

	/*
	 * Tells which keys are looked up next, at most TCP_PREFETCH_MAX, which
	 * makes it quicker. Means nothing else; NULL where it is of no use.
	 */
	void (*prefetch)(void *context, unsigned database,
	    const struct slice *keys, size_t count);

	/*
	 * Shows entries to `on_entry` until a limit is reached; then *is_end
	 * is false and `resume`, empty before, has where to go on: the start of
	 * what is left, or its end if it goes backwards. A key that is there
	 * all the while is missed by no sequence of such calls.
	 * on_entry() may look keys up, and still has its entry then.
	 */
	enum status (*scan)(void *context, const struct tcp_range *range,
	    void (*on_entry)(void *visitor, const struct tcp_entry *entry),
	    void *visitor, struct buffer *resume, bool *is_end,
	    struct error *err);

	/* The same, but adds the entries to *count. */
	enum status (*count)(void *context, const struct tcp_range *range,
	    struct key_count *count, struct buffer *resume, bool *is_end,
	    struct error *err);

	/*
	 * Counts a whole database at once, if that is faster than count().
	 * Otherwise returns false, or is NULL.
	 */
	bool (*size)(void *context, unsigned database, uint64_t *keys);

	/*
	 * Appends the stored key that `random` selects, or nothing if samples
	 * find none. Returns false if it needs pages that are not in memory.
	 */
	bool (*random_key)(void *context, unsigned database, uint64_t random,
	    struct buffer *out);

	/*
	 * Sets estimate->entries, and adds up to `count` samples of the
	 * database. A store that cannot be sampled changes nothing.
	 */
	void (*estimate)(void *context, unsigned database, size_t count,
	    struct key_estimate *estimate);

	/* For field deadlines, and the idle times of consumer groups. */
	struct tcp_time (*time)(void *context);

	/* As view_reader_slots(). NULL in a store that is never a shard. */
	const struct slot_table *(*slots)(void *context);

	/* As view_reader_features(). NULL in a store that records none. */
	uint32_t (*features)(void *context);

	/* For a range check. NULL if the store is not a snapshot of a log. */
	struct snapshot_position (*position)(void *context);

	/* Returns decoded nodes for its current state. Either may be NULL. */
	struct node_cache *(*nodes)(void *context);

	/* Recent key counts of this store; NULL: none are kept. */
	struct count_cache *counts;

	/* Recent results of PFCOUNT and BITCOUNT; NULL: none are kept. */
	struct summary_cache *summaries;

	/* For size() of an overlay on this store; may be NULL. */
	struct exact_counts *exact_counts;

	/* Where clients' lookups are counted; NULL: nowhere. */
	struct lookups *lookups;
};

/* Whether what the key has is in memory: else it comes, for who runs again. */
static inline bool
tcp_store_has(
    const struct tcp_store *store, unsigned database, struct slice key)
{
	struct tcp_entry entry;
	struct error err;
	bool found;

	return store->ask(store->context, database, key, &entry, &found,
		   &err) != STATUS_COLD;
}

static inline void
tcp_store_skip_strings(const struct tcp_store *store, bool skips)
{
	if (store->skip_strings != NULL)
		store->skip_strings(store->context, skips);
}

static inline void
tcp_store_select_part(
    const struct tcp_store *store, const struct string_part *part)
{
	if (store->select_part != NULL)
		store->select_part(store->context, part);
}

/* Returns NULL if the store has no slot table. */
static inline const struct slot_table *
tcp_store_slots(const struct tcp_store *store)
{
	return store->slots != NULL ? store->slots(store->context) : NULL;
}

static inline uint32_t
tcp_store_features(const struct tcp_store *store)
{
	return store->features != NULL ? store->features(store->context) : 0;
}

static inline void
tcp_store_prefetch(const struct tcp_store *store, unsigned database,
    const struct slice *keys, size_t count)
{
	if (store->prefetch != NULL)
		store->prefetch(store->context, database, keys,
		    count < TCP_PREFETCH_MAX ? count : TCP_PREFETCH_MAX);
}

#endif
