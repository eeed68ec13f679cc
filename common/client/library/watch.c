#include "common/base/mem.h"
#include "common/os/clock.h"
#include "common/client/event_reader.h"
#include "common/client/library/request.h"
#include "common/client/library/store.h"
#include "common/protocols/binary/frame_format.h"

/* Any longer time to wait counts as this: some 30 years. */
#define WAIT_MS_MAX 1000000000000u

struct kvstore_watcher {
	struct kvstore *store;
	unsigned database; /* that the store had at the beginning */
	struct failover nodes; /* those of the store, by another connection */
	struct event_reader reader;
	struct kvstore_event event; /* the last one, of what follows */
	struct buffer key;
	struct buffer value;
	struct buffer cause;
	struct buffer place;
};

struct kvstore_watcher *
kvstore_watch(
    struct kvstore *store, struct kvstore_bytes prefix, const char *after)
{
	return kvstore_watch_with(store, prefix, after, 0);
}

struct kvstore_watcher *
kvstore_watch_with(struct kvstore *store, struct kvstore_bytes prefix,
    const char *after, unsigned flags)
{
	struct kvstore_watcher *watcher = mem_new(sizeof(*watcher));

	watcher->store = store;
	failover_init_like(&watcher->nodes, &store->nodes);
	event_reader_init(&watcher->reader, &watcher->nodes,
	    request_slice(prefix), request_slice(kvstore_text(after)));
	watcher->database = store->database;
	watcher->reader.database = (uint8_t)store->database;
	watcher->reader.is_local = store->is_local;
	if ((flags & KVSTORE_WATCH_KEY) != 0)
		watcher->reader.flags |= FRAME_ONE_KEY;
	if ((flags & KVSTORE_WATCH_INITIAL) != 0)
		watcher->reader.flags |= FRAME_INITIAL_KEYS;
	return watcher;
}

static void
keep_event(struct kvstore_watcher *watcher, const struct frame_event *event)
{
	struct kvstore_event *out = &watcher->event;
	bool is_range = event->kind == FRAME_EVENT_DELETE_RANGE;
	/* A hash or a set is none for this library. */
	bool has_value = event->has_value && event->type == 0;
	struct kvstore_bytes value = store_keep(&watcher->value,
	    has_value || is_range ? event->value : SLICE_EMPTY);

	*out = (struct kvstore_event){
	    .kind = (enum kvstore_event_kind)event->kind,
	    .key = store_keep(&watcher->key, event->key),
	    .end = is_range ? value : kvstore_text(""),
	    .value = is_range ? kvstore_text("") : value,
	    .has_value = has_value,
	    .sequence = event->sequence,
	    .ttl_ms = event->ttl_ms,
	    .cause = store_keep(&watcher->cause, event->cause).data,
	    .place = store_keep(&watcher->place, event->place).data,
	};
}

static enum kvstore_status
fail(struct kvstore *store, enum status status,
    const struct frame_failure *failure, const struct error *err)
{
	if (status == STATUS_TIMEOUT)
		return store_set_result(store, KVSTORE_NOT_FOUND, err->text);
	store_set_result(store, KVSTORE_OK, err->text);
	return request_take_failure(failure, &store->result);
}

enum kvstore_status
kvstore_watch_next(struct kvstore_watcher *watcher,
    const struct kvstore_event **event, uint64_t timeout_ms)
{
	struct kvstore *store = watcher->store;
	uint64_t now_ns = clock_monotonic_ns(&clock_system);
	struct frame_failure failure = {0};
	struct frame_event next;
	struct error err;
	const struct frame_request request = {
	    .start = buffer_slice(&watcher->reader.prefix),
	    .value = buffer_slice(&watcher->reader.place)};
	enum status status;

	*event = NULL;
	if (store_check(store, watcher->database, &request) != KVSTORE_OK)
		return store->result.status;
	if (timeout_ms > WAIT_MS_MAX)
		timeout_ms = WAIT_MS_MAX;
	/* Options changed since the last call apply to the next connection. */
	watcher->nodes.options = store->nodes.options;
	status = event_reader_next(&watcher->reader,
	    now_ns + timeout_ms * 1000000, &next, &failure, &err);
	if (status != STATUS_OK)
		return fail(store, status, &failure, &err);
	keep_event(watcher, &next);
	*event = &watcher->event;
	return store_set_result(store, KVSTORE_OK, "");
}

void
kvstore_watch_close(struct kvstore_watcher *watcher)
{
	if (watcher == NULL)
		return;
	event_reader_deinit(&watcher->reader);
	failover_deinit(&watcher->nodes);
	buffer_deinit(&watcher->key);
	buffer_deinit(&watcher->value);
	buffer_deinit(&watcher->cause);
	buffer_deinit(&watcher->place);
	mem_free(watcher);
}
