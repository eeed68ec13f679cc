#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/rng.h"
#include "common/loop/loop.h"
#include "common/net/stream.h"
#include "tests/support/suite.h"

#define KEY 0x55u
#define LARGE (1u << 20)

/*
 * The test cipher: a connection that begins with 'S' is encrypted. Its next
 * byte is the handshake, and is answered with '!'; from then on every byte is
 * changed. A zero byte is invalid ciphertext, and 1 is the close notification.
 */
struct tls_session {
	unsigned taken;
	bool has_ended;
};

static unsigned open_sessions;

static struct tls_session *
begin(void *context, uint8_t first)
{
	if (first != 'S')
		return NULL;
	open_sessions++;
	return calloc(1, sizeof(struct tls_session));
}

static bool
is_ready(const struct tls_session *session)
{
	return session->taken >= 2;
}

/* Each byte is a record. */
static bool
is_in_record(const struct tls_session *session)
{
	return false;
}

static bool
has_ended(const struct tls_session *session)
{
	return session->has_ended;
}

static bool
decrypt(struct tls_session *session, struct slice bytes, struct buffer *plain,
    struct buffer *out)
{
	for (size_t i = 0; i < bytes.size; i++) {
		if (++session->taken == 2)
			buffer_append_byte(out, '!');
		if (session->taken <= 2)
			continue;
		if (bytes.data[i] == 0) {
			buffer_append_byte(out, '?');
			return false;
		}
		session->has_ended |= bytes.data[i] == 1;
		if (!session->has_ended)
			buffer_append_byte(plain, bytes.data[i] ^ KEY);
	}
	return true;
}

static bool
encrypt(struct tls_session *session, struct slice plain, struct buffer *out)
{
	CU_ASSERT_TRUE(is_ready(session));
	for (size_t i = 0; i < plain.size; i++)
		buffer_append_byte(out, plain.data[i] ^ KEY);
	return true;
}

static void
name(const struct tls_session *session, char *out, size_t size)
{
	snprintf(out, size, "anna");
}

static void
finish(struct tls_session *session, struct buffer *out)
{
	buffer_append_byte(out, '.');
}

static void
end(struct tls_session *session)
{
	open_sessions--;
	free(session);
}

static const struct stream_cipher cipher = {begin, is_ready, is_in_record,
    has_ended, decrypt, encrypt, name, finish, end};

/* Echoes its input; 'q' closes the connection after the preceding bytes. */
static void
on_data(struct stream *stream, void *context)
{
	struct slice input = stream_input(stream);
	const uint8_t *quit = memchr(input.data, 'q', input.size);

	if (quit != NULL)
		input.size = (size_t)(quit - input.data);
	buffer_append_slice(stream_output(stream), input);
	stream_consume(stream, input.size + (quit != NULL));
	if (quit != NULL)
		stream_finish(stream);
}

static void
on_closed(struct stream *stream, void *context, enum stream_end why)
{
	*(enum stream_end *)context = why;
}

static const struct stream_handlers handlers = {
    .on_data = on_data, .on_closed = on_closed};

struct fixture {
	struct loop *loop;
	struct net *net;
	struct loop_timer *timer;
	struct stream *stream;
	int peer;
	enum stream_end why;
};

static void
on_time(void *context)
{
	loop_stop(context);
}

static void
fixture_init(struct fixture *fixture)
{
	struct net_options options = {.cipher = &cipher,
	    .connections_max = 10,
	    .input_bytes_max = 8 * LARGE,
	    .output_bytes_high = 8 * LARGE,
	    .stall_ms = 10000};
	int fds[2];

	CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds) == 0);
	fixture->loop = loop_create();
	fixture->net = net_create(fixture->loop, &options);
	fixture->timer =
	    loop_timer_create(fixture->loop, on_time, fixture->loop);
	fixture->stream =
	    stream_create(fixture->net, fds[0], &handlers, &fixture->why);
	fixture->peer = fds[1];
}

static void
fixture_deinit(struct fixture *fixture)
{
	net_close(fixture->net);
	loop_timer_close(fixture->timer);
	loop_close(fixture->loop);
	close(fixture->peer);
	CU_ASSERT_EQUAL(open_sessions, 0);
}

/* Sends the bytes, and collects the reply until it has `wanted` bytes. */
static void
talk(struct fixture *fixture, struct slice bytes, size_t wanted,
    struct buffer *out)
{
	size_t sent = 0;

