/*
 * The program that tests/system/integrations/test_library compiles as a user
 * would, as C and as C++:
 *
 *     libkvstore ENDPOINT calls           every call, each with its result
 *     libkvstore ENDPOINT count N         N increments; prints how many were
 *                                         applied, and how many are in doubt
 *     libkvstore ENDPOINT watch           prints how often that went up, when
 *                                         it is deleted
 *     libkvstore ENDPOINT ping [USER [SECRET [AUTHORITY]]]
 *                                         prints any error; exits by status
 */
#include <kvstore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXPECT(condition)                                              \
	do {                                                           \
		if (!(condition)) {                                    \
			fprintf(stderr, "line %d: %s: %s\n", __LINE__, \
			    #condition, kvstore_error(store));         \
			exit(1);                                       \
		}                                                      \
	} while (0)

static struct kvstore_bytes
text(const char *string)
{
	return kvstore_text(string);
}

static int
is(struct kvstore_bytes bytes, const char *expected)
{
	return bytes.size == strlen(expected) &&
	    strcmp(bytes.data, expected) == 0;
}

static void
call_for_one_key(struct kvstore *store)
{
	struct kvstore_bytes value;
	uint64_t sequence;
	uint64_t ttl_ms;
	int64_t sum;

	EXPECT(kvstore_put(store, text("k"), text("v"), 60000) == KVSTORE_OK);
	EXPECT(kvstore_get(store, text("k"), &value) == KVSTORE_OK);
	EXPECT(is(value, "v"));
	sequence = kvstore_last_result(store)->sequence;
	EXPECT(kvstore_ttl(store, text("k"), &ttl_ms) == KVSTORE_OK);
	EXPECT(ttl_ms > 0 && ttl_ms <= 60000);
	EXPECT(kvstore_put_if(store, text("k"), text("w"), KVSTORE_KEEP_TTL,
		   sequence) == KVSTORE_OK);
	EXPECT(kvstore_put_if(store, text("k"), text("x"), 0, sequence) ==
	    KVSTORE_CONDITION_FAILED);
	EXPECT(kvstore_delete_if(store, text("k"), sequence) ==
	    KVSTORE_CONDITION_FAILED);
	EXPECT(kvstore_persist(store, text("k")) == KVSTORE_OK);
	EXPECT(kvstore_ttl(store, text("k"), &ttl_ms) == KVSTORE_OK);
	EXPECT(ttl_ms == 0);
	EXPECT(kvstore_expire(store, text("k"), 60000) == KVSTORE_OK);
	for (int i = 0; i < 2; i++)
		EXPECT(kvstore_expire_if(store, text("k"), 60000,
			   kvstore_last_result(store)->sequence) == KVSTORE_OK);
	EXPECT(kvstore_expire_if(store, text("k"), 1,
		   kvstore_last_result(store)->sequence - 1) ==
	    KVSTORE_CONDITION_FAILED);
	EXPECT(kvstore_delete(store, text("k")) == KVSTORE_OK);
	EXPECT(kvstore_get(store, text("k"), &value) == KVSTORE_NOT_FOUND);
	EXPECT(kvstore_increment(store, text("n"), 7, &sum) == KVSTORE_OK);
	EXPECT(sum == 7);
}

static void
call_for_many_keys(struct kvstore *store)
{
	struct kvstore_batch *batch = kvstore_batch_create();
	struct kvstore_cursor *cursor;
	struct kvstore_bytes key;
	struct kvstore_bytes value;
	int count = 0;

	kvstore_batch_check(batch, text("n"), KVSTORE_IF_PRESENT);
	kvstore_batch_put(batch, text("user:1"), text("ada"), 0);
	kvstore_batch_put(batch, text("user:2"), text("bob"), 0);
	kvstore_batch_put(batch, text("user:3"), text("eve"), 0);
	kvstore_batch_delete(batch, text("user:3"));
	kvstore_batch_increment(batch, text("n"), 1);
	kvstore_batch_expire(batch, text("n"), 60000);
	kvstore_batch_persist(batch, text("n"));
	kvstore_batch_delete_range(batch, text("x"), text("y"));
	kvstore_batch_get(batch, text("n"));
	EXPECT(kvstore_commit(store, batch) == KVSTORE_OK);
	EXPECT(is(kvstore_batch_result(batch, 9)->value, "8"));
	EXPECT(kvstore_pipeline(store, batch) == KVSTORE_OK);
	EXPECT(is(kvstore_batch_result(batch, 9)->value, "9"));
	kvstore_batch_clear(batch);
	kvstore_batch_close(batch);

	cursor = kvstore_scan_prefix(store, text("user:"));
	while (kvstore_next(cursor, &key, &value)) {
		EXPECT(is(value, count == 0 ? "ada" : "bob"));
		EXPECT(kvstore_cursor_result(cursor)->sequence > 0);
		count++;
	}
	EXPECT(kvstore_cursor_close(cursor) == KVSTORE_OK);
	EXPECT(count == 2);
	cursor = kvstore_scan_prefix(store, text("user:"));
	kvstore_cursor_reverse(cursor);
	EXPECT(kvstore_next(cursor, &key, &value) && is(value, "bob"));
	EXPECT(kvstore_next(cursor, &key, &value) && is(value, "ada"));
	EXPECT(!kvstore_next(cursor, &key, &value));
	EXPECT(kvstore_cursor_close(cursor) == KVSTORE_OK);
	EXPECT(kvstore_delete_prefix(store, text("user:")) == KVSTORE_OK);
	EXPECT(kvstore_delete_range(store, text("a"), text("z")) == KVSTORE_OK);
	cursor = kvstore_scan(store, text(""), text(""));
	EXPECT(!kvstore_next(cursor, &key, NULL));
	EXPECT(kvstore_cursor_close(cursor) == KVSTORE_OK);
}

static void
set(struct kvstore *store)
{
	struct kvstore_bytes value;

	kvstore_set_timeout(store, 20000);
	kvstore_set_consistency(store, KVSTORE_CONSISTENCY_QUORUM);
	kvstore_set_database(store, 3);
	EXPECT(kvstore_put(store, text("k"), text("3"), 0) == KVSTORE_OK);
	kvstore_set_database(store, 0);
	EXPECT(kvstore_get(store, text("k"), &value) == KVSTORE_NOT_FOUND);
	kvstore_set_database(store, 99);
	EXPECT(kvstore_get(store, text("k"), &value) == KVSTORE_INVALID);
	kvstore_set_database(store, 0);
}

static void
count(struct kvstore *store, int times)
{
	int done = 0;
	int unknown = 0;

	for (int i = 0; i < times; i++) {
		enum kvstore_status status =
		    kvstore_increment(store, text("count"), 1, NULL);

		EXPECT(status == KVSTORE_OK || status == KVSTORE_UNKNOWN);
		done += status == KVSTORE_OK;
		unknown += status == KVSTORE_UNKNOWN;
		if (i == 0) {
			printf("begun\n");
			fflush(stdout);
		}
	}
	printf("%d %d\n", done, unknown);
}

/* Changes to a key and to a range are reported, and visible to reads. */
static void
watch_calls(struct kvstore *store)
{
	struct kvstore_watcher *watcher =
	    kvstore_watch(store, text("w:"), NULL);
	const struct kvstore_event *event;
	struct kvstore_bytes value;

	EXPECT(kvstore_watch_next(watcher, &event, 10000) == KVSTORE_OK);
	EXPECT(event->kind == KVSTORE_EVENT_PLACE);
	EXPECT(kvstore_watch_next(watcher, &event, 1) == KVSTORE_NOT_FOUND);
	EXPECT(kvstore_put(store, text("w:1"), text("a"), 5000) == KVSTORE_OK);
	EXPECT(kvstore_delete_prefix(store, text("w:")) == KVSTORE_OK);
	EXPECT(kvstore_watch_next(watcher, &event, 10000) == KVSTORE_OK);
	EXPECT(event->kind == KVSTORE_EVENT_PUT && event->has_value);
	EXPECT(is(event->key, "w:1") && is(event->value, "a"));
	EXPECT(event->sequence > 0);
	EXPECT(event->ttl_ms > 0 && event->ttl_ms <= 5000);
	EXPECT(strcmp(event->cause, "set") == 0 && event->place[0] != '\0');
	EXPECT(kvstore_watch_next(watcher, &event, 10000) == KVSTORE_OK);
	EXPECT(event->kind == KVSTORE_EVENT_DELETE_RANGE);
	EXPECT(is(event->key, "w:") && is(event->end, "w;"));
	EXPECT(kvstore_get(store, text("w:1"), &value) == KVSTORE_NOT_FOUND);
	kvstore_watch_close(watcher);
}

/* Prints how often a counter went up, each time by one, until it is deleted. */
static void
watch_count(struct kvstore *store)
{
	struct kvstore_watcher *watcher =
	    kvstore_watch(store, text("count"), NULL);
	const struct kvstore_event *event;
	bool has_begun = false;
	long number = 0;

	do {
		EXPECT(
		    kvstore_watch_next(watcher, &event, 60000) == KVSTORE_OK);
		EXPECT(event->kind != KVSTORE_EVENT_GAP);
		if (event->kind == KVSTORE_EVENT_PUT)
			EXPECT(strtol(event->value.data, NULL, 10) == ++number);
		else if (!has_begun)
			printf("begun\n");
		has_begun = true;
		fflush(stdout);
	} while (event->kind != KVSTORE_EVENT_DELETE);
	printf("%ld\n", number);
	kvstore_watch_close(watcher);
}

static void
print_value(struct kvstore *store, const char *key)
{
	struct kvstore_bytes value;

	EXPECT(kvstore_get(store, text(key), &value) == KVSTORE_OK);
	EXPECT(fwrite(value.data, 1, value.size, stdout) == value.size);
}

int
main(int argc, char **argv)
{
	const char *what = argc > 2 ? argv[2] : "";
	struct kvstore *store = kvstore_open(argc > 1 ? argv[1] : NULL);
	int status = 0;

	if (strcmp(what, "calls") == 0) {
		set(store);
		call_for_one_key(store);
		call_for_many_keys(store);
		watch_calls(store);
		printf("%s\n", kvstore_version());
	} else if (strcmp(what, "watch") == 0) {
		watch_count(store);
	} else if (strcmp(what, "count") == 0 && argc > 3) {
		count(store, (int)strtol(argv[3], NULL, 10));
	} else if (strcmp(what, "get") == 0 && argc > 3) {
		print_value(store, argv[3]);
	} else {
		if (argc > 3)
			kvstore_set_user(
			    store, argv[3], argc > 4 ? argv[4] : NULL);
		if (argc > 5)
			kvstore_set_tls(store, argv[5], NULL, NULL);
		status = kvstore_ping(store);
		printf("%s\n", kvstore_error(store));
	}
	kvstore_close(store);
	return status;
}
