/*
 * progress - lets long work on a worker's loop thread keep the worker alive.
 *
 * The supervisor kills a worker whose loop does not turn. One batch can keep
 * storaged busy for longer than that, and the log would bring the same batch
 * back after each restart. Such work reports its progress, and the worker sends
 * its heartbeats from there. Work that hangs reports nothing.
 *
 * While a worker starts, opening, reading, writing, syncing or removing a file
 * (file_system.h) is progress too, on any thread. So only a long computation
 * has to report any.
 *
 * Threads  The loop's thread only, except for progress_report_io().
 */
#ifndef COMMON_OS_PROGRESS_H
#define COMMON_OS_PROGRESS_H

#include <stdbool.h>

/* Sets what progress_report() calls; NULL: nothing. */
void progress_listen(void (*on_progress)(void *context), void *context);

/* Cheap enough for each lookup: only some calls reach the listener. */
void progress_report(void);

/* Always reaches the listener. May be called from a signal handler. */
void progress_report_now(void);

/* While this is on, the listener must be safe to call from any thread. */
void progress_count_io(bool counts);

/* Reports that a file operation begins, so the previous one has ended. */
void progress_report_io(void);

#endif
