/*
 * resp_query - lets a batch answer a read of the key at argument 1.
 *
 * The handler of such a read parses its arguments into a query, gets the
 * answer, and writes the reply from it. Among writes it runs twice: first with
 * call->query, only to log its query, and then with call->answer.
 */
#ifndef FRONTEND_REDIS_COMMANDS_RESP_QUERY_H
#define FRONTEND_REDIS_COMMANDS_RESP_QUERY_H

#include "common/engine/types/key_query.h"
#include "frontend/redis/commands/resp_commands.h"

/* Returns true if a MULTI can rely on its batch to answer this read. */
bool resp_query_suits_multi(const struct resp_call *call);

/*
 * Puts the query into call->query, if it is small enough. Returns true if the
 * handler is done, and writes no reply.
 */
bool resp_query_log(struct resp_call *call, const struct key_query *query);

/* Decodes call->answer. Returns false after writing an error. */
bool resp_query_take_answer(struct resp_call *call, struct key_answer *out);

#endif
