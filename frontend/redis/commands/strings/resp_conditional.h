/*
 * resp_conditional - writes that the log has no operation for: SET with IFEQ or
 * IFNE, DELEX, DELIFEQ, and BITOP with DIFF, DIFF1, ANDOR or ONE.
 *
 * They are optimistic transactions. A script worker reads the strings, and its
 * plain PUT or DELETE commits if they are still unchanged. So they need no new
 * log format, and every release can apply them.
 *
 * The rows of SET and BITOP name the write route. Their handlers change the
 * route when they meet such an option, so a plain SET pays nothing for it.
 */
#ifndef FRONTEND_REDIS_COMMANDS_STRINGS_RESP_CONDITIONAL_H
#define FRONTEND_REDIS_COMMANDS_STRINGS_RESP_CONDITIONAL_H

#include "frontend/redis/commands/resp_commands.h"

struct command;

/* Queues `put` if the IFEQ or IFNE at argument `condition` holds. */
enum answer resp_set_if(
    struct resp_call *call, const struct command *put, uint32_t condition);

/* Runs a BITOP whose operator is none of AND, OR, XOR and NOT. */
enum answer resp_combine_bits(struct resp_call *call);

/* Returns true if a SET or BITOP may take the transaction route. */
bool resp_options_need_worker(const struct resp_call *call);

/*
 * Submits a command outside a MULTI to a script worker. Defined in
 * frontend/redis/script_client.
 */
enum answer resp_run_as_transaction(struct resp_call *call);

#endif
