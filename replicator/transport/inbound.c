#include "replicator/transport/inbound.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "replicator/protocol/refusal.h"
#include "replicator/transport/recognition.h"
#include "replicator/transport/tcp_transport_private.h"

/*
 * They ask at each tick whether this node is there. Who brings nothing in so
 * many is gone.
 */
#define SILENT_TICKS_MAX failure_timeout(SILENCE_OF_MEMBER, 20)
#define INBOUND_MAX 64
/* What waits to be answered to one of them. */
#define ANSWERS_MAX 16
/* One that is silent for longer carries nothing to a member. */
#define QUIET_TICKS_MAX failure_timeout(SILENCE_OF_MEMBER, 4)

struct inbound {
	struct transport *transport;
	struct connection *connection;
	char host[INET6_ADDRSTRLEN]; /* of the other side; "": not known */
	uint64_t answered_bytes; /* what had come when it was last answered */
	uint64_t noted_bytes; /* what had come at the last tick */
	unsigned silent_ticks;
	bool has_refused; /* in this tick */
	uint64_t member; /* of this cluster, as it says; 0: none yet */
	uint64_t incarnation; /* of that member */
	bool is_two_way; /* it has answered a PING */
	bool is_addressed; /* a PING has named this server as its receiver */
	bool is_from_copy; /* the next tick closes it */
	bool is_trusted; /* as of its last envelope */
	unsigned key_number; /* of the policy, when it was accepted */
	LIST_ENTRY(inbound) link;
};

static void
inbound_free(struct inbound *inbound)
{
	inbound->transport->inbound_count--;
	LIST_REMOVE(inbound, link);
	mem_free(inbound);
}

static void
inbound_close(struct inbound *inbound)
{
	connection_close(inbound->connection);
	inbound_free(inbound);
}

static void
on_closed(
    void *context, struct connection *connection, const struct error *reason)
{
	struct inbound *inbound = context;
	struct transport *transport = inbound->transport;
	uint64_t suppressed;

	if (reason->code != STATUS_IO) {
		transport->counts.malformed++;
		if (log_limiter_pass(&transport->limiter,
			loop_now_ms(transport->loop), &suppressed))
			log_event(LOG_WARN, "connection_refused",
			    "reason=\"%s\" suppressed=%" PRIu64, reason->text,
			    suppressed);
	}
	inbound_free(inbound);
}

static void
inbound_pong(struct inbound *inbound, struct slice body)
{
	inbound->answered_bytes =
	    connection_received_bytes(inbound->connection);
	transport_say(
	    inbound->transport, inbound->connection, 0, ENVELOPE_PONG, body);
}

static void
inbound_refuse(struct inbound *inbound, const struct envelope *envelope,
    enum refusal refusal)
{
	struct transport *transport = inbound->transport;
	struct buffer body = {0};
	uint64_t suppressed;

	if (log_limiter_pass(
		&transport->limiter, loop_now_ms(transport->loop), &suppressed))
		log_event(LOG_WARN, "message_refused",
		    "kind=%s sender=%016" PRIx64
		    " reason=\"this node %s\" suppressed=%" PRIu64,
		    envelope_kind_name(envelope->kind), envelope->sender,
		    refusal_text(refusal), suppressed);
	if (inbound->has_refused)
		return;
	inbound->has_refused = true;
	refusal_encode(refusal, &body);
	transport_say(transport, inbound->connection, envelope->sender,
	    ENVELOPE_REFUSE, buffer_slice(&body));
	buffer_deinit(&body);
}

/* Whoever is at the other end says so in each envelope. */
static void
note_member(struct inbound *inbound, const struct envelope *envelope)
{
	const struct envelope *self = &inbound->transport->self;

	if (memcmp(envelope->cluster_id, self->cluster_id, CLUSTER_ID_BYTES) !=
		0 ||
	    envelope->sender == inbound->member)
		return;
	inbound->member = envelope->sender;
	inbound->incarnation = envelope->incarnation;
	inbound->is_two_way = false;
}

/* In plaintext, only the dialed address shows who a member is. */
static bool
may_have_moved(const struct inbound *inbound)
{
	return connection_kind(inbound->connection) != LINK_PLAINTEXT;
}

/* A peer that cannot be dialed is reached over what it has dialed. */
static void
on_pong(struct inbound *inbound)
{
	if (inbound->member == 0 || !may_have_moved(inbound))
		return;
	inbound->is_two_way = true;
	connection_widen(
	    inbound->connection, inbound->transport->common.queue_messages_max);
}

static void
on_ping(
    struct inbound *inbound, const struct envelope *envelope, struct slice body)
{
	struct transport *transport = inbound->transport;

	inbound_pong(inbound, body);
	if (inbound->is_addressed ||
	    envelope->receiver != transport->self.sender)
		return;
	inbound->is_addressed = true;
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++)
		if (transport->peers[i] != NULL)
			outbound_check_recognition(transport->peers[i]);
}

