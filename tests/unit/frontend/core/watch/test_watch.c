/* Watchers of the store, with a feed writer on the same loop. */
#include "frontend/core/watch/watch.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/feed/feed_writer.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "common/worker/settings.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/session.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

#define RING_BYTES (1u << 20)
#define TICK_MS 5
#define PATIENCE_MS 20000

struct fixture {
	struct scratch scratch;
	struct mini_store store;
	struct loop *loop;
	struct loop_timer *tick;
	uint64_t ends_ms;
	struct feed_writer *writer;
	uint64_t sequence; /* the last one that was given out */
	struct front front;
	struct session session;
};

/* A watcher, and all the events that it has received. */
struct listener {
	struct fixture *fixture;
	struct watcher *watcher;
	struct watch_cursor place; /* the last one */
	unsigned events;
	unsigned events_max; /* consumed at a time; 0: all */
	struct buffer heard;
};

/* As storaged does every now and then. */
static void
on_tick(void *context)
{
	struct fixture *fixture = context;
	struct error err;

	ASSERT_OK(
	    feed_writer_tick(fixture->writer, loop_now_ms(fixture->loop), &err),
	    &err);
	CU_ASSERT_TRUE_FATAL(loop_now_ms(fixture->loop) < fixture->ends_ms);
	loop_timer_start(fixture->tick, TICK_MS);
	loop_stop(fixture->loop);
}

static void
publish(struct fixture *fixture)
{
	feed_writer_publish(
	    fixture->writer, fixture->sequence, loop_now_ms(fixture->loop));
}

/* As a storaged that has recovered. */
static void
begin_feed(struct fixture *fixture)
{
	struct feed_writer_options options = {
	    .folder = fixture->store.shard_runtime,
	    .store_id = fixture->store.store_id,
	    .bytes = RING_BYTES};
	struct error err;

	feed_writer_close(fixture->writer);
	ASSERT_OK(feed_writer_open(
		      &options, fixture->sequence, &fixture->writer, &err),
	    &err);
	publish(fixture);
}

/* Without the mark, a client's watch would have to write it. */
static void
mark_as_watched(struct mini_store *store)
{
	const struct key_spaces spaces = {.since = 1, .mark_bytes = 1};
	uint8_t value[9] = {0};
	struct arena memory = {0};
	struct slice key;

	CHECK(key_space_place(&spaces, SYSTEM_DATABASE,
	    slice_of_string(WATCHED_KEY), &memory, &key));
	u64_store(value, clock_wall_ms(&clock_system));
	mini_put(store, key, slice_of(value, sizeof(value)), 0);
	control_publish_spaces(view_publisher_control(store->publisher),
	    key_spaces_encode(&spaces));
	mini_publish_sequence(store);
	arena_deinit(&memory);
}

static void
fixture_init(struct fixture *fixture)
{
	struct settings *settings;
	struct buffer text = {0};
	struct front *front = &fixture->front;
	struct error err;

	*fixture = (struct fixture){0};
	scratch_init(&fixture->scratch);
	mini_open(&fixture->store, fixture->scratch.path);
	mini_publish_view(&fixture->store);
	mark_as_watched(&fixture->store);
	fixture->loop = loop_create();
	fixture->ends_ms = loop_now_ms(fixture->loop) + PATIENCE_MS;
	fixture->tick = loop_timer_create(fixture->loop, on_tick, fixture);
	loop_timer_start(fixture->tick, 0);
	settings_add(&text, CONFIG_RUNTIME_DIR, "%s", fixture->store.runtime);
	ASSERT_OK(settings_parse(buffer_slice(&text), &settings, &err), &err);
	buffer_deinit(&text);
	front->loop = fixture->loop;
	front->settings = settings;
	front->reader = mini_reader(&fixture->store, &clock_system);
	front->cold = cold_reads_create(fixture->loop, front->reader);
	fixture->session.front = front;
	fixture->session.identity = (struct identity){
	    .front = front, .session = &fixture->session, .is_operator = true};
	begin_feed(fixture);
}

