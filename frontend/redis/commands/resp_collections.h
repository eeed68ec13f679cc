/*
 * resp_collections - opens the keys of a command as collection views.
 */
#ifndef FRONTEND_REDIS_COMMANDS_RESP_COLLECTIONS_H
#define FRONTEND_REDIS_COMMANDS_RESP_COLLECTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/reader/value_chunks.h"

struct resp_call;

/*
 * Opens the key at an argument, which must have one of `types`, a bit for each.
 * An absent key is an empty collection of the lowest of these types. The view
 * is valid until the call ends. A write may call this only in a transaction
 * worker. Returns false as resp_look_up() does.
 */
bool resp_open_collection(struct resp_call *call, uint32_t index,
    unsigned types, struct value_view *out);

#endif
