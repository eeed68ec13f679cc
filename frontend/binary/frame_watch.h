/*
 * frame_watch - a watch in the binary protocol: sends the client its events
 * from core/watch.h, as fast as it reads them.
 *
 * Limits  WATCH_WAITING_BYTES_MAX of events, plus one frame, are buffered for a
 *         client; later events stay in the feed.
 */
#ifndef FRONTEND_BINARY_FRAME_WATCH_H
#define FRONTEND_BINARY_FRAME_WATCH_H

#include "common/base/buffer.h"
#include "frontend/core/worker/request.h"

#define WATCH_WAITING_BYTES_MAX (256u << 10)

struct frame_request;
struct frame_watch;
struct session;
struct state_coder;

/*
 * Answers a WATCH, with the events that are there already. *watch is the one
 * that the session has, or NULL.
 */
enum answer
frame_watch_begin(struct session *session, const struct frame_request *request,
    struct frame_watch **watch, struct buffer *out);

/* The client has read all that was sent. NULL is allowed, as below. */
void frame_watch_resume(struct frame_watch *watch);

/* Returns true if the client has had only a part of a group of changes. */
bool frame_watch_is_in_group(const struct frame_watch *watch);

/* Encodes or decodes the session's watch, or that it has none. */
void frame_watch_code(struct session *session, struct frame_watch **watch,
    struct state_coder *coder);

void frame_watch_close(struct frame_watch *watch);

#endif
