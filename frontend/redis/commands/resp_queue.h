/*
 * resp_queue - adds a command's write to the open batch.
 *
 * Each write command becomes one atomic group of log commands. A change to a
 * collection is a mutation (common/engine/types/elements.h), which is split
 * into several log commands if it is long. The reply follows when the result
 * arrives, in the form that the call names (resp_results.h).
 *
 * The functions return ANSWER_QUEUED; ANSWER_FULL if the write needs a batch of
 * its own; or ANSWER_REPLIED after writing an error.
 */
#ifndef FRONTEND_REDIS_COMMANDS_RESP_QUEUE_H
#define FRONTEND_REDIS_COMMANDS_RESP_QUEUE_H

#include "common/engine/command/command.h"
#include "common/engine/types/elements.h"
#include "frontend/redis/commands/resp_commands.h"

enum answer resp_queue(
    struct resp_call *call, const struct command *commands, size_t count);

/* Ends a group that the caller has added, or discards it unless `has_room`. */
enum answer resp_queued(struct resp_call *call, bool has_room);

/* Queues a mutation of the key at argument 1. */
enum answer resp_queue_mutation(struct resp_call *call, struct slice mutation);

/* Queues a long mutation of that key as a group of shorter ones. */
enum answer resp_queue_parts(struct resp_call *call, struct elements_cut *cut);

/* As resp_queue_mutation(), and frees the buffer. */
enum answer resp_queue_elements(struct resp_call *call, struct buffer *list);

/*
 * Queues an operation on the members in arguments 2 and up. If `step` is 2,
 * each is followed by its value.
 */
enum answer
resp_queue_named(struct resp_call *call, enum elements_op op, uint32_t step);

/* Returns the log command that applies a mutation to a key. */
struct command resp_elements_command(
    const struct resp_call *call, struct slice key, struct slice list);

/* Writes the error for an element that is too long. */
enum answer resp_refuse_list(struct resp_call *call);

/* Returns false after writing that error. */
bool resp_check_list(struct resp_call *call, struct slice list);

#endif
