/*
 * contender - takes a lock, after waiting for its turn in the lock's queue.
 *
 * Failure    A failure of the first attempt is returned. A contender that is
 *            already waiting outlasts an unreachable store and a full disk.
 * Signals    At SIGINT, SIGTERM or SIGHUP, a waiter first leaves the queue.
 */
#ifndef KVCTL_LOCK_CONTENDER_H
#define KVCTL_LOCK_CONTENDER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

struct lease;

/* UINT64_MAX waits without a limit. CONFLICT: the lock was not free in time. */
enum status contender_acquire(struct lease *lease, uint64_t wait_ms,
    bool is_verbose, struct error *err) MUST_CHECK;

#endif
