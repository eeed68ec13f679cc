/*
 * drain_credit - decides whether a write drains a queue, by what it really
 * changes. common/engine/command/growth.h judges commands alone; a write that
 * it refuses gets a second chance here, once a script worker has evaluated it.
 *
 * A write is covered by its own removals, or follows up on an earlier removal:
 *
 *   push    Sidekiq takes a due job in a script, and then pushes it.
 *   claim   Celery pops a job, and then stores it as unacknowledged.
 *   retry   Sidekiq pops a job, and stores it in a sorted set if it fails.
 *   return  Sidekiq pushes an unfinished job back, and Celery a failed one.
 *   step    Celery pushes the next task of a chain.
 *   mark    RQ notes that a job has ended, and schedules it if it has failed.
 *   record  RQ and Celery do not start or continue without small writes.
 *
 * The caller bounds what these writes add together: by the allowance of a
 * quota, or by the room between the limits of the disk.
 */
#ifndef FRONTEND_CORE_SESSION_DRAIN_CREDIT_H
#define FRONTEND_CORE_SESSION_DRAIN_CREDIT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/batch.h"
#include "common/protocols/workers/script_change.h"

struct pop_ledger;

/* An evaluated request. */
struct drain_write {
	struct batch_cursor commands;
	struct script_change change;
	struct slice request; /* contains the arguments of its commands */
	bool has_failed_job; /* among them; known only for SHAPE_MEMBER */
	uint64_t *taken_bytes; /* by the client's last script; a push uses it */
	bool *is_paid; /* so that a retry after a conflict does not pay again */
};

/*
 * Returns true if the commands may earn credit, so that evaluating them is
 * worthwhile. `taken_bytes` is that of struct drain_write.
 */
bool
drain_credit_is_possible(struct batch_cursor commands, uint64_t taken_bytes);

/* Returns true for a return or a step. `words` begin with the command. */
bool drain_credit_is_worker_push(const struct slice *words, uint32_t count);

/* Returns true if the write's own removals cover what it adds. */
bool drain_credit_covers(const struct drain_write *write);

/*
 * Pays for one of the writes that follow a removal. Returns false for others,
 * or if no credit is left. `stores_all`: overwriting costs space too.
 */
bool drain_credit_pay(struct pop_ledger *ledger,
    const struct drain_write *write, bool stores_all);

#endif
