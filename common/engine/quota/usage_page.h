/*
 * usage_page - the sizes and limits of the databases, which `storaged`
 * publishes in shared memory for the other workers of its node.
 *
 * The page is the file `usage.1` in the runtime directory, and outlives
 * `storaged`. A release that changes the layout must use another name. A page
 * of zeroes limits nothing.
 *
 * Threads  One process writes. Each field is atomic, but several fields are not
 *          read at one instant.
 */
#ifndef COMMON_ENGINE_QUOTA_USAGE_PAGE_H
#define COMMON_ENGINE_QUOTA_USAGE_PAGE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/os/path.h"
#include "common/os/shared_file.h"
#include "common/engine/quota/size_limit.h"

/* The treatment of a write that adds data. */
enum quota_state {
	QUOTA_OPEN,
	QUOTA_WAIT, /* for eviction, disk space or a measurement */
	QUOTA_FULL, /* it is refused */
};

struct usage_database {
	_Atomic uint64_t bytes;
	_Atomic uint64_t keys;
	_Atomic uint64_t expiring_keys;
	_Atomic uint64_t evicted_keys;
	_Atomic uint8_t is_measured; /* else the sizes are only lower bounds */
	_Atomic uint8_t is_limited;
	_Atomic uint8_t eviction; /* enum eviction; NOTHING if not limited */
	_Atomic uint8_t quota; /* the number of its limit */
};

/* A limit, and the databases under it together. */
struct usage_quota {
	_Atomic uint64_t limit_bytes; /* 0: the other sizes mean nothing */
	_Atomic uint64_t bytes;
	/* Eviction keeps this size: the limit, or less on a short disk. */
	_Atomic uint64_t target_bytes;
	/*
	 * A frontend may have this much growth in flight. Unless the state is
	 * QUOTA_OPEN, that is only for deadlines and for draining a queue.
	 */
	_Atomic uint64_t room_bytes;
	uint64_t unused;
	_Atomic uint8_t policy;
	_Atomic uint8_t state; /* enum quota_state */
	_Atomic uint8_t may_evict;
	_Atomic uint8_t refuses_follow_ups;
};

struct usage_page {
	_Atomic uint8_t has_limits;
	_Atomic uint8_t has_eviction;
	_Atomic uint8_t has_closed_quota; /* one is not QUOTA_OPEN */
	uint8_t unused;
	_Atomic uint8_t database_count;
	struct usage_database databases[SHARED_LIMIT];
	struct usage_quota quotas[SIZE_LIMIT_COUNT];
	/*
	 * size_limits_digest() of the configuration alone, and with the stored
	 * limits.
	 */
	_Atomic uint64_t configured_digest;
	_Atomic uint64_t effective_digest;
	/*
	 * The free disk space below which writes may be refused, or caches
	 * shrink.
	 */
	_Atomic uint64_t disk_floor_bytes;
};

void
usage_page_read_limits(const struct usage_page *page, struct size_limits *out);

/*
 * Returns the limit that governs a database: its own, or else `maxmemory`. An
 * exempt database has the size 0 and the policy noeviction.
 */
struct size_limit
usage_page_limit_of(const struct usage_page *page, unsigned database);

/* Returns the number of that limit. */
static inline unsigned
usage_page_quota_of(const struct usage_page *page, unsigned database)
{
	/* The page is all zeroes until storaged has filled it. */
	return database < page->database_count ? page->databases[database].quota
					       : SHARED_LIMIT;
}

/* Returns true if the limit with that number applies to the database. */
static inline bool
usage_page_is_under(
    const struct usage_page *page, unsigned database, unsigned quota)
{
	return database < SHARED_LIMIT &&
	    page->databases[database].is_limited &&
	    page->databases[database].quota == quota;
}

/* Maps the page for `storaged`. */
enum status usage_page_map(const char *runtime_directory,
    struct shared_file *out, struct error *err) MUST_CHECK;

/* The page, as another worker reads it. */
struct usage_reader {
	const struct usage_page *page; /* an empty one if it cannot be mapped */
	struct shared_file file;
	char path[PATH_BYTES_MAX];
};

/* Call before the worker enters its sandbox. */
void
usage_reader_init(struct usage_reader *reader, const char *runtime_directory);

/* Changes `page` if the file was replaced. Call about once a second. */
void usage_reader_refresh(struct usage_reader *reader);

void usage_reader_deinit(struct usage_reader *reader);

#endif
