/*
 * index_info - derives an index's FT.CREATE from FT.INFO, on a node or a Redis.
 *
 * FT.INFO reports no aliases, and that of Redis omits PHONETIC, TEMPORARY and
 * synonyms.
 *
 * Failure  As in redis_server.h.
 */
#ifndef KVCTL_MIGRATE_INDEXES_INDEX_INFO_H
#define KVCTL_MIGRATE_INDEXES_INDEX_INFO_H

#include "common/base/buffer.h"
#include "common/base/status.h"

struct redis_client;

/*
 * Appends a script (common/protocols/search/index_script.h) for the index with
 * this name or alias. Its words are not checked.
 */
enum status index_info_read(struct redis_client *client, struct slice name,
    struct buffer *script, struct error *err) MUST_CHECK;

#endif
