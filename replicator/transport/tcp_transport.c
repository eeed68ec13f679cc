#include "replicator/transport/tcp_transport.h"

#include <errno.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "common/tls/tls_worker.h"
#include "replicator/transport/endpoint.h"
#include "common/tls/tls.h"
#include "replicator/transport/tcp_transport_private.h"

/* How often peers are asked whether they are there. */
#define TICK_MS 250

/* So often it is looked whether the certificates were renewed. */
#define REFRESH_TICKS 4

/* What is larger would delay others. */
#define SMALL_BYTES_MAX ((size_t)64 << 10)

#define WARN_INTERVAL_MS 10000

bool
transport_fits(
    struct transport *transport, enum envelope_kind kind, struct slice body)
{
	uint64_t suppressed;

	if (body.size <= envelope_body_bytes_max(kind))
		return true;
	if (log_limiter_pass(&transport->size_limiter,
		loop_now_ms(transport->loop), &suppressed))
		log_event(LOG_ERROR, "message_too_large",
		    "kind=%s bytes=%zu suppressed=%" PRIu64,
		    envelope_kind_name(kind), body.size, suppressed);
	return false;
}

void
transport_say(struct transport *transport, struct connection *connection,
    uint64_t receiver, enum envelope_kind kind, struct slice body)
{
	struct envelope envelope = transport->self;

	CHECK(body.size <= envelope_body_bytes_max(kind));
	envelope.kind = kind;
	envelope.receiver = receiver;
	connection_send(connection, &envelope, body);
}

void
transport_send_goodbye(struct transport *transport,
    struct connection *connection, uint64_t receiver)
{
	transport_say(
	    transport, connection, receiver, ENVELOPE_GOODBYE, SLICE_EMPTY);
	connection_flush(connection);
}

/*
 * A peer that writes to a closed connection may never read its last bytes. So
 * the GOODBYE goes both ways.
 */
void
tcp_transport_say_goodbye(struct transport *transport)
{
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++)
		if (transport->peers[i] != NULL)
			outbound_say_goodbye(transport->peers[i]);
	inbound_say_goodbye(&transport->inbounds);
}

static void
take_goodbye(struct transport *transport, uint64_t sender)
{
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++)
		if (transport->peers[i] != NULL &&
		    outbound_id(transport->peers[i]) == sender)
			outbound_expect_loss(transport->peers[i]);
}

static void
hand_over(struct transport *transport, const struct transport_message *message,
    struct connection *connection)
{
	if (message->peer == TRANSPORT_NO_PEER)
		transport->current_inbound = connection;
	else
		transport->current_outbound = transport->peers[message->peer];
	transport->is_current_trusted = message->is_trusted;
	transport->is_inside = true;
	transport->handlers.on_message(transport->handlers.context, message);
	transport->is_inside = false;
	transport->current_outbound = NULL;
	transport->current_inbound = NULL;
}

/* Whether it is from a member of this cluster to this server; else why not. */
static bool
check_member(struct transport *transport, const struct envelope *envelope,
    enum refusal *refusal)
{
	const struct envelope *self = &transport->self;

	if (memcmp(envelope->cluster_id, self->cluster_id, CLUSTER_ID_BYTES) !=
		0 ||
	    !cluster_id_is_set(envelope->cluster_id)) {
		transport->counts.wrong_cluster++;
		*refusal = REFUSAL_WRONG_CLUSTER;
		return false;
	}
	if (envelope->receiver != self->sender || envelope->sender == 0) {
		transport->counts.wrong_server++;
		*refusal = REFUSAL_WRONG_SERVER;
		return false;
	}
	return true;
}

bool
transport_take(struct transport *transport,
    const struct transport_message *message, struct connection *connection,
    enum refusal *refusal)
{
	switch (message->envelope->kind) {
	case ENVELOPE_HELLO:
	case ENVELOPE_CHARTER:
	case ENVELOPE_REFUSE:
	case ENVELOPE_ROSTER:
	case ENVELOPE_ADMIT:
	case ENVELOPE_KEY:
		break;
	default:
		if (!message->is_trusted)
			return true;
		if (!check_member(transport, message->envelope, refusal))
			return false;
	}
	if (message->envelope->kind == ENVELOPE_GOODBYE)
		take_goodbye(transport, message->envelope->sender);
	else
		hand_over(transport, message, connection);
	return true;
}

static void
on_acceptable(void *context, unsigned ready)
{
	struct transport *transport = context;
	int fd = accept4(
	    transport->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd >= 0)
		inbound_create(transport, fd);
	else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS ||
	    errno == ENOMEM)
		/* The next tick tries again. */
		loop_watch_set(transport->acceptable, 0);
}

/* What is wrong with the certificates in use, as far as it can be told here. */
static void
log_doubt(const struct transport *transport)
{
	const char *doubt = tls_doubt(transport->policy.certificates);

	if (doubt != NULL)
		log_event(LOG_WARN, "certificate_doubtful",
		    "text=\"this node's certificate: %s\"", doubt);
}

