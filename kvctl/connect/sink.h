/*
 * sink - one question to the `storaged` of a node on this host.
 *
 * Work on the whole store (a checkpoint, a flush) is asked of the process that
 * does it, over the socket by which frontends send it writes (common/ipc).
 */
#ifndef KVCTL_CONNECT_SINK_H
#define KVCTL_CONNECT_SINK_H

#include <jansson.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/ipc/message.h"

struct kvctl;

/*
 * Sends one request. *answer, unless that is NULL, is the JSON object of its
 * reply, for the caller to release; NULL if it is none. UNAVAILABLE when nobody
 * is there; UNKNOWN when the request went out and no answer came.
 */
enum status
sink_ask(const struct kvctl *kvctl, uint64_t timeout_ms, enum ipc_type type,
    struct slice payload, json_t **answer, struct error *err) MUST_CHECK;

/*
 * Returns OK once the node has applied every write that was acknowledged before
 * the call, by any member of its cluster.
 */
enum status
sink_pass_read_barrier(const struct kvctl *kvctl, struct error *err) MUST_CHECK;

#endif
