/*
 * resp_results - turns the result of a queued write into its reply.
 *
 * A write command becomes one group of log commands (resp_queue.h). The result
 * of that group says whether it was applied, and has one result for each of its
 * commands. The table in write_replies.def maps a form to its reply function.
 */
#ifndef FRONTEND_REDIS_COMMANDS_RESP_RESULTS_H
#define FRONTEND_REDIS_COMMANDS_RESP_RESULTS_H

#include "frontend/redis/commands/resp_commands.h"

struct reply_command;
struct reply_cursor;
struct reply_group;

/* `results` is at the first command of a group that was applied. */
typedef void resp_result_writer(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out);

#define WRITE_REPLY(form, function) resp_result_writer resp_result_##function;
#include "common/protocols/commands/write_replies.def"

static inline unsigned
resp_pending_protocol(const struct resp_pending *pending)
{
	return pending->is_resp3 ? 3 : 2;
}

/*
 * Writes the reply for a group whose result is known; not for
 * GROUP_REPLY_FULL, which is sent again. `cursor` is at the group's commands.
 */
void resp_pending_reply(const struct resp_pending *pending,
    const struct reply_group *group, struct reply_cursor *cursor,
    struct buffer *out);

/* Whether the group failed as described at resp_call.hit_limit. */
bool resp_pending_hit_limit(
    const struct resp_pending *pending, const struct reply_group *group);

/* Returns the number of elements that a command has added or removed. */
int64_t resp_count_of(const struct reply_command *result);

/* Returns the first result that has bytes, or else the last. */
struct reply_command resp_result_with_bytes(struct reply_cursor *results);

/* Writes why a change of a stream was refused; false for any other reason. */
bool resp_write_stream_reason(
    const struct resp_pending *pending, uint8_t reason, struct buffer *out);

#endif
