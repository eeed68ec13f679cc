#include <pthread.h>
#include <stdio.h>

#include "common/client/library/kvstore.h"
#include "tests/support/memory/memory_server.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

struct fixture {
	struct memory_store *contents;
	struct memory_server *server;
	struct kvstore *store;
};

static struct fixture
fixture_create(void)
{
	struct fixture fixture = {.contents = memory_store_create()};

	fixture.server = memory_server_start(fixture.contents);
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

static struct kvstore_bytes
text(const char *string)
{
	return kvstore_text(string);
}

#define ASSERT_STATUS(call, status) CU_ASSERT_EQUAL((int)(call), (int)(status))
#define ASSERT_DONE(call) ASSERT_STATUS(call, KVSTORE_OK)

static void
assert_bytes(struct kvstore_bytes bytes, const char *expected, size_t size)
{
	CU_ASSERT_EQUAL_FATAL(bytes.size, size);
	CU_ASSERT_EQUAL(memcmp(bytes.data, expected, size + 1), 0);
}

static void
what_is_put_is_got_with_a_nul_behind_it(void)
{
	struct fixture fixture = fixture_create();
	struct kvstore *store = fixture.store;
	struct kvstore_bytes key = kvstore_data("k\0\n", 3);
	struct kvstore_bytes value;
	uint64_t ttl_ms;

	ASSERT_DONE(kvstore_put(store, key, kvstore_data("v\0\xff", 3), 5000));
	CU_ASSERT_TRUE(kvstore_last_result(store)->sequence > 0);
	ASSERT_DONE(kvstore_get(store, key, &value));
	assert_bytes(value, "v\0\xff", 3);
	CU_ASSERT_EQUAL(kvstore_last_result(store)->ttl_ms, 5000);
	ASSERT_DONE(kvstore_put(store, key, text(""), KVSTORE_KEEP_TTL));
	ASSERT_DONE(kvstore_ttl(store, key, &ttl_ms));
	CU_ASSERT_EQUAL(ttl_ms, 5000);
	ASSERT_DONE(kvstore_get(store, key, &value));
	assert_bytes(value, "", 0);
	ASSERT_DONE(kvstore_delete(store, key));
	CU_ASSERT_TRUE(kvstore_last_result(store)->affected);
	ASSERT_DONE(kvstore_delete(store, key));
	CU_ASSERT_FALSE(kvstore_last_result(store)->affected);
	ASSERT_STATUS(kvstore_get(store, key, &value), KVSTORE_NOT_FOUND);
	assert_bytes(value, "", 0);
	CU_ASSERT_STRING_EQUAL(kvstore_error(store), "get: not_found");
	fixture_close(&fixture);
}

static void
conditions_compare_with_what_was_read(void)
{
	struct fixture fixture = fixture_create();
	struct kvstore *store = fixture.store;
	struct kvstore_bytes value;
	uint64_t sequence;

	/* A read of an absent key returns the sequence that means absent. */
	ASSERT_STATUS(kvstore_get(store, text("k"), &value), KVSTORE_NOT_FOUND);
	sequence = kvstore_last_result(store)->sequence;
	CU_ASSERT_EQUAL(sequence, KVSTORE_IF_ABSENT);
	ASSERT_STATUS(
	    kvstore_put_if(store, text("k"), text("a"), 0, KVSTORE_IF_PRESENT),
	    KVSTORE_CONDITION_FAILED);
	ASSERT_DONE(kvstore_delete_if(store, text("k"), sequence));
	ASSERT_DONE(kvstore_put_if(store, text("k"), text("a"), 0, sequence));
	ASSERT_STATUS(kvstore_put_if(store, text("k"), text("b"), 0, sequence),
	    KVSTORE_CONDITION_FAILED);
	ASSERT_STATUS(kvstore_delete_if(store, text("k"), sequence),
	    KVSTORE_CONDITION_FAILED);
	ASSERT_DONE(kvstore_get(store, text("k"), &value));
	assert_bytes(value, "a", 1);
	sequence = kvstore_last_result(store)->sequence;
	ASSERT_DONE(kvstore_put_if(store, text("k"), text("b"), 0, sequence));
	ASSERT_STATUS(kvstore_delete_if(store, text("k"), sequence),
	    KVSTORE_CONDITION_FAILED);
	ASSERT_DONE(kvstore_delete_if(store, text("k"), KVSTORE_IF_PRESENT));
	fixture_close(&fixture);
}

static void
numbers_and_expiry_have_their_calls(void)
{
	struct fixture fixture = fixture_create();
	struct kvstore *store = fixture.store;
	uint64_t ttl_ms;
	int64_t sum;

	ASSERT_DONE(kvstore_increment(store, text("n"), 5, NULL));
	ASSERT_DONE(kvstore_increment(store, text("n"), -7, &sum));
	CU_ASSERT_EQUAL(sum, -2);
	ASSERT_STATUS(kvstore_increment(store, text("n"), INT64_MIN, &sum),
	    KVSTORE_OVERFLOW);
	ASSERT_DONE(kvstore_put(store, text("t"), text("x"), 0));
	ASSERT_STATUS(
	    kvstore_increment(store, text("t"), 1, &sum), KVSTORE_NOT_INTEGER);
	ASSERT_DONE(kvstore_expire(store, text("t"), 700));
	ASSERT_DONE(kvstore_ttl(store, text("t"), &ttl_ms));
	CU_ASSERT_EQUAL(ttl_ms, 700);
	ASSERT_DONE(kvstore_persist(store, text("t")));
	ASSERT_DONE(kvstore_ttl(store, text("t"), &ttl_ms));
	CU_ASSERT_EQUAL(ttl_ms, 0);
	ASSERT_STATUS(
	    kvstore_expire(store, text("absent"), 700), KVSTORE_NOT_FOUND);
	ASSERT_STATUS(
	    kvstore_ttl(store, text("absent"), &ttl_ms), KVSTORE_NOT_FOUND);
	ASSERT_STATUS(kvstore_expire(store, text("t"), 0), KVSTORE_INVALID);
	fixture_close(&fixture);
}

static void
what_no_frame_holds_is_refused_and_not_sent(void)
{
	static char large[(16 << 20) + 1];
	struct fixture fixture = fixture_create();
	struct kvstore *store = fixture.store;
	struct kvstore_batch *batch = kvstore_batch_create();
	struct kvstore_bytes value;

	ASSERT_STATUS(kvstore_get(store, kvstore_data(large, 65536), &value),
	    KVSTORE_KEY_SIZE);
	ASSERT_STATUS(kvstore_get(store, text(NULL), &value), KVSTORE_KEY_SIZE);
	ASSERT_STATUS(kvstore_put(store, text("k"),
			  kvstore_data(large, sizeof(large)), 0),
	    KVSTORE_VALUE_SIZE);
	ASSERT_DONE(kvstore_put(
	    store, text("k"), kvstore_data(large, sizeof(large) - 1), 0));
	ASSERT_STATUS(kvstore_delete_prefix(store, text("")), KVSTORE_INVALID);
	kvstore_set_database(store, 300);
	ASSERT_STATUS(kvstore_delete(store, text("k")), KVSTORE_INVALID);
	kvstore_set_database(store, 0);
	for (int i = 0; i < 5; i++)
		kvstore_batch_put(batch, text("k"),
		    kvstore_data(large, sizeof(large) - 1), 0);
	ASSERT_STATUS(kvstore_commit(store, batch), KVSTORE_TOO_LARGE);
	kvstore_batch_clear(batch);
	kvstore_batch_get(batch, text("k"));
	kvstore_batch_delete(batch, kvstore_data(large, 65536));
	ASSERT_STATUS(kvstore_pipeline(store, batch), KVSTORE_KEY_SIZE);
	CU_ASSERT_EQUAL(kvstore_last_result(store)->index, 1);
	CU_ASSERT_EQUAL(
	    (int)kvstore_batch_result(batch, 0)->status, (int)KVSTORE_KEY_SIZE);
	CU_ASSERT_EQUAL(
	    (int)kvstore_batch_result(batch, 2)->status, (int)KVSTORE_INVALID);
	kvstore_batch_close(batch);
	fixture_close(&fixture);
}

static void
put_many(struct kvstore *store, int count)
{
	struct kvstore_batch *batch = kvstore_batch_create();
	char key[16];

	for (int i = 0; i < count; i++) {
		snprintf(key, sizeof(key), "u:%05d", i);
		kvstore_batch_put(batch, text(key), text(key + 2), 0);
	}
	kvstore_batch_put(batch, text("v"), text("behind"), 0);
	ASSERT_DONE(kvstore_commit(store, batch));
	kvstore_batch_close(batch);
}

static void
a_cursor_goes_through_all_pages_while_the_store_is_used(void)
{
	struct fixture fixture = fixture_create();
	struct kvstore *store = fixture.store;
	struct kvstore_cursor *cursor;
	struct kvstore_bytes key;
	struct kvstore_bytes value;
	char expected[16];
	int count = 0;

	put_many(store, 3000);
	cursor = kvstore_scan_prefix(store, text("u:"));
	/* Values from the middle of a page on; and then no more. */
	while (kvstore_next(
	    cursor, &key, count < 50 || count > 1500 ? NULL : &value)) {
		snprintf(expected, sizeof(expected), "u:%05d", count);
		assert_bytes(key, expected, 7);
		if (count >= 50 && count <= 1500)
			assert_bytes(value, expected + 2, 5);
		CU_ASSERT_TRUE(kvstore_cursor_result(cursor)->sequence > 0);
		if (count++ % 100 == 0)
			ASSERT_DONE(kvstore_delete(store, key));
	}
	CU_ASSERT_EQUAL(count, 3000);
	CU_ASSERT_FALSE(kvstore_next(cursor, &key, &value));
	ASSERT_DONE(kvstore_cursor_close(cursor));
	cursor = kvstore_scan(store, text("u:02999"), text(""));
	CU_ASSERT_TRUE(kvstore_next(cursor, &key, &value));
	CU_ASSERT_TRUE(kvstore_next(cursor, &key, &value));
	assert_bytes(value, "behind", 6);
	CU_ASSERT_FALSE(kvstore_next(cursor, &key, &value));
	ASSERT_DONE(kvstore_cursor_close(cursor));
	ASSERT_DONE(kvstore_delete_prefix(store, text("u:")));
	cursor = kvstore_scan(store, text(""), text(""));
	CU_ASSERT_TRUE(kvstore_next(cursor, &key, &value));
	assert_bytes(key, "v", 1);
	CU_ASSERT_FALSE(kvstore_next(cursor, &key, &value));
	ASSERT_DONE(kvstore_cursor_close(cursor));
	fixture_close(&fixture);
}

static void
a_cursor_goes_backwards_through_all_pages(void)
{
	struct fixture fixture = fixture_create();
	struct kvstore *store = fixture.store;
	struct kvstore_cursor *cursor;
	struct kvstore_bytes key;
	struct kvstore_bytes value;
	char expected[16];
	int count = 3000;

	put_many(store, count);
	cursor = kvstore_scan_prefix(store, text("u:"));
	kvstore_cursor_reverse(cursor);
	/* Values from the middle of a page on; and then no more. */
	while (kvstore_next(
	    cursor, &key, count > 2950 || count < 1500 ? NULL : &value)) {
		snprintf(expected, sizeof(expected), "u:%05d", count - 1);
		assert_bytes(key, expected, 7);
		if (count <= 2950 && count >= 1500)
			assert_bytes(value, expected + 2, 5);
		count--;
	}
	CU_ASSERT_EQUAL(count, 0);
	ASSERT_DONE(kvstore_cursor_close(cursor));
	cursor = kvstore_scan(store, text("u:02999"), text(""));
	kvstore_cursor_reverse(cursor);
	CU_ASSERT_TRUE(kvstore_next(cursor, &key, &value));
	assert_bytes(value, "behind", 6);
	CU_ASSERT_TRUE(kvstore_next(cursor, &key, &value));
	CU_ASSERT_FALSE(kvstore_next(cursor, &key, &value));
	ASSERT_DONE(kvstore_cursor_close(cursor));
	fixture_close(&fixture);
}

static void
a_scan_that_failed_says_so_when_it_is_closed(void)
{
	struct fixture fixture = fixture_create();
	struct kvstore *store = fixture.store;
	struct kvstore_cursor *cursor = kvstore_scan_prefix(store, text("u:"));
	struct kvstore_bytes key;

	memory_store_fail(fixture.contents, STATUS_CORRUPT);
	CU_ASSERT_FALSE(kvstore_next(cursor, &key, NULL));
	memory_store_fail(fixture.contents, STATUS_OK);
	CU_ASSERT_FALSE(kvstore_next(cursor, &key, NULL));
	ASSERT_DONE(kvstore_ping(store));
	ASSERT_STATUS(kvstore_cursor_close(cursor), KVSTORE_INTERNAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(kvstore_error(store), "scan: internal"));
	fixture_close(&fixture);
}

static void
add_all_kinds(struct kvstore_batch *batch)
{
	kvstore_batch_get(batch, text("a"));
	kvstore_batch_put(batch, text("a"), text("1"), 0);
	kvstore_batch_increment(batch, text("a"), 4);
	kvstore_batch_get(batch, text("a"));
	kvstore_batch_expire(batch, text("a"), 100);
	kvstore_batch_persist(batch, text("a"));
	kvstore_batch_expire(batch, text("absent"), 100);
	kvstore_batch_delete(batch, text("a"));
	kvstore_batch_check(batch, text("a"), KVSTORE_IF_ABSENT);
	kvstore_batch_put(batch, text("r"), text(""), 0);
	kvstore_batch_delete_range(batch, text("r"), text("s"));
}

static void
assert_all_kinds(const struct kvstore_batch *batch)
{
	ASSERT_STATUS(
	    kvstore_batch_result(batch, 0)->status, KVSTORE_NOT_FOUND);
	ASSERT_DONE(kvstore_batch_result(batch, 1)->status);
	CU_ASSERT_EQUAL(kvstore_batch_result(batch, 2)->number, 5);
	assert_bytes(kvstore_batch_result(batch, 3)->value, "5", 1);
	ASSERT_DONE(kvstore_batch_result(batch, 4)->status);
	CU_ASSERT_TRUE(kvstore_batch_result(batch, 5)->affected);
	ASSERT_STATUS(
	    kvstore_batch_result(batch, 6)->status, KVSTORE_NOT_FOUND);
	for (size_t i = 7; i < 11; i++)
		ASSERT_DONE(kvstore_batch_result(batch, i)->status);
}

static void
a_batch_is_committed_or_pipelined_with_the_same_results(void)
{
	struct fixture fixture = fixture_create();
	struct kvstore_batch *batch = kvstore_batch_create();

	ASSERT_DONE(kvstore_commit(fixture.store, batch));
	add_all_kinds(batch);
	ASSERT_DONE(kvstore_commit(fixture.store, batch));
	assert_all_kinds(batch);
	ASSERT_DONE(kvstore_pipeline(fixture.store, batch));
	assert_all_kinds(batch);
	kvstore_batch_close(batch);
	fixture_close(&fixture);
}

static void
a_check_that_fails_undoes_the_commit_and_not_the_pipeline(void)
{
	struct fixture fixture = fixture_create();
	struct kvstore *store = fixture.store;
	struct kvstore_batch *batch = kvstore_batch_create();
	struct kvstore_bytes value;

	kvstore_batch_put(batch, text("a"), text("1"), 0);
	kvstore_batch_check(batch, text("lock"), KVSTORE_IF_PRESENT);
	kvstore_batch_put(batch, text("b"), text("1"), 0);
	ASSERT_STATUS(kvstore_commit(store, batch), KVSTORE_CONDITION_FAILED);
	CU_ASSERT_EQUAL(kvstore_last_result(store)->index, 1);
	ASSERT_STATUS(
	    kvstore_batch_result(batch, 0)->status, KVSTORE_CONDITION_FAILED);
	ASSERT_STATUS(kvstore_get(store, text("a"), &value), KVSTORE_NOT_FOUND);
	ASSERT_STATUS(kvstore_pipeline(store, batch), KVSTORE_CONDITION_FAILED);
	CU_ASSERT_EQUAL(kvstore_last_result(store)->index, 1);
	CU_ASSERT_STRING_EQUAL(
	    kvstore_error(store), kvstore_batch_result(batch, 1)->error);
	ASSERT_DONE(kvstore_batch_result(batch, 0)->status);
	ASSERT_DONE(kvstore_get(store, text("b"), &value));
	kvstore_batch_close(batch);
	fixture_close(&fixture);
}

/* More than the buffers of the kernel hold, in both directions. */
static void
a_long_pipeline_has_all_its_values(void)
{
	enum {
		COUNT = 4000
	};
	static char large[4096];
	struct fixture fixture = fixture_create();
	struct kvstore_batch *batch = kvstore_batch_create();

	for (int i = 0; i < COUNT; i++) {
		memcpy(large, &i, sizeof(i));
		kvstore_batch_put(batch, kvstore_data(&i, sizeof(i)),
		    kvstore_data(large, sizeof(large)), 0);
		kvstore_batch_get(batch, kvstore_data(&i, sizeof(i)));
	}
	ASSERT_DONE(kvstore_pipeline(fixture.store, batch));
	for (int i = 0; i < COUNT; i++) {
		const struct kvstore_result *result =
		    kvstore_batch_result(batch, 2 * (size_t)i + 1);

		CU_ASSERT_EQUAL_FATAL(result->value.size, sizeof(large));
		CU_ASSERT_EQUAL(memcmp(result->value.data, &i, sizeof(i)), 0);
	}
	kvstore_batch_close(batch);
	fixture_close(&fixture);
}

static void
a_lost_connection_is_made_again_and_no_write_sent_twice(void)
{
	struct fixture fixture = fixture_create();
	struct kvstore *store = fixture.store;
	struct kvstore_bytes value;

	kvstore_set_timeout(store, 300);
	ASSERT_DONE(kvstore_put(store, text("k"), text("v"), 0));
	/* Each connection answers once. */
	memory_server_set_mode(fixture.server, MEMORY_SERVER_RESTARTS);
	for (int i = 0; i < 3; i++)
		ASSERT_DONE(kvstore_get(store, text("k"), &value));
	memory_server_set_mode(fixture.server, MEMORY_SERVER_HANGS_UP);
	ASSERT_STATUS(
	    kvstore_increment(store, text("n"), 1, NULL), KVSTORE_UNKNOWN);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(kvstore_error(store), "the outcome is unknown"));
	ASSERT_STATUS(
	    kvstore_get(store, text("k"), &value), KVSTORE_UNAVAILABLE);
	memory_server_set_mode(fixture.server, MEMORY_SERVER_FULL);
	ASSERT_STATUS(kvstore_delete(store, text("k")), KVSTORE_UNAVAILABLE);
	memory_server_set_mode(fixture.server, MEMORY_SERVER_SILENT);
	ASSERT_STATUS(kvstore_delete(store, text("k")), KVSTORE_UNKNOWN);
	memory_server_set_mode(fixture.server, MEMORY_SERVER_DOUBTS);
	ASSERT_STATUS(kvstore_delete(store, text("k")), KVSTORE_UNKNOWN);
	memory_server_set_mode(fixture.server, MEMORY_SERVER_SERVES);
	ASSERT_DONE(kvstore_get(store, text("k"), &value));
	assert_bytes(value, "v", 1);
	fixture_close(&fixture);
}

