/*
 * resp_long_read - runs a Redis command that may take several runs on one
 * snapshot (frontend/core/call/task_snapshot.h).
 */
#ifndef FRONTEND_REDIS_COMMANDS_REPLIES_RESP_LONG_READ_H
#define FRONTEND_REDIS_COMMANDS_REPLIES_RESP_LONG_READ_H

#include "frontend/core/store/snapshots.h"
#include "frontend/redis/commands/resp_commands.h"

/* Calls `step` for one run, and returns the request's answer. */
enum answer resp_long_read_run(struct resp_call *call, enum snapshot_kind kind,
    enum answer (*step)(struct resp_call *call));

#endif
