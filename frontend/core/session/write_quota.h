/*
 * write_quota - admits this worker's writes by the size limits of their
 * databases, as `storaged` publishes them (common/engine/quota/usage_page.h).
 *
 * A write that cannot grow the data always passes. The published sizes lack the
 * writes in flight, so those are counted here, each with the most that it can
 * add. A full database admits only deadline changes and the writes that drain a
 * queue (common/engine/command/growth.h, drain_credit.h), within its allowance.
 *
 * Failure    A write that has waited for limits.park_timeout is refused.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_WRITE_QUOTA_H
#define FRONTEND_CORE_SESSION_WRITE_QUOTA_H

#include "common/base/status.h"
#include "common/engine/command/batch.h"

struct drain_write;
struct front;
struct write_quota;

enum admission {
	WRITE_ADMITTED,
	/* Try again after on_room(), or after the client's pending writes. */
	WRITE_HELD,
	WRITE_REFUSED, /* OVER_QUOTA, or BUSY after a long wait */
};

enum write_origin {
	ORIGIN_CLIENT,
	ORIGIN_PIPELINE, /* a client whose earlier writes are pending */
	/*
	 * The commit of a script, or the pop of a blocked client. Its removals
	 * have found something, and a retry takes long.
	 */
	ORIGIN_SCRIPT,
	/* Of several scripts, which run separately if it is refused. */
	ORIGIN_SCRIPTS,
};

struct write_quota *write_quota_create(struct front *front,
    const char *runtime_directory, void (*on_room)(struct front *front));

/* Accepts NULL. */
void write_quota_close(struct write_quota *quota);

/*
 * Checks the commands of one request together. Admitted ones are counted as
 * part of the write client's open batch.
 */
enum admission write_quota_admit(struct write_quota *quota,
    struct batch_cursor commands, enum write_origin origin, struct error *err);

/* Checks a commit again that write_quota_admit() has refused as OVER_QUOTA. */
enum admission write_quota_admit_evaluated(struct write_quota *quota,
    const struct drain_write *write, struct error *err);

/* Records the reply to a pop that has found something. */
void write_quota_note_pop(
    struct write_quota *quota, unsigned database, struct slice reply);

/* A cheaper write_status_is_short(), which may be a millisecond old. */
bool write_quota_is_disk_short(struct write_quota *quota);

/* The decision of a short disk on a request, by its commands alone. */
enum disk_verdict {
	DISK_ADMITS,
	DISK_REFUSES,
	/* It would admit additions beside removals that find nothing. */
	DISK_IS_MISLED,
};

enum disk_verdict
write_quota_check_disk(struct write_quota *quota, struct batch_cursor commands);

/*
 * Returns true if a script's commit drains a queue, but a short disk admits it
 * only with growth_removal_marker(). `write` is NULL if it was not measured.
 */
bool write_quota_needs_marker(struct write_quota *quota,
    struct batch_cursor commands, const struct drain_write *write);

#endif