static void
the_next_endpoint_is_asked_when_one_is_away(void)
{
	struct fixture fixture = fixture_create();
	struct fixture other = fixture_create();
	struct kvstore_batch *batch = kvstore_batch_create();
	struct kvstore_bytes value;
	struct kvstore *store;
	char endpoints[100];

	/* Nothing listens on port 1. */
	snprintf(endpoints, sizeof(endpoints), " 127.0.0.1:1, %s,%s\n",
	    memory_server_endpoint(fixture.server),
	    memory_server_endpoint(other.server));
	store = kvstore_open(endpoints);
	ASSERT_DONE(kvstore_put(store, text("k"), text("first"), 0));
	ASSERT_DONE(kvstore_put(other.store, text("k"), text("other"), 0));
	memory_server_set_mode(fixture.server, MEMORY_SERVER_HANGS_UP);
	ASSERT_DONE(kvstore_get(store, text("k"), &value));
	assert_bytes(value, "other", 5);
	memory_server_set_mode(other.server, MEMORY_SERVER_HANGS_UP);
	kvstore_batch_get(batch, text("k"));
	kvstore_batch_delete(batch, text("k"));
	ASSERT_STATUS(kvstore_pipeline(store, batch), KVSTORE_UNAVAILABLE);
	ASSERT_STATUS(kvstore_batch_result(batch, 1)->status, KVSTORE_UNKNOWN);
	kvstore_batch_close(batch);
	kvstore_close(store);
	fixture_close(&other);
	fixture_close(&fixture);
}

