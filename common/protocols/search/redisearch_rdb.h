/*
 * redisearch_rdb - converts the definitions that RediSearch keeps in an RDB
 * file to scripts (index_script.h).
 *
 * It reads the encodings 21 to 29: RediSearch 2.6 to 2.10, and Redis 8.0 to
 * 8.12. The data has no database, because RediSearch indexes only database 0.
 *
 * Threads  Pure.
 */
#ifndef COMMON_PROTOCOLS_SEARCH_REDISEARCH_RDB_H
#define COMMON_PROTOCOLS_SEARCH_REDISEARCH_RDB_H

#include "common/protocols/rdb/rdb_module.h"
#include "common/protocols/search/index_list.h"

#define REDISEARCH_TYPE_NAME "ft_index0"

/* Zeroed: nothing is lost. */
struct redisearch_losses {
	uint64_t count; /* of indexes, or 1 for data that cannot be read */
	struct error first; /* the reason */
};

/* Adds the indexes that FT.CREATE accepts to `out`, and counts the others. */
void redisearch_rdb_read(struct rdb_module_reader *parts,
    struct index_list *out, struct redisearch_losses *losses);

#endif
