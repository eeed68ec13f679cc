/*
 * exec_handover - keeps the workers' handover channels (handover.h), the change
 * feed, the ledger of pops and the copies of named files across the exec of a
 * new server program.
 */
#ifndef SUPERVISOR_NODE_EXEC_HANDOVER_H
#define SUPERVISOR_NODE_EXEC_HANDOVER_H

struct child;
struct supervisor;

/* Call before child_stop(). Does nothing in a shutdown. */
void
handover_to_next_program(struct supervisor *supervisor, struct child *process);

/*
 * Once the workers have exited, leaves the change feed to the next program. The
 * cursors of watchers, subscribers and tracking clients refer to it.
 */
void handover_leave_feed(struct supervisor *supervisor);

/* The same for the ledger of pops, without which a full store loses jobs. */
void handover_leave_pops(struct supervisor *supervisor);

/* The same for plan/file_copies.h. */
void handover_leave_file_copies(struct supervisor *supervisor);

/* Takes what the previous program has left, before any worker starts. */
void handover_take_left(struct supervisor *supervisor);

#endif
