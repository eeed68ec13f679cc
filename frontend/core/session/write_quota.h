/*
 * write_quota - admits this worker's writes by the size limits of their
 * databases, as `storaged` publishes them (common/quota/usage_page.h).
 *
 * Only writes that add are held or refused. Deletes, changes of deadlines and
 * the writes that drain a queue (common/command/growth.h) always pass. The
 * published sizes lack the writes in flight, so those are counted here.
 *
 * Failure    A write that has waited for limits.park_timeout is refused.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_WRITE_QUOTA_H
#define FRONTEND_CORE_SESSION_WRITE_QUOTA_H

#include "common/base/status.h"
#include "common/command/batch.h"

struct front;
struct write_quota;

enum admission {
	WRITE_ADMITTED,
	WRITE_HELD, /* try again when on_room() is called */
	WRITE_REFUSED, /* OVER_QUOTA, or BUSY after a long wait */
};

struct write_quota *
write_quota_create(struct front *front, void (*on_room)(struct front *front));

/* Accepts NULL. */
void write_quota_close(struct write_quota *quota);

/*
 * Judges the commands of one request together. Admitted ones are counted as
 * part of the write client's open batch.
 */
enum admission write_quota_admit(
    struct write_quota *quota, struct batch_cursor commands, struct error *err);

#endif
