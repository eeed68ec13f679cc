/*
 * remote_backup - answers BACKUP: keeps one checkpoint for a kvctl on another
 * host, and reads its files (common/protocols/workers/backup_request.h).
 *
 * Frontends may send that message, so it names no path outside the checkpoint.
 * The checkpoint is removed at END, when its lease runs out, and at a start.
 *
 * Threads  The loop's. The first backup starts one more for the disk.
 */
#ifndef STORAGED_SERVICE_REMOTE_BACKUP_H
#define STORAGED_SERVICE_REMOTE_BACKUP_H

#include "common/base/slice.h"
#include "common/base/status.h"

struct engine;
struct ipc_request;
struct loop;
struct remote_backup;

struct remote_backup *
remote_backup_create(struct loop *loop, const char *data_directory);

/* Answers nothing. */
void remote_backup_close(struct remote_backup *backup);

/* Replies now, or when the disk has done the work. */
void remote_backup_answer(struct remote_backup *backup, struct engine *engine,
    struct ipc_request *request, struct slice payload);

/* Call after each tick of the engine. */
void remote_backup_poll(struct remote_backup *backup, struct engine *engine);

/* Fails the backup, because the engine is about to close. */
void
remote_backup_abort(struct remote_backup *backup, const struct error *reason);

#endif
