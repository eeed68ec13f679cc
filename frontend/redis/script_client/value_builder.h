/*
 * value_builder - builds the large collections that transactions request.
 *
 * A transaction worker cannot write. When it needs a large collection, it
 * aborts the transaction with a build request (bulk/README.md). The frontend
 * then runs the recipe on its event loop, one step and one small group at a
 * time, so other clients wait for one step at most. Meanwhile it reserves the
 * command's keys. Afterwards the transaction runs again.
 *
 * Failure    If an input changes, the transaction runs again, and requests a
 *            new build. Any other failure fails the transaction, of which
 *            nothing is applied. Staged values that are left over are deleted,
 *            or expire if the frontend dies.
 * Threads    All on the loop's thread.
 *
 * Private to this folder.
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_VALUE_BUILDER_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_VALUE_BUILDER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

struct front;
struct script_calls;

/* The builds of one frontend. */
struct value_builders {
	struct front *front;
	/* Requeues the calls, ahead of all others. */
	void (*on_again)(void *context, struct script_calls *calls);
	void *context;
	uint64_t loaded_bytes; /* of their inputs (bulk/set_algebra.h) */
	LIST_HEAD(, value_builder) all;
};

/*
 * If `calls` is a transaction whose notes have a build request, empties the
 * list, starts the build and returns true.
 */
bool value_builder_start(
    struct value_builders *builders, struct script_calls *calls);

/* Frees the unfinished builds and their calls; the sessions are closed. */
void value_builders_close(struct value_builders *builders);

#endif
