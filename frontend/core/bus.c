#include "frontend/core/bus.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/queue.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/loop/loop.h"
#include "common/net/stream.h"
#include "common/os/path.h"
#include "common/worker/settings.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/session/trace.h"

/* Bus connections that a worker still accepts at its client limit. */
#define CONNECTIONS_KEPT 8
#define CONNECTIONS_MAX 1024

/* A part may be a request as MONITOR shows it. */
#define PART_BYTES_MAX (256u << 20)

/* A sender of events waits practically forever for a paused receiver. */
#define STALL_MS (24 * 60 * 60 * 1000)

/* One worker's part in a request that this worker has sent. */
struct asked {
	struct bus *bus;
	struct bus_question *question; /* NULL if no longer awaited */
	struct stream *stream;
	char worker[FRONT_WORKER_BYTES_MAX];
	bool has_answered;
	TAILQ_ENTRY(asked) link;
};

struct bus_question {
	struct bus *bus;
	struct bus_request request;
	struct buffer text; /* the words, as they are sent */
	struct bus_answers answers;
	struct loop_timer *timer;
	unsigned due; /* answers */
	bool is_answered;
	bool was_silent; /* for half of BUS_WAIT_MS */
};

/* A request that a worker has sent to this one. */
struct asking {
	struct bus *bus;
	uint64_t place; /* where the next part of the answer begins */
	struct follower *follower; /* gets events */
	struct messages_listener *listener; /* gets events */
	bool has_answer;
};

struct bus {
	struct front *front;
	struct net *net;
	struct listener *listener;
	int fd;
	unsigned open_count; /* questions that wait for answers */
	TAILQ_HEAD(, asked) asked;
};

/* Answering */

/* Adds a part of the answer; false: this release does not know the question. */
static bool
answer(struct asking *asking, struct stream *stream, struct slice question,
    struct buffer *part)
{
	struct front *front = asking->bus->front;
	struct slice *words = NULL;
	struct slice word;
	struct error err;
	uint32_t count = 0;
	bool is_known = false;

	while (sized_take(&question, &word)) {
		words = array_grow(words, count, sizeof(*words));
		words[count++] = word;
	}
	if (count > 0 && slice_equal(words[0], slice_of_string("trace"))) {
		is_known = true;
		if (trace_follow(front, stream, words + 1, count - 1,
			&asking->follower, &err) != STATUS_OK)
			buffer_printf(part, "%s\n", err.text);
	} else if (count > 0 &&
	    slice_equal(words[0], slice_of_string("messages"))) {
		if (front->messages != NULL)
			asking->listener = messages_listen(
			    front->messages, stream, words + 1, count - 1);
		is_known = asking->listener != NULL;
	} else if (count > 0 && front->role->answer != NULL) {
		is_known = front->role->answer(
		    front->context, words, count, &asking->place, part);
	}
	mem_free(words);
	return is_known;
}

static void
on_question(struct stream *stream, void *context)
{
	struct asking *asking = context;
	struct slice input = stream_input(stream);
	struct slice question;
	struct buffer part = {0};

	if (asking->has_answer || !sized_take(&input, &question))
		return;
	if (!answer(asking, stream, question, &part))
		stream_close(stream);
	else if (buffer_size(&part) > 0)
		sized_append(stream_output(stream), buffer_slice(&part));
	buffer_deinit(&part);
	if (asking->place != 0) {
		/*
		 * Continue the answer after other connections have been served.
		 */
		stream_pause(stream);
		stream_resume(stream);
		return;
	}
	asking->has_answer = true;
	if (!stream_is_ending(stream))
		sized_append(stream_output(stream), SLICE_EMPTY);
}

static void
on_asker_gone(struct stream *stream, void *context, enum stream_end why)
{
	struct asking *asking = context;

	trace_leave(asking->follower);
	messages_leave(asking->listener);
	mem_free(asking);
}

static const struct stream_handlers asking_handlers = {
    .on_data = on_question, .on_closed = on_asker_gone};

static void *
on_accept(struct stream *stream, void *context)
{
	struct asking *asking = mem_new(sizeof(*asking));

	asking->bus = context;
	return asking;
}

/* Asking */

