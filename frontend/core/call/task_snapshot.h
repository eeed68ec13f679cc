/*
 * task_snapshot - keeps a read that takes several runs on one snapshot.
 *
 * The first run reads the frontend's reader, so a short read costs nothing. If
 * it ends with ANSWER_AGAIN, the task pins that state, and the later runs read
 * it while other clients see newer ones. Writes never restart such a read.
 *
 * Ownership  The snapshot is the task's, until tcp_task_deinit().
 * Limits     While the snapshots of its kind pin too many memtables
 *            (frontend/core/store/snapshots.h), a read waits and starts over.
 *            Those snapshots end without waiting for any client.
 */
#ifndef FRONTEND_CORE_CALL_TASK_SNAPSHOT_H
#define FRONTEND_CORE_CALL_TASK_SNAPSHOT_H

#include "frontend/core/store/snapshots.h"
#include "frontend/core/call/tcp_call.h"

struct front;

/*
 * Call before a run. Points the worker's store at the task's snapshot, if it
 * has one, and returns the reader that the store now uses.
 */
struct view_reader *
task_snapshot_enter(const struct tcp_task *task, struct front *front);

/*
 * Call after a run that returned `answer`. Points the store at the frontend's
 * reader again, and returns the request's answer.
 */
enum answer task_snapshot_leave(struct tcp_task *task, struct front *front,
    enum snapshot_kind kind, enum answer answer);

/* Accepts NULL. */
void task_snapshot_close(struct snapshot *snapshot);

#endif
