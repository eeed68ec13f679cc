#include <stdio.h>

#include "common/os/clock.h"
#include "common/client/event_reader.h"
#include "common/client/failover.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"
#include "tests/support/memory/memory_door.h"
#include "tests/support/memory/memory_server.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

/* Only a wait that is meant to time out may be short. */
#define PATIENCE_MS 20000u
#define SHORT_WAIT_MS 50u

struct fixture {
	struct memory_store *store;
	struct memory_server *server;
	struct failover nodes;
	struct event_reader reader;
};

static void
fixture_init(struct fixture *fixture, struct memory_watch *watch)
{
	fixture->store = memory_store_create();
	fixture->server = memory_server_start(fixture->store);
	memory_server_set_watch(fixture->server, watch);
	failover_init(&fixture->nodes, memory_server_endpoint(fixture->server));
	fixture->nodes.options.timeout_ms = PATIENCE_MS;
	event_reader_init(&fixture->reader, &fixture->nodes,
	    slice_of_string("u:"), SLICE_EMPTY);
}

static void
fixture_deinit(struct fixture *fixture)
{
	event_reader_deinit(&fixture->reader);
	failover_deinit(&fixture->nodes);
	memory_server_stop(fixture->server);
	memory_store_close(fixture->store);
}

static enum status
next(struct fixture *fixture, struct frame_event *event, struct error *err)
{
	uint64_t wait_ns =
	    fixture->nodes.options.timeout_ms * UINT64_C(1000000);
	struct frame_failure failure;

	return event_reader_next(&fixture->reader,
	    clock_monotonic_ns(&clock_system) + wait_ns, event, &failure, err);
}

#define EXPECT(wanted_kind, wanted_key)                                   \
	do {                                                              \
		ASSERT_OK(next(&fixture, &event, &err), &err);            \
		CU_ASSERT_EQUAL(event.kind, wanted_kind);                 \
		CU_ASSERT_TRUE(                                           \
		    slice_equal(event.key, slice_of_string(wanted_key))); \
	} while (0)

/* Writes a frame with one event. */
static void
tell(struct buffer *out, const struct frame_request *request, uint8_t kind,
    const char *key, const char *place)
{
	struct frame_event event = {.kind = kind,
	    .key = slice_of_string(key),
	    .place = slice_of_string(place)};
	struct frame_reply_list list;

	frame_reply_list_begin(&list, out, FRAME_OPCODE_WATCH, request->id);
	frame_reply_list_add_event(&list, &event);
	frame_reply_list_end(&list);
}

/* Ends the connection in the middle of a group. */
static bool
run_interrupted(struct memory_watch *watch, const struct frame_request *request,
    struct buffer *out)
{
	CU_ASSERT_TRUE(slice_equal(request->start, slice_of_string("u:")));
	if (request->value.size == 0) {
		tell(out, request, FRAME_EVENT_PLACE, "", "h-1");
		tell(out, request, FRAME_EVENT_PUT, "u:a", "h-2");
		tell(out, request, FRAME_EVENT_DELETE, "u:b", "");
		return false;
	}
	CU_ASSERT_TRUE(slice_equal(request->value, slice_of_string("h-2")));
	tell(out, request, FRAME_EVENT_PLACE, "", "h-2");
	tell(out, request, FRAME_EVENT_DELETE, "u:b", "");
	/* Of a later release: that place counts, too. */
	tell(out, request, 99, "u:new", "h-3");
	tell(out, request, FRAME_EVENT_PUT, "u:c", "h-4");
	return true;
}

static void
another_connection_goes_on_behind_the_last_place(void)
{
	struct memory_watch watch = {run_interrupted};
	struct frame_event event;
	struct fixture fixture;
	struct error err;

	fixture_init(&fixture, &watch);
	EXPECT(FRAME_EVENT_PLACE, "");
	EXPECT(FRAME_EVENT_PUT, "u:a");
	EXPECT(FRAME_EVENT_DELETE, "u:b");
	EXPECT(FRAME_EVENT_PLACE, "");
	EXPECT(FRAME_EVENT_DELETE, "u:b");
	EXPECT(FRAME_EVENT_PUT, "u:c");
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&fixture.reader.place), slice_of_string("h-4")));
	/* Nothing comes, and the connection is as good as before. */
	fixture.nodes.options.timeout_ms = SHORT_WAIT_MS;
	CU_ASSERT_EQUAL(next(&fixture, &event, &err), STATUS_TIMEOUT);
	CU_ASSERT_EQUAL(next(&fixture, &event, &err), STATUS_TIMEOUT);
	CU_ASSERT_TRUE(fixture.reader.is_begun);
	fixture_deinit(&fixture);
}

static bool
run_stuttering(struct memory_watch *watch, const struct frame_request *request,
    struct buffer *out)
{
	for (int i = 0; i < 100; i++)
		tell(out, request, FRAME_EVENT_PUT, "u:k", "h-2");
	return true;
}

