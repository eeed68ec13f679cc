#include "frontend/http/reads/http_groups.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/engine/types/json/value_json.h"
#include "common/engine/types/stream_groups.h"
#include "frontend/core/store/element_walk.h"
#include "frontend/http/message/http_page.h"

/* A cursor is the kind of its record, and then a name or an id. */
#define CURSOR_AT_END 0xffu

/* Appends the length of a list that belongs to a group or a consumer. */
static enum status
append_length(const struct http_groups_page *page, const char *name,
    enum group_record_kind kind, const struct group_record *owner,
    struct error *err)
{
	const struct group_record any = {
	    .kind = kind, .group = owner->group, .consumer = owner->consumer};
	struct tree_range list;

	if (stream_groups_list(page->stream, &any, &list, err) != STATUS_OK)
		return err->code;
	buffer_printf(
	    page->body, ",\"%s\":%" PRIu64, name, list.end - list.from);
	return STATUS_OK;
}

/* The lag is counted, so it is also known where XINFO GROUPS has null. */
static enum status
append_group(const struct http_groups_page *page,
    const struct group_record *group, struct error *err)
{
	struct tree_range undelivered;

	value_json_append_text(page->body, "name", group->group);
	buffer_append_byte(page->body, ',');
	http_page_append_id(page->body, "last_id", group->id);
	if (stream_groups_undelivered(page->stream, group, &undelivered, err) !=
		STATUS_OK ||
	    append_length(page, "consumers", RECORD_CONSUMER, group, err) !=
		STATUS_OK)
		return err->code;
	buffer_printf(page->body, ",\"lag\":%" PRIu64,
	    undelivered.end - undelivered.from);
	return append_length(page, "pending", RECORD_PENDING, group, err);
}

static enum status
append_consumer(const struct http_groups_page *page,
    const struct group_record *consumer, struct error *err)
{
	value_json_append_text(page->body, "name", consumer->consumer);
	buffer_printf(page->body, ",\"idle_ms\":%" PRIu64,
	    u64_excess(page->now_ms, consumer->seen_ms));
	if (consumer->active_ms != 0)
		buffer_printf(page->body, ",\"inactive_ms\":%" PRIu64,
		    u64_excess(page->now_ms, consumer->active_ms));
	return append_length(page, "pending", RECORD_OWNED, consumer, err);
}

static enum status
append_pending(const struct http_groups_page *page,
    struct group_record *pending, struct error *err)
{
	bool is_owned = pending->kind == RECORD_OWNED;
	bool found;

	/* Only the group's list has the time and the count. */
	pending->kind = RECORD_PENDING;
	if (is_owned &&
	    stream_groups_find(page->stream, pending, &found, err) != STATUS_OK)
		return err->code;
	http_page_append_id(page->body, "id", pending->id);
	buffer_append_byte(page->body, ',');
	value_json_append_text(page->body, "consumer", pending->consumer);
	buffer_printf(page->body,
	    ",\"idle_ms\":%" PRIu64 ",\"deliveries\":%" PRIu64,
	    u64_excess(page->now_ms, pending->delivered_ms),
	    pending->delivery_count);
	return STATUS_OK;
}

static enum status
append_record(
    const struct http_groups_page *page, uint64_t rank, struct error *err)
{
	struct group_record record;
	struct arena names = {0};
	enum status status;

	if (stream_groups_at(page->stream, rank, &record, err) != STATUS_OK)
		return err->code;
	record.group = arena_dup(&names, record.group);
	record.consumer = arena_dup(&names, record.consumer);
	buffer_append_byte(page->body, '{');
	if (record.kind == RECORD_GROUP)
		status = append_group(page, &record, err);
	else if (record.kind == RECORD_CONSUMER)
		status = append_consumer(page, &record, err);
	else
		status = append_pending(page, &record, err);
	buffer_append_byte(page->body, '}');
	arena_deinit(&names);
	return status;
}

static enum status
append_cursor(const struct tree *stream, uint64_t rank, uint64_t end,
    struct buffer *out, struct error *err)
{
	uint8_t id[STREAM_ID_BYTES];
	struct group_record record;

