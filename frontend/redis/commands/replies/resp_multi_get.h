/*
 * resp_multi_get - the rest of a large reply to MGET or HMGET, which is looked
 * up in a snapshot as the client reads (resp_deferred.h).
 */
#ifndef FRONTEND_REDIS_COMMANDS_REPLIES_RESP_MULTI_GET_H
#define FRONTEND_REDIS_COMMANDS_REPLIES_RESP_MULTI_GET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "frontend/redis/commands/resp_commands.h"

/* Writes the reply for one field; `value` is NULL if the field is absent. */
typedef void resp_field_writer(
    struct buffer *out, unsigned protocol, const struct slice *value);

/*
 * Whether the arguments from `first` on should be deferred, when the earlier
 * ones have given `bytes` of reply.
 */
bool resp_multi_get_defers(
    const struct resp_call *call, uint32_t first, size_t bytes);

/* The same for the fields of one value, which are also deferred if many. */
bool resp_multi_get_defers_fields(
    const struct resp_call *call, uint32_t first, size_t bytes);

/* Ends MGET with the task's gathered reply, and the keys from `first` on. */
enum answer resp_defer_strings(struct resp_call *call, uint32_t first);

/* Defers the fields from argument `first` on, of the large value of key 1. */
void resp_defer_fields(
    struct resp_call *call, uint32_t first, resp_field_writer *write);

#endif
