/*
 * size_limit - the size and the eviction policy of databases.
 *
 * A database has a limit of its own, or shares `maxmemory` with the others that
 * have none. A limit is a setting with a name and a value in text:
 *
 *     maxmemory          1048576
 *     maxmemory-policy   allkeys-lru
 *     3                  1048576:allkeys-lru
 *
 * The configuration gives defaults, as a list "NAME=VALUE,...". An entry of the
 * system database with the key "limit/NAME" overrides them for all nodes.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_QUOTA_SIZE_LIMIT_H
#define COMMON_ENGINE_QUOTA_SIZE_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

#define MAXMEMORY_NAME "maxmemory"
#define MAXMEMORY_POLICY_NAME "maxmemory-policy"

/* Limits are numbered by their database. The last number is `maxmemory`. */
#define SHARED_LIMIT 255u
#define SIZE_LIMIT_COUNT 256u

#define SIZE_LIMIT_BYTES_MAX (UINT64_C(1) << 60)

/* Redis's policies. The number of a policy is its position here. */
#define EVICTION_POLICY_NAMES                                            \
	"noeviction allkeys-lru allkeys-lfu allkeys-lrm allkeys-random " \
	"volatile-lru volatile-lfu volatile-lrm volatile-random volatile-ttl"

/* The keys that a policy may evict. */
enum eviction {
	EVICT_NOTHING,
	EVICT_EXPIRING, /* only keys with a deadline */
	EVICT_ANY,
};

struct size_limit {
	uint64_t bytes; /* 0: unlimited */
	unsigned policy;
};

/* Zeroed: nothing is limited. */
struct size_limits {
	struct size_limit limits[SIZE_LIMIT_COUNT];
	bool has_own[SHARED_LIMIT]; /* by database */
};

/* Ignores case. Returns false for an unknown name. */
bool eviction_policy_find(struct slice name, unsigned *policy);

/* An unknown number counts as noeviction, here and below. */
struct slice eviction_policy_name(unsigned policy);
enum eviction eviction_of_policy(unsigned policy);

/* Returns false, and changes nothing, if the name or the value is invalid. */
bool size_limits_set(
    struct size_limits *limits, struct slice name, struct slice value);

/* Sets each valid item of a list "NAME=VALUE,...". */
void size_limits_set_list(struct size_limits *limits, struct slice list);

/* Appends the list that size_limits_set_list() reads. */
void
size_limits_append_list(const struct size_limits *limits, struct buffer *out);

/* Is never 0, and ignores the policy of a size that is unlimited. */
uint64_t size_limits_digest(const struct size_limits *limits);

/* Returns the number of the limit that applies to a database. */
static inline unsigned
size_limits_number(const struct size_limits *limits, unsigned database)
{
	return limits->has_own[database] ? database : SHARED_LIMIT;
}

/* Writes the value of a database's own limit. */
#define SIZE_LIMIT_TEXT_BYTES 48
void
size_limit_format(struct size_limit limit, char out[SIZE_LIMIT_TEXT_BYTES]);

#endif