static void
fixture_deinit(struct fixture *fixture)
{
	struct front *front = &fixture->front;

	watch_close(front->watch);
	cold_reads_close(front->cold);
	view_reader_close(front->reader);
	settings_close((struct settings *)(uintptr_t)front->settings);
	feed_writer_close(fixture->writer);
	loop_timer_close(fixture->tick);
	loop_close(fixture->loop);
	mini_close(&fixture->store);
	scratch_deinit(&fixture->scratch);
}

/* Adds a change of the next sequence. */
static void
change(struct fixture *fixture, struct change made)
{
	made.sequence = ++fixture->sequence;
	feed_writer_add(fixture->writer, &made);
	if (made.is_last)
		feed_writer_end_group(fixture->writer);
}

static void
put(struct fixture *fixture, const char *key, const char *value, bool is_last)
{
	change(fixture,
	    (struct change){.kind = CHANGE_PUT,
		.op = COMMAND_PUT,
		.is_last = is_last,
		.has_value = value != NULL,
		.key = slice_of_string(key),
		.value = value == NULL ? SLICE_EMPTY : slice_of_string(value)});
}

/* " put a=1 set @7" */
static void
note(struct buffer *heard, const struct watch_event *event)
{
	static const char *const kinds[] = {
	    [CHANGE_PUT] = "put",
	    [CHANGE_DELETE] = "delete",
	    [CHANGE_DELETE_RANGE] = "range",
	};
	const struct change *made = &event->change;
	struct slice value =
	    made->has_value || made->kind == CHANGE_DELETE_RANGE ? made->value
								 : SLICE_EMPTY;

	switch (event->kind) {
	case WATCH_CURSOR:
		buffer_printf(heard, " place");
		break;
	case WATCH_GAP:
		buffer_printf(heard, " gap");
		break;
	case WATCH_RESET:
	case WATCH_SYNCED:
	case WATCH_END:
		buffer_printf(heard, " %s", watch_event_name(event));
		break;
	case WATCH_CHANGE:
		buffer_printf(heard, " %s %.*s=%.*s %s", kinds[made->kind],
		    (int)made->key.size, (const char *)made->key.data,
		    value.size > 8 ? 8 : (int)value.size,
		    (const char *)value.data, watch_cause(made));
		break;
	}
	if (event->kind == WATCH_CHANGE && made->database != 0)
		buffer_printf(heard, " db%u", made->database);
	if (event->has_place)
		buffer_printf(heard, " @%" PRIu64, event->place.sequence);
}

static void
on_event(void *context)
{
	struct listener *listener = context;
	struct watch_event event;
	unsigned count = 0;

	while (listener->events_max == 0 || count < listener->events_max) {
		if (!watcher_next(listener->watcher, &event))
			return;
		count++;
		listener->events++;
		if (event.has_place)
			listener->place = event.place;
		note(&listener->heard, &event);
	}
}

static void
listen(struct fixture *fixture, struct listener *listener, const char *prefix,
    const struct watch_cursor *after)
{
	struct watcher_options options = {.prefix = slice_of_string(prefix),
	    .after = after,
	    .on_event = on_event,
	    .context = listener};

	listener->fixture = fixture;
	listener->watcher = watcher_create(&fixture->session, &options);
}

static void
leave(struct listener *listener)
{
	watcher_close(listener->watcher);
	buffer_deinit(&listener->heard);
	*listener = (struct listener){0};
}

static void
await(struct listener *listener, unsigned events)
{
	while (listener->events < events)
		loop_run(listener->fixture->loop);
}

/* Asserts the events received since the last check. */
static void
expect(struct listener *listener, const char *expected)
{
	buffer_append_byte(&listener->heard, '\0');
	if (strcmp((char *)listener->heard.data, expected) != 0)
		fprintf(stderr, "heard%s\nnot  %s\n",
		    (char *)listener->heard.data, expected);
	CU_ASSERT_STRING_EQUAL((char *)listener->heard.data, expected);
	buffer_clear(&listener->heard, SIZE_MAX);
	listener->events = 0;
}

