/*
 * outbound - what goes to one peer: dialing it, again and again, and the
 * connection that was made. Private to replicator/transport.
 */
#ifndef REPLICATOR_TRANSPORT_OUTBOUND_H
#define REPLICATOR_TRANSPORT_OUTBOUND_H

#include <stdint.h>

#include "replicator/transport/transport.h"

struct connection;
struct outbound;

/* INVALID for an address that is none. */
enum status
outbound_create(struct transport *transport, size_t number, const char *name,
    const char *address, struct outbound **out, struct error *err) MUST_CHECK;

/* Also in a handler. */
void outbound_remove(struct outbound *outbound);

enum status outbound_set_address(struct outbound *outbound, const char *address,
    struct error *err) MUST_CHECK;
void outbound_set_id(struct outbound *outbound, uint64_t id);

/* `is_behind`: over the connection for what is large, while that stands. */
void outbound_send(struct outbound *outbound, enum envelope_kind kind,
    struct slice body, bool is_behind);

uint64_t outbound_id(const struct outbound *outbound);

/* Returns the incarnation of the peer if it answers at its address, else 0. */
uint64_t outbound_incarnation(const struct outbound *outbound);

/* Returns true if the envelope's sender is the peer, and uses plaintext. */
bool outbound_confirms(
    const struct outbound *outbound, const struct envelope *envelope);

/* Returns the connection on which a node answers, or NULL. */
const struct connection *outbound_connection(const struct outbound *outbound);

/* transport_redial(). */
void outbound_redial(struct outbound *outbound);

/* Dials again if the policy has changed for this link. */
void outbound_apply_policy(struct outbound *outbound);

/* Returns true if the peer has sent nothing between the last two ticks. */
bool outbound_is_silent(const struct outbound *outbound);

/* Sends a PING now on each connection that waits for a peer's recognition. */
void outbound_check_recognition(struct outbound *outbound);

/* transport_receiving(). */
uint64_t outbound_receiving(const struct outbound *outbound, uint64_t from);
void outbound_status(
    const struct outbound *outbound, struct transport_peer_status *out);

void outbound_say_goodbye(struct outbound *outbound);

/* The peer has sent GOODBYE, so its loss is not a warning unless it lasts. */
void outbound_expect_loss(struct outbound *outbound);

/* Four times a second. May be removed in a handler. */
void outbound_tick(struct outbound *outbound);

#endif
