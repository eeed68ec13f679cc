/*
 * A worker sends to its listeners and hears from its peers. A timer looks for
 * the sockets of other workers, of the replicator and of the sharder, and
 * connects to those that are missing. A published message is encoded once,
 * appended to the stream of each listener, and then delivered to this worker's
 * own subscribers. Once the streams have been passed to a successor, messages
 * go to a backlog, which the successor publishes.
 */
#include "frontend/core/messaging/messages.h"

#include <stdio.h>
#include <sys/queue.h>

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/handover/state_coder.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/net/stream.h"
#include "common/net/stream_handover.h"
#include "common/os/path.h"
#include "common/os/random.h"
#include "common/pubsub/pubsub_event.h"
#include "common/pubsub/subscription_writer.h"
#include "common/pubsub/subscriptions_handover.h"
#include "common/worker/settings.h"
#include "frontend/core/messaging/message_audit.h"
#include "frontend/core/worker/front.h"

/* Delay before reconnecting to the replicator or another worker. */
#define LOOK_MS 250

/* Between two PUBSUB_TOTALs. */
#define TOTAL_MS 500

/* From a change of subscriptions until their file is maintained. */
#define MAINTENANCE_MS 1000

/* Events are put together here; more memory is not kept for them. */
#define SCRATCH_BYTES_MAX (64u << 10)

/* A worker that is in a handover queues this much for its successor. */
#define BACKLOG_BYTES_MAX PUBSUB_WAITING_BYTES_MAX

/* A peer that receives this worker's messages. */
struct messages_listener {
	struct messages *messages;
	struct stream *stream;
	/* Of the worker; empty: the replicator, for other nodes. */
	char name[FRONT_WORKER_BYTES_MAX];
	bool is_http; /* has no subscribers, so gets only internal messages */
	bool is_sharder; /* gets only the messages for other shards */
	bool has_lost_all; /* for pubsub_stream_send() */
	TAILQ_ENTRY(messages_listener) link;
};

/*
 * A peer that sends messages to this worker: another worker, or the replicator
 * on behalf of other nodes.
 */
struct peer {
	struct messages *messages;
	struct stream *stream;
	char name[FRONT_WORKER_BYTES_MAX];
	uint64_t id; /* 0 until the peer has identified itself */
	enum subscriber whose;
	struct subscriptions *told;
	uint64_t held_since_ns; /* if its last event was PUBSUB_HELD; else 0 */
	struct messages_listener *listener; /* of the replicator or sharder */
	TAILQ_ENTRY(peer) link;
};

struct messages {
	struct front *front;
	void (*on_message)(void *context, const struct message *message);
	void *context;
	uint64_t id; /* identifies this worker to its peers */
	struct subscriptions *subscriptions; /* of all */
	struct subscription_writer *shared; /* for scripts; may be NULL */
	struct loop_timer *maintenance; /* of `shared` */
	bool forwards; /* to other shards */
	struct net *net;
	struct loop_timer *look;
	struct buffer scratch;
	TAILQ_HEAD(, messages_listener) listeners;
	TAILQ_HEAD(, peer) peers;
	/* The messages of this worker's clients, counted in a cluster: */
	uint64_t published_count;
	uint64_t first_published_ms;
	uint64_t last_published_ms;
	uint64_t total_sent_ms;
	struct loop_timer *total;
	struct message_audit audit; /* of the messages from other nodes */
	uint64_t subscription_count; /* of this worker's clients */
	uint64_t
	    subscribed_ms; /* there have been some since; else UINT64_MAX */
	/* Once the successor has the connections, it publishes the backlog. */
	bool is_passed;
	bool has_lost_backlog;
	struct buffer backlog;
	size_t backlog_total_bytes;
};

/* Sending */

/* Sends the number of this worker's subscriptions to all listeners. */
static void
messages_send_count(struct messages *messages, enum subscription kind,
    struct slice name, uint64_t count)
{
	const struct pubsub_event event = {
	    .type = PUBSUB_COUNT, .kind = kind, .number = count, .name = name};
	const struct messages_listener *listener;

