#include "replicator/transport/outbound.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "replicator/transport/dialer.h"
#include "replicator/transport/endpoint.h"
#include "replicator/transport/recognition.h"
#include "replicator/transport/tcp_transport_private.h"

/*
 * A connection with no sign of life for this many ticks is given up. Ticks are
 * counted, not time: a process that was stopped itself blames nobody.
 */
#define SILENT_TICKS_MAX failure_timeout(SILENCE_OF_MEMBER, 4)
/* With that for what is large its bytes are lost, which take longer to send. */
#define SECOND_SILENT_TICKS_MAX failure_timeout(SILENCE_OF_MEMBER, 20)
/*
 * A peer that answers for this long without recognizing this node is connected
 * to its original. While that is silent, the peer closes the connection.
 */
#define UNRECOGNIZED_TICKS_MAX (2 * SILENT_TICKS_MAX)

#define RETRY_MS_MIN 5
#define RETRY_MS_MAX 100

#define WARN_INTERVAL_MS 10000

#define ADDRESS_BYTES 400

/*
 *             timer            connected            PONG
 *   WAITING --------> DIALING ------------> ASKING -------> UP
 *      ^                 |                    |              |
 *      +----- failed ----+----- silent, or lost -------------+
 *
 * A member's PONG counts only once the member recognizes this process.
 */
enum outbound_state {
	OUTBOUND_WAITING,
	OUTBOUND_DIALING,
	OUTBOUND_ASKING,
	OUTBOUND_UP,
};

static const char *const state_names[] = {"waiting", "dialing", "asking", "up"};

static const bool moves[4][4] = {
    [OUTBOUND_WAITING] = {[OUTBOUND_DIALING] = true},
    [OUTBOUND_DIALING] = {[OUTBOUND_WAITING] = true, [OUTBOUND_ASKING] = true},
    [OUTBOUND_ASKING] = {[OUTBOUND_WAITING] = true, [OUTBOUND_UP] = true},
    [OUTBOUND_UP] = {[OUTBOUND_WAITING] = true},
};

struct outbound {
	struct transport *transport;
	/*
	 * A peer has two, as soon as something is to go behind what is large.
	 * The owner knows the first alone.
	 */
	bool is_second;
	struct outbound *second; /* of the first; NULL: not yet */
	bool is_reached_back; /* up by what the peer has dialed */
	size_t number; /* the peer's, for the handlers */
	char name[64];
	char address[ADDRESS_BYTES]; /* as it was given */
	struct endpoint endpoint; /* the same */
	uint64_t id;
	uint64_t answering_id; /* of the server that has answered, while UP */
	/* Of this connection, for recognition.h: */
	uint64_t answering_incarnation; /* 0: no process has answered */
	bool is_of_cluster; /* when it answered */
	bool is_pinged_back;
	unsigned unrecognized_ticks;
	enum outbound_state state;
	struct dialer *dialer;
	enum link_kind link; /* of the connection, or the next one to try */
	unsigned key_number; /* of the policy, when the connection began */
	struct connection *connection; /* while ASKING or UP */
	struct loop_timer *retry; /* ends a connection, too */
	uint64_t retry_ms;
	const char *redial_reason; /* why the timer ends the connection */
	char failure[ERROR_TEXT_BYTES_MAX]; /* why it was lost last */
	struct error tls_refusal; /* of the kind of link before this one */
	bool has_tls_failed; /* and whether that was a failure of TLS */
	unsigned silent_ticks; /* since it last gave a sign of life */
	uint64_t noted_bytes; /* what had come at the last tick */
	/* Links; what went over former connections, or was dropped. */
	struct transport_peer_status past;
	uint64_t round_trip_ns;
	/* The first loss since the last tick, for the log: */
	const char *loss_event; /* NULL: there was none */
	char loss_reason[ERROR_TEXT_BYTES_MAX];
	uint64_t goodbye_ms; /* 0: no GOODBYE since it was last reached */
	struct log_limiter lost_limiter;
	struct log_limiter up_limiter;
};

static void
outbound_move(struct outbound *outbound, enum outbound_state to)
{
	CHECK(moves[outbound->state][to]);
	log_event(LOG_DEBUG, "peer_moved", "peer=%s from=%s to=%s",
	    outbound->name, state_names[outbound->state], state_names[to]);
	outbound->state = to;
}

