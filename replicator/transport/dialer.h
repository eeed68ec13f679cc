/*
 * dialer - resolves a peer's address and connects a socket to it. Private to
 * replicator/transport.
 *
 * Threads  The loop's thread.
 */
#ifndef REPLICATOR_TRANSPORT_DIALER_H
#define REPLICATOR_TRANSPORT_DIALER_H

struct dialer;
struct endpoint;
struct loop;

/* Takes the socket `fd`; or that is -1, and `failure` says why. */
typedef void dialer_handler(void *context, int fd, const char *failure);

struct dialer *
dialer_create(struct loop *loop, dialer_handler *on_done, void *context);

/* Also from inside the handler. */
void dialer_close(struct dialer *dialer);

/* The handler is called once, in a later turn, and unless it is cancelled. */
void dialer_start(struct dialer *dialer, const struct endpoint *endpoint);
void dialer_cancel(struct dialer *dialer);

#endif
