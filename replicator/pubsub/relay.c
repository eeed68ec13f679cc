/*
 * Events from this node's workers are gathered into one numbered message, which
 * goes to the other nodes and stays in the outbox for resending. Messages from
 * another node enter that node's inbox, which puts them in order and finds
 * gaps; missing events are requested again. The next message in order waits
 * until its index is applied here, and then goes to the workers.
 */
#include "replicator/pubsub/relay.h"

#include <stdio.h>
#include <sys/queue.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/handover/handover_channel.h"
#include "common/ipc/ipc_socket.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/net/stream.h"
#include "common/net/stream_handover.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "common/os/random.h"
#include "common/pubsub/pubsub_event.h"
#include "common/pubsub/subscriptions_handover.h"
#include "replicator/apply/applier.h"
#include "replicator/node/replicator.h"
#include "replicator/pubsub/inbox.h"
#include "replicator/pubsub/outbox.h"

#define TICK_MS 500

/* For this long after sending, a node announces its event count. */
#define SIGNS_MS OUTBOX_MS

/* Between two requests for the same missing events. */
#define RESEND_MS 200

/* Of events that go to other nodes together. */
#define GATHERED_BYTES_MAX ((size_t)256 << 10)

/* Limits the subscriptions sent to another node; one more may exceed it. */
#define TABLE_BYTES_MAX ((size_t)32 << 20)

#define RECORD_RELAY 1

struct worker {
	struct relay *relay;
	struct stream *stream;
	struct subscriptions *subscriptions;
	bool has_lost_all; /* for pubsub_stream_send() */
	TAILQ_ENTRY(worker) link;
};

/* Another node. */
struct remote {
	struct relay *relay;
	uint64_t id; /* 0: there is none in this entry */
	uint64_t received_ms;
	uint64_t arriving_ns; /* of the message in relay_receive(); else 0 */
	uint64_t requested_ms; /* for its subscriptions */
	uint64_t resend_ms; /* when missing events were last requested */
	uint64_t run; /* the run that the subscription table is from */
	struct subscriptions *subscriptions;
	struct inbox inbox;
	uint64_t lost; /* of inbox.lost, what was reported */
	struct applied_wait wait; /* for the next message's index */
	bool waits;
};

struct relay {
	struct loop *loop;
	struct relay_options options;
	struct net *net;
	struct listener *listener;
	int fd;
	TAILQ_HEAD(, worker) workers;
	struct remote remotes[CONFIGURATION_SERVERS_MAX];
	struct subscriptions *subscriptions; /* of all */
	uint64_t name_count; /* to which workers have subscribed */
	struct buffer scratch;
	/* For other nodes; with what was sent before. */
	struct buffer gathered;
	struct pubsub_message next;
	struct outbox outbox;
	struct loop_task speak;
	struct buffer body;
	uint64_t sent_ms;
	struct loop_timer *tick;
	/* Makes this node learn the commit index without delay. */
	struct read_request read;
	bool is_reading;
	uint64_t read_ms;
	bool has_started;
	bool is_closing;
};

/* To other nodes */

static void
send_to(struct relay *relay, const struct pubsub_message *message, uint64_t to)
{
	struct replicator_member members[CONFIGURATION_SERVERS_MAX];
	struct replicator *replicator = relay->options.replicator;
	size_t count = replicator_members(replicator, members);

	pubsub_message_encode(message, &relay->body);
	for (size_t i = 0; i < count; i++) {
		const struct replicator_member *member = &members[i];

		/* The receiver counts unsent events as lost. */
		if (!member->is_self && member->is_up &&
		    (to == 0 || to == member->server->id) &&
		    member->link.queued_bytes < RELAY_WAITING_BYTES_MAX)
			replicator_send(replicator, member->server->id,
			    ENVELOPE_PUBSUB, buffer_slice(&relay->body));
	}
	buffer_clear(&relay->body, GATHERED_BYTES_MAX);
}