static void
outbound_ping(struct outbound *outbound)
{
	uint8_t now[8];

	u64_store(now, loop_now_ns(outbound->transport->loop));
	transport_say(outbound->transport, outbound->connection, outbound->id,
	    ENVELOPE_PING, slice_of(now, sizeof(now)));
}

static void
tell_link(struct outbound *outbound, bool is_up)
{
	struct transport *transport = outbound->transport;
	bool was_inside = transport->is_inside;

	if (outbound->is_second)
		return;
	transport->is_inside = true;
	transport->handlers.on_link(
	    transport->handlers.context, outbound->number, is_up);
	transport->is_inside = was_inside;
}

/*
 * A loss is logged at the next tick, because the peer's GOODBYE may still be
 * unread on its other connection.
 */
static void
log_loss(struct outbound *outbound)
{
	uint64_t now_ms = loop_now_ms(outbound->transport->loop);
	const char *event = outbound->loss_event;
	bool is_planned = outbound->goodbye_ms != 0 &&
	    now_ms - outbound->goodbye_ms <
		failure_timeout_of_restart_ms(SILENCE_OF_MEMBER);
	uint64_t suppressed;

	outbound->loss_event = NULL;
	if (event != NULL && !is_planned &&
	    log_limiter_pass(&outbound->lost_limiter, now_ms, &suppressed))
		log_event(LOG_WARN, event,
		    "peer=%s address=%s reason=\"%s\" suppressed=%" PRIu64,
		    outbound->name, outbound->address, outbound->loss_reason,
		    suppressed);
}

/*
 * Whatever there was of it is over: begin anew in a while. The owner may have
 * removed it when this returns.
 */
static void
outbound_lost(struct outbound *outbound, const char *reason, bool is_tls)
{
	bool is_guest =
	    outbound->state == OUTBOUND_UP && outbound->link == LINK_GUEST;
	bool was_up = outbound->state == OUTBOUND_UP && !is_guest;

	if (!outbound->is_second && !is_guest && outbound->loss_event == NULL) {
		outbound->loss_event =
		    was_up ? "peer_lost" : "peer_not_reached";
		snprintf(outbound->loss_reason, sizeof(outbound->loss_reason),
		    "%s", reason);
	}
	snprintf(outbound->failure, sizeof(outbound->failure), "%s", reason);
	outbound->has_tls_failed = is_tls;
	outbound->link = LINK_CERTIFIED;
	outbound->answering_id = 0;
	outbound->answering_incarnation = 0;
	outbound->is_of_cluster = false;
	outbound->is_pinged_back = false;
	outbound->unrecognized_ticks = 0;
	outbound_move(outbound, OUTBOUND_WAITING);
	loop_timer_start(outbound->retry, outbound->retry_ms);
	outbound->retry_ms *= 2;
	if (outbound->retry_ms > RETRY_MS_MAX)
		outbound->retry_ms = RETRY_MS_MAX;
	if (was_up)
		tell_link(outbound, false);
}

/* Keeps the counts of a connection that is about to go. */
static void
outbound_let_go(struct outbound *outbound)
{
	connection_add_counts(outbound->connection, &outbound->past);
	outbound->connection = NULL;
}

/* Ends whatever there is of a connection. */
static void
outbound_disconnect(struct outbound *outbound)
{
	struct connection *connection = outbound->connection;

	dialer_cancel(outbound->dialer);
	if (connection == NULL)
		return;
	outbound_let_go(outbound);
	connection_close(connection);
}

static enum link_kind
find_link(const struct outbound *outbound, enum link_kind first)
{
	return link_policy_find(
	    &outbound->transport->policy, first, outbound->is_second);
}

static void
on_closed(
    void *context, struct connection *connection, const struct error *reason)
{
	struct outbound *outbound = context;
	enum link_kind next = find_link(outbound, outbound->link + 1);
	bool is_tls = connection_failed_in_tls(connection);
	bool is_refused = outbound->answering_incarnation == 0;

	CHECK(outbound->connection == connection);
	if (reason->code != STATUS_IO)
		outbound->transport->counts.malformed++;
	outbound_let_go(outbound);
	/* A peer that has not answered may accept another kind of link. */
	if (is_refused && next < LINK_KIND_COUNT) {
		outbound->tls_refusal = is_tls ? *reason : (struct error){0};
		outbound->link = next;
		outbound_move(outbound, OUTBOUND_WAITING);
		loop_timer_start(outbound->retry, 0);
		return;
	}
	/* A peer that requires certificates says so only in TLS. */
	if (is_refused && outbound->link == LINK_PLAINTEXT &&
	    outbound->tls_refusal.code != STATUS_OK)
		outbound_lost(outbound, outbound->tls_refusal.text, true);
	else
		outbound_lost(outbound, reason->text, is_tls);
}

