/*
 * resp_list_search - looks for an element in a long list before a write that
 * needs its place: LREM and LINSERT.
 *
 * It goes over some of the list in each turn of the loop, so that no other
 * client waits, and then says with the write what it has found, as hints
 * (common/engine/types/list_hints.h).
 */
#ifndef FRONTEND_REDIS_COMMANDS_LISTS_RESP_LIST_SEARCH_H
#define FRONTEND_REDIS_COMMANDS_LISTS_RESP_LIST_SEARCH_H

#include <stdint.h>

#include "common/engine/types/ordered_change.h"
#include "frontend/redis/commands/resp_handlers.h"

/*
 * Queues a change that names an element in argument `first`, of which `count`
 * are wanted from the left, or if that is negative from the right; 0: all.
 * Where the list is long it is searched first: then the answer says that the
 * call runs again.
 */
enum answer resp_queue_search(struct resp_call *call,
    const struct ordered_change *change, uint32_t first, int64_t count);

#endif