	if (TAILQ_EMPTY(&messages->listeners))
		return;
	buffer_clear(&messages->scratch, SCRATCH_BYTES_MAX);
	pubsub_event_append(&messages->scratch, &event);
	TAILQ_FOREACH(listener, &messages->listeners, link)
		if (!listener->is_http && !listener->is_sharder)
			pubsub_stream_send_counts(
			    listener->stream, buffer_slice(&messages->scratch));
}

static void
on_maintenance_due(void *context)
{
	struct messages *messages = context;

	if (!subscription_writer_maintain(messages->shared))
		loop_timer_start(messages->maintenance, MAINTENANCE_MS);
}

static void
on_count(void *context, enum subscription kind, struct slice name,
    enum subscriber whose, uint64_t count)
{
	struct messages *messages = context;

	if (whose == SUBSCRIBER_OWN)
		messages_send_count(messages, kind, name, count);
	if (messages->shared == NULL)
		return;
	subscription_writer_set(messages->shared, kind, name, whose, count);
	if (!loop_timer_is_running(messages->maintenance))
		loop_timer_start(messages->maintenance, MAINTENANCE_MS);
}

/* `name` is empty for the replicator. Sends nothing. */
static struct messages_listener *
messages_add_listener(
    struct messages *messages, struct stream *stream, struct slice name)
{
	struct messages_listener *listener = mem_new(sizeof(*listener));

	listener->messages = messages;
	listener->stream = stream;
	snprintf(listener->name, sizeof(listener->name), "%.*s", (int)name.size,
	    (const char *)name.data);
	listener->is_http = slice_starts_with(name, slice_of_string("http-"));
	listener->is_sharder =
	    slice_equal(name, slice_of_string(PUBSUB_SHARDER));
	TAILQ_INSERT_TAIL(&messages->listeners, listener, link);
	return listener;
}

/* Adds a listener, and sends it this worker's id and subscriptions. */
static struct messages_listener *
greet_listener(
    struct messages *messages, struct stream *stream, struct slice name)
{
	const struct pubsub_event peer = {
	    .type = PUBSUB_PEER, .number = messages->id};
	struct messages_listener *listener =
	    messages_add_listener(messages, stream, name);
	struct buffer *out = stream_output(stream);

	pubsub_event_append(out, &peer);
	if (!listener->is_http && !listener->is_sharder)
		pubsub_event_append_all(
		    out, messages->subscriptions, SUBSCRIBER_OWN, SIZE_MAX);
	return listener;
}

void
messages_leave(struct messages_listener *listener)
{
	if (listener == NULL)
		return;
	TAILQ_REMOVE(&listener->messages->listeners, listener, link);
	mem_free(listener);
}

/* Returns NULL while this worker is not connected to a replicator. */
static const struct peer *
find_replicator(const struct messages *messages)
{
	const struct peer *peer;

	TAILQ_FOREACH(peer, &messages->peers, link)
		if (peer->whose == SUBSCRIBER_CLUSTER)
			break;
	return peer;
}

static bool
has_sharder(const struct messages *messages)
{
	const struct messages_listener *listener;

	TAILQ_FOREACH(listener, &messages->listeners, link)
		if (listener->is_sharder)
			return true;
	return false;
}

static void
send_total(struct messages *messages, const struct peer *replicator)
{
	uint64_t now_ms = loop_now_ms(messages->front->loop);
	const struct pubsub_total total = {
	    .publisher = messages->id,
	    .count = messages->published_count,
	    .first_age_ms = now_ms - messages->first_published_ms,
	    .last_age_ms = now_ms - messages->last_published_ms,
	};

	messages->total_sent_ms = now_ms;
	buffer_clear(&messages->scratch, SCRATCH_BYTES_MAX);
	pubsub_total_append(&messages->scratch, &total);
	pubsub_stream_send_counts(
	    replicator->stream, buffer_slice(&messages->scratch));
}

