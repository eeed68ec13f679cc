/*
 * follow - reads a node's trace of its requests, line by line, over a
 * connection that speaks the Redis protocol.
 *
 * When the connected worker exits, the trace continues from another worker,
 * after a TRACE_LINE_GAP.
 *
 * Failure    TIMEOUT: no line arrived in time. Otherwise no node was reachable
 *            within --timeout.
 * Ownership  A line is borrowed until the next call.
 */
#ifndef KVCTL_TRACE_FOLLOW_H
#define KVCTL_TRACE_FOLLOW_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/trace/trace_line.h"
#include "common/client/redis/redis_client.h"

struct follow;

/*
 * Starts a trace with up to FOLLOW_WORDS_MAX words, which trace_follow() gets
 * after "details". They are borrowed until it is closed. Returns DONE, or
 * prints the error and returns its exit code.
 */
#define FOLLOW_WORDS_MAX 6u
enum exit_code follow_open(const struct kvctl *kvctl, const struct slice *words,
    size_t count, struct follow **out);

/* NULL is allowed. */
void follow_close(struct follow *follow);

enum status follow_next(struct follow *follow, uint64_t deadline_ns,
    struct trace_line *out, struct error *err) MUST_CHECK;

/*
 * Connects to the node that node_client_ask() asks, logs in likewise, and sends
 * one command.
 */
enum status follow_ask(const struct kvctl *kvctl, const struct slice *words,
    size_t count, struct redis_client **out, struct error *err) MUST_CHECK;

#endif
