/*
 * lookups - the hits and misses of the clients' single-key lookups, in all and
 * by database, and the keys that they use in evicting databases.
 *
 * Part of a front's tally (tally.h). Scans and the lookups of writes are not
 * counted. Successive lookups in a database that does not evict only add to the
 * totals, which are attributed to that database later.
 */
#ifndef COMMON_ENGINE_READER_LOOKUPS_H
#define COMMON_ENGINE_READER_LOOKUPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/engine/quota/size_limit.h"

#define LOOKUP_HASHES_MAX 128u

struct access_log;
struct usage_reader;
struct use_history;

struct lookup_counts {
	uint64_t hits;
	uint64_t misses;
};

struct lookups {
	/* The owner takes lookups back by restoring an earlier value. */
	struct lookup_counts totals;
	unsigned plain_database; /* `database` if it does not evict */
	unsigned evicting_database; /* `database` if it does */
	unsigned database; /* of the totals beyond `attributed` */
	struct lookup_counts attributed;
	const struct usage_reader *usage; /* borrowed, as the next two */
	struct access_log *log;
	struct use_history *history;
	bool ignores_keys; /* the read will run again, and use them then */
	/* Not in the log yet: */
	unsigned hash_count;
	uint32_t hashes[LOOKUP_HASHES_MAX];
	struct lookup_counts by_database[SHARED_LIMIT];
};

void lookups_init(struct lookups *lookups, const struct usage_reader *usage,
    struct access_log *log, struct use_history *history);

/* The part of LOOKUPS_ADD() that most lookups skip. */
void lookups_note(
    struct lookups *lookups, unsigned database, struct slice key, bool found);

/*
 * Counts a lookup. `counter` is NULL where nothing is counted. `used_key` is
 * empty if the key is not known, or was only inspected. This is a macro so that
 * lookups in a database that does not evict never evaluate `used_key`.
 */
#define LOOKUPS_ADD(counter, database, used_key, found)                     \
	do {                                                                \
		struct lookups *into = (counter);                           \
		bool is_hit = (found);                                      \
                                                                            \
		if (into == NULL)                                           \
			break;                                              \
		if (UNLIKELY((database) != into->plain_database))           \
			lookups_note(into, (database), (used_key), is_hit); \
		into->totals.hits += is_hit;                                \
		into->totals.misses += !is_hit;                             \
	} while (0)

/* Adds lookups that another worker has made, and counted by database. */
void lookups_add_totals(struct lookups *lookups, struct lookup_counts counts);

/* What eviction knows about a key. */
struct lookup_history {
	bool has_level; /* the database evicts by frequency */
	unsigned level; /* read_times.h */
	uint64_t idle_ms; /* a lower bound; 0 if the database does not evict */
};

/* `sequence` is that of the key's last write. Accepts NULL for `lookups`. */
struct lookup_history lookups_find_history(struct lookups *lookups,
    unsigned database, struct slice key, uint64_t sequence);

/* Hands the keys to the log. Call after some requests, if a database evicts. */
void lookups_flush_keys(struct lookups *lookups);

/* Hands the counts to the log. Call about once a second. */
void lookups_flush_counts(struct lookups *lookups);

#endif
