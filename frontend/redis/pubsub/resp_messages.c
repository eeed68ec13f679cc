#include "frontend/redis/pubsub/resp_messages.h"

#include "common/codec/glob.h"
#include "common/handover/state_coder.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/net/stream_shared.h"
#include "common/os/clock.h"
#include "common/protocols/access/command_set.h"
#include "frontend/core/eviction/evictor.h"
#include "frontend/core/expiry/event_classes.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/core/session/reservations.h"
#include "frontend/core/session/session_reads.h"
#include "frontend/redis/commands/message_size.h"
#include "frontend/redis/commands/connection/resp_access.h"
#include "frontend/redis/commands/subscriber_counts.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/pubsub/notifier.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/redis/pubsub/subscribers.h"
#include "frontend/redis/tracking/tracker.h"
#include "frontend/redis/blocking/waiters.h"

/* How long a subscriber may still get messages after its ACL is revoked. */
#define JUDGE_MS 100

#define MESSAGES_LOST "messages from another worker or node were lost"

/* The names of the push messages for each kind of subscription. */
static const struct {
	const char *begins;
	const char *ends;
	const char *message;
} words[] = {
    [SUBSCRIPTION_CHANNEL] = {"subscribe", "unsubscribe", "message"},
    [SUBSCRIPTION_PATTERN] = {"psubscribe", "punsubscribe", "pmessage"},
    [SUBSCRIPTION_SHARDED] = {"ssubscribe", "sunsubscribe", "smessage"},
};

/* The Sentinel port has channels of its own, to which no client publishes. */
static struct subscribers *
subscribers_of(const struct resp *resp)
{
	struct resp_server *server = resp->tcp->resp;

	return resp->client.is_sentinel ? server->sentinel_subscribers
					: server->subscribers;
}

/* Sending messages */

static bool
is_connected(const struct resp_subscriber *subscriber)
{
	const struct stream *stream = subscriber->resp->session->stream;

	return stream != NULL && !stream_is_ending(stream);
}

/* Returns true if the subscriber's ACL still allows all its subscriptions. */
static bool
may_subscribe(struct resp_subscriber *subscriber)
{
	struct session *session = subscriber->resp->session;
	struct identity *identity = &session->identity;
	uint64_t now_ms = loop_now_ms(session->front->loop);
	const struct hearing *hearing;
	const struct user *user;
	struct error ignored;

	if (!identity_is_limited(identity) || identity->may_be_anonymous ||
	    now_ms - subscriber->judged_ms < JUDGE_MS)
		return true;
	subscriber->judged_ms = now_ms;
	user = identity_rights(identity, &ignored);
	if (user == NULL || subscriber->rights == identity->changes ||
	    subscriber->resp->client.is_sentinel)
		return user != NULL;
	for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++)
		TAILQ_FOREACH(
		    hearing, &subscriber->hearings[kind], of_subscriber)
			if (!resp_access_may_subscribe(user,
				hearing->topic->named.name,
				kind == SUBSCRIPTION_PATTERN))
				return false;
	subscriber->rights = identity->changes;
	return true;
}

/* Returns true for a keyspace event of a database that the user may not use. */
static bool
is_foreign_event(
    const struct resp_subscriber *subscriber, const struct message *message)
{
	struct identity *identity = &subscriber->resp->session->identity;
	const struct user *user;
	struct error ignored;
	uint8_t database;

	if (!identity_is_limited(identity) ||
	    !notifier_database(message->channel, &database))
		return false;
	user = identity_rights(identity, &ignored);
	return user != NULL && !user_may_select(user, database);
}

/* The session whose reply is being written, or NULL. */
static const struct session *
publishing(const struct resp_server *server)
{
	return server->publisher != NULL ? server->publisher->session : NULL;
}

static void
tell(struct resp_server *server, struct resp_subscriber *subscriber,
    const struct message_output *event)
{
	struct session *session = subscriber->resp->session;

	if (!may_subscribe(subscriber)) {
		stream_close(session->stream);
		return;
	}
	if (subscriber->resp == server->publisher) {
		if (buffer_size(&subscriber->owed.bytes) <=
		    SESSION_EVENTS_BYTES_MAX)
			message_output_append(&subscriber->owed, event);
		return;
	}
	if (!message_output_push(event, session))
		session_cut_off(session, publishing(server));
	session_limit_events(session->front, publishing(server));
}

static void
write_message(struct message_output *event, unsigned protocol,
    const struct topic *topic, const struct message *message,
    struct shared_bytes **shared)
{
	struct buffer *out = &event->bytes;
	bool has_pattern = topic->named.space == SUBSCRIPTION_PATTERN;

