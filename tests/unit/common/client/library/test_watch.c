#include <stdio.h>

#include "common/client/library/kvstore.h"
#include "common/protocols/binary/frame_event.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "tests/support/memory/memory_door.h"
#include "tests/support/memory/memory_server.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

struct fixture {
	struct memory_store *contents;
	struct memory_server *server;
	struct kvstore *store;
};

static struct fixture
fixture_create(struct memory_watch *watch)
{
	struct fixture fixture = {.contents = memory_store_create()};

	fixture.server = memory_server_start(fixture.contents);
	memory_server_set_watch(fixture.server, watch);
	fixture.store = kvstore_open(memory_server_endpoint(fixture.server));
	return fixture;
}

static void
fixture_close(struct fixture *fixture)
{
	kvstore_close(fixture->store);
	memory_server_stop(fixture->server);
	memory_store_close(fixture->contents);
}

#define ASSERT_STATUS(call, status) CU_ASSERT_EQUAL((int)(call), (int)(status))

static bool
is_text(struct kvstore_bytes bytes, const char *text)
{
	return bytes.size == strlen(text) && strcmp(bytes.data, text) == 0;
}

static struct slice
text(const char *string)
{
	return slice_of_string(string);
}

static bool
run_all_kinds(struct memory_watch *watch, const struct frame_request *request,
    struct buffer *out)
{
	const struct frame_event events[] = {
	    {.kind = FRAME_EVENT_PLACE, .place = text("h-1")},
	    {.kind = FRAME_EVENT_GAP, .place = text("h-5")},
	    {.kind = FRAME_EVENT_PUT,
		.has_value = true,
		.sequence = 6,
		.ttl_ms = 9,
		.cause = text("set"),
		.key = text("u:a"),
		.value = text("v")},
	    /* A hash, whose bytes are none for users of the library. */
	    {.kind = FRAME_EVENT_PUT,
		.type = 1,
		.has_value = true,
		.key = text("u:h"),
		.value = text("packed")},
	    {.kind = FRAME_EVENT_DELETE,
		.place = text("h-8"),
		.cause = text("del"),
		.key = text("u:b")},
	    {.kind = FRAME_EVENT_DELETE_RANGE,
		.place = text("h-9"),
		.key = text("u:c"),
		.value = text("u:d")},
	};
	struct frame_reply_list list;

	CU_ASSERT_EQUAL(request->database, 3);
	CU_ASSERT_TRUE(slice_equal(request->start, text("u:")));
	CU_ASSERT_TRUE(slice_equal(request->value, text("h-0")));
	frame_reply_list_begin(&list, out, FRAME_OPCODE_WATCH, request->id);
	for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++)
		frame_reply_list_add_event(&list, &events[i]);
	frame_reply_list_end(&list);
	return true;
}

static void
events_have_what_their_kind_has(void)
{
	struct memory_watch watch = {run_all_kinds};
	struct fixture fixture = fixture_create(&watch);
	struct kvstore *store = fixture.store;
	const struct kvstore_event *event;
	struct kvstore_watcher *watcher;
	struct kvstore_bytes value;

#define NEXT(wanted)                                                      \
	do {                                                              \
		ASSERT_STATUS(                                            \
		    kvstore_watch_next(watcher, &event, 10), KVSTORE_OK); \
		CU_ASSERT_PTR_NOT_NULL_FATAL(event);                      \
		CU_ASSERT_EQUAL((int)event->kind, (int)(wanted));         \
	} while (0)

	kvstore_set_database(store, 3);
	watcher = kvstore_watch(store, kvstore_text("u:"), "h-0");
	kvstore_set_database(store, 0);
	NEXT(KVSTORE_EVENT_PLACE);
	CU_ASSERT_STRING_EQUAL(event->place, "h-1");
	NEXT(KVSTORE_EVENT_GAP);
	NEXT(KVSTORE_EVENT_PUT);
	CU_ASSERT_TRUE(is_text(event->key, "u:a"));
	CU_ASSERT_TRUE(event->has_value && is_text(event->value, "v"));
	CU_ASSERT_EQUAL(event->sequence, 6);
	CU_ASSERT_EQUAL(event->ttl_ms, 9);
	CU_ASSERT_STRING_EQUAL(event->cause, "set");
	CU_ASSERT_STRING_EQUAL(event->place, "");
	/* The store is used meanwhile, and the event stays. */
	ASSERT_STATUS(
	    kvstore_get(store, kvstore_text("k"), &value), KVSTORE_NOT_FOUND);
	CU_ASSERT_TRUE(is_text(event->key, "u:a"));
	NEXT(KVSTORE_EVENT_PUT);
	CU_ASSERT_TRUE(!event->has_value && is_text(event->value, ""));
	NEXT(KVSTORE_EVENT_DELETE);
	CU_ASSERT_TRUE(is_text(event->key, "u:b"));
	CU_ASSERT_STRING_EQUAL(event->place, "h-8");
	NEXT(KVSTORE_EVENT_DELETE_RANGE);
	CU_ASSERT_TRUE(is_text(event->key, "u:c"));
	CU_ASSERT_TRUE(is_text(event->end, "u:d"));
	CU_ASSERT_TRUE(is_text(event->value, ""));
	ASSERT_STATUS(
	    kvstore_watch_next(watcher, &event, 10), KVSTORE_NOT_FOUND);
	CU_ASSERT_PTR_NULL(event);
	kvstore_watch_close(watcher);
	fixture_close(&fixture);
}

