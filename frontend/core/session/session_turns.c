#include "frontend/core/session/session_turns.h"

#include "common/os/clock.h"
#include "frontend/core/session/session_private.h"
#include "frontend/write_client/write_client.h"

#define HALF_SLICE_NS 500000U

/*
 * A further reply would move so large an output to new memory, which stalls the
 * worker. The wait is limited, because some clients read only when they have
 * sent their whole pipeline.
 */
#define LARGE_OUTPUT_BYTES (2U << 20U)
#define OUTPUT_WAIT_NS_PER_BYTE 2U

/*
 * The second half is CPU time, which takes a system call to read. Otherwise a
 * worker that was preempted would split short pipelines over several syncs.
 */
static bool
is_over(struct time_slice *slice)
{
	uint64_t now_ns = clock_monotonic_ns(&clock_system);
	uint64_t cpu_ns;

	if (slice->begun_ns == 0)
		slice->begun_ns = now_ns;
	if (now_ns - slice->begun_ns < HALF_SLICE_NS)
		return false;
	cpu_ns = clock_thread_cpu_ns();
	slice->begun_ns = now_ns;
	if (slice->begun_cpu_ns == 0)
		slice->begun_cpu_ns = cpu_ns;
	return cpu_ns - slice->begun_cpu_ns >= HALF_SLICE_NS * 9 / 10;
}

static void
add_yielded(struct session *session)
{
	session->has_yielded = true;
	TAILQ_INSERT_TAIL(&session->front->yielded, session, busy_link);
}

static void
continue_next_turn(struct session *session)
{
	struct front *front = session->front;

	add_yielded(session);
	if (!loop_timer_is_running(front->busy_timer))
		loop_timer_start(front->busy_timer, 0);
}

bool
session_yields(struct session *session, struct time_slice *slice)
{
	if (stream_input(session->stream).size == 0 || !is_over(slice) ||
	    !stream_takes(session->stream))
		return false;
	(void)session_pause(session, SESSION_WAITING);
	continue_next_turn(session);
	return true;
}

/* Unlike session_pause(), this adds no slow client's delay to the latencies. */
void
session_yield_after_output(struct session *session)
{
	struct stream *stream = session->stream;
	size_t excess = stream_output_excess(stream);

	if (session->state != session->rest || stream_is_ending(stream) ||
	    stream_input(stream).size == 0)
		return;
	if (excess > LARGE_OUTPUT_BYTES)
		session->output_wait_end_ns =
		    clock_monotonic_ns(&clock_system) +
		    excess * OUTPUT_WAIT_NS_PER_BYTE;
	session_move(session, SESSION_WAITING);
	stream_pause(stream);
	continue_next_turn(session);
}

bool
session_yields_writes(struct session *session)
{
	struct write_client *client = session->front->write_client;

	if (session->writes.count < write_client_share(client))
		return false;
	(void)session_hold(session, SESSION_WAITING);
	add_yielded(session);
	write_client_await_room(client);
	return true;
}

void
session_resume_yielded(void *context)
{
	struct front *front = context;
	struct session *session = TAILQ_FIRST(&front->yielded);
	struct session *next;

	for (; session != NULL; session = next) {
		next = TAILQ_NEXT(session, busy_link);
		if (loop_now_ns(front->loop) < session->output_wait_end_ns &&
		    stream_output_waiting(session->stream) >
			LARGE_OUTPUT_BYTES) {
			loop_timer_start(front->output_timer, 1);
			continue;
		}
		session_move(session, session->rest);
		session_resume(session);
	}
}

void
session_on_batch_room(void *context)
{
	session_resume_yielded(context);
	session_on_room(context);
}