static bool
is_kept(const struct outbound *outbound)
{
	return link_policy_keeps(
	    &outbound->transport->policy, outbound->link, outbound->key_number);
}

/* In plaintext, a member trusts the member that answers at its address. */
static bool
is_trusted(const struct outbound *outbound)
{
	if (outbound->link == LINK_GUEST || !is_kept(outbound))
		return false;
	return outbound->link != LINK_PLAINTEXT ||
	    (cluster_id_is_set(outbound->transport->self.cluster_id) &&
		outbound->id != 0 && outbound->answering_id == outbound->id);
}

/*
 * Whether it is up, and no other server answers: one that has got the address,
 * or was listed with it by mistake. Who is of no cluster yet may be any.
 */
static bool
is_answered(const struct outbound *outbound)
{
	return outbound->state == OUTBOUND_UP && is_trusted(outbound) &&
	    (outbound->id == 0 || outbound->answering_id == outbound->id);
}

static bool
awaits_recognition(const struct outbound *outbound)
{
	return outbound->state == OUTBOUND_ASKING && outbound->is_of_cluster;
}

static void
note_copy(const struct outbound *outbound)
{
	if (outbound->transport->is_copy)
		return;
	outbound->transport->is_copy = true;
	log_event(LOG_ERROR, "member_is_copy",
	    "peer=%s address=%s text=\"that peer is connected to another node "
	    "with this node's id, so this data directory is a copy, and stays "
	    "out of that cluster. To move a member, stop its original, and "
	    "then restart this node\"",
	    outbound->name, outbound->address);
}

/* Call for each PONG, before `silent_ticks` is reset. */
static bool
check_recognized(struct outbound *outbound)
{
	struct transport *transport = outbound->transport;

	if (outbound->is_pinged_back ||
	    inbound_is_dialed_by(
		&transport->inbounds, outbound->answering_incarnation))
		return true;
	/* A node that has taken over a peer's address dials itself there. */
	if (outbound->answering_id == transport->self.sender)
		return false;
	/* A peer that was paused answers the PINGs of many ticks at once. */
	outbound->unrecognized_ticks += outbound->silent_ticks > 0;
	if (outbound->unrecognized_ticks >= UNRECOGNIZED_TICKS_MAX)
		note_copy(outbound);
	if (transport->is_copy)
		snprintf(outbound->failure, sizeof(outbound->failure),
		    "this node is a copy of a member, and %.100s belongs to "
		    "the original's cluster",
		    outbound->address);
	return false;
}

/* The peer reaches no other process of this member, and cannot dial this. */
static void
on_ping(struct outbound *outbound, const struct envelope *envelope,
    struct slice body)
{
	if (awaits_recognition(outbound)) {
		/* A restart of the original must not let a known copy in. */
		if (outbound->transport->is_copy)
			return;
		outbound->is_pinged_back = true;
		outbound_ping(outbound);
	}
	transport_say(outbound->transport, outbound->connection,
	    envelope->sender, ENVELOPE_PONG, body);
}

static void
come_up(struct outbound *outbound)
{
	struct transport *transport = outbound->transport;
	uint64_t suppressed;

	log_loss(outbound);
	outbound->goodbye_ms = 0;
	outbound_move(outbound, OUTBOUND_UP);
	outbound->retry_ms = RETRY_MS_MIN;
	if (outbound->link == LINK_GUEST) {
		snprintf(outbound->failure, sizeof(outbound->failure),
		    "the two nodes do not share a cluster key");
		if (transport->handlers.on_guest != NULL)
			transport->handlers.on_guest(
			    transport->handlers.context, outbound->number);
		return;
	}
	outbound->past.links++;
	outbound->is_reached_back = false;
	if (!outbound->is_second &&
	    log_limiter_pass(&outbound->up_limiter,
		loop_now_ms(transport->loop), &suppressed))
		log_event(LOG_INFO, "peer_up",
		    "peer=%s round_trip_us=%" PRIu64 " suppressed=%" PRIu64,
		    outbound->name, outbound->round_trip_ns / 1000, suppressed);
	tell_link(outbound, true);
}

