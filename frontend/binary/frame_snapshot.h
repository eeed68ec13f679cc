/*
 * frame_snapshot - answers EXPORT: sends a range of keys, with values of any
 * size, from one snapshot (frontend/binary/PROTOCOL.md, "Exporting").
 *
 * The replies are produced as the client reads them, within the budgets of
 * frontend/core/session/reply_source.h.
 */
#ifndef FRONTEND_BINARY_FRAME_SNAPSHOT_H
#define FRONTEND_BINARY_FRAME_SNAPSHOT_H

#include "frontend/core/worker/request.h"

struct frame_request;
struct session;

/* Returns ANSWER_WAITS while the worker has no room for another snapshot. */
enum answer frame_snapshot_send(struct session *session,
    const struct frame_request *export, const struct request *request);

#endif