static bool
run_initial_key(struct memory_watch *watch, const struct frame_request *request,
    struct buffer *out)
{
	struct frame_reply_list list;

	CU_ASSERT_EQUAL(request->flags, FRAME_ONE_KEY | FRAME_INITIAL_KEYS);
	frame_reply_list_begin(&list, out, FRAME_OPCODE_WATCH, request->id);
	frame_reply_list_add_event(
	    &list, &(struct frame_event){.kind = FRAME_EVENT_RESET});
	frame_reply_list_add_event(
	    &list, &(struct frame_event){.kind = FRAME_EVENT_SYNCED});
	frame_reply_list_end(&list);
	return true;
}

static void
flags_select_one_key_and_the_present_keys(void)
{
	struct memory_watch watch = {run_initial_key};
	struct fixture fixture = fixture_create(&watch);
	struct kvstore_watcher *watcher = kvstore_watch_with(fixture.store,
	    kvstore_text("k"), NULL, KVSTORE_WATCH_KEY | KVSTORE_WATCH_INITIAL);
	const struct kvstore_event *event;

	NEXT(KVSTORE_EVENT_RESET);
	NEXT(KVSTORE_EVENT_SYNCED);
	kvstore_watch_close(watcher);
	fixture_close(&fixture);
}

static void
what_cannot_be_watched_is_said(void)
{
	static char large[65537];
	struct fixture fixture = fixture_create(NULL);
	struct kvstore *store = fixture.store;
	struct kvstore_watcher *watcher =
	    kvstore_watch(store, kvstore_text(""), NULL);
	const struct kvstore_event *event;

	ASSERT_STATUS(kvstore_watch_next(watcher, &event, UINT64_MAX),
	    KVSTORE_UNKNOWN_OPCODE);
	CU_ASSERT_STRING_EQUAL(kvstore_error(store),
	    "watch: the node's release does not support this request; "
	    "upgrade the node");
	kvstore_set_user(store, "ada", NULL);
	ASSERT_STATUS(kvstore_watch_next(watcher, &event, 0), KVSTORE_INVALID);
	kvstore_set_user(store, NULL, NULL);
	kvstore_watch_close(watcher);
	kvstore_set_database(store, 256);
	watcher = kvstore_watch(store, kvstore_text(""), NULL);
	ASSERT_STATUS(kvstore_watch_next(watcher, &event, 0), KVSTORE_INVALID);
	kvstore_watch_close(watcher);
	kvstore_set_database(store, 0);
	watcher = kvstore_watch(store, kvstore_data(large, 65537), NULL);
	ASSERT_STATUS(kvstore_watch_next(watcher, &event, 0), KVSTORE_KEY_SIZE);
	kvstore_watch_close(watcher);
	kvstore_watch_close(NULL);
	fixture_close(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(events_have_what_their_kind_has),
	    SUITE_CASE(flags_select_one_key_and_the_present_keys),
	    SUITE_CASE(what_cannot_be_watched_is_said),
	};

	return suite_run("watch", cases, SUITE_COUNT(cases), argc, argv);
}