/* Sends what is gathered; if that is nothing, how much there was before. */
static void
speak(struct relay *relay)
{
	struct pubsub_message *next = &relay->next;

	next->index = applier_applied_index(relay->options.applier);
	next->events = buffer_slice(&relay->gathered);
	send_to(relay, next, 0);
	outbox_add(&relay->outbox, next, loop_now_ms(relay->loop));
	next->messages += next->message_count;
	next->changes += next->change_count;
	next->message_count = next->change_count = 0;
	buffer_clear(&relay->gathered, GATHERED_BYTES_MAX);
}

static void
on_speak(void *context)
{
	struct relay *relay = context;

	relay->sent_ms = loop_now_ms(relay->loop);
	speak(relay);
	if (!loop_timer_is_running(relay->tick))
		loop_timer_start(relay->tick, TICK_MS);
}

static void
gather(struct relay *relay, struct slice event)
{
	if (buffer_size(&relay->gathered) > 0 &&
	    buffer_size(&relay->gathered) + event.size > GATHERED_BYTES_MAX)
		speak(relay);
	buffer_append_slice(&relay->gathered, event);
	loop_defer(relay->loop, &relay->speak);
}

/* Asks for what it has subscribed to, if some of that was missed. */
static void
ask(struct remote *remote, uint64_t now_ms)
{
	struct relay *relay = remote->relay;
	const struct pubsub_message message = {
	    .step = PUBSUB_ASK, .run = relay->next.run};

	if (remote->inbox.has_table || remote->waits ||
	    now_ms - remote->requested_ms < TICK_MS)
		return;
	remote->requested_ms = now_ms;
	send_to(relay, &message, remote->id);
}

static void
request_resend(struct remote *remote, uint64_t now_ms)
{
	const struct inbox *inbox = &remote->inbox;
	const struct pubsub_message request = {.step = PUBSUB_RESEND,
	    .run = inbox->run,
	    .messages = inbox->messages,
	    .changes = inbox->changes};

	if (now_ms - remote->resend_ms < RESEND_MS)
		return;
	remote->resend_ms = now_ms;
	send_to(remote->relay, &request, remote->id);
}

/* The receiver ignores the events that it already has. */
static void
resend(struct relay *relay, const struct pubsub_message *request, uint64_t to)
{
	for (const struct outbox_item *item =
		 outbox_find(&relay->outbox, request);
	     item != NULL; item = STAILQ_NEXT(item, link))
		send_to(relay, &item->message, to);
}

static void
answer(struct relay *relay, uint64_t to)
{
	struct pubsub_message message = {
	    .step = PUBSUB_TABLE, .run = relay->next.run};

	/* Flush first, so that the table reflects all events sent. */
	speak(relay);
	message.messages = relay->next.messages;
	message.changes = relay->next.changes;
	buffer_clear(&relay->scratch, GATHERED_BYTES_MAX);
	pubsub_event_append_all(&relay->scratch, relay->subscriptions,
	    SUBSCRIBER_NODE, TABLE_BYTES_MAX);
	message.events = buffer_slice(&relay->scratch);
	send_to(relay, &message, to);
}

/* Forwards a count from the workers to the other nodes, or vice versa. */
static void
on_count(void *context, enum subscription kind, struct slice name,
    enum subscriber whose, uint64_t count)
{
	struct relay *relay = context;
	const struct pubsub_event event = {
	    .type = PUBSUB_COUNT, .kind = kind, .number = count, .name = name};
	const struct worker *worker;

	if (relay->is_closing)
		return;
	buffer_clear(&relay->scratch, GATHERED_BYTES_MAX);
	pubsub_event_append(&relay->scratch, &event);
	if (whose == SUBSCRIBER_NODE) {
		relay->name_count += count > 0;
		relay->name_count -= subscriptions_count(relay->subscriptions,
					 kind, name, whose) > 0;
		gather(relay, buffer_slice(&relay->scratch));
		relay->next.change_count++;
		return;
	}
	TAILQ_FOREACH(worker, &relay->workers, link)
		pubsub_stream_send_counts(
		    worker->stream, buffer_slice(&relay->scratch));
}

/* Workers */