	resp_write_push(out, protocol, 3 + has_pattern);
	resp_write_bulk_string(out, words[topic->named.space].message);
	if (has_pattern)
		resp_write_bulk(out, topic->named.name);
	resp_write_bulk(out, message->channel);
	message_output_add_text(event, message->text, shared);
}

/* Returns true if the message is certainly older than the subscription. */
static bool
predates(const struct message *message, const struct hearing *hearing)
{
	struct message_time time = message->time;

	return (time.monotonic_ns != 0 &&
		   time.monotonic_ns < hearing->since.monotonic_ns) ||
	    (time.sequence != 0 && time.sequence <= hearing->since.sequence);
}

/* Sends a message to all subscribers of a topic. */
static void
tell_topic(struct resp_server *server, const struct topic *topic,
    const struct message *message, struct shared_bytes **shared)
{
	struct message_output events[2] = {0};
	const struct hearing *hearing;

	TAILQ_FOREACH(hearing, &topic->hearings, of_topic) {
		bool is_resp3 = hearing->subscriber->resp->client.is_resp3;
		struct message_output *event = &events[is_resp3];

		if (!is_connected(hearing->subscriber) ||
		    predates(message, hearing) ||
		    is_foreign_event(hearing->subscriber, message))
			continue;
		if (buffer_size(&event->bytes) == 0)
			write_message(
			    event, is_resp3 ? 3 : 2, topic, message, shared);
		tell(server, hearing->subscriber, event);
	}
	message_output_deinit(&events[0]);
	message_output_deinit(&events[1]);
}

static void
send_if_matching(const struct hearing *hearing, const struct message *message)
{
	struct resp_subscriber *subscriber = hearing->subscriber;
	const struct named *named = &hearing->topic->named;
	struct message_output event = {0};
	struct shared_bytes *shared = NULL;

	if (!is_connected(subscriber) ||
	    !(named->space == SUBSCRIPTION_PATTERN
		    ? glob_matches
		    : slice_equal)(named->name, message->channel))
		return;
	write_message(&event, subscriber->resp->client.is_resp3 ? 3 : 2,
	    hearing->topic, message, &shared);
	tell(subscriber->resp->tcp->resp, subscriber, &event);
	message_output_deinit(&event);
	shared_bytes_release(shared);
}

void
resp_messages_send(
    struct resp_subscriber *subscriber, const struct message *message)
{
	const struct hearing *hearing;

	for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++)
		TAILQ_FOREACH(
		    hearing, &subscriber->hearings[kind], of_subscriber)
			send_if_matching(hearing, message);
}

/* A subscriber that has missed something learns it by its disconnection. */

/* Returns true if the subscriber was still connected. */
static bool
disconnect(
    const struct resp_server *server, const struct resp_subscriber *subscriber)
{
	if (!is_connected(subscriber))
		return false;
	session_cut_off(subscriber->resp->session, publishing(server));
	return true;
}

static bool
has_subscription(
    const struct resp_subscriber *subscriber, subscription_filter *matches)
{
	const struct hearing *hearing;

	for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++)
		TAILQ_FOREACH(
		    hearing, &subscriber->hearings[kind], of_subscriber)
			if (matches((enum subscription)kind,
				hearing->topic->named.name))
				return true;
	return false;
}

static unsigned
disconnect_all(
    const struct resp_server *server, subscription_filter *is_affected)
{
	const struct resp_subscriber *subscriber;
	unsigned count = 0;

	TAILQ_FOREACH(subscriber, &server->subscribers->all, link)
		if (has_subscription(subscriber, is_affected))
			count += disconnect(server, subscriber);
	return count;
}

void
resp_on_event_loss(void *context, subscription_filter *is_affected)
{
	messages_log_disconnected(disconnect_all(context, is_affected),
	    "keyspace events were lost; raise watch.history if this recurs");
}

/* Returns false for names that the worker itself sends to, and no PUBLISH. */
static bool
is_published(enum subscription kind, struct slice name)
{
	return !slice_starts_with(name, slice_of_string("__keyspace@")) &&
	    !slice_starts_with(name, slice_of_string("__keyevent@")) &&
	    !slice_equal(name, slice_of_string("__redis__:invalidate"));
}

/* Sends the message to a topic's subscribers, or ends them if it was lost. */
static void
deliver(struct resp_server *server, const struct topic *topic,
    const struct message *message, struct shared_bytes **shared)
{
	const struct hearing *hearing;
	unsigned count = 0;

	if (message->loss == MESSAGE_NOT_LOST) {
		tell_topic(server, topic, message, shared);
		return;
	}
	TAILQ_FOREACH(hearing, &topic->hearings, of_topic)
		count += disconnect(server, hearing->subscriber);
	messages_log_disconnected(count, MESSAGES_LOST);
}

