/*
 * handover - connects a stopping worker to its successor, so that it can pass
 * its connections on (common/handover/README.md).
 *
 * The supervisor creates the channel and gives each process its end. It never
 * reads from it. The successor gets its end only once it is certain to serve:
 * when it is ready, or in an upgrade when the whole node is.
 *
 * Failure  Without a channel a worker closes its connections, as in a shutdown.
 */
#ifndef SUPERVISOR_HANDOVER_H
#define SUPERVISOR_HANDOVER_H

#include <stdbool.h>

struct child;
struct supervisor;

/* Returns true if the child's next process may get connections. */
bool handover_is_expected(const struct child *child);

/* Each of these three precedes the child_stop() of the passing process. */

/* The child is ready, and its former process is still running. */
void handover_from_former(struct child *child);

/* The child's process exits before the next one starts. */
void handover_to_next_start(struct child *child);

/* The node stops; this does nothing unless handover_spans_exec(). */
void
handover_to_next_program(struct supervisor *supervisor, struct child *process);

/* Sends ADOPT, if the child's process is ready and awaits it. */
void handover_begin_adoption(struct child *child);

/* Returns true if the node stops for a program that takes connections. */
bool handover_spans_exec(const struct supervisor *supervisor);

/*
 * Once the workers have exited, leaves the change feed to the next program. The
 * cursors of watchers, subscribers and tracking clients refer to it.
 */
void handover_leave_feed(struct supervisor *supervisor);

/* Takes the previous program's channels and feed, before any worker starts. */
void handover_take_left(struct supervisor *supervisor);

#endif
