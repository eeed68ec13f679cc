#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/ipc/ipc_socket.h"
#include "common/loop/loop.h"
#include "common/worker/settings.h"
#include "frontend/core/bus.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/trace.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define WORKERS 3
#define PARTS 100

/* The workers of a node, all on one loop; the first one asks. */
struct fixture {
	struct scratch scratch;
	struct loop *loop;
	struct loop_timer *timer;
	struct front fronts[WORKERS];
	struct session session; /* that asks */
	int listener; /* of one that is the test's own */
	unsigned told;
	struct buffer events;
};

static const char *const names[WORKERS] = {"tcp-0", "tcp-1", "http-0"};

/* A request for "many" parts takes one loop iteration per part. */
static bool
answer(void *context, const struct slice *words, uint32_t count,
    uint64_t *place, struct buffer *part)
{
	struct fixture *fixture = context;

	if (!slice_equal(words[0], slice_of_string("tell")))
		buffer_append_byte(part, '.');
	else
		fixture->told++;
	if (slice_equal(words[0], slice_of_string("many")))
		*place = (*place + 1) % PARTS;
	return !slice_equal(words[0], slice_of_string("unknown"));
}

static void
on_event(struct session *session, struct slice event)
{
	struct fixture *fixture = session->protocol_state;

	buffer_append_slice(&fixture->events, event);
}

static void
on_time(void *context)
{
	loop_stop(context);
}

static void
worker_start(struct fixture *fixture, int number)
{
	static const struct front_role tcp = {.name = "tcp", .answer = answer};
	static const struct front_role http = {.name = "http"};
	struct front *front = &fixture->fronts[number];
	struct settings *settings;
	struct buffer text = {0};
	struct error err;

	settings_add(&text, DERIVED_NAME, "%s", names[number]);
	settings_add(&text, CONFIG_RUNTIME_DIR, "%s", fixture->scratch.path);
	CHECK(
	    settings_parse(buffer_slice(&text), &settings, &err) == STATUS_OK);
	buffer_deinit(&text);
	*front = (struct front){.loop = fixture->loop,
	    .settings = settings,
	    .role = number == 2 ? &http : &tcp,
	    .context = fixture};
	TAILQ_INIT(&front->sessions);
	front->bus = bus_create(front);
	bus_start(front->bus);
}

static void
worker_end(struct fixture *fixture, int number)
{
	struct front *front = &fixture->fronts[number];

	bus_close(front->bus);
	settings_close((struct settings *)(uintptr_t)front->settings);
	*front = (struct front){0};
}

static void
fixture_init(struct fixture *fixture)
{
	char name[32];

	*fixture = (struct fixture){.listener = -1};
	fixture->session.protocol_state = fixture;
	scratch_init(&fixture->scratch);
	fixture->loop = loop_create();
	fixture->timer =
	    loop_timer_create(fixture->loop, on_time, fixture->loop);
	for (int i = 0; i < WORKERS; i++) {
		snprintf(name, sizeof(name), "%s.sock", names[i]);
		CHECK(close(open(scratch_path(&fixture->scratch, name),
			  O_CREAT | O_WRONLY, 0600)) == 0);
		worker_start(fixture, i);
	}
}

static void
fixture_deinit(struct fixture *fixture)
{
	for (int i = 0; i < WORKERS; i++)
		if (fixture->fronts[i].bus != NULL)
			worker_end(fixture, i);
	if (fixture->listener >= 0)
		close(fixture->listener);
	loop_timer_close(fixture->timer);
	loop_close(fixture->loop);
	buffer_deinit(&fixture->events);
	scratch_deinit(&fixture->scratch);
}

/* Runs the loop for `ms`, or long enough for the others to run. */
static void
turn(struct fixture *fixture, uint64_t ms)
{
	loop_timer_start(fixture->timer, ms);
	loop_run(fixture->loop);
}

/* Waits for what comes of the question, and closes it. */
static void
expect(struct fixture *fixture, struct bus_question *question, size_t size,
    unsigned missing)
{
	const struct bus_answers *answers;

	CU_ASSERT_PTR_NULL(bus_question_answers(question));
	while ((answers = bus_question_answers(question)) == NULL)
		turn(fixture, 1);
	CU_ASSERT_EQUAL(buffer_size(&answers->bytes), size);
	CU_ASSERT_EQUAL(answers->missing, missing);
	bus_question_close(question);
}

static struct bus_question *
ask(struct fixture *fixture, const char *word)
{
	struct bus_request request = {
	    .role = "tcp", .word = word, .session = &fixture->session};

	return bus_ask(fixture->fronts[0].bus, &request);
}

