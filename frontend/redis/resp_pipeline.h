/*
 * resp_pipeline - limits the arguments that clients put into a batch.
 *
 * The time that storaged needs for a batch depends on its elements, not on its
 * bytes or commands. A bulk load of ZADDs with many members would otherwise
 * make a batch that outlasts `limits.park_timeout`, for all writers. One client
 * may have two arguments pending for each write of its share (write_client.h).
 */
#ifndef FRONTEND_REDIS_RESP_PIPELINE_H
#define FRONTEND_REDIS_RESP_PIPELINE_H

#include "common/base/arithmetic.h"
#include "frontend/redis/server/resp_state.h"

#define PIPELINE_ARGUMENTS_MAX 65536u

/* Commands with at most this many are limited only by their number. */
#define PIPELINE_ARGUMENTS_FEW 5u

/* The most that a range removal weighs, even with thousands of elements. */
#define PIPELINE_RANGE_ARGUMENTS 512u

/*
 * Counts the elements that the command may remove without naming them. Those
 * that pending writes add have been counted with these writes.
 */
static inline void
resp_pipeline_count_range(struct resp *resp, uint64_t removed_count)
{
	/* SPOP without a count removes one. */
	if ((resp->call.command->flags & (CMD_BULK_BY_VALUE | CMD_DENYOOM)) ==
		CMD_BULK_BY_VALUE &&
	    resp->call.count > 2)
		resp->queued_arguments +=
		    u64_min(removed_count, PIPELINE_RANGE_ARGUMENTS);
}

/* Returns about how much the client's pending writes may add to one value. */
size_t resp_pipeline_growth(const struct resp *resp);

/* The slow path of resp_pipeline_limit(). */
void resp_pipeline_count(struct resp *resp, struct request *request);

/*
 * At the limit, makes the client wait for the result of this write, so each
 * client adds at most one more. A request that was submitted to a script worker
 * is not in the batch. The client also waits after an administrative write,
 * such as ACL SETUSER, because that applies to its next request.
 */
static inline void
resp_pipeline_limit(
    struct resp *resp, struct request *request, enum answer answer)
{
	if (UNLIKELY(resp->call.count > PIPELINE_ARGUMENTS_FEW ||
		(resp->call.command->flags & (CMD_ENLARGES | CMD_ADMIN)) != 0 ||
		resp->queued_arguments > 0) &&
	    answer == ANSWER_QUEUED)
		resp_pipeline_count(resp, request);
}

#endif
