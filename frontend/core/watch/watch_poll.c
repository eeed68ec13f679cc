#include "frontend/core/watch/watch_poll.h"

#include "common/loop/loop.h"

static bool
is_full(const struct watch_poll *poll)
{
	return !poll->is_in_group &&
	    (poll->count >= poll->count_max ||
		buffer_size(&poll->body) >= WATCH_POLL_BYTES_MAX);
}

static void
add_event(struct watch_poll *poll, struct watch_event *event)
{
	if (event->has_place) {
		buffer_clear(&poll->cursor, SIZE_MAX);
		watch_cursor_append(&poll->cursor, &event->place);
		poll->is_loading = event->place.is_loading;
	}
	if (event->kind == WATCH_CURSOR && !poll->is_in_group)
		return;
	if (buffer_size(&poll->body) >= WATCH_POLL_VALUES_BYTES_MAX)
		event->change.has_value = false;
	poll->append(poll->context, event, &poll->body);
	poll->count += event->kind != WATCH_CURSOR;
	poll->is_in_group = !event->has_place;
}

static bool
is_client_behind(const struct watch_poll *poll, uint64_t sequence)
{
	return poll->client_sequence != 0 &&
	    sequence > poll->client_sequence + WATCH_CURSOR_LAG_MAX;
}

/* Returns true if the reply is ready. */
static bool
gather_events(struct watch_poll *poll)
{
	struct watch_event event;

	while (!is_full(poll)) {
		/* The next present keys are about to come. */
		if (!watcher_next(poll->watcher, &event))
			return poll->count > 0 && !poll->is_in_group &&
			    (poll->is_due || !poll->is_loading);
		if (event.kind == WATCH_END) {
			poll->end = event.end;
			return true;
		}
		add_event(poll, &event);
		if (event.is_heartbeat &&
		    (poll->is_due ||
			is_client_behind(poll, event.place.sequence)))
			return true;
	}
	return true;
}

bool
watch_poll_continue(struct watch_poll *poll)
{
	if (!gather_events(poll))
		return false;
	poll->on_done(poll->context);
	return true;
}

static void
on_timeout(void *context)
{
	struct watch_poll *poll = context;

	poll->is_due = true;
	watcher_request_heartbeat(poll->watcher);
	(void)watch_poll_continue(poll);
}

void
watch_poll_start(struct watch_poll *poll, struct loop *loop, uint64_t wait_ms)
{
	poll->timer = loop_timer_create(loop, on_timeout, poll);
	if (wait_ms != WATCH_POLL_FOREVER)
		loop_timer_start(poll->timer, wait_ms);
}

void
watch_poll_time_out(struct watch_poll *poll)
{
	loop_timer_start(poll->timer, 0);
}

void
watch_poll_deinit(struct watch_poll *poll)
{
	loop_timer_close(poll->timer);
	buffer_deinit(&poll->body);
	buffer_deinit(&poll->cursor);
	*poll = (struct watch_poll){0};
}
