#include <endian.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/rng.h"
#include "common/ipc/sp_connection.h"
#include "common/loop/loop.h"
#include "tests/support/suite.h"

#define BODY_BYTES_MAX 1000000u
#define HEADER_BYTES 13
/* More than the kernel takes at once. */
#define LARGE_BYTES 900000u

static const uint8_t greeting[8] = {0, 'S', 'P', 0, 0, SP_REQUESTER, 0, 0};

/* One end is a connection that replies, the other one the test's own. */
struct fixture {
	struct loop *loop;
	struct loop_timer *timer;
	struct sp_connection *connection;
	int fd;
	struct buffer bodies; /* each with its number as a letter before it */
	unsigned lost;
	const char *closes; /* in this callback */
};

static void
close_in(struct fixture *fixture, const char *callback)
{
	if (fixture->closes == NULL || strcmp(fixture->closes, callback) != 0)
		return;
	sp_connection_close(fixture->connection);
	fixture->connection = NULL;
}

static void
on_open(void *context)
{
	close_in(context, "open");
}

static void
on_message(void *context, uint32_t number, struct buffer *body)
{
	struct fixture *fixture = context;

	buffer_append_byte(&fixture->bodies, (uint8_t)number);
	buffer_append_slice(&fixture->bodies, buffer_slice(body));
	close_in(fixture, "message");
}

static void
on_lost(void *context, const char *reason)
{
	struct fixture *fixture = context;

	CU_ASSERT_TRUE(strlen(reason) > 0);
	fixture->lost++;
	close_in(fixture, "lost");
}

static void
on_time(void *context)
{
	loop_stop(context);
}

static void
fixture_init(struct fixture *fixture)
{
	struct sp_connection_options options = {
	    .protocol = SP_REPLIER,
	    .body_bytes_max = BODY_BYTES_MAX,
	    .on_open = on_open,
	    .on_message = on_message,
	    .on_lost = on_lost,
	    .context = fixture,
	};
	int ends[2];

	*fixture = (struct fixture){.loop = loop_create()};
	CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
	fixture->timer =
	    loop_timer_create(fixture->loop, on_time, fixture->loop);
	fixture->connection =
	    sp_connection_create(fixture->loop, ends[0], &options);
	fixture->fd = ends[1];
}

static void
fixture_deinit(struct fixture *fixture)
{
	sp_connection_close(fixture->connection);
	close(fixture->fd);
	buffer_deinit(&fixture->bodies);
	loop_timer_close(fixture->timer);
	loop_close(fixture->loop);
}

/* Processes the input that has arrived. */
static void
turn(struct fixture *fixture)
{
	loop_timer_start(fixture->timer, 0);
	loop_run(fixture->loop);
	loop_timer_start(fixture->timer, 0);
	loop_run(fixture->loop);
}

static void
put(struct fixture *fixture, const void *bytes, size_t size)
{
	CU_ASSERT_EQUAL(
	    send(fixture->fd, bytes, size, MSG_NOSIGNAL), (ssize_t)size);
}

/* The message `text` with the number `number`. */
static void
encode(struct buffer *out, uint8_t number, const char *text)
{
	uint8_t header[HEADER_BYTES] = {1};

	header[8] = (uint8_t)(4 + strlen(text));
	header[9] = 0x80;
	header[12] = number;
	buffer_append(out, header, sizeof(header));
	buffer_append(out, text, strlen(text));
}

static void
assert_bodies(const struct fixture *fixture, const char *wanted)
{
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&fixture->bodies), slice_of_string(wanted)));
}

static void
messages_come_whole_wherever_they_are_cut(void)
{
	struct buffer bytes = {0};

	buffer_append(&bytes, greeting, sizeof(greeting));
	encode(&bytes, 'a', "one");
	encode(&bytes, 'b', "");
	encode(&bytes, 'c', "three");
	for (size_t cut = 0; cut <= buffer_size(&bytes); cut++) {
		struct fixture fixture;

		fixture_init(&fixture);
		put(&fixture, bytes.data, cut);
		turn(&fixture);
		put(&fixture, bytes.data + cut, buffer_size(&bytes) - cut);
		turn(&fixture);
		assert_bodies(&fixture, "aonebcthree");
		CU_ASSERT_EQUAL(fixture.lost, 0);
		fixture_deinit(&fixture);
	}
	buffer_deinit(&bytes);
}