	buffer_clear(out, SIZE_MAX);
	for (int i = 0;
	     i < 20000 && (sent < bytes.size || buffer_size(out) < wanted);
	     i++) {
		ssize_t size = sent == bytes.size
		    ? 0
		    : send(fixture->peer, bytes.data + sent, bytes.size - sent,
			  MSG_NOSIGNAL);

		if (size > 0)
			sent += (size_t)size;
		loop_timer_start_ns(fixture->timer, 1000);
		loop_run(fixture->loop);
		size =
		    recv(fixture->peer, buffer_reserve(out, 70000), 70000, 0);
		if (size > 0)
			buffer_commit(out, (size_t)size);
	}
	CU_ASSERT_EQUAL(buffer_size(out), wanted);
}

static void
expect(struct fixture *fixture, const char *said, const char *answered)
{
	struct buffer out = {0};

	talk(fixture, slice_of_string(said), strlen(answered), &out);
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(&out), slice_of_string(answered)));
	buffer_deinit(&out);
}

static void
who_speaks_in_the_clear_is_answered_so(void)
{
	struct fixture fixture;

	fixture_init(&fixture);
	expect(&fixture, "abc", "abc");
	CU_ASSERT_FALSE(stream_is_encrypted(fixture.stream));
	/* Only the first byte decides. */
	expect(&fixture, "Sabc", "Sabc");
	expect(&fixture, "dq", "d");
	fixture_deinit(&fixture);
}

static void
what_is_encrypted_comes_and_goes_so(void)
{
	struct fixture fixture;
	struct rng rng = {suite_seed()};
	struct buffer bytes = {0};
	struct buffer out = {0};

	fixture_init(&fixture);
	expect(&fixture, "S", "");
	CU_ASSERT_TRUE(stream_is_encrypted(fixture.stream));
	expect(&fixture, "x", "!");
	/* 'a' is '4' with the key, and back. */
	expect(&fixture, "4", "4");
	CU_ASSERT_EQUAL(stream_received_bytes(fixture.stream), 1);
	/* More than the kernel takes at once, of any bytes but 'q', 0 and 1. */
	while (buffer_size(&bytes) < LARGE) {
		uint8_t byte = (uint8_t)rng_next(&rng);

		if (byte > 1 && byte != ('q' ^ KEY))
			buffer_append_byte(&bytes, byte);
	}
	talk(&fixture, buffer_slice(&bytes), LARGE, &out);
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&out), buffer_slice(&bytes)));
	/* It ends with the last words of the cipher: 'q' is '$'. */
	expect(&fixture, "4$", "4.");
	fixture_deinit(&fixture);
	buffer_deinit(&bytes);
	buffer_deinit(&out);
}

static void
bytes_that_are_no_such_text_end_it(void)
{
	struct fixture fixture;
	struct buffer out = {0};

	fixture_init(&fixture);
	expect(&fixture, "Sx", "!");
	talk(&fixture, slice_of("\0", 1), 1, &out);
	CU_ASSERT_EQUAL(out.data[out.start], '?');
	CU_ASSERT_EQUAL(recv(fixture.peer, out.data, 1, 0), 0);
	fixture_deinit(&fixture);
	buffer_deinit(&out);
}

/* A peer that sends a close notification may wait for one in return. */
static void
last_words_are_answered_behind_all_others(void)
{
	struct fixture fixture;
	uint8_t byte;

	fixture_init(&fixture);
	expect(&fixture, "Sx", "!");
	expect(&fixture, "4\001", "4.");
	CU_ASSERT_EQUAL(recv(fixture.peer, &byte, 1, 0), 0);
	fixture_deinit(&fixture);
}

static void
who_is_cut_off_hears_the_last_words_unless_output_is_lost(void)
{
	struct fixture fixture;
	uint8_t bytes[2];

	for (int is_lost = 0; is_lost < 2; is_lost++) {
		fixture_init(&fixture);
		expect(&fixture, "Sx", "!");
		if (is_lost)
			buffer_append_byte(stream_output(fixture.stream), 'a');
		stream_close(fixture.stream);
		CU_ASSERT_EQUAL(recv(fixture.peer, bytes, 2, 0), !is_lost);
		CU_ASSERT_TRUE(is_lost || bytes[0] == '.');
		fixture_deinit(&fixture);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(who_speaks_in_the_clear_is_answered_so),
	    SUITE_CASE(what_is_encrypted_comes_and_goes_so),
	    SUITE_CASE(bytes_that_are_no_such_text_end_it),
	    SUITE_CASE(last_words_are_answered_behind_all_others),
	    SUITE_CASE(
		who_is_cut_off_hears_the_last_words_unless_output_is_lost),
	};

	return suite_run("cipher", cases, SUITE_COUNT(cases), argc, argv);
}