static void
on_pong(struct outbound *outbound, const struct envelope *envelope,
    struct slice body)
{
	struct transport *transport = outbound->transport;
	uint64_t sent_ns = body.size == 8 ? u64_load(body.data) : 0;
	uint64_t now_ns = loop_now_ns(transport->loop);
	bool is_usable;

	outbound->answering_id = envelope->sender;
	/* Also before the cluster forms, or its first messages are dropped. */
	outbound->answering_incarnation = envelope->incarnation;
	outbound->is_of_cluster = outbound->link != LINK_GUEST &&
	    recognition_applies(&transport->self, envelope);
	is_usable = !awaits_recognition(outbound) || check_recognized(outbound);
	outbound->has_tls_failed = false;
	if (outbound->id != 0 && envelope->sender != outbound->id)
		snprintf(outbound->failure, sizeof(outbound->failure),
		    "a different server answers at this address");
	outbound->silent_ticks = 0;
	if (sent_ns > 0 && sent_ns <= now_ns)
		outbound->round_trip_ns = now_ns - sent_ns;
	if (outbound->state != OUTBOUND_UP && is_usable)
		come_up(outbound);
}

/*
 * What a peer says on the connection that was dialed to it: all there is, if it
 * cannot dial this node.
 */
static void
on_envelope(void *context, struct connection *connection,
    const struct envelope *envelope, struct slice body)
{
	struct outbound *outbound = context;
	const struct transport_message message = {envelope, body,
	    outbound->number, "", outbound->link, is_trusted(outbound)};
	enum refusal ignored;

	if (envelope->kind == ENVELOPE_PONG)
		on_pong(outbound, envelope, body);
	else if (envelope->kind == ENVELOPE_PING)
		on_ping(outbound, envelope, body);
	else
		(void)transport_take(
		    outbound->transport, &message, connection, &ignored);
}

static void
on_dialed(void *context, int fd, const char *failure)
{
	struct outbound *outbound = context;
	struct transport *transport = outbound->transport;
	struct connection_options options = transport->common;

	if (fd < 0) {
		outbound_lost(outbound, failure, false);
		return;
	}
	/* The policy may have changed. A second follows a trusted first. */
	if (find_link(outbound, outbound->link) == LINK_KIND_COUNT)
		outbound->link = LINK_CERTIFIED;
	outbound->link = find_link(outbound, outbound->link);
	outbound->key_number = transport->policy.key_number;
	options.on_envelope = on_envelope;
	options.on_closed = on_closed;
	options.context = outbound;
	outbound->connection = connection_create(&options, fd,
	    link_policy_dial(
		&transport->policy, outbound->link, outbound->name));
	outbound_move(outbound, OUTBOUND_ASKING);
	outbound->silent_ticks = 0;
	outbound->noted_bytes = 0;
	/* The previous release skips this. Later ones end the connection. */
	if (outbound->link == LINK_PLAINTEXT)
		transport_say(transport, outbound->connection, outbound->id,
		    ENVELOPE_KEY, SLICE_EMPTY);
	outbound_ping(outbound);
}

/* Dials, or ends the connection for `redial_reason`. */
static void
on_retry(void *context)
{
	struct outbound *outbound = context;

	if (outbound->state != OUTBOUND_WAITING) {
		outbound_disconnect(outbound);
		outbound_lost(outbound, outbound->redial_reason, false);
		return;
	}
	outbound_move(outbound, OUTBOUND_DIALING);
	dialer_start(outbound->dialer, &outbound->endpoint);
}

/* Deferred, because the loss of the link calls a handler. */
static void
redial(struct outbound *outbound, const char *reason)
{
	outbound->redial_reason = reason;
	outbound->retry_ms = RETRY_MS_MIN;
	loop_timer_start(outbound->retry, 0);
}

void
outbound_redial(struct outbound *outbound)
{
	redial(outbound, "the cluster key has changed");
}