static void
places_are_read_as_they_are_written(void)
{
	static const char *const wrong[] = {"", "0123456789abcdef",
	    "0123456789abcdef-", "0123456789abcdef-x", "0123456789abcde-7",
	    "0123456789abcdeg-7", "0123456789abcdef 7", "0123456789ABCDEF-7",
	    "0123456789abcdef-18446744073709551616", "0123456789abcdef--7",
	    "00", "0123456789abcdef-7-6", "0123456789abcdef-7-6G",
	    "0123456789abcdef-7-61-"};
	static const char *const right[] = {"0000000000000000-0",
	    "ffffffffffffffff-18446744073709551615", "0123456789abcdef-7-",
	    "5f0c9e3b2a77d4c1-18447-6100"};
	struct buffer memory = {0};
	struct buffer text = {0};
	struct watch_cursor place;

	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		CU_ASSERT_FALSE(watch_cursor_parse(
		    slice_of_string(wrong[i]), &place, &memory));
	for (size_t i = 0; i < sizeof(right) / sizeof(right[0]); i++) {
		struct slice wanted = slice_of_string(right[i]);

		CU_ASSERT_TRUE(watch_cursor_parse(wanted, &place, &memory));
		CU_ASSERT_EQUAL(place.is_loading, i >= 2);
		buffer_clear(&text, 0);
		watch_cursor_append(&text, &place);
		CU_ASSERT_TRUE(slice_equal(buffer_slice(&text), wanted));
	}
	CU_ASSERT_EQUAL(place.history, 0x5f0c9e3b2a77d4c1);
	CU_ASSERT_EQUAL(place.sequence, 18447);
	CU_ASSERT_TRUE(slice_equal(place.next_key, slice_of("a", 2)));
	buffer_deinit(&memory);
	buffer_deinit(&text);
}

static void
changes_below_the_prefix_are_told_in_order(void)
{
	struct listener all = {0};
	struct listener some = {0};
	struct fixture fixture;

	fixture_init(&fixture);
	listen(&fixture, &all, "", NULL);
	listen(&fixture, &some, "b", NULL);
	await(&all, 1);
	await(&some, 1);
	expect(&all, " place @0");
	expect(&some, " place @0");
	put(&fixture, "a", "1", true);
	put(&fixture, "ba", "2", true);
	change(&fixture,
	    (struct change){.kind = CHANGE_DELETE,
		.op = COMMAND_ELEMENTS,
		.elements_op = ELEMENTS_POP,
		.type = VALUE_SET,
		.is_last = true,
		.key = slice_of_string("b")});
	put(&fixture, "c", "3", true);
	publish(&fixture);
	await(&all, 4);
	await(&some, 2);
	expect(&all,
	    " put a=1 set @1 put ba=2 set @2 delete b= spop @3"
	    " put c=3 set @4");
	expect(&some, " put ba=2 set @2 delete b= spop @3");
	leave(&all);
	leave(&some);
	fixture_deinit(&fixture);
}

/* The cursor is reported even if the last change is filtered out. */
static void
the_worker_itself_hears_of_all_databases(void)
{
	struct fixture fixture;
	struct listener listener = {.fixture = &fixture};
	const struct watcher_options options = {.front = &fixture.front,
	    .on_event = on_event,
	    .context = &listener};

	fixture_init(&fixture);
	listener.watcher = watcher_create(NULL, &options);
	await(&listener, 1);
	expect(&listener, " place @0");
	put(&fixture, "a", NULL, true);
	change(&fixture,
	    (struct change){.kind = CHANGE_DELETE,
		.op = COMMAND_DELETE,
		.database = 7,
		.is_last = true,
		.key = slice_of_string("b")});
	publish(&fixture);
	await(&listener, 2);
	expect(&listener, " put a= set @1 delete b= del db7 @2");
	leave(&listener);
	fixture_deinit(&fixture);
}