/* The totals resume when another node has subscriptions again. */
static void
on_total_due(void *context)
{
	struct messages *messages = context;
	const struct peer *replicator = find_replicator(messages);

	if (replicator == NULL || subscriptions_bytes(replicator->told) == 0)
		return;
	send_total(messages, replicator);
	loop_timer_start(messages->total, TOTAL_MS);
}

static void
schedule_total(struct messages *messages)
{
	if (messages->published_count > 0 &&
	    !loop_timer_is_running(messages->total))
		loop_timer_start(messages->total, TOTAL_MS);
}

static void
count_published(struct messages *messages)
{
	const struct peer *replicator = find_replicator(messages);
	uint64_t now_ms = loop_now_ms(messages->front->loop);

	if (messages->published_count == 0)
		messages->first_published_ms = now_ms;
	/* A loss before a pause must not be blamed on the messages after it. */
	if (replicator != NULL && now_ms - messages->total_sent_ms >= TOTAL_MS)
		send_total(messages, replicator);
	messages->published_count++;
	messages->last_published_ms = now_ms;
	schedule_total(messages);
}

/* The backlog has MESSAGE events, whose number is 1 for a forwarded one. */
static void
messages_add_to_backlog(
    struct messages *messages, const struct message *message)
{
	const struct pubsub_event event = {.type = PUBSUB_MESSAGE,
	    .is_sharded = message->is_sharded,
	    .number = message->is_forwarded,
	    .name = message->channel,
	    .text = message->text};

	messages->backlog_total_bytes += event.name.size + event.text.size + 1;
	if (messages->backlog_total_bytes <= BACKLOG_BYTES_MAX) {
		pubsub_event_append(&messages->backlog, &event);
		return;
	}
	messages->has_lost_backlog = true;
	metrics_add(METRIC_MESSAGES_LOST, 0, 0, 1);
}

void
messages_publish(struct messages *messages, const struct message *message)
{
	bool is_cluster = messages->front->reads != NULL;
	bool is_internal = message->is_sharded &&
	    slice_starts_with(
		message->channel, slice_of_string(MESSAGES_OWN_PREFIX));
	bool is_counted = is_cluster && !is_internal;
	bool forwards =
	    messages->forwards && !is_internal && !message->is_forwarded;
	const struct pubsub_event event = {.type = PUBSUB_MESSAGE,
	    .is_sharded = message->is_sharded,
	    .number = is_counted ? messages->id : 0,
	    .name = message->channel,
	    .text = message->text};
	struct messages_listener *listener;
	uint64_t lost = is_cluster && find_replicator(messages) == NULL;

	if (UNLIKELY(messages->is_passed)) {
		messages_add_to_backlog(messages, message);
		return;
	}
	if (is_counted)
		count_published(messages);
	if (forwards && !has_sharder(messages))
		lost++;
	if (!message->is_forwarded)
		metrics_add(METRIC_MESSAGES_SENT, 0, 0, 1);
	buffer_clear(&messages->scratch, SCRATCH_BYTES_MAX);
	TAILQ_FOREACH(listener, &messages->listeners, link) {
		if ((listener->is_http && !is_internal) ||
		    (listener->is_sharder && !forwards))
			continue;
		if (buffer_size(&messages->scratch) == 0)
			pubsub_event_append(&messages->scratch, &event);
		lost += !pubsub_stream_send(listener->stream,
		    buffer_slice(&messages->scratch), &listener->has_lost_all);
	}
	buffer_clear(&messages->scratch, SCRATCH_BYTES_MAX);
	if (lost > 0)
		metrics_add(METRIC_MESSAGES_LOST, 0, 0, lost);
	messages->on_message(messages->context, message);
}

bool
messages_notify(struct messages *messages, const char *worker, uint64_t client,
    struct slice text)
{
	const struct pubsub_event event = {
	    .type = PUBSUB_NOTICE, .number = client, .text = text};
	struct messages_listener *listener;
	bool is_heard = false;

