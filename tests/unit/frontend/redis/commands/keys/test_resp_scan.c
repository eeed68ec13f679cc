/* SCAN on a store in memory, with cursor writes that wait or fail on demand. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/mem.h"
#include "common/engine/command/batch.h"
#include "frontend/core/session/identity.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/keys/scan_cursor.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

#define KEYS 9000u
#define PAGE_KEYS 2000u
#define STORED_MIN (UINT64_C(1) << 53)
#define NOW_MS 1000000u

struct fixture {
	struct memory_store *memory;
	struct tcp_store store;
	struct scan_cursor_store cursors;
	bool is_writable;
	bool fails_saves;
	bool loses_saves;
	bool is_pending;
	unsigned saves;
	/* Of the current iteration. */
	const char *pattern;
	const char *count;
	uint64_t cursor;
	unsigned calls;
	unsigned page_max;
	unsigned returned[KEYS]; /* how often each key was */
};

static bool
can_save(void *context, const struct resp_call *call)
{
	return ((struct fixture *)context)->is_writable;
}

static enum status
find_cursor(
    void *context, struct scan_cursor *out, bool *found, struct error *err)
{
	return scan_cursor_find(
	    &((struct fixture *)context)->store, NULL, out, found, err);
}

/* Makes each call wait once. */
static enum scan_cursor_progress
save_cursor(void *context, const struct resp_call *call,
    const struct scan_cursor *cursor)
{
	struct fixture *fixture = context;
	struct batch_builder batch = {0};

	fixture->is_pending = !fixture->is_pending;
	if (fixture->is_pending)
		return SCAN_CURSOR_PENDING;
	if (fixture->fails_saves)
		return SCAN_CURSOR_FAILED;
	if (cursor == NULL || fixture->loses_saves)
		return SCAN_CURSOR_DONE;
	CU_ASSERT_FATAL(scan_cursor_add(&batch, cursor));
	batch_builder_end_group(&batch);
	(void)memory_store_write(fixture->memory, &batch);
	batch_builder_deinit(&batch);
	fixture->saves++;
	return SCAN_CURSOR_DONE;
}

static void
put_keys(struct fixture *fixture, char prefix, unsigned first, unsigned end)
{
	for (unsigned i = first; i < end; i++) {
		char key[16];

		snprintf(key, sizeof(key), "%c%07u", prefix, i);
		memory_store_put(
		    fixture->memory, slice_of_string(key), SLICE_EMPTY);
	}
}

static void
begin_iteration(struct fixture *fixture, const char *pattern, const char *count)
{
	fixture->pattern = pattern;
	fixture->count = count;
	fixture->cursor = 0;
	fixture->calls = fixture->page_max = fixture->saves = 0;
	memset(fixture->returned, 0, sizeof(fixture->returned));
}

static struct fixture *
fixture_create(void)
{
	struct fixture *fixture = mem_new(sizeof(*fixture));

	fixture->memory = memory_store_create();
	memory_store_set_now(fixture->memory, NOW_MS);
	fixture->store = memory_store_reads(fixture->memory);
	fixture->cursors = (struct scan_cursor_store){.context = fixture,
	    .is_writable = can_save,
	    .find = find_cursor,
	    .save = save_cursor};
	fixture->is_writable = true;
	put_keys(fixture, 'k', 0, KEYS);
	begin_iteration(fixture, "*", "10");
	return fixture;
}

static void
fixture_close(struct fixture *fixture)
{
	memory_store_close(fixture->memory);
	mem_free(fixture);
}

/* Notes the cursor, and the keys that begin with k. */
static void
note_reply(struct fixture *fixture, const char *reply)
{
	unsigned count;
	char *rest;

	CU_ASSERT_EQUAL_FATAL(strncmp(reply, "*2\r\n$", 5), 0);
	fixture->cursor = strtoull(strchr(reply + 5, '\n') + 1, &rest, 10);
	count = (unsigned)strtoul(rest + 3, &rest, 10);
	for (unsigned i = 0; i < count; i++) {
		const char *key = rest + strlen("\r\n$8\r\n");
		unsigned long number = strtoul(key + 1, &rest, 10);

		if (key[0] == 'k')
			fixture->returned[number]++;
	}
	CU_ASSERT_STRING_EQUAL(rest, "\r\n");
	fixture->calls++;
	if (count > fixture->page_max)
		fixture->page_max = count;
}