static bool
is_kept(const struct inbound *inbound)
{
	return link_policy_keeps(&inbound->transport->policy,
	    connection_kind(inbound->connection), inbound->key_number);
}

static bool
leads_to(const struct inbound *inbound, uint64_t id)
{
	return id != 0 && inbound->member == id && inbound->is_two_way &&
	    is_kept(inbound) && inbound->silent_ticks <= QUIET_TICKS_MAX;
}

static enum recognition
classify_sender(const struct inbound *inbound)
{
	const struct transport *transport = inbound->transport;
	struct recognition_view view = {.tick_count = transport->tick_count};
	const struct inbound *other;

	for (size_t i = 0; i < TRANSPORT_PEERS_MAX && !view.is_peer; i++) {
		const struct outbound *peer = transport->peers[i];

		view.is_peer =
		    peer != NULL && outbound_id(peer) == inbound->member;
		if (!view.is_peer)
			continue;
		view.answering = outbound_incarnation(peer);
		view.is_silent = outbound_is_silent(peer);
	}
	/* A copy may list its own original under the name of another peer. */
	if (inbound->member == transport->self.sender)
		view.answering = transport->self.incarnation;
	/* The oldest connection is the last. */
	LIST_FOREACH(other, &transport->inbounds, link) {
		if (view.answering != 0 || !leads_to(other, inbound->member))
			continue;
		view.dialing = other->incarnation;
		view.is_silent = other->silent_ticks > 0;
	}
	return recognition_classify(&view, inbound->incarnation);
}

/* A copy sends messages if it counted as moved until its original returned. */
static bool
admit_sender(struct inbound *inbound, const struct envelope *envelope)
{
	enum recognition sender;

	if (inbound->member == 0 ||
	    !recognition_applies(&inbound->transport->self, envelope))
		return true;
	sender = classify_sender(inbound);
	inbound->is_from_copy = sender == RECOGNITION_COPY;
	return sender == RECOGNITION_DIALED || sender == RECOGNITION_MOVED;
}

static void
log_copy(const struct inbound *inbound)
{
	struct transport *transport = inbound->transport;
	uint64_t suppressed;

	if (log_limiter_pass(
		&transport->limiter, loop_now_ms(transport->loop), &suppressed))
		log_event(LOG_WARN, "copy_ignored",
		    "host=%s sender=%016" PRIx64
		    " text=\"another process with this member's id is already "
		    "connected\" suppressed=%" PRIu64,
		    inbound->host, inbound->member, suppressed);
}

static bool
is_trusted(const struct transport *transport, enum link_kind link,
    const struct envelope *envelope)
{
	for (size_t i = 0; link == LINK_PLAINTEXT && i < TRANSPORT_PEERS_MAX;
	     i++)
		if (transport->peers[i] != NULL &&
		    outbound_confirms(transport->peers[i], envelope))
			return true;
	return link == LINK_CERTIFIED || link == LINK_KEYED;
}

static void
on_envelope(void *context, struct connection *connection,
    const struct envelope *envelope, struct slice body)
{
	struct inbound *inbound = context;
	enum link_kind link = connection_kind(connection);
	const struct transport_message message = {envelope, body,
	    TRANSPORT_NO_PEER, inbound->host, link,
	    is_trusted(inbound->transport, link, envelope)};
	enum refusal refusal;

	/* A dialer that knows KEY has no need for plaintext. */
	if (!is_kept(inbound) ||
	    (link == LINK_PLAINTEXT && envelope->kind == ENVELOPE_KEY)) {
		inbound_close(inbound);
		return;
	}
	inbound->is_trusted = message.is_trusted;
	if (link != LINK_GUEST)
		note_member(inbound, envelope);
	if (envelope->kind == ENVELOPE_PING)
		on_ping(inbound, envelope, body);
	else if (envelope->kind == ENVELOPE_PONG)
		on_pong(inbound);
	else if (admit_sender(inbound, envelope) &&
	    !transport_take(inbound->transport, &message, connection, &refusal))
		inbound_refuse(inbound, envelope, refusal);
}

