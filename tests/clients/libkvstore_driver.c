/*
 * Calls libkvstore for each line of its input, and prints the results and then
 * the status on one line: tests/support/clients/library_driver.py.
 */
#include <kvstore.h>
#include <stdio.h>
#include <stdlib.h>

/* The library of 0.4.0 lacks it. */
#pragma weak kvstore_set_local

/* An idle watcher gets a cursor every 5 s. */
#define PLACES_MAX 12

static struct kvstore *store;
static struct kvstore_batch *batch;
static struct kvstore_watcher *watcher;
static size_t batch_count;
static char *rest; /* of the line */

/* Returns the next word of the line; "" if there is none. */
static const char *
next_word(void)
{
	const char *word = strtok_r(NULL, " \n", &rest);

	return word != NULL ? word : "";
}

static struct kvstore_bytes
next_bytes(void)
{
	return kvstore_text(next_word());
}

static unsigned
next_number(void)
{
	return (unsigned)strtoul(next_word(), NULL, 10);
}

static bool
is(const char *word, const char *other)
{
	return strcmp(word, other) == 0;
}

static void
log_in(void)
{
	const char *user = next_word();

	kvstore_set_user(store, user, next_word());
}

static bool
run_setting(const char *verb)
{
	if (is(verb, "user"))
		kvstore_set_user(store, "default", next_word());
	else if (is(verb, "login"))
		log_in();
	else if (is(verb, "tls"))
		kvstore_set_tls(store, next_word(), NULL, NULL);
	else if (is(verb, "timeout"))
		kvstore_set_timeout(store, next_number());
	else if (is(verb, "database"))
		kvstore_set_database(store, next_number());
	else if (is(verb, "local"))
		kvstore_set_local(store, next_number() != 0);
	else
		return false;
	return true;
}

static enum kvstore_status
run_scan(struct kvstore_bytes prefix, bool is_reverse)
{
	struct kvstore_cursor *cursor = kvstore_scan_prefix(store, prefix);
	struct kvstore_bytes key;

	if (is_reverse)
		kvstore_cursor_reverse(cursor);
	while (kvstore_next(cursor, &key, NULL))
		printf("%s ", key.data);
	return kvstore_cursor_close(cursor);
}

/* The requests are "get KEY", "put KEY VALUE", "add KEY" or "range A B". */
static void
fill_batch(void)
{
	kvstore_batch_clear(batch);
	batch_count = 0;
	for (const char *verb; (verb = next_word())[0] != '\0'; batch_count++) {
		struct kvstore_bytes key = next_bytes();

		if (is(verb, "get"))
			kvstore_batch_get(batch, key);
		else if (is(verb, "put"))
			kvstore_batch_put(batch, key, next_bytes(), 0);
		else if (is(verb, "add"))
			kvstore_batch_increment(batch, key, 1);
		else
			kvstore_batch_delete_range(batch, key, next_bytes());
	}
}

/* Prints "STATUS:VALUE:NUMBER" for each request. */
static enum kvstore_status
run_batch(bool is_commit)
{
	enum kvstore_status status;

	fill_batch();
	status = (is_commit ? kvstore_commit : kvstore_pipeline)(store, batch);
	for (size_t i = 0; i < batch_count; i++) {
		const struct kvstore_result *result =
		    kvstore_batch_result(batch, i);

		printf("%d:%s:%lld ", (int)result->status, result->value.data,
		    (long long)result->number);
	}
	return status;
}

/* Waits for the first event of a new watcher, or else for a change. */
static enum kvstore_status
run_watch(bool is_new)
{
	const struct kvstore_event *event;
	unsigned places = 0;
	enum kvstore_status status;

	if (is_new) {
		kvstore_watch_close(watcher);
		watcher = kvstore_watch(store, next_bytes(), NULL);
	}
	do
		status = kvstore_watch_next(watcher, &event, 60000);
	while (status == KVSTORE_OK && !is_new &&
	    event->kind == KVSTORE_EVENT_PLACE && ++places < PLACES_MAX);
	if (status == KVSTORE_OK)
		printf("%s ",
		    event->kind == KVSTORE_EVENT_GAP ? "gap" : event->key.data);
	return status;
}

static enum kvstore_status
run_call(const char *verb)
{
	struct kvstore_bytes key;
	enum kvstore_status status;

	if (run_setting(verb))
		return KVSTORE_OK;
	if (is(verb, "commit") || is(verb, "pipeline"))
		return run_batch(is(verb, "commit"));
	if (is(verb, "watch") || is(verb, "change"))
		return run_watch(is(verb, "watch"));
	key = next_bytes();
	if (is(verb, "scan") || is(verb, "reverse"))
		return run_scan(key, is(verb, "reverse"));
	if (is(verb, "put"))
		return kvstore_put(store, key, next_bytes(), 0);
	if (is(verb, "delete"))
		return kvstore_delete(store, key);
	if (is(verb, "delete-prefix"))
		return kvstore_delete_prefix(store, key);
	if (is(verb, "add"))
		return kvstore_increment(store, key, 1, NULL);
	status = kvstore_get(store, key, &key);
	printf("%s ", key.data);
	return status;
}

int
main(int argc, char **argv)
{
	char *line = NULL;
	size_t size = 0;

	store = kvstore_open(argc > 1 ? argv[1] : NULL);
	batch = kvstore_batch_create();
	while (getline(&line, &size, stdin) > 0 && !is(line, "end\n")) {
		printf("%d\n", (int)run_call(strtok_r(line, " \n", &rest)));
		fflush(stdout);
	}
	free(line);
	kvstore_watch_close(watcher);
	kvstore_batch_close(batch);
	kvstore_close(store);
	return 0;
}
