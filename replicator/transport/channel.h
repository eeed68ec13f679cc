/*
 * channel - the bytes of a connected socket, with TLS over it or without.
 *
 * Nothing here waits: what the other side has not sent does not come yet, and
 * what the kernel does not take stays with the caller.
 *
 * Private to replicator/transport.
 *
 * Failure    IO; whoever gets one closes it.
 * Threads    None inside.
 */
#ifndef REPLICATOR_TRANSPORT_CHANNEL_H
#define REPLICATOR_TRANSPORT_CHANNEL_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "replicator/transport/transport.h"

struct channel;
struct tls_session;

/*
 * Takes the socket, which does not wait, and the session; NULL: no TLS.
 * `may_be_clear`: the other side speaks first, and may do so without TLS.
 */
struct channel *
channel_create(int fd, struct tls_session *session, bool may_be_clear);
void channel_close(struct channel *channel);

/*
 * Appends what has come to `input`: in one system call, which asks for at
 * most `size` bytes. That the other side has closed is a failure, too.
 */
enum status channel_receive(struct channel *channel, struct buffer *input,
    size_t size, struct error *err) MUST_CHECK;

/*
 * Sends the beginning of it: *taken bytes are gone, the others are to be given
 * again, once the kernel takes more or the other side has said something.
 */
enum status channel_send(struct channel *channel, struct slice bytes,
    size_t *taken, struct error *err) MUST_CHECK;

bool channel_has_tls_failed(const struct channel *channel);

/* A link counts as a guest's until its handshake has ended. */
enum link_kind channel_kind(const struct channel *channel);

/* tls_session_binding(). */
void channel_binding(const struct channel *channel, uint8_t *out);

/* tls_session_is_with(); always true on a link without certificates. */
bool channel_is_with(const struct channel *channel, const char *name);

/* The kernel took less than it was given: send when it is ready to write. */
bool channel_is_blocked(const struct channel *channel);

#endif
