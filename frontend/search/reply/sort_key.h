/*
 * sort_key - the value by which SORTBY has placed a hit, for WITHSORTKEYS.
 *
 * A number follows `#`, and a text `$`. A hit without a value has a null.
 */
#ifndef FRONTEND_SEARCH_REPLY_SORT_KEY_H
#define FRONTEND_SEARCH_REPLY_SORT_KEY_H

#include "frontend/search/match/hits.h"
#include "frontend/search/reply/search_reply.h"

/* `order` is zeroed without SORTBY. */
void sort_key_write(struct search_reply *reply, struct snapshot *snapshot,
    struct hits *hits, const struct hit *hit, struct hit_order order);

#endif
