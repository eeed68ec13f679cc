#include "frontend/binary/frame_watch.h"

#include "common/base/mem.h"
#include "common/handover/state_coder.h"
#include "frontend/core/session/session.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/watch/watch.h"
#include "common/protocols/binary/frame_event.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

/* A frame ends with the event that passes one of these. */
#define FRAME_EVENTS_MAX 1000u
#define FRAME_EVENTS_BYTES_MAX (64u << 10)

#define RETRY_AFTER_MS 100

struct frame_watch {
	struct session *session;
	struct watcher *watcher;
	uint64_t id; /* of the request */
};

static void
add_change(
    struct front *front, const struct change *change, struct frame_event *out)
{
	static const uint8_t kinds[] = {
	    [CHANGE_PUT] = FRAME_EVENT_PUT,
	    [CHANGE_DELETE] = FRAME_EVENT_DELETE,
	    [CHANGE_DELETE_RANGE] = FRAME_EVENT_DELETE_RANGE,
	    [CHANGE_EXPIRED] = FRAME_EVENT_EXPIRED,
	};

	out->kind = kinds[change->kind];
	if (change->kind == CHANGE_PUT) {
		out->type = (uint8_t)change->type;
		out->has_value = change->has_value;
		out->ttl_ms = watch_ttl_ms(front, change);
	}
	if (out->has_value)
		out->sequence = change->sequence;
	if (out->has_value || change->kind == CHANGE_DELETE_RANGE)
		out->value = change->value;
	out->cause = slice_of_string(watch_cause(change));
	out->key = change->key;
	out->database = change->database;
}

/* `place` is memory for the event. */
static struct frame_event
event_of(
    struct front *front, const struct watch_event *event, struct buffer *place)
{
	static const uint8_t kinds[] = {
	    [WATCH_CURSOR] = FRAME_EVENT_PLACE,
	    [WATCH_GAP] = FRAME_EVENT_GAP,
	    [WATCH_RESET] = FRAME_EVENT_RESET,
	    [WATCH_SYNCED] = FRAME_EVENT_SYNCED,
	};
	struct frame_event out = {0};

	buffer_clear(place, SIZE_MAX);
	if (event->has_place)
		watch_cursor_append(place, &event->place);
	/* Only a load has longer cursors. It resumes from an earlier one. */
	if (buffer_size(place) <= FRAME_PLACE_BYTES_MAX)
		out.place = buffer_slice(place);
	if (event->kind == WATCH_CHANGE)
		add_change(front, &event->change, &out);
	else
		out.kind = kinds[event->kind];
	return out;
}

static void
write_end(
    const struct frame_watch *watch, enum watch_end end, struct buffer *out)
{
	struct frame_failure failure = {.status = FRAME_STATUS_FORBIDDEN,
	    .text = slice_of_string(watch_end_text(end))};

	if (end != WATCH_END_FORBIDDEN) {
		failure.status = FRAME_STATUS_UNAVAILABLE;
		failure.retry_after_ms = RETRY_AFTER_MS;
	}
	frame_reply_failure(out, FRAME_OPCODE_WATCH, watch->id, &failure);
}

/*
 * Appends a frame of the next events, if there are any or it `is_reply`; true
 * if there may be more of them.
 */
static bool
write_events(struct frame_watch *watch, bool is_reply, struct buffer *out)
{
	struct front *front = watch->session->front;
	size_t before = buffer_size(out);
	struct watch_event event = {0};
	struct frame_reply_list list;
	struct buffer place = {0};
	bool is_full = false;

	/* Another turn than that of the last request. */
	front->is_fresh = false;
	frame_reply_list_begin(&list, out, FRAME_OPCODE_WATCH, watch->id);
	while (!is_full && watcher_next(watch->watcher, &event) &&
	    event.kind != WATCH_END) {
		struct frame_event told = event_of(front, &event, &place);

		frame_reply_list_add_event(&list, &told);
		is_full = list.count == FRAME_EVENTS_MAX ||
		    frame_reply_list_bytes(&list) >= FRAME_EVENTS_BYTES_MAX;
	}
	frame_reply_list_end(&list);
	buffer_deinit(&place);
	if (list.count == 0 && !is_reply)
		out->end = out->start + before;
	if (event.kind == WATCH_END)
		write_end(watch, event.end, out);
	return is_full;
}

