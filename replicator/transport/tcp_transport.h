/*
 * tcp_transport - the transport over TCP and TLS.
 *
 * Every node listens, and dials each peer, again and again. A connection
 * counts as up when the peer has answered on it, and is given up when it has
 * been silent for a second; then it is dialed anew.
 *
 * Failure    As transport.h has it: what does not get through is lost. A
 *            listener that cannot be had is told at the start.
 * Threads    As transport.h: the loop's thread reads and writes. The name of
 *            a peer's host is looked up on another (lookup.h).
 */
#ifndef REPLICATOR_TRANSPORT_TCP_TRANSPORT_H
#define REPLICATOR_TRANSPORT_TCP_TRANSPORT_H

#include "common/base/status.h"
#include "common/tls/tls.h"
#include "replicator/transport/transport.h"

struct loop;

struct tcp_transport_options {
	const char *listen; /* "host:port"; no host: every interface */
	const struct tls_files *tls; /* NULL: no certificates */
	bool is_tls_optional; /* peers may lack certificates */
	uint64_t incarnation; /* what stands in all that is sent */
	size_t queue_messages_max; /* for each peer */
	size_t queue_bytes_max; /* the same; and one message over it */
	struct transport_handlers handlers;
	struct transport_filter *filter; /* borrowed; or NULL */
};

/*
 * INVALID for an address that is none, BUSY for one that is taken,
 * and what is wrong with the certificates (tls.h). All is copied.
 */
enum status tcp_transport_create(struct loop *loop,
    const struct tcp_transport_options *options, struct transport **out,
    struct error *err) MUST_CHECK;

/* The port it listens at: what the system chose where 0 was asked for. */
uint16_t tcp_transport_port(const struct transport *transport);

/* Announces a planned stop to the peers. Call just before transport_close(). */
void tcp_transport_say_goodbye(struct transport *transport);

/* What came and was not handed over, and why. */
struct tcp_transport_counts {
	uint64_t malformed; /* no envelope, or not what was sent */
	uint64_t wrong_cluster;
	uint64_t wrong_server;
};

void tcp_transport_counts(
    const struct transport *transport, struct tcp_transport_counts *out);

#endif
