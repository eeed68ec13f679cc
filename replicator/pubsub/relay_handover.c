/*
 * The next replicator continues this one's run: with the same connections to
 * the workers, and the same positions in the other nodes' events. It asks those
 * nodes for the events that were sent while no replicator was running.
 */
#include "replicator/pubsub/relay.h"

#include "common/handover/handover_channel.h"
#include "common/log/log.h"
#include "common/net/stream_handover.h"
#include "common/pubsub/subscriptions_handover.h"
#include "replicator/pubsub/relay_private.h"

#define RECORD_RELAY 1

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