	/* A tracking client that is passed later gets a full invalidation. */
	if (messages->is_passed)
		return true;
	buffer_clear(&messages->scratch, SCRATCH_BYTES_MAX);
	pubsub_event_append(&messages->scratch, &event);
	TAILQ_FOREACH(listener, &messages->listeners, link)
		is_heard |= strcmp(listener->name, worker) == 0 &&
		    pubsub_stream_send(listener->stream,
			buffer_slice(&messages->scratch),
			&listener->has_lost_all);
	return is_heard;
}

void
messages_send_now(struct messages *messages)
{
	struct messages_listener *listener;

	TAILQ_FOREACH(listener, &messages->listeners, link)
		if (stream_output_waiting(listener->stream) > 0)
			stream_send_now(listener->stream);
}

/* Hearing */

/* Looks for lost messages, with an event that the replicator has relayed. */
static void
audit_event(struct messages *messages, const struct pubsub_event *event)
{
	const struct message loss = {.loss = MESSAGE_LOST_ANY};
	uint64_t now_ms = loop_now_ms(messages->front->loop);
	struct pubsub_total total;

	if (event->type == PUBSUB_MESSAGE && event->number != 0)
		message_audit_count(&messages->audit, event->number, now_ms);
	else if (event->type == PUBSUB_LOST)
		message_audit_excuse(&messages->audit);
	else if (event->type == PUBSUB_COUNT)
		schedule_total(messages);
	else if (event->type == PUBSUB_TOTAL &&
	    pubsub_total_decode(event, &total) &&
	    message_audit_check(
		&messages->audit, &total, messages->subscribed_ms, now_ms))
		messages->on_message(messages->context, &loss);
}

static void
on_event(void *context, const struct pubsub_event *event, struct slice bytes)
{
	struct peer *peer = context;
	struct messages *messages = peer->messages;
	struct message message = {.is_sharded = event->is_sharded,
	    .channel = event->name,
	    .text = event->text,
	    .time.monotonic_ns = peer->held_since_ns};
	const struct peer *other;

	peer->held_since_ns = event->type == PUBSUB_HELD ? event->number : 0;
	if (peer->whose == SUBSCRIBER_CLUSTER)
		audit_event(messages, event);
	switch (event->type) {
	case PUBSUB_PEER:
		/* Both may have sought each other at once. */
		TAILQ_FOREACH(other, &messages->peers, link)
			if (other->id == event->number)
				stream_close(peer->stream);
		if (!stream_is_ending(peer->stream))
			peer->id = event->number;
		break;
	case PUBSUB_MESSAGE:
		messages->on_message(messages->context, &message);
		break;
	case PUBSUB_LOST:
		message.loss =
		    event->number == 0 ? MESSAGE_LOST : MESSAGE_LOST_ANY;
		messages->on_message(messages->context, &message);
		break;
	case PUBSUB_NOTICE:
		message.client = event->number;
		messages->on_message(messages->context, &message);
		break;
	case PUBSUB_COUNT:
		subscriptions_set_peer_count(messages->subscriptions,
		    peer->whose, peer->told, event->kind, event->name,
		    event->number);
		break;
	case PUBSUB_TOTAL:
	case PUBSUB_HELD:
		break;
	}
}

static void
on_data(struct stream *stream, void *context)
{
	pubsub_stream_read(stream, on_event, context);
}

static void
on_peer_gone(struct stream *stream, void *context, enum stream_end why)
{
	struct peer *peer = context;
	struct messages *messages = peer->messages;

	/* The peer may still be running, or may restart: reconnect later. */
	if (peer->id != 0 || peer->listener != NULL)
		loop_timer_start(messages->look, LOOK_MS);
	TAILQ_REMOVE(&messages->peers, peer, link);
	messages_leave(peer->listener);
	subscriptions_forget(messages->subscriptions, peer->whose, peer->told);
	subscriptions_close(peer->told);
	mem_free(peer);
}