static void
who_never_answered_is_told_of_at_once(void)
{
	static const struct {
		const char *endpoints;
		const char *error;
	} cases[] = {
	    {"127.0.0.1:1", "127.0.0.1:1: Connection refused"},
	    {"[::1]:1,127.0.0.1:1", "127.0.0.1:1: Connection refused"},
	    {"/nowhere/a.sock", "/nowhere/a.sock: No such file"},
	    {"localhost:no-port", "localhost:no-port"},
	};

	for (size_t i = 0; i < SUITE_COUNT(cases); i++) {
		struct kvstore *store = kvstore_open(cases[i].endpoints);

		CU_ASSERT_TRUE(kvstore_ping(store) != KVSTORE_OK);
		CU_ASSERT_PTR_NOT_NULL(
		    strstr(kvstore_error(store), cases[i].error));
		kvstore_close(store);
	}
	kvstore_close(NULL);
	kvstore_batch_close(NULL);
	ASSERT_DONE(kvstore_cursor_close(NULL));
}

static void *
count_up(void *endpoint)
{
	struct kvstore *store = kvstore_open(endpoint);

	for (int i = 0; i < 200; i++)
		if (kvstore_increment(store, text("n"), 1, NULL) != KVSTORE_OK)
			break;
	kvstore_close(store);
	return NULL;
}

