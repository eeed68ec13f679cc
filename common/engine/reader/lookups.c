#include "common/engine/reader/lookups.h"

#include <limits.h>

#include "common/codec/checksum.h"
#include "common/os/clock.h"
#include "common/engine/quota/access_log.h"
#include "common/engine/quota/ranking.h"
#include "common/engine/quota/usage_page.h"
#include "common/engine/reader/use_history.h"

#define NO_DATABASE UINT_MAX

void
lookups_init(struct lookups *lookups, const struct usage_reader *usage,
    struct access_log *log, struct use_history *history)
{
	*lookups = (struct lookups){.plain_database = NO_DATABASE,
	    .evicting_database = NO_DATABASE,
	    .usage = usage,
	    .log = log,
	    .history = history};
}

static void
attribute(struct lookups *lookups)
{
	/* The binary protocol can also read the system database. */
	if (lookups->database < SHARED_LIMIT) {
		struct lookup_counts *counts =
		    &lookups->by_database[lookups->database];

		counts->hits += lookups->totals.hits - lookups->attributed.hits;
		counts->misses +=
		    lookups->totals.misses - lookups->attributed.misses;
	}
	lookups->attributed = lookups->totals;
}

static inline void
note_key(struct lookups *lookups, struct slice key, bool found)
{
	uint64_t hash;

	if (!found || key.size == 0 || lookups->ignores_keys)
		return;
	hash = hash64(key);
	lookups->hashes[lookups->hash_count++] =
	    access_hash(lookups->database, hash);
	if (UNLIKELY(lookups->hash_count == LOOKUP_HASHES_MAX))
		lookups_flush_keys(lookups);
}

/* Not inlined, so that lookups_note() saves few registers. */
static __attribute__((noinline)) void
note_first(
    struct lookups *lookups, unsigned database, struct slice key, bool found)
{
	bool evicts = database < SHARED_LIMIT &&
	    lookups->usage->page->databases[database].eviction != EVICT_NOTHING;

	if (database != lookups->database)
		attribute(lookups);
	lookups->database = database;
	lookups->plain_database = evicts ? NO_DATABASE : database;
	lookups->evicting_database = evicts ? database : NO_DATABASE;
	if (evicts)
		note_key(lookups, key, found);
}

void
lookups_note(
    struct lookups *lookups, unsigned database, struct slice key, bool found)
{
	if (LIKELY(database == lookups->evicting_database))
		note_key(lookups, key, found);
	else
		note_first(lookups, database, key, found);
}

void
lookups_add_totals(struct lookups *lookups, struct lookup_counts counts)
{
	attribute(lookups);
	lookups->totals.hits += counts.hits;
	lookups->totals.misses += counts.misses;
	lookups->attributed = lookups->totals;
}

struct lookup_history
lookups_find_history(struct lookups *lookups, unsigned database,
    struct slice key, uint64_t sequence)
{
	enum ranking ranking;
	struct known_use use;

	if (lookups == NULL ||
	    lookups->usage->page->databases[database].eviction == EVICT_NOTHING)
		return (struct lookup_history){0};
	ranking = ranking_of_policy(
	    usage_page_limit_of(lookups->usage->page, database).policy);
	lookups_flush_keys(lookups);
	use = use_history_find(lookups->history, database,
	    access_hash(database, hash64(key)), sequence,
	    clock_monotonic_ms(&clock_system));
	return (struct lookup_history){.has_level = ranking == RANKING_LFU,
	    .level = use.level,
	    .idle_ms = ranking == RANKING_LRM ? use.unwritten_ms : use.idle_ms};
}

void
lookups_flush_keys(struct lookups *lookups)
{
	if (lookups->hash_count > 0)
		access_log_add(
		    lookups->log, lookups->hashes, lookups->hash_count);
	lookups->hash_count = 0;
	/* The database may have become a cache. */
	lookups->plain_database = NO_DATABASE;
}

void
lookups_flush_counts(struct lookups *lookups)
{
	/* The database may have stopped evicting. */
	lookups->evicting_database = NO_DATABASE;
	attribute(lookups);
	for (unsigned i = 0; i < SHARED_LIMIT; i++) {
		struct lookup_counts *counts = &lookups->by_database[i];

		if ((counts->hits | counts->misses) == 0)
			continue;
		lookups->log->databases[i].hits += counts->hits;
		lookups->log->databases[i].misses += counts->misses;
		*counts = (struct lookup_counts){0};
	}
}
