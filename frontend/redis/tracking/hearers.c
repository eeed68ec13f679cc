#include "frontend/redis/tracking/hearers.h"

#include <stdio.h>

#include "common/codec/append.h"
#include "common/net/stream.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/redis/protocol/resp_writer.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"

/* In RESP2, invalidations are messages on this channel. */
#define CHANNEL "__redis__:invalidate"

/*
 * The type byte of a message between workers. It follows the sending client's
 * ID and precedes the key.
 */
enum notice {
	NOTICE_KEY = 1, /* the key is stale */
	NOTICE_ALL = 2, /* all keys are stale */
	NOTICE_GONE = 3, /* the sender, a redirect target, has disconnected */
};

void
hearers_init(struct hearers *hearers, struct front *front, unsigned worker)
{
	*hearers = (struct hearers){.front = front, .worker = worker};
	TAILQ_INIT(&hearers->for_others);
}

void
hearers_deinit(struct hearers *hearers)
{
	buffer_deinit(&hearers->event);
}

/* Clients of this worker */

static void
write_event(
    struct buffer *out, const struct resp *hearer, const struct slice *key)
{
	unsigned protocol = hearer->client.is_resp3 ? 3 : 2;

	buffer_clear(out, HEARER_BYTES_MAX);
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
send_event(struct hearers *hearers, struct resp *hearer)
{
	if (!session_tell(hearer->session, buffer_slice(&hearers->event)))
		stream_close(hearer->session->stream);
}

static void
tell(struct hearers *hearers, struct resp *hearer, bool is_for_other,
    const struct slice *key)
{
	struct stream *stream = hearer->session->stream;

	/* In RESP2, only a subscriber expects unsolicited messages. */
	if (stream == NULL || stream_is_ending(stream) ||
	    !(hearer->client.is_resp3 ||
		(is_for_other && hearer->client.is_subscriber)))
		return;
	if (stream_output_waiting(stream) > HEARER_BYTES_MAX) {
		hearer->owes_all = true;
		stream_tell_drained(stream);
		return;
	}
	write_event(&hearers->event, hearer, hearer->owes_all ? NULL : key);
	hearer->owes_all = false;
	send_event(hearers, hearer);
}

void
hearers_tell(
    struct hearers *hearers, struct resp *hearer, const struct slice *key)
{
	tell(hearers, hearer, false, key);
}

void
hearers_go_on(struct hearers *hearers, struct resp *hearer)
{
	if (hearer->owes_all)
		tell(hearers, hearer, true, NULL);
}

void
hearers_flush(struct hearers *hearers, struct resp *hearer)
{
	struct stream *stream = hearer->session->stream;

	if (!hearer->owes_all || stream == NULL || stream_is_ending(stream))
		return;
	hearer->owes_all = false;
	write_event(&hearers->event, hearer, NULL);
	buffer_append_slice(
	    stream_output(stream), buffer_slice(&hearers->event));
}

void
hearers_tell_broken(struct hearers *hearers, struct resp *hearer, uint64_t gone)
{
	struct stream *stream = hearer->session->stream;

	if (stream == NULL || stream_is_ending(stream) ||
	    !hearer->client.is_resp3)
		return;
	buffer_clear(&hearers->event, HEARER_BYTES_MAX);
	resp_write_push(&hearers->event, 3, 2);
	resp_write_bulk_string(&hearers->event, "tracking-redir-broken");
	resp_write_integer(&hearers->event, (int64_t)gone);
	send_event(hearers, hearer);
}

void
hearers_forget(struct hearers *hearers, struct resp *hearer)
{
	if (hearer->hears_for_others)
		TAILQ_REMOVE(&hearers->for_others, hearer, hearer_link);
}

/* Clients of any worker */

bool
hearers_add(struct hearers *hearers, uint64_t number)
{
	struct session *session;

	TAILQ_FOREACH(session, &hearers->front->sessions, link) {
		struct resp *resp = resp_state(session);

		if (session->stream == NULL ||
		    stream_is_ending(session->stream) || resp == NULL ||
		    resp->client.id != number)
			continue;
		if (!resp->hears_for_others)
			TAILQ_INSERT_TAIL(
			    &hearers->for_others, resp, hearer_link);
		resp->hears_for_others = true;
		resp_listen(resp);
		return true;
	}
	return false;
}

static struct resp *
find(const struct hearers *hearers, uint64_t number)
{
	struct resp *hearer;

	TAILQ_FOREACH(hearer, &hearers->for_others, hearer_link)
		if (hearer->client.id == number)
			return hearer;
	return NULL;
}

/* Returns false if the target's worker is not connected to this one. */
static bool
notify(struct hearers *hearers, uint64_t to, uint64_t from, enum notice notice,
    struct slice key)
{
	const struct front *front = hearers->front;
	struct buffer *text = &hearers->event;
	char worker[64];

	snprintf(worker, sizeof(worker), "%s-%u", front->role->name,
	    (unsigned)(to / RESP_WORKER_NUMBERS));
	buffer_clear(text, HEARER_BYTES_MAX);
	u64_append(text, from);
	buffer_append_byte(text, (uint8_t)notice);
	buffer_append_slice(text, key);
	return messages_notify(front->messages, worker, to, buffer_slice(text));
}

bool
hearers_tell_other(struct hearers *hearers, uint64_t number, uint64_t from,
    const struct slice *key)
{
	struct resp *hearer;

	if (number / RESP_WORKER_NUMBERS != hearers->worker)
		return notify(hearers, number, from,
		    key != NULL ? NOTICE_KEY : NOTICE_ALL,
		    key != NULL ? *key : SLICE_EMPTY);
	hearer = find(hearers, number);
	if (hearer != NULL)
		tell(hearers, hearer, true, key);
	return hearer != NULL;
}

void
hearers_flush_other(struct hearers *hearers, uint64_t number)
{
	struct resp *hearer;

	if (number / RESP_WORKER_NUMBERS != hearers->worker) {
		messages_send_now(hearers->front->messages);
		return;
	}
	hearer = find(hearers, number);
	if (hearer != NULL && hearer->session->stream != NULL)
		stream_send_now(hearer->session->stream);
}

bool
hearers_hear(
    struct hearers *hearers, const struct message *message, uint64_t *gone)
{
	struct slice key = message->text;
	struct resp *hearer;
	uint64_t from;
	uint8_t notice;

	if (!u64_take(&key, &from) || !u8_take(&key, &notice))
		return true;
	*gone = from;
	if (notice == NOTICE_GONE)
		return false;
	hearer = find(hearers, message->client);
	if (hearer != NULL)
		tell(hearers, hearer, true, notice == NOTICE_KEY ? &key : NULL);
	else
		(void)notify(
		    hearers, from, message->client, NOTICE_GONE, SLICE_EMPTY);
	return true;
}
