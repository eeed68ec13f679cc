/*
 * fiber - runs a function on a stack of its own, so that it can pause.
 *
 * Ownership  A fiber can run any number of functions, one after the other.
 * Threads    A fiber belongs to one thread. It must not pause inside
 *            bus_guard_run(), whose guards belong to the thread.
 * Limits     The stack has almost 2 MiB. Only its used pages take memory.
 */
#ifndef COMMON_OS_FIBER_H
#define COMMON_OS_FIBER_H

#include <stdbool.h>

struct fiber;

/* Returns NULL if the stack cannot be mapped. */
struct fiber *fiber_create(void);

/* The fiber must not be paused. Accepts NULL. */
void fiber_close(struct fiber *fiber);

/* These return true if the function has returned, and false at a pause. */
bool
fiber_start(struct fiber *fiber, void (*run)(void *context), void *context);
bool fiber_resume(struct fiber *fiber);

/* Call from the fiber's function. Returns at the next fiber_resume(). */
void fiber_pause(struct fiber *fiber);

#endif