static const struct stream_handlers messages_peer_handlers = {
    .on_data = on_data, .on_closed = on_peer_gone};

/* Adds an unnamed worker of this node, on a stream with the handlers above. */
static struct peer *
messages_add_peer(struct messages *messages, struct stream *stream)
{
	struct peer *peer = mem_new(sizeof(*peer));

	peer->messages = messages;
	peer->whose = SUBSCRIBER_NODE;
	peer->told = subscriptions_create(NULL, NULL);
	peer->stream = stream;
	stream_set_context(stream, peer);
	TAILQ_INSERT_TAIL(&messages->peers, peer, link);
	return peer;
}

/* Returns NULL if the peer is not listening. */
static struct peer *
connect_peer(struct messages *messages, const char *name, enum subscriber whose)
{
	struct peer *peer;
	int fd = front_connect(messages->front, name, ".bus");

	if (fd < 0)
		return NULL;
	peer = messages_add_peer(messages,
	    stream_create(messages->net, fd, &messages_peer_handlers, NULL));
	peer->whose = whose;
	snprintf(peer->name, sizeof(peer->name), "%s", name);
	return peer;
}

static void
ask_worker(struct messages *messages, const char *name)
{
	const char *own =
	    settings_string(messages->front->settings, DERIVED_NAME);
	struct peer *peer = connect_peer(messages, name, SUBSCRIBER_NODE);
	struct buffer words = {0};
	uint8_t id[8];

	if (peer == NULL)
		return;
	u64_store(id, messages->id);
	sized_append(&words, slice_of_string("messages"));
	sized_append(&words, slice_of_string(own));
	sized_append(&words, slice_of(id, sizeof(id)));
	sized_append(stream_output(peer->stream), buffer_slice(&words));
	buffer_deinit(&words);
}

struct messages_listener *
messages_listen(struct messages *messages, struct stream *stream,
    const struct slice *words, uint32_t count)
{
	struct messages_listener *listener;
	const struct peer *peer;

	if (count != 2 || words[0].size >= sizeof(listener->name) ||
	    words[1].size != 8 || messages->is_passed)
		return NULL;
	listener = greet_listener(messages, stream, words[0]);
	TAILQ_FOREACH(peer, &messages->peers, link)
		if (peer->id == u64_load(words[1].data))
			return listener;
	/* The worker is new, so also connect to it. */
	ask_worker(messages, listener->name);
	return listener;
}

/* Each TCP and HTTP worker has a socket of its name. */
static enum status
on_name(void *context, const char *name, struct error *err)
{
	struct messages *messages = context;
	const struct front *front = messages->front;
	const struct peer *peer;
	char worker[FRONT_WORKER_BYTES_MAX];

	if ((!front_worker_of(name, "tcp", ".bus", worker) &&
		!front_worker_of(name, "http", ".bus", worker)) ||
	    strcmp(worker, settings_string(front->settings, DERIVED_NAME)) == 0)
		return STATUS_OK;
	TAILQ_FOREACH(peer, &messages->peers, link)
		if (strcmp(peer->name, worker) == 0)
			return STATUS_OK;
	ask_worker(messages, worker);
	return STATUS_OK;
}

/* Connects to the replicator or the sharder, or tries again later. */
static void
connect_relay(struct messages *messages, const char *name,
    enum subscriber whose, const char *listener_name)
{
	struct peer *peer = connect_peer(messages, name, whose);

	if (peer == NULL)
		loop_timer_start(messages->look, LOOK_MS);
	else
		peer->listener = greet_listener(
		    messages, peer->stream, slice_of_string(listener_name));
}

/*
 * Connects to the peers that are running. A worker that starts later connects
 * to this one, and is discovered that way.
 */