void
outbound_apply_policy(struct outbound *outbound)
{
	if (outbound->connection != NULL &&
	    (!is_kept(outbound) || outbound->link == LINK_GUEST))
		outbound_redial(outbound);
	if (outbound->second != NULL)
		outbound_apply_policy(outbound->second);
}

/*
 * Whether the peer is reached over what it has dialed. True: that has changed,
 * and whoever was told may have removed it.
 */
static bool
look_back(struct outbound *outbound)
{
	bool is_reached = !is_answered(outbound) &&
	    inbound_find(&outbound->transport->inbounds, outbound->id,
		outbound->name, false) != NULL;

	if (is_reached == outbound->is_reached_back)
		return false;
	outbound->is_reached_back = is_reached;
	log_event(is_reached ? LOG_WARN : LOG_INFO,
	    is_reached ? "peer_reached_back" : "peer_not_reached_back",
	    "peer=%s address=%s text=\"the peer is unreachable from this node, "
	    "which uses the peer's inbound connections instead\"",
	    outbound->name, outbound->address);
	tell_link(outbound, is_reached);
	return true;
}

static void
watch_silence(struct outbound *outbound)
{
	uint64_t bytes = connection_received_bytes(outbound->connection);

	/* Something large may delay the answer. */
	if (bytes != outbound->noted_bytes)
		outbound->silent_ticks = 0;
	outbound->noted_bytes = bytes;
	if (outbound->silent_ticks++ >= (outbound->is_second
						? SECOND_SILENT_TICKS_MAX
						: SILENT_TICKS_MAX)) {
		outbound_disconnect(outbound);
		outbound_lost(outbound, "silent", false);
	} else {
		outbound_ping(outbound);
	}
}

void
outbound_say_goodbye(struct outbound *outbound)
{
	if (outbound->state == OUTBOUND_UP && outbound->id != 0)
		transport_send_goodbye(
		    outbound->transport, outbound->connection, outbound->id);
}

void
outbound_expect_loss(struct outbound *outbound)
{
	if (outbound->goodbye_ms == 0)
		log_event(LOG_INFO, "peer_stopping", "peer=%s", outbound->name);
	outbound->goodbye_ms = loop_now_ms(outbound->transport->loop);
}

void
outbound_tick(struct outbound *outbound)
{
	log_loss(outbound);
	if (outbound->second != NULL && outbound->second->connection != NULL)
		watch_silence(outbound->second);
	if (!look_back(outbound) && outbound->connection != NULL)
		watch_silence(outbound);
}

enum status
outbound_create(struct transport *transport, size_t number, const char *name,
    const char *address, struct outbound **out, struct error *err)
{
	struct outbound *outbound = mem_new(sizeof(*outbound));

	CHECK(strlen(name) < sizeof(outbound->name));
	*out = NULL;
	outbound->transport = transport;
	outbound->number = number;
	memcpy(outbound->name, name, strlen(name) + 1);
	outbound->retry_ms = RETRY_MS_MIN;
	outbound->lost_limiter.interval_ms = WARN_INTERVAL_MS;
	outbound->up_limiter.interval_ms = WARN_INTERVAL_MS;
	outbound->dialer = dialer_create(transport->loop, on_dialed, outbound);
	outbound->retry =
	    loop_timer_create(transport->loop, on_retry, outbound);
	if (outbound_set_address(outbound, address, err) != STATUS_OK) {
		outbound_remove(outbound);
		return err->code;
	}
	*out = outbound;
	return STATUS_OK;
}

void
outbound_remove(struct outbound *outbound)
{
	if (outbound->second != NULL)
		outbound_remove(outbound->second);
	outbound_disconnect(outbound);
	dialer_close(outbound->dialer);
	loop_timer_close(outbound->retry);
	mem_free(outbound);
}

enum status
outbound_set_address(
    struct outbound *outbound, const char *address, struct error *err)
{
	struct endpoint endpoint;
	size_t size = strlen(address);

	if (size >= sizeof(outbound->address))
		return error_set(err, STATUS_INVALID,
		    "an address of %zu bytes is too long", size);
	if (endpoint_parse(address, &endpoint, err) != STATUS_OK)
		return err->code;
	if (endpoint.host[0] == '\0')
		return error_set(
		    err, STATUS_INVALID, "\"%s\" names no host", address);
	if (strcmp(address, outbound->address) == 0)
		return STATUS_OK;
	memcpy(outbound->address, address, size + 1);
	outbound->endpoint = endpoint;
	redial(outbound, "the peer's address has changed");
	return outbound->second == NULL
	    ? STATUS_OK
	    : outbound_set_address(outbound->second, address, err);
}