static void
on_event(void *context, const struct pubsub_event *event, struct slice bytes)
{
	struct worker *worker = context;
	struct relay *relay = worker->relay;

	switch (event->type) {
	case PUBSUB_PEER:
	case PUBSUB_NOTICE:
	case PUBSUB_HELD:
		break;
	case PUBSUB_MESSAGE:
	case PUBSUB_LOST:
		gather(relay, bytes);
		relay->next.message_count++;
		break;
	case PUBSUB_TOTAL:
		gather(relay, bytes);
		break;
	case PUBSUB_COUNT:
		subscriptions_set_peer_count(relay->subscriptions,
		    SUBSCRIBER_NODE, worker->subscriptions, event->kind,
		    event->name, event->number);
		break;
	}
}

static void
on_data(struct stream *stream, void *context)
{
	pubsub_stream_read(stream, on_event, context);
}

static void
on_worker_gone(struct stream *stream, void *context, enum stream_end why)
{
	struct worker *worker = context;
	struct relay *relay = worker->relay;

	TAILQ_REMOVE(&relay->workers, worker, link);
	subscriptions_forget(
	    relay->subscriptions, SUBSCRIBER_NODE, worker->subscriptions);
	subscriptions_close(worker->subscriptions);
	mem_free(worker);
}

static const struct stream_handlers relay_worker_handlers = {
    .on_data = on_data, .on_closed = on_worker_gone};

/* Adds a worker on a stream with those handlers. Sends nothing. */
static struct worker *
relay_add_worker(struct relay *relay, struct stream *stream)
{
	struct worker *worker = mem_new(sizeof(*worker));

	worker->relay = relay;
	worker->stream = stream;
	worker->subscriptions = subscriptions_create(NULL, NULL);
	stream_set_context(stream, worker);
	TAILQ_INSERT_TAIL(&relay->workers, worker, link);
	return worker;
}

static void *
on_accept(struct stream *stream, void *context)
{
	struct relay *relay = context;

	pubsub_event_append_all(stream_output(stream), relay->subscriptions,
	    SUBSCRIBER_CLUSTER, SIZE_MAX);
	return relay_add_worker(relay, stream);
}

/* From other nodes */

/* `held_since_ns` is 0 for a message that has just arrived. */
static void
hand_over(struct relay *relay, struct slice message, uint64_t held_since_ns)
{
	struct worker *worker;
	uint64_t lost = 0;

	TAILQ_FOREACH(worker, &relay->workers, link)
		lost += !pubsub_stream_send_held(worker->stream, message,
		    held_since_ns, &worker->has_lost_all);
	if (lost > 0)
		metrics_add(METRIC_NODE_MESSAGES_LOST, 0, 0, lost);
}

static void
pass_total(struct relay *relay, struct slice total)
{
	const struct worker *worker;

	TAILQ_FOREACH(worker, &relay->workers, link)
		pubsub_stream_send_counts(worker->stream, total);
}

static void
take(struct remote *remote, const struct pubsub_message *message)
{
	struct subscriptions *all = remote->relay->subscriptions;
	uint64_t held_since_ns = message->arrived_ns != remote->arriving_ns
	    ? message->arrived_ns
	    : 0;
	struct slice events = message->events;
	struct pubsub_event event;
	struct slice bytes;

	if (remote->run != message->run || message->step == PUBSUB_TABLE)
		subscriptions_forget(
		    all, SUBSCRIBER_CLUSTER, remote->subscriptions);
	remote->run = message->run;
	while (pubsub_event_decode(&events, &event, &bytes)) {
		if (event.type == PUBSUB_MESSAGE || event.type == PUBSUB_LOST)
			hand_over(remote->relay, bytes, held_since_ns);
		else if (event.type == PUBSUB_TOTAL)
			pass_total(remote->relay, bytes);
		else if (event.type == PUBSUB_COUNT)
			subscriptions_set_peer_count(all, SUBSCRIBER_CLUSTER,
			    remote->subscriptions, event.kind, event.name,
			    event.number);
	}
}

static void
on_read(void *context, enum status status, uint64_t index)
{
	struct relay *relay = context;

	relay->is_reading = false;
}

/*
 * For a second after a read, the leader reports commits to this node at once.
 */