static void
on_look(void *context)
{
	struct messages *messages = context;
	const struct front *front = messages->front;
	struct error ignored;

	if (messages->is_passed)
		return;
	schedule_total(messages);
	(void)!directory_list(
	    settings_string(front->settings, CONFIG_RUNTIME_DIR), on_name,
	    messages, &ignored);
	if (front->reads != NULL && find_replicator(messages) == NULL)
		connect_relay(
		    messages, PUBSUB_REPLICATOR, SUBSCRIBER_CLUSTER, "");
	if (messages->forwards && !has_sharder(messages))
		connect_relay(
		    messages, PUBSUB_SHARDER, SUBSCRIBER_NODE, PUBSUB_SHARDER);
}

/* Subscriptions */

void
messages_subscribed(struct messages *messages, enum subscription kind,
    struct slice name, bool begins)
{
	if (begins && messages->subscription_count++ == 0)
		messages->subscribed_ms = loop_now_ms(messages->front->loop);
	if (!begins && --messages->subscription_count == 0)
		messages->subscribed_ms = UINT64_MAX;
	subscriptions_change(
	    messages->subscriptions, kind, name, SUBSCRIBER_OWN, begins);
}

uint64_t
messages_count(const struct messages *messages, enum subscription kind,
    struct slice name, bool on_all)
{
	return subscriptions_sum(messages->subscriptions, kind, name,
	    on_all ? SUBSCRIBER_CLUSTER : SUBSCRIBER_NODE);
}

bool
messages_next(const struct messages *messages, enum subscription kind,
    size_t *place, struct slice *name, uint64_t *here, uint64_t *all)
{
	const uint64_t *counts;

	if (!subscriptions_next(
		messages->subscriptions, kind, place, name, &counts))
		return false;
	*here = counts[SUBSCRIBER_OWN] + counts[SUBSCRIBER_NODE];
	*all = *here + counts[SUBSCRIBER_CLUSTER];
	return true;
}

size_t
messages_remote_bytes(const struct messages *messages)
{
	const struct peer *peer;
	size_t bytes = 0;

	/* A name is in the peer's table, and in the table of all. */
	TAILQ_FOREACH(peer, &messages->peers, link)
		bytes += 2 * subscriptions_bytes(peer->told);
	return bytes;
}

void
messages_log_disconnected(unsigned count, const char *reason)
{
	if (count > 0)
		log_event(LOG_WARN, "subscribers_disconnected",
		    "count=%u reason=\"%s\"", count, reason);
}

/* Start and end */

struct messages *
messages_create(struct front *front,
    void (*on_message)(void *context, const struct message *message),
    void *context)
{
	struct messages *messages = mem_new(sizeof(*messages));

	messages->front = front;
	messages->on_message = on_message;
	messages->context = context;
	messages->forwards =
	    settings_is(front->settings, CONFIG_SHARDS_ENABLED, "yes") &&
	    settings_is(front->settings, DERIVED_ROLE, "tcp");
	while (messages->id == 0)
		random_fill(&messages->id, sizeof(messages->id));
	messages->subscriptions = subscriptions_create(on_count, messages);
	TAILQ_INIT(&messages->listeners);
	TAILQ_INIT(&messages->peers);
	messages->net = net_create(front->loop, &pubsub_net);
	messages->look = loop_timer_create(front->loop, on_look, messages);
	messages->total =
	    loop_timer_create(front->loop, on_total_due, messages);
	messages->audit.started_ms = loop_now_ms(front->loop);
	messages->subscribed_ms = UINT64_MAX;
	return messages;
}

void
messages_share_subscriptions(struct messages *messages)
{
	const struct front *front = messages->front;
	struct error err;

	messages->maintenance =
	    loop_timer_create(front->loop, on_maintenance_due, messages);
	if (subscription_writer_create(
		settings_string(front->settings, CONFIG_RUNTIME_DIR),
		settings_string(front->settings, DERIVED_NAME),
		messages->subscriptions, &messages->shared, &err) != STATUS_OK)
		log_event(LOG_ERROR, "subscriptions_not_shared",
		    "reason=\"%s\"", err.text);
}

