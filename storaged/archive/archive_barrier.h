/*
 * archive_barrier - the time up to which a member's log has every write of its
 * cluster.
 *
 * A member that is cut off still copies its whole log, which then lacks what
 * the others acknowledge. So the archiver passes a read barrier at each
 * interval, and vouches only for the time at which that was requested.
 *
 * Failure  Without a leader the time stands still, which is logged once.
 * Threads  The loop's thread.
 */
#ifndef STORAGED_ARCHIVE_ARCHIVE_BARRIER_H
#define STORAGED_ARCHIVE_ARCHIVE_BARRIER_H

#include <stdint.h>

#include "common/base/status.h"

struct archive_barrier;
struct loop;

enum status archive_barrier_create(struct loop *loop,
    const char *runtime_directory, uint64_t interval_ms,
    struct archive_barrier **out, struct error *err) MUST_CHECK;

/* Returns milliseconds since 1970; 0 until the first barrier is passed. */
uint64_t archive_barrier_passed_ms(const struct archive_barrier *barrier);

/* Accepts NULL. */
void archive_barrier_close(struct archive_barrier *barrier);

#endif