/* The same of a new question; in how many milliseconds. */
static uint64_t
ask_all(struct fixture *fixture, size_t size, unsigned missing)
{
	uint64_t begun_ms = loop_now_ms(fixture->loop);

	expect(fixture, ask(fixture, "one"), size, missing);
	return loop_now_ms(fixture->loop) - begun_ms;
}

/* Replaces the socket of tcp-1 with one that never answers. */
static void
replace_worker(struct fixture *fixture)
{
	struct sockaddr_un address;
	struct error err;

	worker_end(fixture, 1);
	(void)unlink(scratch_path(&fixture->scratch, "tcp-1.bus"));
	CHECK(ipc_socket_address(scratch_path(&fixture->scratch, "tcp-1.bus"),
		  &address, &err) == STATUS_OK);
	CHECK(
	    ipc_socket_listen(&address, &fixture->listener, &err) == STATUS_OK);
}

static void
long_answer_leaves_others_their_turns(void)
{
	struct bus_question *question;
	struct fixture fixture;
	unsigned turns = 0;

	fixture_init(&fixture);
	question = ask(&fixture, "many");
	while (bus_question_answers(question) == NULL) {
		turn(&fixture, 0);
		turns++;
	}
	CU_ASSERT_TRUE(turns >= PARTS / LOOP_TASK_ROUNDS_MAX);
	CU_ASSERT_EQUAL(
	    buffer_size(&bus_question_answers(question)->bytes), 2 * PARTS);
	bus_question_close(question);
	fixture_deinit(&fixture);
}

static void
who_hangs_is_waited_for_once_and_back_when_it_answers(void)
{
	static const char end[4] = {0};
	struct bus_question *question;
	struct fixture fixture;
	char asked[64];
	int fd;

	fixture_init(&fixture);
	replace_worker(&fixture);
	CU_ASSERT_TRUE(ask_all(&fixture, 1, 1) >= BUS_WAIT_MS / 2);
	for (int i = 0; i < 10; i++)
		CU_ASSERT_TRUE(ask_all(&fixture, 1, 1) < BUS_WAIT_MS / 2);
	fd = accept(fixture.listener, NULL, NULL);
	CHECK(fd >= 0 && recv(fd, asked, sizeof(asked), 0) > 0);
	/* The late answer is discarded, and the next one counts. */
	CHECK(send(fd, end, sizeof(end), MSG_NOSIGNAL) == sizeof(end));
	CHECK(recv(fd, asked, 1, MSG_DONTWAIT) < 0);
	while (recv(fd, asked, 1, MSG_DONTWAIT) != 0)
		(void)ask_all(&fixture, 1, 1);
	close(fd);
	question = ask(&fixture, "one");
	fd = accept(fixture.listener, NULL, NULL);
	CHECK(fd >= 0 && send(fd, "\1\0\0\0x\0\0\0\0", 9, 0) == 9);
	expect(&fixture, question, 2, 0);
	close(fd);
	fixture_deinit(&fixture);
}

static void
who_breaks_off_or_is_of_an_older_release_is_missing(void)
{
	struct bus_question *question;
	struct fixture fixture;
	int fd;

	fixture_init(&fixture);
	replace_worker(&fixture);
	question = ask(&fixture, "one");
	fd = accept(fixture.listener, NULL, NULL);
	CHECK(fd >= 0 && send(fd, "\1\0\0\0x", 5, MSG_NOSIGNAL) == 5);
	close(fd);
	expect(&fixture, question, 2, 1);
	/* The word is of a newer release. */
	question = ask(&fixture, "unknown");
	fd = accept(fixture.listener, NULL, NULL);
	close(fd);
	expect(&fixture, question, 0, 2);
	/* The worker has exited, so it does not count as missing. */
	close(fixture.listener);
	fixture.listener = -1;
	(void)ask_all(&fixture, 1, 0);
	/* It is there, and has no such socket. */
	CHECK(unlink(scratch_path(&fixture.scratch, "tcp-1.bus")) == 0);
	CU_ASSERT_TRUE(ask_all(&fixture, 1, 1) < BUS_WAIT_MS / 2);
	fixture_deinit(&fixture);
}