void
messages_start(struct messages *messages)
{
	loop_timer_start(messages->look, 0);
	if (messages->shared == NULL)
		return;
	subscription_writer_start(
	    messages->shared, loop_now_ms(messages->front->loop));
	on_maintenance_due(messages);
}

void
messages_close(struct messages *messages)
{
	if (messages == NULL)
		return;
	net_close(messages->net);
	loop_timer_close(messages->look);
	loop_timer_close(messages->total);
	loop_timer_close(messages->maintenance);
	subscription_writer_close(messages->shared);
	message_audit_deinit(&messages->audit);
	subscriptions_close(messages->subscriptions);
	buffer_deinit(&messages->scratch);
	buffer_deinit(&messages->backlog);
	mem_free(messages);
}

/*
 * The successor takes over this worker's id and its connections to the other
 * workers, in the middle of their streams. So it gets each message that this
 * worker has not delivered, and its own messages follow this worker's.
 */

/* The bus has accepted the stream, and no request follows the first. */
static void
on_listener_data(struct stream *stream, void *context)
{
	stream_consume(stream, stream_input(stream).size);
}

static void
on_listener_gone(struct stream *stream, void *context, enum stream_end why)
{
	messages_leave(context);
}

static const struct stream_handlers listener_handlers = {
    .on_data = on_listener_data, .on_closed = on_listener_gone};

/* Returns the listener. Decoding creates it, on `stream`. */
static struct messages_listener *
code_listener(struct messages *messages, struct messages_listener *listener,
    struct stream *stream, struct state_coder *coder)
{
	char name[FRONT_WORKER_BYTES_MAX];

	state_text(
	    coder, listener != NULL ? listener->name : name, sizeof(name));
	if (listener == NULL)
		listener = messages_add_listener(
		    messages, stream, slice_of_string(name));
	listener->has_lost_all = state_flag(coder, listener->has_lost_all);
	return listener;
}

static void
code_peer(struct peer *peer, struct state_coder *coder)
{
	struct messages *messages = peer->messages;
	bool is_cluster = peer->whose == SUBSCRIBER_CLUSTER;

	state_text(coder, peer->name, sizeof(peer->name));
	STATE_NUMBER(coder, peer->id, UINT64_MAX);
	peer->whose = state_flag(coder, is_cluster) ? SUBSCRIBER_CLUSTER
						    : SUBSCRIBER_NODE;
	subscriptions_code_peer(
	    messages->subscriptions, peer->whose, peer->told, coder);
	if (state_flag(coder, peer->listener != NULL))
		peer->listener = code_listener(
		    messages, peer->listener, peer->stream, coder);
}

static bool
belongs_to_peer(const struct messages_listener *listener)
{
	const struct peer *peer;

	TAILQ_FOREACH(peer, &listener->messages->peers, link)
		if (peer->listener == listener)
			return true;
	return false;
}

static void
encode_streams(struct messages *messages, struct state_coder *coder)
{
	struct messages_listener *listener;
	struct peer *peer;

	TAILQ_FOREACH(listener, &messages->listeners, link) {
		if (!stream_is_passable(listener->stream) ||
		    belongs_to_peer(listener))
			continue;
		(void)state_flag(coder, true);
		stream_encode(listener->stream, coder);
		(void)code_listener(messages, listener, NULL, coder);
	}
	(void)state_flag(coder, false);
	TAILQ_FOREACH(peer, &messages->peers, link) {
		if (!stream_is_passable(peer->stream))
			continue;
		(void)state_flag(coder, true);
		stream_encode(peer->stream, coder);
		code_peer(peer, coder);
	}
	(void)state_flag(coder, false);
}

static void
decode_streams(struct messages *messages, struct state_coder *coder)
{
	struct stream *stream;

	while (state_flag(coder, false) &&
	    (stream = stream_decode(
		 messages->net, coder, &listener_handlers)) != NULL)
		stream_set_context(
		    stream, code_listener(messages, NULL, stream, coder));
	while (state_flag(coder, false) &&
	    (stream = stream_decode(
		 messages->net, coder, &messages_peer_handlers)) != NULL)
		code_peer(messages_add_peer(messages, stream), coder);
}