static void
pause_holds_back_what_was_read(void)
{
	struct fixture fixture;
	struct buffer bytes = {0};

	buffer_append(&bytes, greeting, sizeof(greeting));
	encode(&bytes, 'a', "one");
	encode(&bytes, 'b', "two");
	fixture_init(&fixture);
	sp_connection_pause(fixture.connection);
	put(&fixture, bytes.data, buffer_size(&bytes));
	turn(&fixture);
	assert_bodies(&fixture, "");
	sp_connection_resume(fixture.connection);
	turn(&fixture);
	assert_bodies(&fixture, "aonebtwo");
	fixture_deinit(&fixture);
	buffer_deinit(&bytes);
}

static void
large_message_is_sent_whole_to_a_slow_reader(void)
{
	static uint8_t body[LARGE_BYTES];
	struct fixture fixture;
	struct buffer got = {0};
	uint64_t size;

	fixture_init(&fixture);
	put(&fixture, greeting, sizeof(greeting));
	memset(body, 'x', sizeof(body));
	sp_connection_send(fixture.connection, 7, slice_of_string("head"),
	    slice_of(body, sizeof(body)));
	sp_connection_send(
	    fixture.connection, 8, slice_of_string("b"), SLICE_EMPTY);
	for (int i = 0; i < 1000; i++) {
		ssize_t more =
		    recv(fixture.fd, buffer_reserve(&got, 50000), 50000, 0);

		if (more > 0)
			buffer_commit(&got, (size_t)more);
		turn(&fixture);
	}
	CU_ASSERT_EQUAL_FATAL(buffer_size(&got),
	    sizeof(greeting) + 2 * HEADER_BYTES + 4 + LARGE_BYTES + 1);
	memcpy(&size, got.data + sizeof(greeting) + 1, sizeof(size));
	CU_ASSERT_EQUAL(be64toh(size), 4 + 4 + LARGE_BYTES);
	CU_ASSERT_EQUAL(memcmp(got.data + sizeof(greeting) + HEADER_BYTES + 4,
			    body, sizeof(body)),
	    0);
	CU_ASSERT_EQUAL(got.data[got.end - 1], 'b');
	buffer_deinit(&got);
	fixture_deinit(&fixture);
}

/* The bytes may change once the next message is sent. */
static void
lent_messages_arrive_whole_and_in_order(void)
{
	static uint8_t bodies[2][LARGE_BYTES];
	struct rng rng = rng_seeded(1);
	struct fixture fixture;
	struct buffer expected = {0};
	struct buffer got = {0};

	fixture_init(&fixture);
	put(&fixture, greeting, sizeof(greeting));
	for (size_t i = 0; i < 2; i++) {
		for (size_t k = 0; k < LARGE_BYTES; k++)
			bodies[i][k] = (uint8_t)rng_next(&rng);
		buffer_append(&expected, bodies[i], LARGE_BYTES);
		sp_connection_lend(fixture.connection, 7, SLICE_EMPTY,
		    slice_of(bodies[i], LARGE_BYTES));
	}
	memset(bodies[0], 0, LARGE_BYTES);
	for (int i = 0; i < 1000; i++) {
		ssize_t more =
		    recv(fixture.fd, buffer_reserve(&got, 50000), 50000, 0);

		if (more > 0)
			buffer_commit(&got, (size_t)more);
		turn(&fixture);
	}
	CU_ASSERT_EQUAL_FATAL(buffer_size(&got),
	    sizeof(greeting) + 2 * (size_t)(HEADER_BYTES + LARGE_BYTES));
	buffer_consume(&got, sizeof(greeting));
	for (size_t i = 0; i < 2; i++) {
		CU_ASSERT_EQUAL(
		    memcmp(buffer_slice(&got).data + HEADER_BYTES,
			expected.data + i * LARGE_BYTES, LARGE_BYTES),
		    0);
		buffer_consume(&got, HEADER_BYTES + LARGE_BYTES);
	}
	buffer_deinit(&expected);
	buffer_deinit(&got);
	fixture_deinit(&fixture);
}

static void
few_bytes_are_sent_at_once(void)
{
	struct fixture fixture;
	uint8_t got[100];
	ssize_t size;

	fixture_init(&fixture);
	sp_connection_send_at_once(fixture.connection, 7,
	    slice_of_string("head"), slice_of_string("rest"));
	size = recv(fixture.fd, got, sizeof(got), 0);
	CU_ASSERT_EQUAL_FATAL(
	    size, (ssize_t)sizeof(greeting) + HEADER_BYTES + 8);
	CU_ASSERT_EQUAL(memcmp(got + size - 8, "headrest", 8), 0);
	fixture_deinit(&fixture);
}

