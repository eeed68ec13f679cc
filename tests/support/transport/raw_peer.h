/*
 * raw_peer - a socket over which a test plays a node, byte by byte. Every call
 * that waits turns the loop.
 */
#ifndef TESTS_SUPPORT_TRANSPORT_RAW_PEER_H
#define TESTS_SUPPORT_TRANSPORT_RAW_PEER_H

#include "tests/support/transport/node.h"

struct raw_peer {
	struct loop *loop;
	int fd;
	struct tls_session *session; /* NULL: plaintext */
	struct buffer input; /* decrypted */
	bool is_closed; /* by the other side */
};

/* `link` is not LINK_CERTIFIED. A keyed link has node_key. */
struct raw_peer raw_peer_connect(const struct node *node, enum link_kind link);

/* Returns a listening socket, and writes its address. */
int raw_peer_listen(char address[32]);

/* Returns the next connection of that kind. Closes those of other kinds. */
struct raw_peer
raw_peer_accept(struct loop *loop, int listening, enum link_kind link);

void raw_peer_write(struct raw_peer *peer, struct slice bytes);
void raw_peer_send(
    struct raw_peer *peer, const struct envelope *envelope, struct slice body);

/* Takes what has arrived, and counts the envelopes of this kind so far. */
unsigned raw_peer_count(struct raw_peer *peer, enum envelope_kind kind);

/* For node_loop_await(). */
bool raw_peer_is_closed(void *peer);

void raw_peer_close(struct raw_peer *peer);

#endif
