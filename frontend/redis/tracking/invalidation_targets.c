#include "frontend/redis/tracking/invalidation_targets.h"

#include <stdio.h>

#include "common/codec/append.h"
#include "common/net/stream.h"
#include "frontend/core/messaging/messages.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"

/* In RESP2, invalidations are messages on this channel. */
#define CHANNEL "__redis__:invalidate"

/*
 * The type byte of a message between workers. It follows the sending client's
 * ID and precedes the key.
 */
enum notice {
	EVENT_CLASS_KEY = 1, /* the key is stale */
	EVENT_CLASS_ALL = 2, /* all keys are stale */
	EVENT_CLASS_GONE =
	    3, /* the sender, a redirect target, has disconnected */
};

void
invalidation_targets_init(
    struct invalidation_targets *targets, struct front *front, unsigned worker)
{
	*targets =
	    (struct invalidation_targets){.front = front, .worker = worker};
	TAILQ_INIT(&targets->for_others);
}

void
invalidation_targets_deinit(struct invalidation_targets *targets)
{
	buffer_deinit(&targets->event);
}

/* Clients of this worker */

static void
write_event(
    struct buffer *out, const struct resp *target, const struct slice *key)
{
	unsigned protocol = target->client.is_resp3 ? 3 : 2;

	buffer_clear(out, INVALIDATION_BYTES_MAX);
	resp_write_push(out, protocol, protocol == 3 ? 2 : 3);
	if (protocol == 3) {
		resp_write_bulk_string(out, "invalidate");
	} else {
		resp_write_bulk_string(out, "message");
		resp_write_bulk_string(out, CHANNEL);
	}
	if (key == NULL) {
		resp_write_null(out, protocol);
	} else {
		resp_write_array(out, 1);
		resp_write_bulk(out, *key);
	}
}

static void
send_event(struct invalidation_targets *targets, struct resp *target)
{
	if (!session_push(target->session, buffer_slice(&targets->event)))
		stream_close(target->session->stream);
}

static void
push(struct invalidation_targets *targets, struct resp *target,
    bool is_for_other, const struct slice *key)
{
	struct stream *stream = target->session->stream;

	/* In RESP2, only a subscriber expects unsolicited messages. */
	if (stream == NULL || stream_is_ending(stream) ||
	    !(target->client.is_resp3 ||
		(is_for_other && target->client.is_subscriber)))
		return;
	if (stream_output_waiting(stream) > INVALIDATION_BYTES_MAX) {
		target->owes_all = true;
		stream_tell_drained(stream);
		return;
	}
	write_event(&targets->event, target, target->owes_all ? NULL : key);
	target->owes_all = false;
	send_event(targets, target);
}

void
invalidation_targets_push(struct invalidation_targets *targets,
    struct resp *target, const struct slice *key)
{
	push(targets, target, false, key);
}

void
invalidation_targets_resume(
    struct invalidation_targets *targets, struct resp *target)
{
	if (target->owes_all)
		push(targets, target, true, NULL);
}

void
invalidation_targets_flush(
    struct invalidation_targets *targets, struct resp *target)
{
	struct stream *stream = target->session->stream;

	if (!target->owes_all || stream == NULL || stream_is_ending(stream))
		return;
	target->owes_all = false;
	write_event(&targets->event, target, NULL);
	buffer_append_slice(
	    stream_output(stream), buffer_slice(&targets->event));
}

void
invalidation_targets_push_broken(
    struct invalidation_targets *targets, struct resp *target, uint64_t gone)
{
	struct stream *stream = target->session->stream;

	if (stream == NULL || stream_is_ending(stream) ||
	    !target->client.is_resp3)
		return;
	buffer_clear(&targets->event, INVALIDATION_BYTES_MAX);
	resp_write_push(&targets->event, 3, 2);
	resp_write_bulk_string(&targets->event, "tracking-redir-broken");
	resp_write_integer(&targets->event, (int64_t)gone);
	send_event(targets, target);
}

void
invalidation_targets_forget(
    struct invalidation_targets *targets, struct resp *target)
{
	if (target->is_redirect_target)
		TAILQ_REMOVE(&targets->for_others, target, target_link);
}

/* Clients of any worker */

void
invalidation_targets_mark(
    struct invalidation_targets *targets, struct resp *target)
{
	if (!target->is_redirect_target)
		TAILQ_INSERT_TAIL(&targets->for_others, target, target_link);
	target->is_redirect_target = true;
	resp_listen(target);
}

bool
invalidation_targets_add(struct invalidation_targets *targets, uint64_t number)
{
	struct session *session;

	TAILQ_FOREACH(session, &targets->front->sessions, link) {
		struct resp *resp = resp_state(session);

		if (session->stream == NULL ||
		    stream_is_ending(session->stream) || resp == NULL ||
		    resp->client.id != number || session->is_bridge)
			continue;
		invalidation_targets_mark(targets, resp);
		return true;
	}
	return false;
}

static struct resp *
find(const struct invalidation_targets *targets, uint64_t number)
{
	struct resp *target;

	TAILQ_FOREACH(target, &targets->for_others, target_link)
		if (target->client.id == number)
			return target;
	return NULL;
}

/* Returns false if the target's worker is not connected to this one. */
static bool
notify(struct invalidation_targets *targets, uint64_t to, uint64_t from,
    enum notice notice, struct slice key)
{
	const struct front *front = targets->front;
	struct buffer *text = &targets->event;
	char worker[64];

	snprintf(worker, sizeof(worker), "%s-%u", front->role->name,
	    (unsigned)(to / RESP_WORKER_NUMBERS));
	buffer_clear(text, INVALIDATION_BYTES_MAX);
	u64_append(text, from);
	buffer_append_byte(text, (uint8_t)notice);
	buffer_append_slice(text, key);
	return messages_notify(front->messages, worker, to, buffer_slice(text));
}

bool
invalidation_targets_push_other(struct invalidation_targets *targets,
    uint64_t number, uint64_t from, const struct slice *key)
{
	struct resp *target;

	if (number / RESP_WORKER_NUMBERS != targets->worker)
		return notify(targets, number, from,
		    key != NULL ? EVENT_CLASS_KEY : EVENT_CLASS_ALL,
		    key != NULL ? *key : SLICE_EMPTY);
	target = find(targets, number);
	if (target != NULL)
		push(targets, target, true, key);
	return target != NULL;
}

void
invalidation_targets_flush_other(
    struct invalidation_targets *targets, uint64_t number)
{
	struct resp *target;

	if (number / RESP_WORKER_NUMBERS != targets->worker) {
		messages_send_now(targets->front->messages);
		return;
	}
	target = find(targets, number);
	if (target != NULL && target->session->stream != NULL)
		stream_send_now(target->session->stream);
}

bool
invalidation_targets_on_message(struct invalidation_targets *targets,
    const struct message *message, uint64_t *gone)
{
	struct slice key = message->text;
	struct resp *target;
	uint64_t from;
	uint8_t notice;

	if (!u64_take(&key, &from) || !u8_take(&key, &notice))
		return true;
	*gone = from;
	if (notice == EVENT_CLASS_GONE)
		return false;
	target = find(targets, message->client);
	if (target != NULL)
		push(targets, target, true,
		    notice == EVENT_CLASS_KEY ? &key : NULL);
	else
		(void)notify(targets, from, message->client, EVENT_CLASS_GONE,
		    SLICE_EMPTY);
	return true;
}
