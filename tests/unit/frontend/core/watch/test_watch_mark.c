/* The stored form of the entry `watched`. */
#include "frontend/core/watch/watch_mark.h"

#include "common/base/check.h"
#include "common/engine/feed/change.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "tests/support/golden.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

#define TIME_MS UINT64_C(1800000000123)

/* The golden file has the database, the key and the value. */
static void
a_written_mark_equals_the_golden_file(void)
{
	uint8_t value[WATCH_MARK_BYTES];
	struct command put =
	    watch_mark_touch(&(struct watch_mark){.time_ms = TIME_MS}, value);
	struct buffer bytes = {0};

	buffer_append_byte(&bytes, put.database);
	buffer_append_slice(&bytes, put.key);
	buffer_append_slice(&bytes, put.value);
	golden_compare("watched", buffer_slice(&bytes));
	buffer_deinit(&bytes);
}

static struct watch_mark
store_and_read(struct slice value)
{
	const struct key_spaces spaces = {.since = 1, .mark_bytes = 1};
	struct key_reader keys = {0};
	struct arena memory = {0};
	struct mini_store store;
	struct scratch scratch;
	struct watch_mark mark;
	struct error err;
	struct slice key;

	scratch_init(&scratch);
	mini_open(&store, scratch.path);
	mini_publish_view(&store);
	CHECK(key_space_place(
	    &spaces, 255, slice_of_string("watched"), &memory, &key));
	mini_put(&store, key, value, 0);
	control_publish_spaces(view_publisher_control(store.publisher),
	    key_spaces_encode(&spaces));
	mini_publish_sequence(&store);
	keys.view = mini_reader(&store, &clock_system);
	ASSERT_OK(view_reader_refresh(keys.view, &err), &err);
	ASSERT_OK(watch_mark_read(&keys, &mark, &err), &err);
	view_reader_close(keys.view);
	key_reader_deinit(&keys);
	arena_deinit(&memory);
	mini_close(&store);
	scratch_deinit(&scratch);
	return mark;
}

static void
each_stored_kind_is_read_also_with_further_bytes(void)
{
	static const enum watch_mark_kind kinds[] = {WATCH_MARK_FIRST,
	    WATCH_MARK_RENEWED, WATCH_MARK_LATE, WATCH_MARK_RENEWED};
	uint8_t value[] = {0x7b, 0x50, 0x5c, 0x18, 0xa3, 0x01, 0, 0, 0, 0xff};

	for (uint8_t number = 0; number < 4; number++) {
		struct watch_mark mark;

		value[8] = number;
		mark = store_and_read(slice_of(value, 9u + number % 2u));
		CU_ASSERT_EQUAL(mark.time_ms, TIME_MS);
		CU_ASSERT_EQUAL(mark.kind, kinds[number]);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_written_mark_equals_the_golden_file),
	    SUITE_CASE(each_stored_kind_is_read_also_with_further_bytes),
	};

	return suite_run("watch_mark", cases, SUITE_COUNT(cases), argc, argv);
}
