/*
 * inbox - receives the messages that the clients of this node publish.
 *
 * Each TCP worker connects to the sharder's socket, and streams them as events
 * (common/pubsub/pubsub_event.h).
 *
 * Threads  The loop's.
 */
#ifndef WORKERS_SHARDER_INBOX_H
#define WORKERS_SHARDER_INBOX_H

#include "common/base/attributes.h"
#include "common/base/status.h"

struct inbox;
struct loop;
struct sharder_state;

enum status inbox_create(struct loop *loop, const char *runtime_directory,
    struct sharder_state *state, struct inbox **out,
    struct error *err) MUST_CHECK;

/* NULL is allowed. */
void inbox_close(struct inbox *inbox);

#endif