void
outbound_set_id(struct outbound *outbound, uint64_t id)
{
	outbound->id = id;
	if (outbound->second != NULL)
		outbound->second->id = id;
}

/* Begins to dial for what is large. Until that answers, the first does. */
static void
add_second(struct outbound *first)
{
	struct error err;

	if (outbound_create(first->transport, first->number, first->name,
		first->address, &first->second, &err) != STATUS_OK)
		return;
	first->second->is_second = true;
	first->second->id = first->id;
}

void
outbound_send(struct outbound *outbound, enum envelope_kind kind,
    struct slice body, bool is_behind)
{
	struct transport *transport = outbound->transport;
	struct connection *back;

	if (!transport_fits(transport, kind, body)) {
		outbound->past.dropped++;
		return;
	}
	/* It may stand while the first is dialed anew. */
	if (is_behind && outbound->second != NULL &&
	    is_answered(outbound->second))
		outbound = outbound->second;
	back = is_answered(outbound) || kind == ENVELOPE_KEY
	    ? NULL
	    : inbound_find(&transport->inbounds, outbound->id, outbound->name,
		  is_behind);
	if (back != NULL) {
		transport_say(transport, back, outbound->id, kind, body);
		return;
	}
	if (outbound->state != OUTBOUND_UP ||
	    (!is_trusted(outbound) &&
		(is_behind || !link_policy_is_public(kind)))) {
		outbound->past.dropped++;
		return;
	}
	if (is_behind && !outbound->is_second && outbound->second == NULL)
		add_second(outbound);
	transport_say(
	    transport, outbound->connection, outbound->id, kind, body);
}

uint64_t
outbound_id(const struct outbound *outbound)
{
	return outbound->id;
}

uint64_t
outbound_incarnation(const struct outbound *outbound)
{
	return outbound->answering_id == outbound->id && is_trusted(outbound)
	    ? outbound->answering_incarnation
	    : 0;
}

bool
outbound_confirms(
    const struct outbound *outbound, const struct envelope *envelope)
{
	return outbound->link == LINK_PLAINTEXT && is_trusted(outbound) &&
	    envelope->sender == outbound->id &&
	    envelope->incarnation == outbound->answering_incarnation;
}

const struct connection *
outbound_connection(const struct outbound *outbound)
{
	return outbound->state == OUTBOUND_UP ? outbound->connection : NULL;
}

bool
outbound_is_silent(const struct outbound *outbound)
{
	return outbound->silent_ticks > 1;
}

void
outbound_check_recognition(struct outbound *outbound)
{
	if (awaits_recognition(outbound))
		outbound_ping(outbound);
	if (outbound->second != NULL)
		outbound_check_recognition(outbound->second);
}

uint64_t
outbound_receiving(const struct outbound *outbound, uint64_t from)
{
	uint64_t bytes = outbound->connection == NULL
	    ? 0
	    : transport_partial(
		  outbound->transport, outbound->connection, from);
	uint64_t more = outbound->second == NULL
	    ? 0
	    : outbound_receiving(outbound->second, from);

	return bytes > more ? bytes : more;
}

static void
add_counts(const struct outbound *outbound, struct transport_peer_status *out)
{
	out->links += outbound->past.links;
	out->sent += outbound->past.sent;
	out->dropped += outbound->past.dropped;
	if (outbound->connection != NULL)
		connection_add_counts(outbound->connection, out);
}

void
outbound_status(
    const struct outbound *outbound, struct transport_peer_status *out)
{
	*out = (struct transport_peer_status){
	    .is_up = is_answered(outbound) || outbound->is_reached_back,
	    .is_answering = outbound->state == OUTBOUND_UP,
	    .is_dialed = is_answered(outbound),
	    .failure = outbound->failure,
	    .has_tls_failed = outbound->has_tls_failed,
	    .round_trip_ns = outbound->round_trip_ns,
	};
	add_counts(outbound, out);
	if (outbound->second != NULL)
		add_counts(outbound->second, out);
}
