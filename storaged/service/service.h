/*
 * service - the engine behind its socket: gathers the batches that have
 * arrived, writes them as one group, and answers.
 *
 * Failure  When the engine ends, so does the worker: clients lose the
 *          connection, keep what was not answered, and send it again to the
 *          next incarnation, which tells what had been applied.
 * Threads  The loop's.
 */
#ifndef STORAGED_SERVICE_SERVICE_H
#define STORAGED_SERVICE_SERVICE_H

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "storaged/engine.h"

struct service;
struct worker;

/*
 * Opens the engine and listens at `socket_path`. Failures after that end the
 * worker by worker_fail().
 */
enum status service_create(struct worker *worker,
    const struct engine_options *options, const char *socket_path,
    struct service **out, struct error *err) MUST_CHECK;

/*
 * Ends the worker. If the next start would have a long replay, it first
 * flushes, unless that fails or takes too long.
 */
void service_stop(struct service *service);

/* Takes no more requests, and closes the engine. NULL is allowed. */
void service_close(struct service *service);

#endif