void
resp_on_message(void *context, const struct message *message)
{
	struct resp_server *server = context;
	const struct subscribers *subscribers = server->subscribers;
	const struct topic *topic = subscribers_find(subscribers,
	    message->is_sharded ? SUBSCRIPTION_SHARDED : SUBSCRIPTION_CHANNEL,
	    message->channel);
	struct shared_bytes *shared = NULL;

	if (message->client != 0) {
		trackers_on_message(server->tcp->trackers, message);
		return;
	}
	if (message->loss == MESSAGE_LOST_ANY) {
		messages_log_disconnected(
		    disconnect_all(server, is_published), MESSAGES_LOST);
		return;
	}
	if (message->loss == MESSAGE_NOT_LOST &&
	    (waiters_on_message(server->tcp->waiters, message) ||
		evictor_receive(server->tcp->front->evictor, message) ||
		reservations_on_message(
		    server->tcp->front->reservations, message)))
		return;
	if (topic != NULL)
		deliver(server, topic, message, &shared);
	if (!message->is_sharded) {
		TAILQ_FOREACH(topic, &subscribers->patterns, link)
			if (glob_matches(topic->named.name, message->channel))
				deliver(server, topic, message, &shared);
	}
	shared_bytes_release(shared);
}

/* Publishing */

void
resp_publish(struct resp *resp, const struct message *message)
{
	struct resp_server *server = resp->tcp->resp;

	if (message->is_sharded &&
	    slice_starts_with(
		message->channel, slice_of_string(MESSAGES_OWN_PREFIX)))
		return;
	server->publisher = resp;
	messages_publish(resp->tcp->front->messages, message);
	server->publisher = NULL;
}

void
resp_messages_settle(struct resp *resp)
{
	struct resp_subscriber *subscriber = resp->subscriber;
	struct session *session = resp->session;

	if (subscriber == NULL || buffer_size(&subscriber->owed.bytes) == 0)
		return;
	if (!message_output_push(&subscriber->owed, session))
		stream_close(session->stream);
	message_output_deinit(&subscriber->owed);
	session_limit_events(session->front, session);
}

/* The cluster clients of shards add up the nodes' replies to PUBSUB. */
static bool
covers_all_nodes(struct resp_call *call)
{
	return call->command->kind == KIND_PUBLISH ||
	    !call->session->is_cluster ||
	    !resp_of(call)->tcp->front->is_sharded;
}

static uint64_t
count_subscribers(void *call, enum subscription kind, struct slice name)
{
	return messages_count(resp_of(call)->tcp->front->messages, kind, name,
	    covers_all_nodes(call));
}

static bool
next_name(
    void *call, enum subscription kind, size_t *position, struct slice *name)
{
	const struct messages *messages = resp_of(call)->tcp->front->messages;
	uint64_t here;
	uint64_t all;

	while (messages_next(messages, kind, position, name, &here, &all))
		if (here > 0 || covers_all_nodes(call))
			return true;
	return false;
}

enum answer
resp_run_publish(struct resp_call *call)
{
	struct resp *resp = resp_of(call);
	const struct subscriber_counts counts = {
	    count_subscribers, next_name, call};
	const struct message message = {
	    .is_sharded = resp_names_keys(call->command),
	    .channel = call->arguments[1],
	    .text = call->arguments[2]};

	if (!message_size_is_allowed(message.channel, message.text))
		return resp_refuse(call, MESSAGE_SIZE_ERROR);
	if (!call->is_published)
		resp_publish(resp, &message);
	resp_write_integer(
	    call->out, (int64_t)subscriber_counts_receivers(&counts, call));
	return ANSWER_DONE;
}

/* Subscribing */

/* Writes a subscribe or unsubscribe reply, with the subscription count. */
static void
write_change(struct resp_call *call, enum subscription kind, bool begins,
    const struct slice *name)
{
	static const uint32_t nothing[SUBSCRIPTION_KINDS] = {0};
	const struct resp_subscriber *subscriber = resp_of(call)->subscriber;
	const uint32_t *counts =
	    subscriber != NULL ? subscriber->counts : nothing;

	resp_write_push(call->out, resp_protocol(call), 3);
	resp_write_bulk_string(
	    call->out, begins ? words[kind].begins : words[kind].ends);
	if (name != NULL)
		resp_write_bulk(call->out, *name);
	else
		resp_write_null(call->out, resp_protocol(call));
	resp_write_integer(call->out,
	    kind == SUBSCRIPTION_SHARDED
		? counts[kind]
		: counts[SUBSCRIPTION_CHANNEL] + counts[SUBSCRIPTION_PATTERN]);
}