static void
refresh_certificates(struct transport *transport)
{
	struct error err;
	bool is_new;

	if (tls_worker_refresh(transport->policy.certificates, &is_new, &err) !=
	    STATUS_OK)
		log_event(LOG_WARN, "certificates_refused",
		    "text=\"the files of cluster.tls_... changed, but cannot "
		    "be loaded; the previous ones stay in use\" error=\"%s\"",
		    err.text);
	if (!is_new)
		return;
	log_event(LOG_INFO, "certificates_read", "end_s=%" PRIu64,
	    tls_end_s(transport->policy.certificates));
	log_doubt(transport);
}

static void
on_tick(void *context)
{
	struct transport *transport = context;

	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		if (transport->peers[i] != NULL)
			outbound_tick(transport->peers[i]);
	}
	transport->tick_count++;
	inbound_tick_all(&transport->inbounds);
	if (transport->policy.certificates != NULL &&
	    transport->tick_count % REFRESH_TICKS == 0)
		refresh_certificates(transport);
	loop_watch_set(transport->acceptable, LOOP_READ);
	loop_timer_start(transport->tick, TICK_MS);
}

static enum status
transport_open(struct transport *transport,
    const struct tcp_transport_options *options, struct error *err)
{
	struct endpoint endpoint;

	if ((options->tls != NULL &&
		tls_worker_open(options->tls, &transport->policy.certificates,
		    err) != STATUS_OK) ||
	    endpoint_parse(options->listen, &endpoint, err) != STATUS_OK ||
	    endpoint_listen(&endpoint, &transport->listener, err) != STATUS_OK)
		return err->code;
	transport->acceptable = loop_watch_create(
	    transport->loop, transport->listener, on_acceptable, transport);
	loop_watch_set(transport->acceptable, LOOP_READ);
	if (transport->policy.certificates != NULL)
		log_doubt(transport);
	if (options->tls == NULL || options->is_tls_optional)
		transport->policy.psk = tls_psk_create();
	if (options->tls != NULL && options->is_tls_optional)
		log_event(LOG_WARN, "peers_may_be_clear",
		    "text=\"peers may connect without certificates; when all "
		    "nodes have them, remove cluster.tls_required\"");
	return STATUS_OK;
}

enum status
tcp_transport_create(struct loop *loop,
    const struct tcp_transport_options *options, struct transport **out,
    struct error *err)
{
	struct transport *transport = mem_new(sizeof(*transport));

	CHECK(options->incarnation != 0);
	CHECK(options->queue_messages_max > 0 && options->queue_bytes_max > 0);
	CHECK(options->handlers.on_message != NULL &&
	    options->handlers.on_link != NULL);
	*out = NULL;
	transport->loop = loop;
	transport->handlers = options->handlers;
	transport->filter = options->filter;
	transport->self.incarnation = options->incarnation;
	transport->common.loop = loop;
	transport->common.queue_messages_max = options->queue_messages_max;
	transport->common.queue_bytes_max = options->queue_bytes_max;
	transport->limiter.interval_ms = WARN_INTERVAL_MS;
	transport->size_limiter.interval_ms = WARN_INTERVAL_MS;
	transport->listener = -1;
	LIST_INIT(&transport->inbounds);
	transport->tick = loop_timer_create(loop, on_tick, transport);
	loop_timer_start(transport->tick, TICK_MS);
	if (transport_open(transport, options, err) != STATUS_OK) {
		transport_close(transport);
		return error_wrap(err, "address %s", options->listen);
	}
	*out = transport;
	return STATUS_OK;
}

uint16_t
tcp_transport_port(const struct transport *transport)
{
	struct sockaddr_in6 address = {0};
	socklen_t size = sizeof(address);

	CHECK(getsockname(transport->listener, (struct sockaddr *)&address,
		  &size) == 0);
	/* Both families have the port at the same place. */
	return ntohs(address.sin6_port);
}

void
tcp_transport_counts(
    const struct transport *transport, struct tcp_transport_counts *out)
{
	*out = transport->counts;
}

void
transport_set_self(struct transport *transport,
    const uint8_t cluster_id[CLUSTER_ID_BYTES], uint64_t id)
{
	memcpy(transport->self.cluster_id, cluster_id, CLUSTER_ID_BYTES);
	transport->self.sender = id;
}

static struct outbound *
peer_at(const struct transport *transport, size_t peer)
{
	CHECK(peer < TRANSPORT_PEERS_MAX);
	CHECK(transport->peers[peer] != NULL);
	return transport->peers[peer];
}

/* Ends the links that the policy does not keep. Accepted ones end later. */
static void
apply_policy(struct transport *transport)
{
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++)
		if (transport->peers[i] != NULL)
			outbound_apply_policy(transport->peers[i]);
}

void
transport_set_key(struct transport *transport, const uint8_t *key)
{
	memcpy(transport->policy.key, key, TLS_PSK_BYTES);
	transport->policy.has_key = true;
	transport->policy.key_number++;
	apply_policy(transport);
}

void
transport_allow_plaintext(struct transport *transport, bool is_allowed)
{
	if (transport->policy.allows_plaintext == is_allowed)
		return;
	transport->policy.allows_plaintext = is_allowed;
	apply_policy(transport);
}