static void
await_index(struct remote *remote, uint64_t index)
{
	struct relay *relay = remote->relay;
	uint64_t now_ms = loop_now_ms(relay->loop);

	remote->waits = true;
	remote->wait.index = index;
	applier_await(relay->options.applier, &remote->wait);
	if (relay->is_reading || now_ms - relay->read_ms < TICK_MS)
		return;
	relay->is_reading = true;
	relay->read_ms = now_ms;
	replicator_read(relay->options.replicator, &relay->read);
}

/* Messages of the other node are missing before its next ones. */
static void
report_gap(struct remote *remote)
{
	const struct pubsub_event event = {.type = PUBSUB_LOST, .number = 1};
	struct buffer bytes = {0};

	if (remote->inbox.lost == remote->lost)
		return;
	metrics_add(
	    METRIC_NODE_MESSAGES_LOST, 0, 0, remote->inbox.lost - remote->lost);
	remote->lost = remote->inbox.lost;
	pubsub_event_append(&bytes, &event);
	hand_over(remote->relay, buffer_slice(&bytes), 0);
	buffer_deinit(&bytes);
}

/* Delivers the available messages whose index this node has applied. */
static void
go_on(struct remote *remote)
{
	struct relay *relay = remote->relay;
	uint64_t now_ms = loop_now_ms(relay->loop);
	const struct pubsub_message *message;
	enum inbox_turn turn = INBOX_EMPTY;

	while (!remote->waits &&
	    (turn = inbox_next(&remote->inbox, now_ms, &message)) ==
		INBOX_READY) {
		report_gap(remote);
		if (message->index >
		    applier_applied_index(relay->options.applier)) {
			await_index(remote, message->index);
			break;
		}
		take(remote, message);
		inbox_take(&remote->inbox);
	}
	if (turn == INBOX_GAP)
		request_resend(remote, now_ms);
}

static void
on_applied(void *context)
{
	struct remote *remote = context;

	remote->waits = false;
	go_on(remote);
}

static void
remote_end(struct remote *remote)
{
	if (remote->id == 0)
		return;
	subscriptions_forget(remote->relay->subscriptions, SUBSCRIBER_CLUSTER,
	    remote->subscriptions);
	subscriptions_close(remote->subscriptions);
	inbox_deinit(&remote->inbox);
	*remote = (struct remote){0};
}

/* Makes an unused entry that of the node `id`. */
static void
relay_begin_remote(struct relay *relay, struct remote *remote, uint64_t id)
{
	remote->relay = relay;
	remote->id = id;
	remote->subscriptions = subscriptions_create(NULL, NULL);
	remote->wait =
	    (struct applied_wait){.on_applied = on_applied, .context = remote};
	inbox_init(&remote->inbox);
}

/* Each member has an entry. The longest-silent node is no longer a member. */
static struct remote *
remote_of(struct relay *relay, uint64_t id)
{
	struct remote *oldest = relay->remotes;

	for (size_t i = 0; i < CONFIGURATION_SERVERS_MAX; i++) {
		if (relay->remotes[i].id == id)
			return &relay->remotes[i];
		if (relay->remotes[i].received_ms < oldest->received_ms)
			oldest = &relay->remotes[i];
	}
	if (oldest->waits)
		applier_forget(relay->options.applier, &oldest->wait);
	remote_end(oldest);
	relay_begin_remote(relay, oldest, id);
	return oldest;
}

void
relay_receive(struct relay *relay, uint64_t from, struct slice body)
{
	struct pubsub_message message;
	struct remote *remote;

	if (!relay->has_started || !pubsub_message_decode(body, &message))
		return;
	if (message.step == PUBSUB_RESEND) {
		resend(relay, &message, from);
		return;
	}
	if (message.step == PUBSUB_ASK) {
		answer(relay, from);
		return;
	}
	remote = remote_of(relay, from);
	remote->received_ms = loop_now_ms(relay->loop);
	/* The loop's cached time may precede the message's publication. */
	message.arrived_ns = remote->arriving_ns =
	    clock_monotonic_ns(&clock_system);
	inbox_add(&remote->inbox, &message, remote->received_ms);
	go_on(remote);
	remote->arriving_ns = 0;
	ask(remote, remote->received_ms);
	if (!loop_timer_is_running(relay->tick))
		loop_timer_start(relay->tick, TICK_MS);
}