static void
on_event(void *context)
{
	frame_watch_resume(context);
}

/* Returns the error message, or NULL after it has created the watcher. */
static const char *
create_watcher(struct frame_watch *watch, const struct frame_request *request)
{
	struct watcher_options options = {.database = request->database,
	    .is_everywhere = request->flags & FRAME_ALL_DATABASES,
	    .is_local = request->is_local,
	    .keys_only = request->flags & FRAME_KEYS_ONLY,
	    .prefix = request->start,
	    .is_key = request->flags & FRAME_ONE_KEY,
	    .has_initial_keys = request->flags & FRAME_INITIAL_KEYS,
	    .follows_read = request->value.size == 0,
	    .on_event = on_event,
	    .context = watch};
	struct watch_cursor after = {0};
	struct buffer next_key = {0};
	const char *error = NULL;

	if (request->value.size > 0)
		options.after = &after;
	if (request->value.size > 0 &&
	    !watch_cursor_parse(request->value, &after, &next_key))
		error = "invalid place: use the place of an earlier event";
	else if (options.is_everywhere &&
	    (options.is_key || options.has_initial_keys || after.is_loading))
		error = "a watch of all databases cannot be limited to one "
			"key, or begin with the present keys";
	else
		watch->watcher = watcher_create(watch->session, &options);
	buffer_deinit(&next_key);
	return error;
}

enum answer
frame_watch_begin(struct session *session, const struct frame_request *request,
    struct frame_watch **watch, struct buffer *out)
{
	struct frame_watch *created = mem_new(sizeof(*created));
	const char *error;

	created->session = session;
	created->id = request->id;
	error = *watch != NULL
	    ? "this connection already has a watch: open another connection"
	    : create_watcher(created, request);
	if (error != NULL) {
		frame_reply_failure(out, FRAME_OPCODE_WATCH, request->id,
		    &(struct frame_failure){.status = FRAME_STATUS_INVALID,
			.text = slice_of_string(error)});
		frame_watch_close(created);
		return ANSWER_REPLIED;
	}
	*watch = created;
	session_listen(session, true);
	if (write_events(*watch, true, out))
		stream_tell_drained(session->stream);
	return ANSWER_DONE;
}

void
frame_watch_resume(struct frame_watch *watch)
{
	struct stream *stream = watch != NULL ? watch->session->stream : NULL;
	struct buffer frame = {0};
	bool has_more;

	if (stream == NULL || stream_is_ending(stream))
		return;
	if (stream_output_waiting(stream) > WATCH_WAITING_BYTES_MAX) {
		stream_tell_drained(stream);
		return;
	}
	has_more = write_events(watch, false, &frame);
	if (buffer_size(&frame) > 0)
		(void)session_push(watch->session, buffer_slice(&frame));
	buffer_deinit(&frame);
	if (has_more)
		stream_tell_drained(stream);
}

bool
frame_watch_is_in_group(const struct frame_watch *watch)
{
	return watch != NULL && watcher_is_in_group(watch->watcher);
}

void
frame_watch_code(struct session *session, struct frame_watch **watch,
    struct state_coder *coder)
{
	struct watcher_options callbacks = {.on_event = on_event};

	if (!state_flag(coder, *watch != NULL))
		return;
	if (*watch == NULL) {
		*watch = mem_new(sizeof(**watch));
		(*watch)->session = session;
		session_listen(session, true);
	}
	STATE_NUMBER(coder, (*watch)->id, UINT64_MAX);
	callbacks.context = *watch;
	(*watch)->watcher =
	    watcher_code((*watch)->watcher, session, &callbacks, coder);
}

void
frame_watch_close(struct frame_watch *watch)
{
	if (watch == NULL)
		return;
	watcher_close(watch->watcher);
	mem_free(watch);
}
