/*
 * transport - carries envelopes between nodes, and knows nothing of what they
 * are about.
 *
 * tcp_transport.h makes one. A test can put a filter behind its owner, and so a
 * network between nodes that loses and delays.
 *
 * A node sends to a peer over connections that it dialed itself: one for what
 * is small, so that nothing large delays it, and one for the rest. Where the
 * peer cannot be dialed, those that it has dialed carry what is for it. What
 * comes over one that another dialed may be answered over that. Nothing is told
 * of connections: each envelope says whose it is.
 *
 * Failure    Whatever is sent may be lost, doubled or overtaken. Sending
 *            never waits: a peer's queue is bounded, and drops its oldest.
 * Ownership  Bodies are borrowed for the length of a call, both ways.
 * Threads    All on the loop's thread, the handlers too.
 * Limits     TRANSPORT_PEERS_MAX peers; bodies as in envelope.def.
 */
#ifndef REPLICATOR_TRANSPORT_TRANSPORT_H
#define REPLICATOR_TRANSPORT_TRANSPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "replicator/protocol/envelope.h"

#define TRANSPORT_PEERS_MAX 32

/* It came over a connection that another node dialed. */
#define TRANSPORT_NO_PEER SIZE_MAX

struct transport;

/* How a connection is secured. A dialer tries the kinds in this order. */
enum link_kind {
	LINK_CERTIFIED, /* TLS with certificates */
	LINK_KEYED, /* TLS with the cluster key */
	LINK_GUEST, /* TLS that proves nothing */
	LINK_PLAINTEXT, /* with a node of the previous release */
	LINK_KIND_COUNT
};

struct transport_message {
	const struct envelope *envelope;
	struct slice body;
	size_t peer; /* over whose connection it came, or TRANSPORT_NO_PEER */
	const char *host; /* in that case, where it was dialed from, or "" */
	enum link_kind link;
	/* It has a certificate or the key, or is a confirmed older member. */
	bool is_trusted;
};

/* None comes before the call that caused it has returned. */
struct transport_handlers {
	/*
	 * A HELLO, CHARTER, REFUSE, ROSTER, ADMIT or KEY from anyone, or
	 * another kind from a trusted node of this cluster to this server.
	 */
	void (*on_message)(
	    void *context, const struct transport_message *message);
	/*
	 * A peer has answered, or does so no more. At first it does not. It is
	 * up once more, without having been down, when it is reached another
	 * way.
	 */
	void (*on_link)(void *context, size_t peer, bool is_up);
	void *context;
	/* A peer has answered on a guest link, which is not up. May be NULL. */
	void (*on_guest)(void *context, size_t peer);
};

struct transport_peer_status {
	bool is_up; /* and trusted, and no other server answers in its place */
	bool is_answering; /* at the dialed address, trusted or not */
	bool is_dialed; /* else it is up by the connections that it dialed */
	const char *failure; /* of the last dialing; "": none. Borrowed */
	bool has_tls_failed; /* that failure was one of TLS */
	uint64_t round_trip_ns; /* the last one measured; 0: none */
	uint64_t links; /* how often its connections came up */
	uint64_t sent;
	uint64_t dropped; /* not sent, since it was not up or too slow */
	size_t queued_bytes; /* that the kernel has not taken */
};

enum transport_way {
	TRANSPORT_SEND,
	TRANSPORT_BEHIND,
	TRANSPORT_ANSWER, /* to TRANSPORT_NO_PEER */
};

/* Sees what the owner sends, before the transport does. */
struct transport_filter {
	/* True: it is the filter's, to be dropped or to be sent again. */
	bool (*takes)(struct transport_filter *filter,
	    struct transport *transport, size_t peer, enum transport_way way,
	    enum envelope_kind kind, struct slice body);
	/* The peer is removed, or the transport closed. */
	void (*forget)(struct transport_filter *filter, size_t peer);
};

/* Who this server is; stands in all that is sent from now on. */
void transport_set_self(struct transport *transport,
    const uint8_t cluster_id[CLUSTER_ID_BYTES], uint64_t id);

/*
 * Sets the cluster key, of TLS_PSK_BYTES. Links with the previous key end, and
 * guest links are dialed again.
 */
void transport_set_key(struct transport *transport, const uint8_t *key);

/*
 * Sets whether links may be plaintext. The other side of one is trusted only
 * while it answers with a peer's id at that peer's address.
 */
void transport_allow_plaintext(struct transport *transport, bool is_allowed);

/*
 * Writes the binding (common/tls/tls_psk.h) of the guest link that was dialed
 * to `peer`, or with TRANSPORT_NO_PEER of the accepted one whose message is
 * being handled. Returns false if there is no such link.
 */
bool transport_guest_binding(
    const struct transport *transport, size_t peer, uint8_t *out);

/* Ends the connection to a peer, and tries all kinds of link again. */
void transport_redial(struct transport *transport, size_t peer);

/*
 * Dials `address` ("host:port") from now on, again and again. `name` is what
 * its certificate must be for. INVALID: no address, or too many peers.
 */
enum status transport_add_peer(struct transport *transport, const char *name,
    const char *address, size_t *peer, struct error *err) MUST_CHECK;

/* Its number may be given to another. */
void transport_remove_peer(struct transport *transport, size_t peer);

/* Another address than before ends the connection to it. */
enum status transport_set_peer_address(struct transport *transport, size_t peer,
    const char *address, struct error *err) MUST_CHECK;

/* Who is meant by what is sent to it; at first 0, whoever hears it. */
void
transport_set_peer_id(struct transport *transport, size_t peer, uint64_t id);

/*
 * Sends by the end of the loop's turn, or drops; a body over its kind's bound,
 * too, which is an error in the log. Order is kept among FRAMEs, and among
 * small ones of the other kinds. A peer that is not trusted gets only HELLO,
 * REFUSE, ROSTER and KEY, also as answers.
 */
void transport_send(struct transport *transport, size_t peer,
    enum envelope_kind kind, struct slice body);

/*
 * The same, behind all that was sent so: large FRAMEs, and what must not get
 * there before them. What transport_send() sends overtakes it.
 */
void transport_send_behind(struct transport *transport, size_t peer,
    enum envelope_kind kind, struct slice body);

/* Answers the message that on_message() is being called with, or drops. */
void transport_answer(
    struct transport *transport, enum envelope_kind kind, struct slice body);

void transport_peer_status(const struct transport *transport, size_t peer,
    struct transport_peer_status *out);

/*
 * Whether a FRAME of this cluster's server `from` is on its way, and part of it
 * here: a number that grows as more comes, else 0.
 */
uint64_t transport_receiving(const struct transport *transport, uint64_t from);

/*
 * When peers will refuse this node's certificate, in seconds since 1970; 0: it
 * has none.
 */
uint64_t transport_certificate_end_s(const struct transport *transport);

/* Not from inside a handler. NULL is allowed. */
void transport_close(struct transport *transport);

#endif