/* True as long as there is something to look after. */
static bool
look_after(struct remote *remote, uint64_t now_ms)
{
	struct relay *relay = remote->relay;

	if (remote->id == 0)
		return false;
	go_on(remote);
	if (now_ms - remote->received_ms < RELAY_SILENCE_MS) {
		ask(remote, now_ms);
		return true;
	}
	subscriptions_forget(
	    relay->subscriptions, SUBSCRIBER_CLUSTER, remote->subscriptions);
	remote->inbox.has_table = false;
	return remote->inbox.bytes > 0;
}

static void
on_tick(void *context)
{
	struct relay *relay = context;
	uint64_t now_ms = loop_now_ms(relay->loop);
	bool is_needed = relay->name_count > 0 ||
	    (relay->sent_ms > 0 && now_ms - relay->sent_ms < SIGNS_MS);

	if (is_needed)
		speak(relay);
	outbox_expire(&relay->outbox, now_ms);
	is_needed |= relay->outbox.bytes > 0;
	for (size_t i = 0; i < CONFIGURATION_SERVERS_MAX; i++)
		is_needed |= look_after(&relay->remotes[i], now_ms);
	if (is_needed)
		loop_timer_start(relay->tick, TICK_MS);
}

/* Start and end */

static enum status
listen_for_workers(struct relay *relay, struct error *err)
{
	const struct listener_options options = {.on_accept = on_accept,
	    .context = relay,
	    .handlers = &relay_worker_handlers,
	    .is_deferred = true};
	struct sockaddr_un address;
	char path[PATH_BYTES_MAX];

	snprintf(path, sizeof(path), "%s/%s.bus",
	    relay->options.runtime_directory, PUBSUB_REPLICATOR);
	if (ipc_socket_address(path, &address, err) != STATUS_OK ||
	    ipc_socket_listen(&address, &relay->fd, err) != STATUS_OK)
		return err->code;
	relay->listener = listener_open(relay->net, relay->fd, &options);
	return STATUS_OK;
}

enum status
relay_create(struct loop *loop, const struct relay_options *options,
    struct relay **out, struct error *err)
{
	struct relay *relay = mem_new(sizeof(*relay));

	relay->loop = loop;
	relay->options = *options;
	relay->fd = -1;
	TAILQ_INIT(&relay->workers);
	outbox_init(&relay->outbox);
	relay->subscriptions = subscriptions_create(on_count, relay);
	relay->next.step = PUBSUB_EVENTS;
	while (relay->next.run == 0)
		random_fill(&relay->next.run, sizeof(relay->next.run));
	relay->speak = (struct loop_task){.run = on_speak, .context = relay};
	relay->read = (struct read_request){
	    .on_done = on_read, .context = relay, .by_lease = true};
	relay->tick = loop_timer_create(loop, on_tick, relay);
	relay->net = net_create(loop, &pubsub_net);
	*out = relay;
	return listen_for_workers(relay, err);
}

void
relay_start(struct relay *relay)
{
	relay->has_started = true;
	listener_start(relay->listener);
	loop_timer_start(relay->tick, 0);
	if (buffer_size(&relay->gathered) > 0)
		loop_defer(relay->loop, &relay->speak);
}

void
relay_close(struct relay *relay)
{
	if (relay == NULL)
		return;
	relay->is_closing = true;
	listener_close(relay->listener);
	if (relay->fd >= 0)
		close(relay->fd);
	net_close(relay->net);
	for (size_t i = 0; i < CONFIGURATION_SERVERS_MAX; i++)
		remote_end(&relay->remotes[i]);
	loop_task_cancel(relay->loop, &relay->speak);
	loop_timer_close(relay->tick);
	subscriptions_close(relay->subscriptions);
	outbox_deinit(&relay->outbox);
	buffer_deinit(&relay->scratch);
	buffer_deinit(&relay->gathered);
	buffer_deinit(&relay->body);
	mem_free(relay);
}