/* A client gets no events from the store's own database. */
static void
a_client_may_follow_the_keys_of_all_databases(void)
{
	struct fixture fixture;
	struct listener listener = {.fixture = &fixture};
	const struct watcher_options options = {.is_everywhere = true,
	    .keys_only = true,
	    .prefix = slice_of_string("b"),
	    .on_event = on_event,
	    .context = &listener};
	struct change deletion = {.kind = CHANGE_DELETE_RANGE,
	    .op = COMMAND_DELETE_RANGE,
	    .is_last = true};
	static const uint8_t databases[] = {0, 7, SYSTEM_DATABASE};

	fixture_init(&fixture);
	listener.watcher = watcher_create(&fixture.session, &options);
	await(&listener, 1);
	expect(&listener, " place @0");
	put(&fixture, "ba", "1", true);
	for (size_t i = 0; i < sizeof(databases); i++)
		change(&fixture,
		    (struct change){.kind = CHANGE_DELETE,
			.op = COMMAND_DELETE,
			.database = databases[i],
			.is_last = true,
			.key = slice_of_string("bb")});
	change(&fixture, deletion);
	deletion.database = 3;
	change(&fixture, deletion);
	publish(&fixture);
	await(&listener, 5);
	expect(&listener,
	    " put ba= set @1 delete bb= del @2 delete bb= del db7 @3"
	    " range b=c delete-range db255 @5 range b=c delete-range db3 @6");
	/* The client soon learns that it is up to date. */
	deletion.database = SYSTEM_DATABASE;
	change(&fixture, deletion);
	publish(&fixture);
	await(&listener, 1);
	expect(&listener, " place @7");
	leave(&listener);
	fixture_deinit(&fixture);
}

static void
a_group_has_its_place_at_the_end(void)
{
	struct listener listener = {0};
	struct watch_cursor place;
	struct fixture fixture;

	fixture_init(&fixture);
	CU_ASSERT_PTR_NULL(fixture.front.watch);
	listen(&fixture, &listener, "b", NULL);
	CU_ASSERT_FALSE(watcher_place(listener.watcher, &place));
	await(&listener, 1);
	expect(&listener, " place @0");
	put(&fixture, "b1", "1", false);
	put(&fixture, "b2", "2", true);
	put(&fixture, "b3", "3", false);
	put(&fixture, "c", "4", true);
	put(&fixture, "c", "5", false);
	put(&fixture, "c", "6", true);
	put(&fixture, "b4", "7", true);
	publish(&fixture);
	await(&listener, 5);
	expect(&listener,
	    " put b1=1 set put b2=2 set @2 put b3=3 set place @4"
	    " put b4=7 set @7");
	CU_ASSERT_TRUE(watcher_place(listener.watcher, &place));
	CU_ASSERT_EQUAL(place.sequence, 7);
	leave(&listener);
	fixture_deinit(&fixture);
}

static void
drop(struct fixture *fixture, const char *start, const char *end)
{
	change(fixture,
	    (struct change){.kind = CHANGE_DELETE_RANGE,
		.op = COMMAND_DELETE_RANGE,
		.is_last = true,
		.key = slice_of_string(start),
		.value = slice_of_string(end)});
}

static void
of_a_range_the_part_below_the_prefix_is_told(void)
{
	struct listener all = {0};
	struct listener some = {0};
	struct fixture fixture;

	fixture_init(&fixture);
	listen(&fixture, &all, "", NULL);
	listen(&fixture, &some, "b", NULL);
	await(&all, 1);
	await(&some, 1);
	expect(&all, " place @0");
	expect(&some, " place @0");
	drop(&fixture, "a", "b");
	drop(&fixture, "a", "b5");
	drop(&fixture, "b5", "d");
	drop(&fixture, "c", "");
	drop(&fixture, "", "");
	publish(&fixture);
	await(&all, 5);
	await(&some, 3);
	expect(&all,
	    " range a=b delete-range @1 range a=b5 delete-range @2"
	    " range b5=d delete-range @3 range c= delete-range @4"
	    " range = delete-range @5");
	expect(&some,
	    " range b=b5 delete-range @2 range b5=c delete-range @3"
	    " range b=c delete-range @5");
	leave(&all);
	leave(&some);
	fixture_deinit(&fixture);
}

static void
who_comes_again_goes_on_at_his_place(void)
{
	struct listener listener = {0};
	struct watch_cursor place;
	struct fixture fixture;

	fixture_init(&fixture);
	listen(&fixture, &listener, "", NULL);
	await(&listener, 1);
	put(&fixture, "a", "1", true);
	publish(&fixture);
	await(&listener, 2);
	place = listener.place;
	CU_ASSERT_EQUAL(place.sequence, 1);
	leave(&listener);
	put(&fixture, "a", "2", true);
	publish(&fixture);
	/* Another storaged takes over the ring. */
	begin_feed(&fixture);
	put(&fixture, "a", "3", true);
	publish(&fixture);
	listen(&fixture, &listener, "", &place);
	await(&listener, 3);
	expect(&listener, " place @1 put a=2 set @2 put a=3 set @3");
	leave(&listener);
	/* A cursor from the future, or from another store, gives a gap. */
	place.sequence = 4;
	listen(&fixture, &listener, "", &place);
	await(&listener, 1);
	expect(&listener, " gap @3");
	leave(&listener);
	place =
	    (struct watch_cursor){.history = place.history + 1, .sequence = 1};
	listen(&fixture, &listener, "", &place);
	await(&listener, 1);
	expect(&listener, " gap @3");
	leave(&listener);
	fixture_deinit(&fixture);
}