	if (rank == end) {
		buffer_append_byte(out, CURSOR_AT_END);
		return STATUS_OK;
	}
	if (stream_groups_at(stream, rank, &record, err) != STATUS_OK)
		return err->code;
	stream_id_store(id, record.id);
	buffer_append_byte(out, (uint8_t)record.kind);
	if (record.kind == RECORD_GROUP)
		buffer_append_slice(out, record.group);
	else if (record.kind == RECORD_CONSUMER)
		buffer_append_slice(out, record.consumer);
	else
		buffer_append(out, id, sizeof(id));
	return STATUS_OK;
}

/* Finds the rank at which the page starts, in the list of `any`. */
static enum status
find_start(const struct http_groups_page *page, const struct group_record *any,
    struct tree_range *list, uint64_t *start, struct error *err)
{
	const struct http_page_query *query = page->query;
	bool has_ids = query->route == HTTP_PAGE_PENDING;
	struct group_record first = *any;
	struct slice key = query->cursor;
	struct tree_range rest;
	struct slice head;

	if (stream_groups_list(page->stream, any, list, err) != STATUS_OK)
		return err->code;
	*start = query->is_reverse || key.size > 0 ? list->end : list->from;
	if (query->has_position)
		*start = u64_min(list->from + query->position, list->end);
	if (query->has_id) {
		first.id = query->id;
	} else if (!bytes_take(&key, 1, &head) ||
	    head.data[0] == CURSOR_AT_END) {
		return STATUS_OK;
	} else if (head.data[0] != any->kind ||
	    key.size > GROUP_NAME_BYTES_MAX ||
	    (has_ids && key.size != STREAM_ID_BYTES)) {
		return error_set(err, STATUS_INVALID,
		    "the cursor is not one of this list; start again without "
		    "it");
	} else if (has_ids) {
		first.id = stream_id_load(key.data);
	} else if (any->kind == RECORD_GROUP) {
		first.group = key;
	} else {
		first.consumer = key;
	}
	if (stream_groups_from(page->stream, &first, &rest, err) != STATUS_OK)
		return err->code;
	*start = rest.from;
	return STATUS_OK;
}

static enum status
append_list(const struct http_groups_page *page, const struct group_record *any,
    struct page_bounds *bounds, struct error *err)
{
	bool is_reverse = page->query->is_reverse;
	struct tree_range list;
	uint64_t start = 0;
	uint64_t edge;
	uint64_t at;

	if (find_start(page, any, &list, &start, err) != STATUS_OK)
		return err->code;
	bounds->count = list.end - list.from;
	bounds->position = start - list.from;
	edge = is_reverse ? list.from : list.end;
	at = start;
	for (unsigned i = 0; i < page->query->limit && at != edge &&
	     buffer_size(page->body) < HTTP_PAGE_BYTES;
	     i++) {
		if (i > 0)
			buffer_append_byte(page->body, ',');
		if (append_record(page, is_reverse ? --at : at++, err) !=
		    STATUS_OK)
			return err->code;
	}
	if (at != edge &&
	    append_cursor(page->stream, at, list.end, &bounds->next, err) !=
		STATUS_OK)
		return err->code;
	if (start == (is_reverse ? list.end : list.from))
		return STATUS_OK;
	return append_cursor(
	    page->stream, start, list.end, &bounds->previous, err);
}

enum status
http_groups_append(const struct http_groups_page *page,
    struct page_bounds *bounds, bool *found, struct error *err)
{
	const struct http_page_query *query = page->query;
	struct group_record group = {
	    .kind = RECORD_GROUP, .group = query->group};
	struct group_record any = group;

	*found = true;
	if (query->route == HTTP_PAGE_GROUPS) {
		buffer_printf(page->body, ",\"groups\":[");
		return append_list(page, &any, bounds, err);
	}
	if (stream_groups_find(page->stream, &group, found, err) != STATUS_OK)
		return err->code;
	if (!*found)
		return STATUS_OK;
	if (query->route == HTTP_PAGE_PENDING) {
		any.kind = query->consumer.data != NULL ? RECORD_OWNED
							: RECORD_PENDING;
		any.consumer = query->consumer;
		buffer_printf(page->body, ",\"pending\":[");
		return append_list(page, &any, bounds, err);
	}
	any.kind = RECORD_CONSUMER;
	group.group = query->group;
	buffer_printf(page->body, ",\"group\":{");
	if (append_group(page, &group, err) != STATUS_OK)
		return err->code;
	buffer_printf(page->body, "},\"consumers\":[");
	return append_list(page, &any, bounds, err);
}