bool
transport_guest_binding(
    const struct transport *transport, size_t peer, uint8_t *out)
{
	const struct connection *connection = transport->current_inbound;

	if (peer != TRANSPORT_NO_PEER)
		connection = transport->peers[peer] == NULL
		    ? NULL
		    : outbound_connection(transport->peers[peer]);
	if (connection == NULL || connection_kind(connection) != LINK_GUEST)
		return false;
	connection_binding(connection, out);
	return true;
}

void
transport_redial(struct transport *transport, size_t peer)
{
	outbound_redial(peer_at(transport, peer));
}

enum status
transport_add_peer(struct transport *transport, const char *name,
    const char *address, size_t *peer, struct error *err)
{
	for (*peer = 0; *peer < TRANSPORT_PEERS_MAX; ++*peer) {
		if (transport->peers[*peer] == NULL)
			return outbound_create(transport, *peer, name, address,
			    &transport->peers[*peer], err);
	}
	return error_set(
	    err, STATUS_INVALID, "more than %d peers", TRANSPORT_PEERS_MAX);
}

void
transport_remove_peer(struct transport *transport, size_t peer)
{
	struct outbound *outbound = peer_at(transport, peer);

	if (transport->filter != NULL)
		transport->filter->forget(transport->filter, peer);
	transport->peers[peer] = NULL;
	if (transport->current_outbound == outbound)
		transport->current_outbound = NULL;
	outbound_remove(outbound);
}

enum status
transport_set_peer_address(struct transport *transport, size_t peer,
    const char *address, struct error *err)
{
	return outbound_set_address(peer_at(transport, peer), address, err);
}

void
transport_set_peer_id(struct transport *transport, size_t peer, uint64_t id)
{
	outbound_set_id(peer_at(transport, peer), id);
}

static bool
is_filtered(struct transport *transport, size_t peer, enum transport_way way,
    enum envelope_kind kind, struct slice body)
{
	struct transport_filter *filter = transport->filter;

	return filter != NULL &&
	    filter->takes(filter, transport, peer, way, kind, body);
}

void
transport_send(struct transport *transport, size_t peer,
    enum envelope_kind kind, struct slice body)
{
	if (!is_filtered(transport, peer, TRANSPORT_SEND, kind, body))
		outbound_send(peer_at(transport, peer), kind, body,
		    kind != ENVELOPE_FRAME && body.size > SMALL_BYTES_MAX);
}

void
transport_send_behind(struct transport *transport, size_t peer,
    enum envelope_kind kind, struct slice body)
{
	if (!is_filtered(transport, peer, TRANSPORT_BEHIND, kind, body))
		outbound_send(peer_at(transport, peer), kind, body, true);
}

void
transport_answer(
    struct transport *transport, enum envelope_kind kind, struct slice body)
{
	if (is_filtered(
		transport, TRANSPORT_NO_PEER, TRANSPORT_ANSWER, kind, body))
		return;
	if (transport->current_outbound != NULL)
		outbound_send(transport->current_outbound, kind, body, false);
	else if (transport->current_inbound != NULL &&
	    (transport->is_current_trusted || link_policy_is_public(kind)) &&
	    transport_fits(transport, kind, body))
		transport_say(
		    transport, transport->current_inbound, 0, kind, body);
}

void
transport_peer_status(const struct transport *transport, size_t peer,
    struct transport_peer_status *out)
{
	outbound_status(peer_at(transport, peer), out);
}

uint64_t
transport_receiving(const struct transport *transport, uint64_t from)
{
	uint64_t most = inbound_receiving(&transport->inbounds, from);

	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		uint64_t bytes = transport->peers[i] == NULL
		    ? 0
		    : outbound_receiving(transport->peers[i], from);

		most = bytes > most ? bytes : most;
	}
	return most;
}

uint64_t
transport_partial(const struct transport *transport,
    const struct connection *connection, uint64_t from)
{
	const struct envelope *self = &transport->self;
	const struct envelope *partial = connection_partial(connection);

	return partial != NULL && partial->kind == ENVELOPE_FRAME &&
		partial->sender == from && partial->receiver == self->sender &&
		memcmp(partial->cluster_id, self->cluster_id,
		    CLUSTER_ID_BYTES) == 0
	    ? connection_received_bytes(connection)
	    : 0;
}

uint64_t
transport_certificate_end_s(const struct transport *transport)
{
	return transport->policy.certificates == NULL
	    ? 0
	    : tls_end_s(transport->policy.certificates);
}

void
transport_close(struct transport *transport)
{
	if (transport == NULL)
		return;
	CHECK(!transport->is_inside);
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		if (transport->peers[i] != NULL)
			transport_remove_peer(transport, i);
	}
	inbound_close_all(&transport->inbounds);
	loop_watch_close(transport->acceptable);
	if (transport->listener >= 0)
		close(transport->listener);
	tls_close(transport->policy.certificates);
	tls_psk_close(transport->policy.psk);
	loop_timer_close(transport->tick);
	mem_free(transport);
}