/* Switches the client into or out of subscriber mode. */
static void
change_protocol(struct resp *resp)
{
	const uint32_t *counts = resp->subscriber->counts;

	resp->client.is_subscriber = counts[SUBSCRIPTION_CHANNEL] +
		counts[SUBSCRIPTION_PATTERN] + counts[SUBSCRIPTION_SHARDED] >
	    0;
	resp_listen(resp);
}

/*
 * Accounts for a subscription that begins or ends: in the client's memory, in
 * the routing of messages, and in keyspace notifications.
 */
static void
tell_of_subscription(
    struct resp *resp, enum subscription kind, struct slice name, bool begins)
{
	if (begins)
		client_memory_add(resp, client_memory_of_name(name.size));
	else
		client_memory_remove(resp, client_memory_of_name(name.size));
	if (resp->client.is_sentinel)
		return;
	messages_subscribed(resp->tcp->front->messages, kind, name, begins);
	notifier_subscribed(resp->tcp->resp->notifier, kind, name, begins);
}

/* Which kind a command that begins or ends subscriptions is about. */
static enum subscription
kind_of(const struct resp_call *call)
{
	unsigned kind = 0;

	while (!resp_is_called(call, words[kind].begins) &&
	    !resp_is_called(call, words[kind].ends))
		kind++;
	return (enum subscription)kind;
}

/* Checks the limits for all names at once; false after writing the error. */
static bool
admit_names(struct resp_call *call, enum subscription kind)
{
	const struct resp *resp = resp_of(call);
	size_t bytes = 0;

	for (uint32_t i = 1; i < call->count; i++) {
		struct slice name = call->arguments[i];

		if (kind == SUBSCRIPTION_PATTERN && !glob_is_allowed(name))
			return resp_reject(call, GLOB_ERROR_LIMIT);
		if (resp->subscriber == NULL ||
		    !subscribers_have(
			subscribers_of(resp), resp->subscriber, kind, name))
			bytes += client_memory_of_name(name.size);
	}
	return client_memory_admit(call, bytes);
}

enum answer
resp_messages_subscribe(struct resp *resp, struct request *request)
{
	struct resp_call *call = &resp->call;
	enum read_verdict verdict;
	struct error err;

	if (resp->client.is_sentinel || !resp_may_wait(resp) ||
	    !notifier_may_match(
		kind_of(call), &call->arguments[1], call->count - 1))
		return resp_call_run(call);
	if (!event_classes_prefetch(resp->tcp->front))
		return ANSWER_WAITS;
	/* PSUBSCRIBE * needs no majority while it can only get messages. */
	request->needs_no_majority =
	    !notifier_is_enabled(resp->tcp->resp->notifier);
	verdict = session_may_read(resp->session, request, &err);
	if (verdict != READ_FAILS)
		return verdict == READ_GOES ? resp_call_run(call)
					    : ANSWER_WAITS;
	/* Clients resubscribe after a disconnect, but not after an error. */
	resp_pending_fail(&err, false, request->out);
	return ANSWER_CLOSE;
}

enum answer
resp_run_subscribe(struct resp_call *call)
{
	enum subscription kind = kind_of(call);
	struct resp *resp = resp_of(call);
	struct resp_server *server = resp->tcp->resp;
	const struct message_time now = {clock_monotonic_ns(&clock_system),
	    view_reader_sequence(resp->tcp->front->reader)};

	if (!admit_names(call, kind))
		return ANSWER_REPLIED;
	if (!resp->client.is_sentinel &&
	    !notifier_is_active(
		server->notifier, kind, &call->arguments[1], call->count - 1) &&
	    resp_may_wait(resp))
		return ANSWER_WAITS;
	if (resp->subscriber == NULL)
		resp->subscriber =
		    resp_subscriber_create(subscribers_of(resp), resp);
	for (uint32_t i = 1; i < call->count; i++) {
		struct slice name = call->arguments[i];
		struct hearing *added = subscribers_add(
		    subscribers_of(resp), resp->subscriber, kind, name);

		if (added != NULL) {
			added->since = now;
			tell_of_subscription(resp, kind, name, true);
		}
		write_change(call, kind, true, &name);
	}
	change_protocol(resp);
	return ANSWER_DONE;
}

