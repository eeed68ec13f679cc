/*
 * resp_bulk_pop - SPOP of more members than storaged pops by itself.
 *
 * storaged returns at most ELEMENTS_BYTES_MAX from one pop. For more, a
 * transaction worker picks the members from its snapshot, and removes them by
 * name on the condition that the set is unchanged.
 *
 * Limits  The reply has at most RESP_REPLY_BYTES_MAX.
 */
#ifndef FRONTEND_REDIS_COMMANDS_COLLECTIONS_RESP_BULK_POP_H
#define FRONTEND_REDIS_COMMANDS_COLLECTIONS_RESP_BULK_POP_H

#include <stdbool.h>
#include <stdint.h>

#include "frontend/redis/commands/resp_handlers.h"

struct value_view;

/* Returns true if storaged might refuse to pop `count` members of the set. */
bool resp_pop_is_bulk(const struct value_view *set, uint64_t count);

/* Runs such a SPOP; otherwise as the functions of resp_bulk.h. */
bool resp_bulk_pop(struct resp_call *call, uint64_t count, enum answer *answer);

#endif