/*
 * The listeners still have the predecessor's counts, which include the
 * subscribers that were not passed.
 */
static void
code_own_counts(struct messages *messages, struct state_coder *coder)
{
	struct subscription_count count = {0};

	if (!coder->is_decoding) {
		subscriptions_encode(
		    messages->subscriptions, SUBSCRIBER_OWN, coder);
		return;
	}
	while (subscriptions_decode_next(coder, &count)) {
		uint64_t own = subscriptions_count(messages->subscriptions,
		    count.kind, count.name, SUBSCRIBER_OWN);

		if (own != count.count)
			messages_send_count(
			    messages, count.kind, count.name, own);
	}
}

void
messages_code(struct messages *messages, struct state_coder *coder)
{
	const struct message loss = {.loss = MESSAGE_LOST_ANY};
	uint64_t subscribed_ms = messages->subscribed_ms;

	STATE_NUMBER(coder, messages->id, UINT64_MAX);
	STATE_NUMBER(coder, messages->published_count, UINT64_MAX);
	messages->first_published_ms =
	    state_past(coder, messages->first_published_ms);
	messages->last_published_ms =
	    state_past(coder, messages->last_published_ms);
	subscribed_ms = state_past(coder, subscribed_ms);
	if (messages->subscription_count > 0)
		messages->subscribed_ms = subscribed_ms;
	message_audit_code(&messages->audit, coder);
	if (coder->is_decoding)
		decode_streams(messages, coder);
	else
		encode_streams(messages, coder);
	code_own_counts(messages, coder);
	if (coder->has_failed)
		messages->on_message(messages->context, &loss);
}

void
messages_mark_passed(struct messages *messages)
{
	const struct messages_listener *listener;
	const struct peer *peer;

	buffer_deinit(&messages->backlog);
	messages->has_lost_backlog = false;
	messages->is_passed = true;
	if (messages->shared != NULL)
		subscription_writer_pass(
		    messages->shared, loop_now_ms(messages->front->loop));
	TAILQ_FOREACH(listener, &messages->listeners, link)
		stream_close_passed(listener->stream);
	TAILQ_FOREACH(peer, &messages->peers, link)
		stream_close_passed(peer->stream);
}

bool
messages_have_backlog(const struct messages *messages)
{
	return buffer_size(&messages->backlog) > 0 ||
	    messages->has_lost_backlog;
}

void
messages_encode_backlog(struct messages *messages, struct state_coder *coder)
{
	(void)state_bytes(coder, buffer_slice(&messages->backlog), SIZE_MAX);
	(void)state_flag(coder, messages->has_lost_backlog);
}

static void
publish_loss(struct messages *messages)
{
	const struct pubsub_event event = {.type = PUBSUB_LOST, .number = 1};
	struct messages_listener *listener;
	struct buffer bytes = {0};

	pubsub_event_append(&bytes, &event);
	TAILQ_FOREACH(listener, &messages->listeners, link)
		if (!listener->is_http && !listener->is_sharder)
			(void)pubsub_stream_send(listener->stream,
			    buffer_slice(&bytes), &listener->has_lost_all);
	buffer_deinit(&bytes);
	messages->on_message(
	    messages->context, &(struct message){.loss = MESSAGE_LOST_ANY});
}

void
messages_publish_backlog(struct messages *messages, struct state_coder *coder)
{
	struct slice events = state_bytes(coder, SLICE_EMPTY, SIZE_MAX);
	struct pubsub_event event;
	struct slice bytes;

	while (pubsub_event_decode(&events, &event, &bytes) &&
	    event.type == PUBSUB_MESSAGE)
		messages_publish(messages,
		    &(struct message){.is_sharded = event.is_sharded,
			.is_forwarded = event.number != 0,
			.channel = event.name,
			.text = event.text});
	if (state_flag(coder, false))
		publish_loss(messages);
}
