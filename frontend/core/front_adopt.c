/* The successor's side of front_handover.h. */
#include "frontend/core/front_handover.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/base/array.h"
#include "common/base/failure_timeout.h"
#include "common/base/sync_point.h"
#include "common/loop/loop.h"
#include "common/net/stream_handover.h"
#include "frontend/core/front_pause.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/session_handover.h"
#include "frontend/core/worker/worker_page.h"

/* How long new clients wait for a predecessor that sends no first batch. */
#define FIRST_BATCH_MS failure_timeout(SILENCE_OF_WORKER, 1500)

struct adoption {
	struct front *front;
	struct handover_end end;
	struct loop_watch *watch; /* NULL once the predecessor has exited */
	struct loop_timer *timer;
	struct state_batch batch; /* as far as it has arrived */
	void (*on_begin)(struct front *front);
};

struct blocked_session {
	uint64_t order;
	struct stream *stream;
};

/* The outcome of one batch. */
struct adopted {
	uint64_t count;
	uint64_t refused_count;
	struct blocked_session *blocked;
	size_t blocked_count;
	uint64_t *push_credit; /* of the last session; NULL if it has none */
};

/* The clients of a late predecessor keep their IDs, so new ones get others. */
static void
skip_used_numbers(struct front *front)
{
	if (front->worker_page == NULL)
		return;
	front->inherited_number_max =
	    worker_page_unused_number(front->worker_page);
	net_set_last_number(front->net, front->inherited_number_max);
	worker_page_note_number(
	    front->worker_page, front->inherited_number_max);
}

static void
begin_serving(struct adoption *adoption)
{
	if (!adoption->front->is_adopting)
		return;
	adoption->front->is_adopting = false;
	loop_timer_stop(adoption->timer);
	adoption->on_begin(adoption->front);
}

static void
on_first_batch_overdue(void *context)
{
	struct adoption *adoption = context;

	if (!adoption_is_over(adoption))
		skip_used_numbers(adoption->front);
	begin_serving(adoption);
}

static void
adopt_session(
    struct front *front, struct state_coder *coder, struct adopted *out)
{
	uint64_t order = 0;
	struct session *session = session_decode(front, coder, &order);

	out->push_credit =
	    session != NULL ? session_push_credit(session) : NULL;
	out->count += session != NULL;
	out->refused_count += session == NULL;
	if (session == NULL || order == 0)
		return;
	out->blocked =
	    array_grow(out->blocked, out->blocked_count, sizeof(*out->blocked));
	out->blocked[out->blocked_count++] =
	    (struct blocked_session){order, session->stream};
}

static void
adopt_record(struct front *front, enum front_record type,
    struct state_coder *coder, struct adopted *out)
{
	/* A worker that has begun to serve has its own state, and keeps it. */
	switch (type) {
	case RECORD_WORKER:
		if (front->is_adopting && TAILQ_EMPTY(&front->sessions))
			front_code_worker(front, coder);
		else
			front_adopt_late_worker(front, coder);
		break;
	case RECORD_MESSAGING:
		if (front->is_adopting)
			messages_code(front->messages, coder);
		break;
	case RECORD_SESSION:
		adopt_session(front, coder, out);
		break;
	case RECORD_PUSH_CREDIT:
		if (out->push_credit != NULL)
			*out->push_credit = state_number(coder, 0, UINT64_MAX);
		break;
	case RECORD_PUBLISHED:
		messages_publish_backlog(front->messages, coder);
		break;
	case RECORD_CLOSED:
		metrics_add(METRIC_HANDOVER_CLOSED, 0, 0,
		    state_number(coder, 0, UINT32_MAX));
		break;
	}
}

static int
compare_blocked(const void *left, const void *right)
{
	uint64_t a = ((const struct blocked_session *)left)->order;
	uint64_t b = ((const struct blocked_session *)right)->order;

	return (a > b) - (a < b);
}

static void
adopt_batch(struct front *front, struct state_batch *batch)
{
	struct adopted adopted = {0};
	struct state_coder coder;
	uint8_t type;

	batch->now_ms = loop_now_ms(front->loop);
	/* Logins must be checked against the current users. */
	front->is_fresh = false;
	front_pause_refresh(front);
	while (state_next_record(batch, &type, &coder))
		adopt_record(front, type, &coder, &adopted);
	if (adopted.blocked_count > 0)
		qsort(adopted.blocked, adopted.blocked_count,
		    sizeof(*adopted.blocked), compare_blocked);
	for (size_t i = 0; i < adopted.blocked_count; i++)
		stream_take_turn_first(adopted.blocked[i].stream);
	mem_free(adopted.blocked);
	metrics_add(METRIC_HANDOVER_PASSED, 0, 0, adopted.count);
	metrics_add(METRIC_HANDOVER_CLOSED, 0, 0, adopted.refused_count);
	front->pass.refused += adopted.refused_count;
	if (adopted.refused_count > 0)
		log_event(LOG_WARN, "connections_not_adopted",
		    "count=%" PRIu64 " text=\"this worker cannot continue "
		    "these connections with its settings, and closes them\"",
		    adopted.refused_count);
}

static void
end_channel(struct adoption *adoption)
{
	loop_watch_close(adoption->watch);
	adoption->watch = NULL;
	handover_end_close(&adoption->end);
	state_batch_deinit(&adoption->batch);
}

static void
on_readable(void *context, unsigned ready)
{
	struct adoption *adoption = context;
	struct error err;
	enum status status;

	sync_point("handover_receive");
	status = handover_receive(&adoption->end, &adoption->batch, &err);
	if (status == STATUS_BUSY)
		return;
	if (status == STATUS_OK) {
		adopt_batch(adoption->front, &adoption->batch);
		state_batch_deinit(&adoption->batch);
		sync_point("handover_adopted");
	} else {
		if (status != STATUS_SHUTDOWN)
			log_event(LOG_WARN, "handover_failed", "reason=\"%s\"",
			    err.text);
		end_channel(adoption);
	}
	begin_serving(adoption);
}

struct adoption *
adoption_create(struct front *front, struct handover_end end,
    void (*on_begin)(struct front *front))
{
	struct adoption *adoption = mem_new(sizeof(*adoption));

	adoption->front = front;
	adoption->end = end;
	adoption->on_begin = on_begin;
	adoption->timer =
	    loop_timer_create(front->loop, on_first_batch_overdue, adoption);
	loop_timer_start(adoption->timer, end.is_open ? FIRST_BATCH_MS : 0);
	if (!end.is_open)
		return adoption;
	adoption->watch =
	    loop_watch_create(front->loop, end.socket, on_readable, adoption);
	loop_watch_set(adoption->watch, LOOP_READ);
	return adoption;
}

bool
adoption_is_over(const struct adoption *adoption)
{
	return adoption == NULL || adoption->watch == NULL;
}

void
adoption_close(struct adoption *adoption)
{
	if (adoption == NULL)
		return;
	end_channel(adoption);
	loop_timer_close(adoption->timer);
	mem_free(adoption);
}
