#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/ipc/ipc_socket.h"
#include "common/loop/loop.h"
#include "common/pubsub/pubsub_event.h"
#include "common/worker/settings.h"
#include "frontend/core/bus.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/messaging/messages.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define WORKERS 3u

/* The workers of a node, all on one loop. */
struct fixture {
	struct scratch scratch;
	struct loop *loop;
	struct loop_timer *timer;
	struct front fronts[WORKERS];
	struct buffer heard[WORKERS];
};

static void
on_message(void *context, const struct message *message)
{
	struct buffer *heard = context;

	buffer_append_slice(heard, message->channel);
	buffer_append_byte(heard, message->is_sharded ? '!' : '=');
	buffer_append_slice(heard, message->text);
	if (message->client != 0)
		buffer_printf(heard, " for %u", (unsigned)message->client);
	buffer_append_byte(heard, ' ');
}

static void
on_time(void *context)
{
	loop_stop(context);
}

static void
worker_start(struct fixture *fixture, unsigned number)
{
	static const struct front_role role = {.name = "tcp"};
	struct front *front = &fixture->fronts[number];
	struct settings *settings;
	struct buffer text = {0};
	struct error err;

	settings_add(&text, DERIVED_NAME, "tcp-%u", number);
	settings_add(&text, CONFIG_RUNTIME_DIR, "%s", fixture->scratch.path);
	CHECK(
	    settings_parse(buffer_slice(&text), &settings, &err) == STATUS_OK);
	buffer_deinit(&text);
	*front = (struct front){
	    .loop = fixture->loop, .settings = settings, .role = &role};
	buffer_clear(&fixture->heard[number], 0);
	front->messages =
	    messages_create(front, on_message, &fixture->heard[number]);
	front->bus = bus_create(front);
	bus_start(front->bus);
	messages_start(front->messages);
}

static void
worker_end(struct fixture *fixture, unsigned number)
{
	struct front *front = &fixture->fronts[number];

	bus_close(front->bus);
	messages_close(front->messages);
	settings_close((struct settings *)(uintptr_t)front->settings);
	*front = (struct front){0};
}

static void
turn(struct fixture *fixture)
{
	loop_timer_start(fixture->timer, 1);
	loop_run(fixture->loop);
}

static uint64_t
count(struct fixture *fixture, unsigned worker, const char *name)
{
	return messages_count(fixture->fronts[worker].messages,
	    SUBSCRIPTION_CHANNEL, slice_of_string(name), false);
}

static void
subscribe(
    struct fixture *fixture, unsigned worker, const char *name, bool begins)
{
	messages_subscribed(fixture->fronts[worker].messages,
	    SUBSCRIPTION_CHANNEL, slice_of_string(name), begins);
}

static void
publish(struct fixture *fixture, unsigned worker, const char *text)
{
	const struct message message = {
	    .channel = slice_of_string("c"), .text = slice_of_string(text)};

	messages_publish(fixture->fronts[worker].messages, &message);
}

/* Each has subscribed to its own name, by which the others know it. */
static void
await_all(struct fixture *fixture, uint64_t expected)
{
	static const char *const names[WORKERS] = {"0", "1", "2"};

	for (unsigned i = 0; i < WORKERS; i++)
		for (unsigned j = 0; j < WORKERS; j++)
			while (fixture->fronts[i].bus != NULL &&
			    count(fixture, i, names[j]) !=
				(fixture->fronts[j].bus != NULL ? expected : 0))
				turn(fixture);
}

static void
fixture_init(struct fixture *fixture)
{
	*fixture = (struct fixture){0};
	scratch_init(&fixture->scratch);
	fixture->loop = loop_create();
	fixture->timer =
	    loop_timer_create(fixture->loop, on_time, fixture->loop);
	for (unsigned i = 0; i < WORKERS; i++) {
		worker_start(fixture, i);
		subscribe(fixture, i, i == 0 ? "0" : i == 1 ? "1" : "2", true);
	}
	await_all(fixture, 1);
}

static void
fixture_deinit(struct fixture *fixture)
{
	for (unsigned i = 0; i < WORKERS; i++) {
		if (fixture->fronts[i].bus != NULL)
			worker_end(fixture, i);
		buffer_deinit(&fixture->heard[i]);
	}
	loop_timer_close(fixture->timer);
	loop_close(fixture->loop);
	scratch_deinit(&fixture->scratch);
}

static void
expect(struct fixture *fixture, unsigned worker, const char *text)
{
	struct buffer *heard = &fixture->heard[worker];

	while (buffer_size(heard) < strlen(text))
		turn(fixture);
	CU_ASSERT_TRUE(slice_equal(buffer_slice(heard), slice_of_string(text)));
	buffer_clear(heard, 0);
}

static void
own_messages_come_at_once_and_names_are_counted(void)
{
	struct fixture fixture;
	struct messages *messages;
	struct message message = {
	    .channel = slice_of_string("c"), .text = slice_of_string("1")};
	uint64_t here, all;
	size_t place = 0;
	struct slice name;
	unsigned names = 0;

	fixture_init(&fixture);
	messages = fixture.fronts[0].messages;
	messages_publish(messages, &message);
	message.is_sharded = true;
	messages_publish(messages, &message);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&fixture.heard[0]), slice_of_string("c=1 c!1 ")));
	while (messages_next(
	    messages, SUBSCRIPTION_CHANNEL, &place, &name, &here, &all)) {
		CU_ASSERT_EQUAL(here, 1);
		CU_ASSERT_EQUAL(all, 1);
		names++;
	}
	CU_ASSERT_EQUAL(names, WORKERS);
	subscribe(&fixture, 0, "1", true);
	CU_ASSERT_EQUAL(count(&fixture, 0, "1"), 2);
	subscribe(&fixture, 0, "1", false);
	CU_ASSERT_EQUAL(messages_count(messages, SUBSCRIPTION_SHARDED,
			    slice_of_string("1"), true),
	    0);
	fixture_deinit(&fixture);
}