static void
events_come_from_all_roles_and_from_who_comes_again(void)
{
	const struct slice words[] = {
	    slice_of_string("details"), slice_of_string("sampled")};
	struct bus_question *question;
	struct bus_request request;
	struct fixture fixture;

	fixture_init(&fixture);
	request = (struct bus_request){.word = "trace",
	    .arguments = words,
	    .count = 2,
	    .session = &fixture.session,
	    .on_event = on_event};
	question = bus_ask(fixture.fronts[0].bus, &request);
	for (int round = 0; round < 2; round++) {
		for (int i = 0; i < WORKERS; i++) {
			const char *first;

			buffer_clear(&fixture.events, 0);
			while (fixture.fronts[i].trace == NULL)
				turn(&fixture, 1);
			trace_tick(&fixture.fronts[i]);
			while (buffer_size(&fixture.events) == 0)
				turn(&fixture, 1);
			buffer_append_byte(&fixture.events, '\0');
			first =
			    strstr((const char *)fixture.events.data, names[i]);
			CU_ASSERT_PTR_NOT_NULL_FATAL(first);
			/* A worker's first tick also sends its baseline. */
			CU_ASSERT_EQUAL(strstr(first + 1, names[i]) != NULL,
			    round == 0 || i == 2);
		}
		worker_end(&fixture, 2);
		worker_start(&fixture, 2);
	}
	bus_question_close(question);
	/* A worker without a subscriber does no tracing work. */
	while (
	    fixture.fronts[0].trace != NULL || fixture.fronts[1].trace != NULL)
		(void)ask_all(&fixture, 2, 0);
	request.count = 1;
	request.arguments = &words[1];
	question = bus_ask(fixture.fronts[0].bus, &request);
	while (bus_question_answers(question) == NULL)
		turn(&fixture, 1);
	CU_ASSERT_TRUE(buffer_size(&bus_question_answers(question)->bytes) > 0);
	bus_question_close(question);
	fixture_deinit(&fixture);
}

static void
nobody_waits_for_what_is_told(void)
{
	struct bus_request request = {.role = "tcp", .word = "tell"};
	struct fixture fixture;

	fixture_init(&fixture);
	for (unsigned i = 0; i < 2 * BUS_QUESTIONS_MAX; i++)
		bus_broadcast(fixture.fronts[0].bus, &request);
	CU_ASSERT_EQUAL(fixture.told, 0);
	while (fixture.told < 4 * BUS_QUESTIONS_MAX)
		turn(&fixture, 1);
	fixture_deinit(&fixture);
}

static void
questions_beyond_the_limit_wait(void)
{
	struct bus_question *questions[BUS_QUESTIONS_MAX];
	struct fixture fixture;

	fixture_init(&fixture);
	for (unsigned i = 0; i < BUS_QUESTIONS_MAX; i++)
		questions[i] = ask(&fixture, "one");
	CU_ASSERT_PTR_NULL(ask(&fixture, "one"));
	CU_ASSERT_TRUE(fixture.fronts[0].needs_room);
	/* Waiting clients are woken. */
	while (fixture.fronts[0].needs_room)
		turn(&fixture, 1);
	for (unsigned i = 0; i < BUS_QUESTIONS_MAX; i++)
		bus_question_close(questions[i]);
	(void)ask_all(&fixture, 2, 0);
	fixture_deinit(&fixture);
}

static void
garbage_harms_nobody(void)
{
	static const char *const garbage[] = {"*2\r\n$7\r\nsibling\r\n$4\r\n",
	    "GET / HTTP/1.0\r\n\r\n", "\4\0\0\0\xff\xff\xff\xff", "\0\0\0\0"};
	struct sockaddr_un address;
	struct fixture fixture;
	struct error err;

	fixture_init(&fixture);
	CHECK(ipc_socket_address(scratch_path(&fixture.scratch, "tcp-1.bus"),
		  &address, &err) == STATUS_OK);
	for (size_t i = 0; i < SUITE_COUNT(garbage); i++) {
		size_t size = i < 2 ? strlen(garbage[i]) : 8 - 4 * (i - 2);
		int fd = ipc_socket_connect(&address);

		CHECK(fd >= 0);
		CHECK(send(fd, garbage[i], size, 0) == (ssize_t)size);
		(void)ask_all(&fixture, 2, 0);
		close(fd);
		(void)ask_all(&fixture, 2, 0);
	}
	fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(long_answer_leaves_others_their_turns),
	    SUITE_CASE(who_hangs_is_waited_for_once_and_back_when_it_answers),
	    SUITE_CASE(who_breaks_off_or_is_of_an_older_release_is_missing),
	    SUITE_CASE(events_come_from_all_roles_and_from_who_comes_again),
	    SUITE_CASE(nobody_waits_for_what_is_told),
	    SUITE_CASE(questions_beyond_the_limit_wait),
	    SUITE_CASE(garbage_harms_nobody),
	};

	return suite_run("bus", cases, SUITE_COUNT(cases), argc, argv);
}
