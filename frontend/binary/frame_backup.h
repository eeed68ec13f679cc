/* frame_backup - passes the operation `backup` on to the node's write sink. */
#ifndef FRONTEND_BINARY_FRAME_BACKUP_H
#define FRONTEND_BINARY_FRAME_BACKUP_H

#include "frontend/binary/frame_call.h"

struct frame_backup;
struct session;

/*
 * Returns ANSWER_WAITS, and sets *state, until the sink has replied. It then
 * wakes the session.
 */
enum answer frame_backup_answer(struct session *session,
    const struct frame_call *call, struct frame_backup **state);

/* Abandons the request, if there is one, and clears *state. */
void frame_backup_close(struct frame_backup **state);

#endif