static void
who_is_too_slow_is_told_of_the_gap(void)
{
	struct listener slow = {.events_max = 1};
	char value[1024] = "";
	struct fixture fixture;

	fixture_init(&fixture);
	memset(value, 'x', sizeof(value) - 1);
	listen(&fixture, &slow, "", NULL);
	await(&slow, 1);
	expect(&slow, " place @0");
	for (unsigned i = 0; i < 2 * RING_BYTES / sizeof(value); i++)
		put(&fixture, "a", value, true);
	publish(&fixture);
	on_event(&slow);
	await(&slow, 1);
	expect(&slow, " gap @2048");
	slow.events_max = 0;
	on_event(&slow);
	put(&fixture, "b", "1", true);
	publish(&fixture);
	await(&slow, 1);
	expect(&slow, " put b=1 set @2049");
	leave(&slow);
	fixture_deinit(&fixture);
}

static void
another_ring_is_found_and_is_a_gap(void)
{
	struct listener listener = {0};
	struct fixture fixture;
	char path[PATH_BYTES_MAX];
	struct error err;

	fixture_init(&fixture);
	listen(&fixture, &listener, "", NULL);
	await(&listener, 1);
	put(&fixture, "a", "1", true);
	publish(&fixture);
	await(&listener, 2);
	expect(&listener, " place @0 put a=1 set @1");
	path_join(path, fixture.store.shard_runtime, "feed");
	ASSERT_OK(path_remove(file_system_real(), path, &err), &err);
	fixture.store.store_id[0]++;
	fixture.sequence = 7;
	begin_feed(&fixture);
	await(&listener, 1);
	expect(&listener, " gap @7");
	put(&fixture, "a", "2", true);
	publish(&fixture);
	await(&listener, 1);
	expect(&listener, " put a=2 set @8");
	leave(&listener);
	fixture_deinit(&fixture);
}

/* As it is now, whatever it was then; what is gone by now has none. */
static void
long_values_are_read_from_the_store(void)
{
	struct listener listener = {0};
	struct fixture fixture;
	char value[2 * CHANGE_VALUE_BYTES_MAX] = "";

	fixture_init(&fixture);
	memset(value, 'v', sizeof(value) - 1);
	listen(&fixture, &listener, "", NULL);
	await(&listener, 1);
	expect(&listener, " place @0");
	mini_put(
	    &fixture.store, slice_of_string("a"), slice_of_string(value), 0);
	mini_publish_sequence(&fixture.store);
	fixture.sequence = fixture.store.sequence - 1;
	put(&fixture, "a", NULL, true);
	put(&fixture, "b", NULL, true);
	publish(&fixture);
	await(&listener, 2);
	expect(&listener, " put a=vvvvvvvv set @2 put b= set @3");
	leave(&listener);
	fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(places_are_read_as_they_are_written),
	    SUITE_CASE(changes_below_the_prefix_are_told_in_order),
	    SUITE_CASE(the_worker_itself_hears_of_all_databases),
	    SUITE_CASE(a_client_may_follow_the_keys_of_all_databases),
	    SUITE_CASE(a_group_has_its_place_at_the_end),
	    SUITE_CASE(of_a_range_the_part_below_the_prefix_is_told),
	    SUITE_CASE(who_comes_again_goes_on_at_his_place),
	    SUITE_CASE(who_is_too_slow_is_told_of_the_gap),
	    SUITE_CASE(another_ring_is_found_and_is_a_gap),
	    SUITE_CASE(long_values_are_read_from_the_store),
	};

	return suite_run("watch", cases, SUITE_COUNT(cases), argc, argv);
}