static void
restore_subscription(struct resp *resp, enum subscription kind,
    struct slice name, struct state_coder *coder)
{
	if (!state_require(coder,
		(kind != SUBSCRIPTION_PATTERN || glob_is_allowed(name)) &&
		    (resp->client.is_sentinel ||
			notifier_is_active(
			    resp->tcp->resp->notifier, kind, &name, 1))))
		return;
	if (resp->subscriber == NULL) {
		resp->subscriber =
		    resp_subscriber_create(subscribers_of(resp), resp);
		/* Its rights are checked before its first message. */
		resp->subscriber->rights = resp->session->identity.changes - 1;
	}
	if (subscribers_add(
		subscribers_of(resp), resp->subscriber, kind, name) != NULL)
		tell_of_subscription(resp, kind, name, true);
}

void
resp_messages_code(struct resp *resp, struct state_coder *coder)
{
	const struct resp_subscriber *passed = resp->subscriber;

	for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++) {
		const struct hearing *hearing = passed != NULL
		    ? TAILQ_FIRST(&passed->hearings[kind])
		    : NULL;

		while (state_flag(coder, hearing != NULL)) {
			struct slice name = state_bytes(coder,
			    hearing != NULL ? hearing->topic->named.name
					    : SLICE_EMPTY,
			    UINT32_MAX);

			if (hearing != NULL)
				hearing = TAILQ_NEXT(hearing, of_subscriber);
			else
				restore_subscription(resp, kind, name, coder);
		}
	}
	if (coder->is_decoding && resp->subscriber != NULL)
		change_protocol(resp);
}

static void
end(struct resp *resp, enum subscription kind, struct slice name)
{
	if (resp->subscriber != NULL &&
	    subscribers_remove(
		subscribers_of(resp), resp->subscriber, kind, name))
		tell_of_subscription(resp, kind, name, false);
}

/* Ends the oldest one of a kind; false if there is none. */
static bool
end_first(struct resp *resp, enum subscription kind, struct buffer *name)
{
	const struct hearing *first = resp->subscriber != NULL
	    ? TAILQ_FIRST(&resp->subscriber->hearings[kind])
	    : NULL;

	if (first == NULL)
		return false;
	buffer_clear(name, 0);
	buffer_append_slice(name, first->topic->named.name);
	end(resp, kind, buffer_slice(name));
	return true;
}

enum answer
resp_run_unsubscribe(struct resp_call *call)
{
	enum subscription kind = kind_of(call);
	struct resp *resp = resp_of(call);
	struct buffer first = {0};
	struct slice name;
	bool has_one = false;

	for (uint32_t i = 1; i < call->count; i++) {
		end(resp, kind, call->arguments[i]);
		write_change(call, kind, false, &call->arguments[i]);
	}
	while (call->count == 1 && end_first(resp, kind, &first)) {
		has_one = true;
		name = buffer_slice(&first);
		write_change(call, kind, false, &name);
	}
	if (call->count == 1 && !has_one)
		write_change(call, kind, false, NULL);
	buffer_deinit(&first);
	if (resp->subscriber != NULL)
		change_protocol(resp);
	return ANSWER_DONE;
}

static void
end_all(struct resp *resp)
{
	struct buffer name = {0};

	for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++)
		while (end_first(resp, (enum subscription)kind, &name))
			continue;
	buffer_deinit(&name);
}

void
resp_messages_end(struct resp *resp)
{
	if (resp->subscriber == NULL)
		return;
	end_all(resp);
	change_protocol(resp);
}

void
resp_messages_close(struct resp *resp)
{
	end_all(resp);
	resp_subscriber_close(subscribers_of(resp), resp->subscriber);
}

bool
resp_messages_allow(struct resp_call *call)
{
	const struct resp_command *command = call->command;

	/* In RESP2 a reply would be indistinguishable from a message. */
	if (call->session->is_resp3 ||
	    (command->flags & CMD_WHILE_SUBSCRIBED) != 0)
		return true;
	return resp_reject(call,
	    "%s Can't execute '%s': only (P|S)SUBSCRIBE / "
	    "(P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this "
	    "context",
	    command->kind == KIND_EXEC
		? "EXECABORT Transaction discarded because of:"
		: "ERR",
	    command_set_name(resp_number(command)));
}

/* PUBSUB */

uint64_t
resp_messages_names(const struct front *front, enum subscription kind)
{
	struct slice name;
	uint64_t count = 0;
	size_t place = 0;
	uint64_t here;
	uint64_t all;

	while (messages_next(front->messages, kind, &place, &name, &here, &all))
		count += here > 0;
	return count;
}

enum answer
resp_run_pubsub_query(struct resp_call *call)
{
	const struct subscriber_counts counts = {
	    count_subscribers, next_name, call};

	return subscriber_counts_reply(&counts, call);
}
