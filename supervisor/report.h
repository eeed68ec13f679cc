/*
 * report - answers what kvctl asks on the control socket.
 */
#ifndef SUPERVISOR_REPORT_H
#define SUPERVISOR_REPORT_H

#include "common/base/buffer.h"

struct child;
struct supervisor;

/* Answers one request of README.md's table; `context` is the supervisor. */
void report_on_request(void *context, const char *line, struct buffer *answer);

/*
 * Tells a worker how the node is: the answers to "status" and "reload dry", as
 * one object.
 */
void report_to_worker(struct supervisor *supervisor, struct child *asking);

#endif