/* All have answered, or are not waited for any more. */
static void
question_done(struct bus_question *question)
{
	const struct bus_request *request = &question->request;
	struct front *front = question->bus->front;

	question->is_answered = true;
	question->bus->open_count--;
	session_on_room(front);
	if (request->session == NULL) {
		bus_question_close(question);
		return;
	}
	if (request->on_event != NULL)
		loop_timer_start(question->timer, BUS_LOOK_MS);
	else
		loop_timer_stop(question->timer);
	session_wake(request->session);
}

static void
on_answer(struct stream *stream, void *context)
{
	struct asked *asked = context;
	struct bus_question *question;

	while ((question = asked->question) != NULL && stream_takes(stream)) {
		struct slice input = stream_input(stream);
		struct slice part;
		bool is_last;

		if (!sized_take(&input, &part))
			return;
		is_last = part.size == 0 && !asked->has_answered;
		question->was_silent = false;
		if (asked->has_answered)
			question->request.on_event(
			    question->request.session, part);
		else
			buffer_append_slice(&question->answers.bytes, part);
		stream_consume(stream, sizeof(uint32_t) + part.size);
		if (!is_last)
			continue;
		asked->has_answered = true;
		if (question->request.on_event == NULL)
			asked->question = NULL;
		if (--question->due == 0)
			question_done(question);
	}
	/*
	 * No events follow, or the reply was late. Closing also lets a late
	 * worker be awaited again.
	 */
	if (asked->question == NULL)
		stream_close(stream);
}

static void
on_worker_gone(struct stream *stream, void *context, enum stream_end why)
{
	struct asked *asked = context;
	struct bus_question *question = asked->question;

	TAILQ_REMOVE(&asked->bus->asked, asked, link);
	if (question != NULL && !asked->has_answered) {
		question->answers.missing++;
		if (--question->due == 0)
			question_done(question);
	}
	mem_free(asked);
}

static const struct stream_handlers asked_handlers = {
    .on_data = on_answer, .on_closed = on_worker_gone};

/* Connects to a worker; false if none listens, with its errno. */
static bool
ask(struct bus_question *question, const char *worker)
{
	struct bus *bus = question->bus;
	struct asked *asked;
	int fd = front_connect(bus->front, worker, ".bus");

	if (fd < 0)
		return false;
	asked = mem_new(sizeof(*asked));
	asked->bus = bus;
	asked->question = question;
	snprintf(asked->worker, sizeof(asked->worker), "%s", worker);
	asked->stream = stream_create(bus->net, fd, &asked_handlers, asked);
	buffer_append_slice(
	    stream_output(asked->stream), buffer_slice(&question->text));
	TAILQ_INSERT_TAIL(&bus->asked, asked, link);
	question->due++;
	return true;
}

/* Whether this worker is asked already, or does not answer anything. */
static bool
is_spoken_for(struct bus_question *question, const char *worker)
{
	const struct asked *asked;

	TAILQ_FOREACH(asked, &question->bus->asked, link) {
		if (stream_is_ending(asked->stream) ||
		    strcmp(asked->worker, worker) != 0)
			continue;
		if (asked->question == question)
			return true;
		if (asked->question != NULL)
			continue;
		question->answers.missing++;
		return true;
	}
	return false;
}

/* There is no list of workers, so find them by their operator sockets. */
static enum status
on_name(void *context, const char *name, struct error *err)
{
	struct bus_question *question = context;
	const char *wanted = question->request.role;
	char worker[FRONT_WORKER_BYTES_MAX];

	if (!front_worker_of(
		name, wanted != NULL ? wanted : "tcp", ".sock", worker) &&
	    !front_worker_of(
		name, wanted != NULL ? wanted : "http", ".sock", worker))
		return STATUS_OK;
	if (!is_spoken_for(question, worker) && !ask(question, worker) &&
	    errno != ECONNREFUSED)
		question->answers.missing++;
	return STATUS_OK;
}

static void
ask_all(struct bus_question *question)
{
	const struct settings *settings = question->bus->front->settings;
	struct error err;

	question->bus->open_count++;
	question->is_answered = question->was_silent = false;
	question->answers.missing = 0;
	buffer_clear(&question->answers.bytes, SIZE_MAX);
	if (directory_list(settings_string(settings, CONFIG_RUNTIME_DIR),
		on_name, question, &err) != STATUS_OK)
		question->answers.missing++;
	loop_timer_start(
	    question->timer, question->due > 0 ? BUS_WAIT_MS / 2 : 0);
}

/*
 * Only a second time of silence counts: if this worker itself has stood still,
 * what the others said is yet to be read.
 */
