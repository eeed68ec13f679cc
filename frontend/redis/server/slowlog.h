/*
 * slowlog - the slow commands of this worker, for SLOWLOG.
 *
 * A command's time is what the worker spent on it, without waiting for other
 * processes or for a write to reach the disk. By default only commands that may
 * be slow are timed. With a threshold below the default, all commands are.
 *
 * Records    u64 wall clock in ms, u64 id, and the entry's SLOWLOG GET reply.
 * Limits     SLOWLOG_ARGUMENTS_MAX of SLOWLOG_ARGUMENT_BYTES_MAX are kept.
 *            Beyond SLOWLOG_BYTES_MAX the oldest records are dropped.
 * Threads    None inside.
 */
#ifndef FRONTEND_REDIS_SERVER_SLOWLOG_H
#define FRONTEND_REDIS_SERVER_SLOWLOG_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/buffer.h"

#define SLOWLOG_ARGUMENTS_MAX 32u
#define SLOWLOG_ARGUMENT_BYTES_MAX 128u
#define SLOWLOG_THRESHOLD_US 10000
#define SLOWLOG_COUNT_MAX 128u
#define SLOWLOG_BYTES_MAX (32u << 20)
#define SLOWLOG_COUNT_LIMIT 65536 /* of what may be set */

struct resp_call;

struct slow_command {
	TAILQ_ENTRY(slow_command) link;
	struct buffer record;
};

struct slowlog {
	TAILQ_HEAD(slow_commands, slow_command) all; /* the newest first */
	uint64_t count;
	size_t bytes; /* of all records */
	uint64_t count_max;
	uint64_t last_number;
	int64_t threshold_us; /* below 0: there is no log */
	bool times_all; /* not only commands that may be slow */
};

void slowlog_init(struct slowlog *slowlog);
void slowlog_clear(struct slowlog *slowlog);

/* Drops the excess records after count_max was changed. */
void slowlog_trim(struct slowlog *slowlog);

/*
 * Records a command that took `elapsed_us`. Its id is offset by `number_base`.
 */
void slowlog_add(struct slowlog *slowlog, const struct resp_call *call,
    uint64_t number_base, uint64_t elapsed_us);

#endif