static void
events_come_in_whatever_pieces(void)
{
	struct memory_watch watch = {run_stuttering};
	struct frame_event event;
	struct fixture fixture;
	struct error err;

	fixture_init(&fixture, &watch);
	memory_server_set_mode(fixture.server, MEMORY_SERVER_STUTTERS);
	for (int i = 0; i < 100; i++)
		EXPECT(FRAME_EVENT_PUT, "u:k");
	fixture_deinit(&fixture);
}

static bool
run_forbidden(struct memory_watch *watch, const struct frame_request *request,
    struct buffer *out)
{
	struct frame_failure failure = {.status = FRAME_STATUS_FORBIDDEN,
	    .text = slice_of_string("no more")};

	if (request->value.size == 0)
		tell(out, request, FRAME_EVENT_PUT, "u:k", "h-2");
	frame_reply_failure(out, FRAME_OPCODE_WATCH, request->id, &failure);
	return true;
}

static void
a_refusal_is_told_whenever_it_comes(void)
{
	struct memory_watch watch = {run_forbidden};
	struct frame_event event;
	struct fixture fixture;
	struct error err;

	fixture_init(&fixture, &watch);
	EXPECT(FRAME_EVENT_PUT, "u:k");
	for (int i = 0; i < 2; i++) {
		CU_ASSERT_EQUAL(next(&fixture, &event, &err), STATUS_INVALID);
		CU_ASSERT_STRING_EQUAL(err.text, "watch: forbidden: no more");
	}
	fixture_deinit(&fixture);
}

static bool
run_stale(struct memory_watch *watch, const struct frame_request *request,
    struct buffer *out)
{
	struct frame_failure failure = {.status = FRAME_STATUS_UNAVAILABLE,
	    .text = slice_of_string("cut off")};

	tell(out, request, FRAME_EVENT_PLACE, "", "h-2");
	frame_reply_failure(out, FRAME_OPCODE_WATCH, request->id, &failure);
	return true;
}

static void
a_stale_node_is_left_for_the_next_endpoint(void)
{
	struct memory_watch current = {run_interrupted};
	struct memory_watch stale = {run_stale};
	struct fixture fixture;
	struct fixture other;
	struct frame_event event;
	char endpoints[256];
	struct error err;

	fixture_init(&fixture, &stale);
	fixture_init(&other, &current);
	snprintf(endpoints, sizeof(endpoints), "%s,%s",
	    memory_server_endpoint(fixture.server),
	    memory_server_endpoint(other.server));
	failover_deinit(&fixture.nodes);
	failover_init(&fixture.nodes, endpoints);
	fixture.nodes.options.timeout_ms = PATIENCE_MS;
	EXPECT(FRAME_EVENT_PLACE, "");
	EXPECT(FRAME_EVENT_PLACE, "");
	EXPECT(FRAME_EVENT_DELETE, "u:b");
	fixture_deinit(&fixture);
	fixture_deinit(&other);
}

static void
a_node_that_cannot_tell_is_named_so(void)
{
	struct frame_event event;
	struct fixture fixture;
	struct error err;

	fixture_init(&fixture, NULL);
	CU_ASSERT_EQUAL(next(&fixture, &event, &err), STATUS_VERSION);
	CU_ASSERT_STRING_EQUAL(err.text,
	    "watch: the node's release does not support this request; "
	    "upgrade the node");
	fixture_deinit(&fixture);
}

static void
nobody_there_is_not_nothing_new(void)
{
	struct memory_watch watch = {run_interrupted};
	struct frame_event event;
	struct fixture fixture;
	struct error err;

	fixture_init(&fixture, &watch);
	fixture.nodes.options.timeout_ms = SHORT_WAIT_MS;
	memory_server_set_mode(fixture.server, MEMORY_SERVER_HANGS_UP);
	CU_ASSERT_EQUAL(next(&fixture, &event, &err), STATUS_UNAVAILABLE);
	memory_server_set_mode(fixture.server, MEMORY_SERVER_SILENT);
	CU_ASSERT_EQUAL(next(&fixture, &event, &err), STATUS_UNAVAILABLE);
	fixture.nodes.options.timeout_ms = PATIENCE_MS;
	memory_server_set_mode(fixture.server, MEMORY_SERVER_BABBLES);
	CU_ASSERT_EQUAL(next(&fixture, &event, &err), STATUS_CORRUPT);
	memory_server_set_mode(fixture.server, MEMORY_SERVER_SERVES);
	EXPECT(FRAME_EVENT_PLACE, "");
	fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(another_connection_goes_on_behind_the_last_place),
	    SUITE_CASE(events_come_in_whatever_pieces),
	    SUITE_CASE(a_refusal_is_told_whenever_it_comes),
	    SUITE_CASE(a_stale_node_is_left_for_the_next_endpoint),
	    SUITE_CASE(a_node_that_cannot_tell_is_named_so),
	    SUITE_CASE(nobody_there_is_not_nothing_new),
	};

	return suite_run("event_reader", cases, SUITE_COUNT(cases), argc, argv);
}
