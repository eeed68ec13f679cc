/*
 * requests - what kvctl asks of the server, over the control socket
 * (PROTOCOL.md, "The control socket").
 */
#ifndef SUPERVISOR_CONTROL_REQUESTS_H
#define SUPERVISOR_CONTROL_REQUESTS_H

struct buffer;
struct child;
struct supervisor;

/* Answers one; `context` is the struct supervisor. */
void requests_answer(
    void *context, const char *line, int *client, struct buffer *answer);

/* Appends the reply to "status". */
void requests_append_status(struct supervisor *supervisor, struct buffer *out);

/* Sends a worker the replies to "status" and "reload dry", as one object. */
void
requests_answer_worker(struct supervisor *supervisor, struct child *asking);

#endif