static void
on_time(void *context)
{
	struct bus_question *question = context;
	struct asked *asked;

	if (question->is_answered) {
		ask_all(question);
		return;
	}
	if (question->due > 0 && !question->was_silent) {
		question->was_silent = true;
		loop_timer_start(question->timer, BUS_WAIT_MS / 2);
		return;
	}
	TAILQ_FOREACH(asked, &question->bus->asked, link)
		if (asked->question == question && !asked->has_answered)
			asked->question = NULL;
	question->answers.missing += question->due;
	question->due = 0;
	question_done(question);
}

static struct bus_question *
question_create(struct bus *bus, const struct bus_request *request)
{
	struct bus_question *question = mem_new(sizeof(*question));
	struct buffer words = {0};

	question->bus = bus;
	question->request = *request;
	question->timer =
	    loop_timer_create(bus->front->loop, on_time, question);
	sized_append(&words, slice_of_string(request->word));
	for (uint32_t i = 0; i < request->count; i++)
		sized_append(&words, request->arguments[i]);
	sized_append(&question->text, buffer_slice(&words));
	buffer_deinit(&words);
	return question;
}

struct bus_question *
bus_ask(struct bus *bus, const struct bus_request *request)
{
	struct bus_question *question;

	if (bus->open_count >= BUS_QUESTIONS_MAX) {
		bus->front->needs_room = true;
		return NULL;
	}
	question = question_create(bus, request);
	ask_all(question);
	return question;
}

void
bus_broadcast(struct bus *bus, const struct bus_request *request)
{
	struct bus_question *question = question_create(bus, request);

	question->request.session = NULL;
	ask_all(question);
	if (question->due == 0)
		question_done(question);
}

const struct bus_answers *
bus_question_answers(const struct bus_question *question)
{
	return question != NULL && question->is_answered ? &question->answers
							 : NULL;
}

void
bus_question_repeat(struct bus_question *question, uint64_t delay_ms)
{
	CHECK(question->is_answered);
	loop_timer_start(question->timer, delay_ms);
}

struct slice
bus_question_arguments(const struct bus_question *question)
{
	struct slice text = buffer_slice(&question->text);
	struct slice words;
	struct slice word;

	CHECK(sized_take(&text, &words) && sized_take(&words, &word));
	return words;
}

void
bus_question_hold(struct bus_question *question, bool is_held)
{
	const struct asked *asked;

	TAILQ_FOREACH(asked, &question->bus->asked, link) {
		if (asked->question != question)
			continue;
		if (is_held)
			stream_pause(asked->stream);
		else
			stream_resume(asked->stream);
	}
}

void
bus_question_close(struct bus_question *question)
{
	struct asked *asked;

	if (question == NULL)
		return;
	TAILQ_FOREACH(asked, &question->bus->asked, link)
		if (asked->question == question) {
			asked->question = NULL;
			stream_close(asked->stream);
		}
	question->bus->open_count -= !question->is_answered;
	loop_timer_close(question->timer);
	buffer_deinit(&question->text);
	buffer_deinit(&question->answers.bytes);
	mem_free(question);
}

struct bus *
bus_create(struct front *front)
{
	static const struct net_options net = {
	    .connections_max = CONNECTIONS_MAX,
	    .input_bytes_max = PART_BYTES_MAX,
	    .output_bytes_high = 1u << 20,
	    .output_bytes_max = 1u << 20,
	    .stall_ms = STALL_MS,
	};
	struct bus *bus = mem_new(sizeof(*bus));
	const struct listener_options listener = {.on_accept = on_accept,
	    .context = bus,
	    .handlers = &asking_handlers,
	    .connections_kept = CONNECTIONS_KEPT,
	    .is_deferred = true};
	struct error err;

	bus->front = front;
	TAILQ_INIT(&bus->asked);
	bus->net = net_create(front->loop, &net);
	if (front_listen(front, ".bus", &bus->fd, &err) != STATUS_OK)
		log_event(
		    LOG_WARN, "bus_socket_failed", "reason=\"%s\"", err.text);
	else
		bus->listener = listener_open(bus->net, bus->fd, &listener);
	return bus;
}

void
bus_start(struct bus *bus)
{
	listener_start(bus->listener);
}

void
bus_close(struct bus *bus)
{
	if (bus == NULL)
		return;
	if (bus->listener != NULL) {
		listener_close(bus->listener);
		close(bus->fd);
	}
	net_close(bus->net);
	mem_free(bus);
}