/* Returns true if the iteration has more pages. */
static bool
scan_page(struct fixture *fixture)
{
	char cursor[24];
	int size =
	    snprintf(cursor, sizeof(cursor), "%" PRIu64, fixture->cursor);
	const struct slice words[] = {slice_of_string("scan"),
	    slice_of(cursor, (size_t)size), slice_of_string("match"),
	    slice_of_string(fixture->pattern), slice_of_string("count"),
	    slice_of_string(fixture->count)};
	struct identity identity = {0};
	struct tcp_task task = {0};
	struct buffer out = {0};
	struct resp_call call = {.arguments = words,
	    .count = SUITE_COUNT(words),
	    .identity = &identity,
	    .store = &fixture->store,
	    .cursors = &fixture->cursors,
	    .task = &task,
	    .out = &out,
	    .command = resp_command_of(words, SUITE_COUNT(words))};

	while (resp_run_scan(&call) != ANSWER_REPLIED)
		CU_ASSERT_EQUAL_FATAL(buffer_size(&out), 0);
	buffer_append_byte(&out, 0);
	note_reply(fixture, (const char *)buffer_slice(&out).data);
	tcp_task_deinit(&task);
	buffer_deinit(&out);
	CU_ASSERT_FATAL(fixture->calls < 500);
	return fixture->cursor != 0;
}

/* Ends the iteration, and returns how many keys it has returned that often. */
static unsigned
finish_iteration(struct fixture *fixture, unsigned times)
{
	unsigned count = 0;

	while (
	    (fixture->calls == 0 || fixture->cursor != 0) && scan_page(fixture))
		continue;
	for (unsigned i = 0; i < KEYS; i++)
		count += fixture->returned[i] == times;
	return count;
}

static void
a_page_has_count_keys_but_at_least_2000(void)
{
	struct fixture *fixture = fixture_create();

	CU_ASSERT_EQUAL(finish_iteration(fixture, 1), KEYS);
	CU_ASSERT_EQUAL(fixture->page_max, PAGE_KEYS);
	CU_ASSERT_EQUAL(fixture->saves, KEYS / PAGE_KEYS);
	begin_iteration(fixture, "*", "5000");
	CU_ASSERT_EQUAL(finish_iteration(fixture, 1), KEYS);
	CU_ASSERT_EQUAL(fixture->page_max, 5000);
	begin_iteration(fixture, "*", "9000");
	CU_ASSERT_EQUAL(finish_iteration(fixture, 1), KEYS);
	CU_ASSERT_EQUAL(fixture->calls, 1);
	fixture_close(fixture);
}

static void
a_small_range_follows_count_without_a_write(void)
{
	struct fixture *fixture = fixture_create();

	begin_iteration(fixture, "k00001*", "10");
	CU_ASSERT_EQUAL(finish_iteration(fixture, 1), 100);
	CU_ASSERT_EQUAL(fixture->page_max, 10);
	CU_ASSERT_EQUAL(fixture->saves, 0);
	fixture_close(fixture);
}

static void
a_rare_pattern_ends_pages_early(void)
{
	struct fixture *fixture = fixture_create();

	/* As if the entries between these were deleted. */
	memory_store_set_steps(fixture->memory, 20);
	begin_iteration(fixture, "*77", "10");
	CU_ASSERT_EQUAL(finish_iteration(fixture, 1), KEYS / 100);
	CU_ASSERT(fixture->calls > 10);
	fixture_close(fixture);
}

static void
an_iteration_survives_a_failed_write_at_any_page(void)
{
	struct fixture *fixture = fixture_create();

	for (unsigned i = 0; i < 2 * (KEYS / PAGE_KEYS); i++) {
		begin_iteration(fixture, "*", "10");
		while (fixture->calls < i / 2)
			CU_ASSERT_FATAL(scan_page(fixture));
		fixture->is_writable = fixture->fails_saves = i % 2 == 0;
		CU_ASSERT(scan_page(fixture));
		CU_ASSERT_EQUAL(fixture->cursor >= STORED_MIN, i / 2 > 0);
		fixture->is_writable = true;
		fixture->fails_saves = false;
		CU_ASSERT_EQUAL(finish_iteration(fixture, 1), KEYS);
		CU_ASSERT_EQUAL(fixture->saves, i / 2);
	}
	fixture_close(fixture);
}

