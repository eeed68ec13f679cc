/*
 * writers - which batches surely come for the first time.
 *
 * A frontend that has lost the answer to a batch sends it again, also to a
 * replicator that was started since: then it may be in the log, and nobody may
 * say that it is not. So what may be refused are only batches with the number
 * that is next for a writer whose last one was answered here.
 *
 * Threads  Pure.
 * Limits   WRITERS_MAX writers; the one that came longest ago goes.
 */
#ifndef REPLICATOR_WRITES_WRITERS_H
#define REPLICATOR_WRITES_WRITERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/engine/command/batch.h"

#define WRITERS_MAX 128

/* Zeroed: knows nobody. */
struct writers {
	struct batch_origin next[WRITERS_MAX]; /* number 0: not known */
	size_t oldest; /* a place */
};

/* Whether the batch was in no log before, nor on its way there. */
bool writers_is_new(
    const struct writers *writers, const struct batch_origin *origin);

/* It may get into a log from now on. */
void writers_take(struct writers *writers, const struct batch_origin *origin);

/* It was applied and answered: the next number is new. */
void writers_answer(struct writers *writers, const struct batch_origin *origin);

#endif