static void
each_thread_may_have_a_store(void)
{
	struct fixture fixture = fixture_create();
	const char *endpoint = memory_server_endpoint(fixture.server);
	pthread_t threads[4];
	int64_t sum;

	for (size_t i = 0; i < SUITE_COUNT(threads); i++)
		CU_ASSERT_EQUAL_FATAL(
		    pthread_create(&threads[i], NULL, count_up,
			(void *)(uintptr_t)endpoint),
		    0);
	for (size_t i = 0; i < SUITE_COUNT(threads); i++)
		pthread_join(threads[i], NULL);
	ASSERT_DONE(kvstore_increment(fixture.store, text("n"), 0, &sum));
	CU_ASSERT_EQUAL(sum, 800);
	fixture_close(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_is_put_is_got_with_a_nul_behind_it),
	    SUITE_CASE(conditions_compare_with_what_was_read),
	    SUITE_CASE(numbers_and_expiry_have_their_calls),
	    SUITE_CASE(what_no_frame_holds_is_refused_and_not_sent),
	    SUITE_CASE(a_cursor_goes_through_all_pages_while_the_store_is_used),
	    SUITE_CASE(a_cursor_goes_backwards_through_all_pages),
	    SUITE_CASE(a_scan_that_failed_says_so_when_it_is_closed),
	    SUITE_CASE(a_batch_is_committed_or_pipelined_with_the_same_results),
	    SUITE_CASE(
		a_check_that_fails_undoes_the_commit_and_not_the_pipeline),
	    SUITE_CASE(a_long_pipeline_has_all_its_values),
	    SUITE_CASE(a_lost_connection_is_made_again_and_no_write_sent_twice),
	    SUITE_CASE(the_next_endpoint_is_asked_when_one_is_away),
	    SUITE_CASE(who_never_answered_is_told_of_at_once),
	    SUITE_CASE(each_thread_may_have_a_store),
	};

	return suite_run("library", cases, SUITE_COUNT(cases), argc, argv);
}
