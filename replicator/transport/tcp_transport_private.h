/*
 * tcp_transport_private - the state of the transport. tcp_transport.c
 * implements its interface, outbound.c dials a peer and sends to it, and
 * inbound.c serves a connection that a peer has dialed. Together they exceed
 * the limit of a file.
 */
#ifndef REPLICATOR_TRANSPORT_TCP_TRANSPORT_PRIVATE_H
#define REPLICATOR_TRANSPORT_TCP_TRANSPORT_PRIVATE_H

#include "common/log/log.h"
#include "common/loop/loop.h"
#include "replicator/protocol/refusal.h"
#include "replicator/transport/connection.h"
#include "replicator/transport/inbound.h"
#include "replicator/transport/link_policy.h"
#include "replicator/transport/tcp_transport.h"
#include "replicator/transport/outbound.h"

struct transport {
	struct loop *loop;
	struct transport_handlers handlers;
	struct transport_filter *filter;
	struct link_policy policy;
	struct envelope self; /* of what is sent */
	struct connection_options common; /* to all connections */
	int listener;
	struct loop_watch *acceptable; /* of the listener */
	struct loop_timer *tick;
	uint64_t tick_count;
	bool is_copy; /* of a member, so it talks only to those that dial it */
	struct outbound *peers[TRANSPORT_PEERS_MAX];
	struct inbound_list inbounds;
	size_t inbound_count;
	struct tcp_transport_counts counts;
	struct log_limiter limiter;
	struct log_limiter size_limiter;
	/* What is being handed over. */
	struct connection *current_inbound;
	struct outbound *current_outbound;
	bool is_current_trusted;
	bool is_inside;
};

/* Whether others would take a body of this size; it is logged if not. */
bool transport_fits(
    struct transport *transport, enum envelope_kind kind, struct slice body);

/* Sends over a connection, as this server; a body that fits. */
void transport_say(struct transport *transport, struct connection *connection,
    uint64_t receiver, enum envelope_kind kind, struct slice body);

void transport_send_goodbye(struct transport *transport,
    struct connection *connection, uint64_t receiver);

/*
 * Gives the owner a message that has come over `connection`. False, and why,
 * if members alone may say it, and it is from none of this cluster, or to
 * another server. Such a message is dropped if its sender is not trusted.
 */
bool transport_take(struct transport *transport,
    const struct transport_message *message, struct connection *connection,
    enum refusal *refusal);

/* transport_receiving(), of one connection. */
uint64_t transport_partial(const struct transport *transport,
    const struct connection *connection, uint64_t from);

#endif