static void
an_expired_cursor_restarts_the_iteration(void)
{
	struct fixture *fixture = fixture_create();

	CU_ASSERT(scan_page(fixture));
	memory_store_set_now(fixture->memory, NOW_MS + SCAN_CURSOR_TTL_MS - 1);
	CU_ASSERT(scan_page(fixture));
	CU_ASSERT(fixture->cursor >= STORED_MIN);
	/* The store forgets a writer that is idle for a day. */
	memory_store_set_now(fixture->memory, NOW_MS + SCAN_CURSOR_TTL_MS + 1);
	while (save_cursor(fixture, NULL, &(struct scan_cursor){.id = 1}) ==
	    SCAN_CURSOR_PENDING)
		continue;
	memory_store_set_now(fixture->memory, NOW_MS + 2 * SCAN_CURSOR_TTL_MS);
	CU_ASSERT_EQUAL(finish_iteration(fixture, 2), 2 * PAGE_KEYS);
	CU_ASSERT_EQUAL(finish_iteration(fixture, 0), 0);
	/* It has restarted in key order. */
	CU_ASSERT_EQUAL(fixture->calls, 2 + KEYS / PAGE_KEYS + 1);
	fixture_close(fixture);
}

static void
an_iteration_ends_if_each_cursor_is_lost(void)
{
	struct fixture *fixture = fixture_create();

	fixture->loses_saves = true;
	CU_ASSERT_EQUAL(finish_iteration(fixture, 3), PAGE_KEYS);
	CU_ASSERT_EQUAL(finish_iteration(fixture, 0), 0);
	fixture_close(fixture);
}

static void
keys_after_the_last_one_are_not_followed(void)
{
	struct fixture *fixture = fixture_create();

	for (unsigned i = 0; scan_page(fixture); i++)
		put_keys(fixture, 'l', i * 3000, (i + 1) * 3000);
	CU_ASSERT_EQUAL(finish_iteration(fixture, 1), KEYS);
	CU_ASSERT_EQUAL(fixture->calls, KEYS / PAGE_KEYS + 1);
	fixture_close(fixture);
}

static void
an_iteration_overtakes_keys_that_are_appended_in_its_way(void)
{
	struct fixture *fixture = fixture_create();

	put_keys(fixture, 'z', 0, 1);
	for (unsigned i = 0; scan_page(fixture); i++) {
		unsigned count = fixture->saves == fixture->calls ? 2100 : 1;

		put_keys(fixture, 'l', i * 2100, i * 2100 + count);
	}
	CU_ASSERT_EQUAL(finish_iteration(fixture, 1), KEYS);
	CU_ASSERT(fixture->saves < fixture->calls - 1);
	fixture_close(fixture);
}

static void
stored_cursors_are_exact_as_doubles(void)
{
	const uint64_t id_max = (UINT64_C(1) << SCAN_CURSOR_ID_BITS) - 1;
	const uint64_t position_max = STORED_MIN - (STORED_MIN >> 12);
	uint64_t number = scan_cursor_number(id_max, position_max);
	uint64_t position;
	uint64_t id;

	CU_ASSERT_EQUAL(number, 2 * STORED_MIN - 2);
	CU_ASSERT_EQUAL((uint64_t)(double)number, number);
	CU_ASSERT_FATAL(scan_cursor_split(number, &id, &position));
	CU_ASSERT(id == id_max && position == position_max);
	CU_ASSERT_FALSE(scan_cursor_split(STORED_MIN - 2, &id, &position));
	CU_ASSERT_FALSE(scan_cursor_split(STORED_MIN + 1, &id, &position));
	CU_ASSERT_FALSE(scan_cursor_split(2 * STORED_MIN, &id, &position));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_page_has_count_keys_but_at_least_2000),
	    SUITE_CASE(a_small_range_follows_count_without_a_write),
	    SUITE_CASE(a_rare_pattern_ends_pages_early),
	    SUITE_CASE(an_iteration_survives_a_failed_write_at_any_page),
	    SUITE_CASE(an_expired_cursor_restarts_the_iteration),
	    SUITE_CASE(an_iteration_ends_if_each_cursor_is_lost),
	    SUITE_CASE(keys_after_the_last_one_are_not_followed),
	    SUITE_CASE(
		an_iteration_overtakes_keys_that_are_appended_in_its_way),
	    SUITE_CASE(stored_cursors_are_exact_as_doubles),
	};

	return suite_run("resp_scan", cases, SUITE_COUNT(cases), argc, argv);
}
