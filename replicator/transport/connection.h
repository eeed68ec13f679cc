/*
 * connection - a connected socket, cut into envelopes.
 *
 * The loop's thread reads it when something has come, and writes to it at the
 * end of each turn in which something was sent: all of that together.
 *
 * Private to replicator/transport.
 *
 * Failure    The first failure ends it: on_closed comes once, never from
 *            inside a call of the owner, and nothing comes afterwards.
 * Ownership  It frees itself when it has ended.
 * Threads    All on the loop's thread.
 */
#ifndef REPLICATOR_TRANSPORT_CONNECTION_H
#define REPLICATOR_TRANSPORT_CONNECTION_H

#include <stdbool.h>

#include "common/base/status.h"
#include "replicator/protocol/envelope.h"
#include "replicator/transport/transport.h"

struct connection;
struct loop;
struct tls_session;

struct connection_options {
	struct loop *loop;
	size_t queue_messages_max;
	size_t queue_bytes_max; /* and one message over it */
	bool may_be_clear; /* as of a channel (channel.h) */
	/* A whole envelope. May end the connection. */
	void (*on_envelope)(void *context, struct connection *connection,
	    const struct envelope *envelope, struct slice body);
	/* IO, or what was wrong with the bytes that came. */
	void (*on_closed)(void *context, struct connection *connection,
	    const struct error *reason);
	void *context;
};

/* Takes the socket, which does not wait, and the session; NULL: no TLS. */
struct connection *connection_create(const struct connection_options *options,
    int fd, struct tls_session *session);

/*
 * Sends by the end of the loop's turn; one that is ended drops. The oldest
 * that nothing was sent of yet is dropped where there is no room.
 */
void connection_send(struct connection *connection,
    const struct envelope *envelope, struct slice body);

/* Sends what the kernel takes at once, as before a close. Ignores failures. */
void connection_flush(struct connection *connection);

/* So many messages may wait from now on. */
void connection_widen(struct connection *connection, size_t queue_messages_max);

/* channel_kind(), and channel_binding() once an envelope has arrived. */
enum link_kind connection_kind(const struct connection *connection);
void connection_binding(const struct connection *connection, uint8_t *out);

/* With TLS: whether the other side has shown a certificate for this name. */
bool connection_is_with(const struct connection *connection, const char *name);

/* For on_closed: whether the failure was one of TLS. */
bool connection_failed_in_tls(const struct connection *connection);

/* Ends it without on_closed. */
void connection_close(struct connection *connection);

/* The head of what is being received and is not whole; NULL: nothing is. */
const struct envelope *connection_partial(const struct connection *connection);

uint64_t connection_received_bytes(const struct connection *connection);

/* Adds the messages that went and were dropped, and the bytes that wait. */
void connection_add_counts(
    const struct connection *connection, struct transport_peer_status *out);

#endif