static void
peer_that_cannot_be_told_at_once_is_lost(void)
{
	static uint8_t body[LARGE_BYTES];

	for (int reads_nothing = 0; reads_nothing < 2; reads_nothing++) {
		struct fixture fixture;

		fixture_init(&fixture);
		put(&fixture, greeting, sizeof(greeting));
		if (reads_nothing)
			sp_connection_send(fixture.connection, 7, SLICE_EMPTY,
			    slice_of(body, sizeof(body)));
		else
			CHECK(shutdown(fixture.fd, SHUT_RDWR) == 0);
		for (int i = 0; i < 3; i++)
			sp_connection_send_at_once(
			    fixture.connection, 8, SLICE_EMPTY, SLICE_EMPTY);
		/* The loop reports the loss, not the call. */
		CU_ASSERT_EQUAL(fixture.lost, 0);
		turn(&fixture);
		CU_ASSERT_EQUAL(fixture.lost, 1);
		fixture_deinit(&fixture);
	}
}

static void
nonsense_ends_the_connection(void)
{
	static const struct {
		const char *bytes;
		size_t size;
	} all[] = {
	    {"GET / HTTP/1.0\r\n\r\n", 18},
	    /* Another requester has nothing to say to a requester's peer. */
	    {"\0SP\0\0\x31\0\0", 8},
	    {"\0SP\0\0\x30\0\0\2\0\0\0\0\0\0\0\4\x80\0\0\1", 21},
	    {"\0SP\0\0\x30\0\0\1\0\0\0\0\0\0\0\3\x80\0\0\1", 21},
	    {"\0SP\0\0\x30\0\0\1\0\0\0\0\0\0\0\4\0\0\0\1", 21},
	    {"\0SP\0\0\x30\0\0\1\x7f\xff\xff\xff\xff\xff\xff\xff\x80\0\0\1",
		21},
	};

	for (size_t i = 0; i < SUITE_COUNT(all); i++) {
		struct fixture fixture;

		fixture_init(&fixture);
		put(&fixture, all[i].bytes, all[i].size);
		turn(&fixture);
		CU_ASSERT_EQUAL(fixture.lost, 1);
		assert_bodies(&fixture, "");
		/* Nor does it matter to send to it. */
		sp_connection_send(
		    fixture.connection, 1, SLICE_EMPTY, SLICE_EMPTY);
		turn(&fixture);
		CU_ASSERT_EQUAL(fixture.lost, 1);
		fixture_deinit(&fixture);
	}
}

static void
connection_may_be_closed_in_each_callback(void)
{
	static const char *const callbacks[] = {"open", "message", "lost"};
	struct buffer bytes = {0};

	buffer_append(&bytes, greeting, sizeof(greeting));
	encode(&bytes, 'a', "one");
	encode(&bytes, 'b', "two");
	for (size_t i = 0; i < SUITE_COUNT(callbacks); i++) {
		struct fixture fixture;

		fixture_init(&fixture);
		fixture.closes = callbacks[i];
		put(&fixture, bytes.data, buffer_size(&bytes));
		shutdown(fixture.fd, SHUT_WR);
		turn(&fixture);
		CU_ASSERT_PTR_NULL(fixture.connection);
		assert_bodies(&fixture,
		    i == 0       ? ""
			: i == 1 ? "aone"
				 : "aonebtwo");
		CU_ASSERT_EQUAL(fixture.lost, i == 2);
		fixture_deinit(&fixture);
	}
	buffer_deinit(&bytes);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(messages_come_whole_wherever_they_are_cut),
	    SUITE_CASE(pause_holds_back_what_was_read),
	    SUITE_CASE(large_message_is_sent_whole_to_a_slow_reader),
	    SUITE_CASE(lent_messages_arrive_whole_and_in_order),
	    SUITE_CASE(few_bytes_are_sent_at_once),
	    SUITE_CASE(peer_that_cannot_be_told_at_once_is_lost),
	    SUITE_CASE(nonsense_ends_the_connection),
	    SUITE_CASE(connection_may_be_closed_in_each_callback),
	};

	return suite_run(
	    "sp_connection", cases, SUITE_COUNT(cases), argc, argv);
}