/*
 * The next replicator continues this one's run: with the same connections to
 * the workers, and the same positions in the other nodes' events. It asks those
 * nodes for the events that were sent while no replicator was running.
 */

static void
code_own_events(struct relay *relay, struct state_coder *coder)
{
	struct pubsub_message next = relay->next;

	next.events = buffer_slice(&relay->gathered);
	pubsub_message_code(&next, coder);
	relay->sent_ms = state_past(coder, relay->sent_ms);
	if (state_require(coder, next.step == PUBSUB_EVENTS)) {
		relay->next = next;
		if (next.events.size > 0)
			buffer_append_slice(&relay->gathered, next.events);
	}
	outbox_code(&relay->outbox, coder);
}

static void
code_remote(struct remote *remote, struct state_coder *coder)
{
	remote->received_ms = state_past(coder, remote->received_ms);
	STATE_NUMBER(coder, remote->run, UINT64_MAX);
	inbox_code(&remote->inbox, coder);
	STATE_NUMBER(coder, remote->lost, remote->inbox.lost);
	subscriptions_code_peer(remote->relay->subscriptions,
	    SUBSCRIBER_CLUSTER, remote->subscriptions, coder);
}

static void
code_remotes(struct relay *relay, struct state_coder *coder)
{
	for (size_t i = 0; i < CONFIGURATION_SERVERS_MAX; i++) {
		struct remote *remote = &relay->remotes[i];
		uint64_t id = state_number(coder, remote->id, UINT64_MAX);

		if (id == 0)
			continue;
		if (coder->is_decoding)
			relay_begin_remote(relay, remote, id);
		code_remote(remote, coder);
	}
}

static void
code_worker(struct worker *worker, struct state_coder *coder)
{
	worker->has_lost_all = state_flag(coder, worker->has_lost_all);
	subscriptions_code_peer(worker->relay->subscriptions, SUBSCRIBER_NODE,
	    worker->subscriptions, coder);
}

static void
code_workers(struct relay *relay, struct state_coder *coder)
{
	struct worker *worker;
	struct stream *stream;

	if (coder->is_decoding) {
		while (state_flag(coder, false) &&
		    (stream = stream_decode(
			 relay->net, coder, &relay_worker_handlers)) != NULL)
			code_worker(relay_add_worker(relay, stream), coder);
		return;
	}
	TAILQ_FOREACH(worker, &relay->workers, link) {
		if (!stream_is_passable(worker->stream))
			continue;
		(void)state_flag(coder, true);
		stream_encode(worker->stream, coder);
		code_worker(worker, coder);
	}
	(void)state_flag(coder, false);
}

/* The workers come last, because they already have the remote counts. */
static void
code_relay(struct relay *relay, struct state_coder *coder)
{
	code_own_events(relay, coder);
	code_remotes(relay, coder);
	code_workers(relay, coder);
}

void
relay_pass(struct relay *relay, const struct handover_end *successor)
{
	struct state_batch batch = {0};
	struct state_coder coder;
	struct error err;

	if (relay == NULL || !relay->has_started || !successor->is_open)
		return;
	coder = state_begin_record(&batch, RECORD_RELAY);
	code_relay(relay, &coder);
	state_end_record(&coder);
	if (handover_send(successor, &batch, &err) != STATUS_OK)
		log_event(
		    LOG_WARN, "handover_failed", "reason=\"%s\"", err.text);
	state_batch_deinit(&batch);
}

void
relay_adopt(struct relay *relay, const struct handover_end *predecessor)
{
	struct state_batch batch = {0};
	struct state_coder coder;
	struct error ignored;
	uint8_t type;

	/* The predecessor has exited, so no batch can arrive later. */
	if (predecessor->is_open &&
	    handover_receive(predecessor, &batch, &ignored) == STATUS_OK &&
	    state_next_record(&batch, &type, &coder) && type == RECORD_RELAY) {
		batch.now_ms = loop_now_ms(relay->loop);
		code_relay(relay, &coder);
	}
	state_batch_deinit(&batch);
	relay_start(relay);
}