static void
tick(struct inbound *inbound)
{
	uint64_t bytes = connection_received_bytes(inbound->connection);

	inbound->has_refused = false;
	inbound->silent_ticks++;
	if (bytes != inbound->noted_bytes)
		inbound->silent_ticks = 0;
	inbound->noted_bytes = bytes;
	if (inbound->is_from_copy)
		log_copy(inbound);
	/* More PONGs would make a dead member's successor count as a copy. */
	if (inbound->silent_ticks >= SILENT_TICKS_MAX ||
	    inbound->is_from_copy ||
	    (inbound->member != 0 &&
		classify_sender(inbound) == RECOGNITION_UNDECIDED)) {
		inbound_close(inbound);
		return;
	}
	/*
	 * Something large may be on its way for longer than its sender waits
	 * for an answer: what came of it is the sign of life.
	 */
	if (bytes != inbound->answered_bytes)
		inbound_pong(inbound, SLICE_EMPTY);
	if (inbound->member != 0 && !inbound->is_two_way &&
	    may_have_moved(inbound) &&
	    classify_sender(inbound) == RECOGNITION_MOVED)
		transport_say(inbound->transport, inbound->connection,
		    inbound->member, ENVELOPE_PING, SLICE_EMPTY);
}

static void
note_host(struct inbound *inbound, int fd)
{
	struct sockaddr_in6 address = {0};
	const struct sockaddr_in *four = (const struct sockaddr_in *)&address;
	const struct in6_addr *six = &address.sin6_addr;
	socklen_t size = sizeof(address);

	if (getpeername(fd, (struct sockaddr *)&address, &size) != 0)
		return;
	if (address.sin6_family == AF_INET)
		(void)inet_ntop(AF_INET, &four->sin_addr, inbound->host,
		    sizeof(inbound->host));
	else if (IN6_IS_ADDR_V4MAPPED(six))
		(void)inet_ntop(AF_INET, &six->s6_addr[12], inbound->host,
		    sizeof(inbound->host));
	else
		(void)inet_ntop(
		    AF_INET6, six, inbound->host, sizeof(inbound->host));
}

/* Nodes that are not trusted must not keep the members out. */
static void
close_oldest_untrusted(struct transport *transport)
{
	struct inbound *oldest = NULL;
	struct inbound *inbound;

	LIST_FOREACH(inbound, &transport->inbounds, link) {
		if (!inbound->is_trusted)
			oldest = inbound;
	}
	if (oldest != NULL)
		inbound_close(oldest);
}

void
inbound_create(struct transport *transport, int fd)
{
	struct inbound *inbound;
	struct connection_options options = transport->common;

	if (transport->inbound_count == INBOUND_MAX)
		close_oldest_untrusted(transport);
	if (transport->inbound_count == INBOUND_MAX) {
		close(fd);
		return;
	}
	inbound = mem_new(sizeof(*inbound));
	inbound->transport = transport;
	inbound->key_number = transport->policy.key_number;
	note_host(inbound, fd);
	LIST_INSERT_HEAD(&transport->inbounds, inbound, link);
	transport->inbound_count++;
	options.queue_messages_max = ANSWERS_MAX;
	options.may_be_clear =
	    link_policy_keeps(&transport->policy, LINK_PLAINTEXT, 0);
	options.on_envelope = on_envelope;
	options.on_closed = on_closed;
	options.context = inbound;
	inbound->connection = connection_create(
	    &options, fd, link_policy_accept(&transport->policy));
}

void
inbound_say_goodbye(struct inbound_list *inbounds)
{
	struct inbound *inbound;

	LIST_FOREACH(inbound, inbounds, link) {
		if (inbound->member != 0)
			transport_send_goodbye(inbound->transport,
			    inbound->connection, inbound->member);
	}
}

void
inbound_tick_all(struct inbound_list *inbounds)
{
	struct inbound *inbound = LIST_FIRST(inbounds);

	while (inbound != NULL) {
		struct inbound *next = LIST_NEXT(inbound, link);

		tick(inbound);
		inbound = next;
	}
}

uint64_t
inbound_receiving(const struct inbound_list *inbounds, uint64_t from)
{
	const struct inbound *inbound;
	uint64_t most = 0;

	LIST_FOREACH(inbound, inbounds, link) {
		uint64_t bytes = transport_partial(
		    inbound->transport, inbound->connection, from);

		most = bytes > most ? bytes : most;
	}
	return most;
}

bool
inbound_is_dialed_by(const struct inbound_list *inbounds, uint64_t incarnation)
{
	const struct inbound *inbound;

	LIST_FOREACH(inbound, inbounds, link) {
		if (inbound->is_addressed &&
		    inbound->incarnation == incarnation)
			return true;
	}
	return false;
}

struct connection *
inbound_find(const struct inbound_list *inbounds, uint64_t id, const char *name,
    bool is_behind)
{
	struct connection *found = NULL;
	struct inbound *inbound;

	LIST_FOREACH(inbound, inbounds, link) {
		if (!leads_to(inbound, id) ||
		    !connection_is_with(inbound->connection, name))
			continue;
		found = inbound->connection;
		/* The newest first: a peer dials for what is large second. */
		if (is_behind)
			break;
	}
	return found;
}

void
inbound_close_all(struct inbound_list *inbounds)
{
	struct inbound *inbound;

	while ((inbound = LIST_FIRST(inbounds)) != NULL)
		inbound_close(inbound);
}
