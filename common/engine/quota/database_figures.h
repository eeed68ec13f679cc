/*
 * database_figures - what operators see of each database: in the metrics, in
 * `kvctl status` and on the status page.
 */
#ifndef COMMON_ENGINE_QUOTA_DATABASE_FIGURES_H
#define COMMON_ENGINE_QUOTA_DATABASE_FIGURES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/quota/size_limit.h"

struct access_log;
struct usage_page;

struct database_figures {
	unsigned database;
	bool is_measured; /* else `bytes` and `keys` are not known yet */
	uint64_t bytes;
	uint64_t keys;
	struct size_limit limit;
	bool is_shared; /* the limit is `maxmemory` */
	bool is_full; /* writes that add are refused */
	bool is_shrunk; /* a cache is at a target below its limit */
	uint64_t target_bytes; /* less than the limit on a short disk */
	uint64_t hits;
	uint64_t misses;
	uint64_t evicted_keys;
};

/* Lists the databases in use or with their own limit. Returns their number. */
size_t database_figures_list(const struct usage_page *page,
    const struct access_log *log, struct database_figures out[SHARED_LIMIT]);

/*
 * Describes the problem of a database that needs an operator, or returns false.
 * Only the first of the databases that share `maxmemory` reports its problem.
 */
#define DATABASE_WARNING_BYTES 200
bool database_figures_warning(const struct database_figures *list, size_t index,
    char out[DATABASE_WARNING_BYTES]);

/* Appends a JSON array. */
void database_figures_append_json(
    struct buffer *out, const struct database_figures *list, size_t count);

#endif
