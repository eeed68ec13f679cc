#include "common/base/mem.h"
#include "common/client/library/request.h"
#include "common/client/library/store.h"
#include "common/protocols/binary/frame_format.h"

/* Of the first page; later ones are as large as the node makes them. */
#define FIRST_PAGE_COUNT 100

struct kvstore_cursor {
	struct kvstore *store;
	unsigned database; /* that the store had at the beginning */
	bool is_local; /* likewise */
	struct buffer start; /* of what is left */
	struct buffer end;
	bool is_reverse;
	struct buffer page; /* its entries, as they came */
	struct slice rest; /* those that have not been returned */
	bool has_keys_only; /* so they have no values */
	bool has_begun;
	bool is_last; /* no page follows */
	struct buffer key; /* the entry that was returned */
	struct buffer value;
	struct kvstore_result result;
	struct error err; /* whose text the result has */
};

struct kvstore_cursor *
kvstore_scan(
    struct kvstore *store, struct kvstore_bytes start, struct kvstore_bytes end)
{
	struct kvstore_cursor *cursor = mem_new(sizeof(*cursor));

	cursor->store = store;
	cursor->database = store->database;
	cursor->is_local = store->is_local;
	buffer_append_slice(&cursor->start, request_slice(start));
	buffer_append_slice(&cursor->end, request_slice(end));
	cursor->result.error = cursor->err.text;
	cursor->result.value = kvstore_text("");
	return cursor;
}

struct kvstore_cursor *
kvstore_scan_prefix(struct kvstore *store, struct kvstore_bytes prefix)
{
	struct kvstore_cursor *cursor =
	    kvstore_scan(store, prefix, kvstore_text(""));

	buffer_append_prefix_end(&cursor->end, request_slice(prefix));
	return cursor;
}

void
kvstore_cursor_reverse(struct kvstore_cursor *cursor)
{
	cursor->is_reverse = true;
}

/* Makes the next page start at `next`. */
static void
cut_range(struct kvstore_cursor *cursor, struct slice next)
{
	struct buffer *bound =
	    cursor->is_reverse ? &cursor->end : &cursor->start;

	buffer_replace(bound, next);
}

static bool
read_page(struct kvstore_cursor *cursor, bool wants_keys_only)
{
	struct kvstore *store = cursor->store;
	struct frame_request request = {.opcode = FRAME_OPCODE_SCAN,
	    .flags = store->read_flags |
		(wants_keys_only ? FRAME_KEYS_ONLY : 0) |
		(cursor->is_reverse ? FRAME_REVERSE : 0),
	    .is_local = cursor->is_local,
	    .start = buffer_slice(&cursor->start),
	    .end = buffer_slice(&cursor->end),
	    .count_max = cursor->has_begun ? 0 : FIRST_PAGE_COUNT};
	unsigned database = store->database;
	struct frame_reply reply;
	enum kvstore_status status;

	store->database = cursor->database;
	status = store_call(store, &request, &reply);
	store->database = database;
	if (status != KVSTORE_OK) {
		cursor->err = store->err;
		cursor->result = store->result;
		cursor->result.error = cursor->err.text;
		return false;
	}
	cursor->has_begun = true;
	cursor->has_keys_only = wants_keys_only;
	cursor->is_last = !reply.more;
	buffer_replace(&cursor->page, reply.list);
	cursor->rest = buffer_slice(&cursor->page);
	cut_range(cursor, reply.next);
	return true;
}

/* Discards the page, to resume after the last key returned. */
static void
leave_page(struct kvstore_cursor *cursor)
{
	struct slice last = buffer_slice(&cursor->key);

	cursor->rest = SLICE_EMPTY;
	cursor->is_last = false;
	if (last.size == 0)
		return;
	/* With its trailing NUL, the key is its own immediate successor. */
	if (cursor->is_reverse)
		last.size--;
	cut_range(cursor, last);
}

bool
kvstore_next(struct kvstore_cursor *cursor, struct kvstore_bytes *key,
    struct kvstore_bytes *value)
{
	struct frame_entry entry;

	*key = kvstore_text("");
	if (value != NULL)
		*value = *key;
	if (cursor->result.status != KVSTORE_OK)
		return false;
	if (value != NULL && cursor->has_keys_only)
		leave_page(cursor);
	while (!frame_reply_next_entry(&cursor->rest, &entry)) {
		if (cursor->is_last || !read_page(cursor, value == NULL))
			return false;
	}
	cursor->result.sequence = entry.sequence;
	cursor->result.ttl_ms = entry.ttl_ms;
	*key = store_keep(&cursor->key, entry.key);
	if (value == NULL)
		return true;
	cursor->result.value = store_keep(&cursor->value, entry.value);
	*value = cursor->result.value;
	return true;
}

const struct kvstore_result *
kvstore_cursor_result(const struct kvstore_cursor *cursor)
{
	return &cursor->result;
}

enum kvstore_status
kvstore_cursor_close(struct kvstore_cursor *cursor)
{
	enum kvstore_status status;

	if (cursor == NULL)
		return KVSTORE_OK;
	status = cursor->result.status;
	if (status != KVSTORE_OK) {
		/* Other calls may have been made since. */
		cursor->store->err = cursor->err;
		cursor->store->result = cursor->result;
		cursor->store->result.error = cursor->store->err.text;
		cursor->store->result.value = kvstore_text("");
	}
	buffer_deinit(&cursor->start);
	buffer_deinit(&cursor->end);
	buffer_deinit(&cursor->page);
	buffer_deinit(&cursor->key);
	buffer_deinit(&cursor->value);
	mem_free(cursor);
	return status;
}
