/*
 * sort_key - the value by which SORTBY has placed a hit, for WITHSORTKEYS.
 *
 * A number follows `#`, and a text `$`. A hit without a value has a null.
 */
#ifndef WORKERS_INDEXER_SEARCH_REPLY_SORT_KEY_H
#define WORKERS_INDEXER_SEARCH_REPLY_SORT_KEY_H

#include "workers/indexer/search/match/hits.h"
#include "workers/indexer/search/reply/search_reply.h"

/* `order` is zeroed without SORTBY. */
void sort_key_write(struct search_reply *reply, struct snapshot *snapshot,
    struct hits *hits, const struct hit *hit, struct hit_order order);

#endif