static void
all_hear_each_publisher_in_order(void)
{
	struct fixture fixture;
	char text[16];

	fixture_init(&fixture);
	for (unsigned i = 0; i < 1000; i++) {
		snprintf(text, sizeof(text), "%u", i);
		publish(&fixture, i % WORKERS, text);
		if (i % 100 == 0)
			turn(&fixture);
	}
	for (unsigned worker = 0; worker < WORKERS; worker++) {
		struct buffer *heard = &fixture.heard[worker];
		unsigned next[WORKERS] = {0, 1, 2};
		const char *at;

		/* 1000 times "c=", a number and a space. */
		while (buffer_size(heard) < 5890)
			turn(&fixture);
		buffer_append_byte(heard, '\0');
		for (at = (const char *)heard->data; *at != '\0';
		     at = strchr(at, ' ') + 1) {
			unsigned number = 0;

			CHECK(sscanf(at, "c=%u", &number) == 1);
			CU_ASSERT_EQUAL(number, next[number % WORKERS]);
			next[number % WORKERS] += WORKERS;
		}
		CU_ASSERT_TRUE(
		    next[0] >= 1000 && next[1] >= 1000 && next[2] >= 1000);
	}
	fixture_deinit(&fixture);
}

static void
what_is_for_one_client_goes_to_his_worker_alone(void)
{
	const struct slice text = slice_of_string("x");
	struct fixture fixture;
	struct messages *messages;

	fixture_init(&fixture);
	messages = fixture.fronts[0].messages;
	CU_ASSERT_TRUE(messages_notify(messages, "tcp-2", 7, text));
	CU_ASSERT_FALSE(messages_notify(messages, "tcp-3", 7, text));
	publish(&fixture, 0, "1");
	expect(&fixture, 2, "=x for 7 c=1 ");
	expect(&fixture, 1, "c=1 ");
	worker_end(&fixture, 2);
	while (messages_notify(messages, "tcp-2", 7, text))
		turn(&fixture);
	fixture_deinit(&fixture);
}

static void
who_dies_takes_its_subscriptions_along_and_is_heard_again(void)
{
	struct fixture fixture;

	fixture_init(&fixture);
	for (unsigned round = 0; round < 3; round++) {
		worker_end(&fixture, 1);
		await_all(&fixture, 1);
		publish(&fixture, 0, "x");
		expect(&fixture, 0, "c=x ");
		expect(&fixture, 2, "c=x ");
		worker_start(&fixture, 1);
		subscribe(&fixture, 1, "1", true);
		await_all(&fixture, 1);
		publish(&fixture, 1, "y");
		publish(&fixture, 2, "z");
		expect(&fixture, 0, "c=y c=z ");
		expect(&fixture, 1, "c=y c=z ");
		expect(&fixture, 2, "c=z c=y ");
	}
	fixture_deinit(&fixture);
}

/* Asks as a worker does, and never reads. */
static int
hang(struct fixture *fixture)
{
	struct sockaddr_un address;
	struct buffer words = {0};
	struct buffer question = {0};
	struct error err;
	int fd;

	CHECK(ipc_socket_address(scratch_path(&fixture->scratch, "tcp-0.bus"),
		  &address, &err) == STATUS_OK);
	fd = ipc_socket_connect(&address);
	sized_append(&words, slice_of_string("messages"));
	sized_append(&words, slice_of_string("tcp-9"));
	sized_append(&words, slice_of_string("12345678"));
	sized_append(&question, buffer_slice(&words));
	CHECK(
	    send(fd, question.data, question.end, 0) == (ssize_t)question.end);
	buffer_deinit(&words);
	buffer_deinit(&question);
	turn(fixture);
	return fd;
}

static void
who_hangs_loses_messages_and_holds_up_nobody(void)
{
	const size_t size = (size_t)1 << 20;
	struct fixture fixture;
	struct buffer text = {0};
	char *bytes;
	int fd;

	fixture_init(&fixture);
	fd = hang(&fixture);
	bytes = (char *)buffer_reserve(&text, size);
	memset(bytes, 'x', size);
	bytes[size - 1] = '\0';
	for (unsigned i = 0; i < 64; i++) {
		publish(&fixture, 0, bytes);
		buffer_clear(&fixture.heard[0], 0);
		while (buffer_size(&fixture.heard[1]) < size ||
		    buffer_size(&fixture.heard[2]) < size)
			turn(&fixture);
		buffer_clear(&fixture.heard[1], 0);
		buffer_clear(&fixture.heard[2], 0);
	}
	/* The output buffered for the slow reader is bounded. */
	for (size_t got = 0;;) {
		ssize_t part = recv(fd, bytes, size, MSG_DONTWAIT);

		if (part > 0) {
			got += (size_t)part;
			turn(&fixture);
			continue;
		}
		CU_ASSERT_TRUE(got > PUBSUB_WAITING_BYTES_MAX / 2);
		CU_ASSERT_TRUE(got < 2 * PUBSUB_WAITING_BYTES_MAX);
		break;
	}
	close(fd);
	buffer_deinit(&text);
	fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(own_messages_come_at_once_and_names_are_counted),
	    SUITE_CASE(all_hear_each_publisher_in_order),
	    SUITE_CASE(what_is_for_one_client_goes_to_his_worker_alone),
	    SUITE_CASE(
		who_dies_takes_its_subscriptions_along_and_is_heard_again),
	    SUITE_CASE(who_hangs_loses_messages_and_holds_up_nobody),
	};

	return suite_run("messages", cases, SUITE_COUNT(cases), argc, argv);
}
