#include "frontend/http/reads/http_list.h"

#include <inttypes.h>

#include "common/base/mem.h"
#include "common/base/word.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/types/json/value_json.h"
#include "common/protocols/access/rights.h"
#include "common/engine/reader/key_reader.h"
#include "common/engine/reader/value_view.h"
#include "common/engine/reader/tcp_reader.h"
#include "frontend/http/message/http_consistency.h"
#include "frontend/http/message/http_reply.h"
#include "frontend/http/message/http_request.h"
#include "frontend/http/message/http_target.h"

struct http_list {
	struct buffer prefix;
	/* What is left of the range; an empty end: no bound. */
	struct buffer start;
	struct buffer end;
	struct buffer last; /* the last key of the page, or before it */
	struct buffer body;
	struct buffer whole; /* a large value, in one piece */
	uint8_t database;
	unsigned count_max;
	enum consistency consistency;
	bool is_local;
	bool has_values;
	bool is_reverse;
	size_t count;
	size_t bytes;
};

static bool
parameter_take(void *context, const struct http_parameter *parameter,
    struct http_problem *problem)
{
	struct http_list *list = context;
	struct slice value = parameter->value;

	if (slice_is_word(parameter->name, "prefix")) {
		buffer_clear(&list->prefix, 0);
		buffer_append_slice(&list->prefix, value);
		return true;
	}
	if (slice_is_word(parameter->name, "start_after")) {
		buffer_clear(&list->last, 0);
		buffer_append_slice(&list->last, value);
		return true;
	}
	if (slice_is_word(parameter->name, "limit"))
		return http_count_take(value, "limit", "a number",
		    HTTP_LIST_COUNT_MAX, &list->count_max, problem);
	if (slice_is_word(parameter->name, "consistency"))
		return http_consistency_parse(
		    value, &list->consistency, problem);
	if (slice_is_word(parameter->name, "values"))
		return http_switch_take(
		    value, "values", &list->has_values, problem);
	if (slice_is_word(parameter->name, "reverse"))
		return http_switch_take(
		    value, "reverse", &list->is_reverse, problem);
	return http_problem_set_field(problem, 400, "query",
	    "the parameters are prefix, start_after, limit, values, reverse, "
	    "consistency, local and db");
}

/* The keys with the prefix that come behind `last`, if there is one. */
static void
range_begin(struct http_list *list)
{
	struct slice prefix = buffer_slice(&list->prefix);
	struct slice last = buffer_slice(&list->last);

	buffer_append_slice(&list->start, prefix);
	buffer_append_prefix_end(&list->end, prefix);
	if (last.size == 0)
		return;
	if (!list->is_reverse && slice_compare(last, prefix) >= 0) {
		/* The least key that is greater has one more zero byte. */
		buffer_clear(&list->start, 0);
		buffer_append_slice(&list->start, last);
		buffer_append_byte(&list->start, 0);
	} else if (list->is_reverse &&
	    (buffer_size(&list->end) == 0 ||
		slice_compare(last, buffer_slice(&list->end)) < 0)) {
		buffer_clear(&list->end, 0);
		buffer_append_slice(&list->end, last);
	}
}

struct http_list *
http_list_create(const struct http_target *target, struct buffer *scratch,
    enum consistency *consistency, struct http_problem *problem)
{
	struct http_list *list = mem_new(sizeof(*list));

	list->database = target->database;
	list->is_local = target->is_local;
	list->count_max = HTTP_LIST_COUNT_DEFAULT;
	if (!http_query_take(
		target->query, scratch, parameter_take, list, problem)) {
		http_list_close(list);
		return NULL;
	}
	range_begin(list);
	buffer_printf(&list->body, "{\"keys\":[");
	*consistency = list->consistency;
	return list;
}

void
http_list_close(struct http_list *list)
{
	if (list == NULL)
		return;
	buffer_deinit(&list->prefix);
	buffer_deinit(&list->start);
	buffer_deinit(&list->end);
	buffer_deinit(&list->last);
	buffer_deinit(&list->body);
	buffer_deinit(&list->whole);
	mem_free(list);
}

struct slice
http_list_prefix(const struct http_list *list)
{
	return buffer_slice(&list->prefix);
}

struct key_range
http_list_range(const struct http_list *list)
{
	return (struct key_range){
	    buffer_slice(&list->start), buffer_slice(&list->end)};
}

static void
entry_add(
    struct http_list *list, struct slice key, const struct tcp_entry *entry)
{
	struct buffer *body = &list->body;

	if (list->count++ > 0)
		buffer_append_byte(body, ',');
	buffer_append_byte(body, '{');
	value_json_append_text(body, "key", key);
	buffer_printf(body, ",\"etag\":\"%" PRIu64 "\"", entry->sequence);
	if (list->has_values &&
	    (value_type_is_inline_string(entry->type) ||
		entry->value.size > 0)) {
		buffer_append_byte(body, ',');
		value_json_append(body, entry->type, entry->value);
	} else if (!value_type_is_string(entry->type)) {
		buffer_printf(
		    body, ",\"type\":\"%s\"", value_type_name(entry->type));
	}
	http_reply_ttl(body, entry->ttl_ms);
	buffer_append_byte(body, '}');
	list->bytes += entry->key.size + entry->value.size;
}

/* Ends the document, with the way to the next page if there is one. */
static void
finish(struct http_list *list, bool is_end)
{
	struct buffer *body = &list->body;

	if (is_end) {
		buffer_printf(body, "],\"next\":null}\n");
		return;
	}
	buffer_printf(body, "],\"next\":\"?limit=%u", list->count_max);
	if (list->database != 0)
		buffer_printf(body, "&db=%u", list->database);
	if (list->is_local)
		buffer_printf(body, "&local=true");
	if (list->has_values)
		buffer_printf(body, "&values=true");
	if (list->is_reverse)
		buffer_printf(body, "&reverse=true");
	if (list->consistency != CONSISTENCY_DEFAULT)
		buffer_printf(body, "&consistency=%s",
		    consistency_name(list->consistency));
	if (buffer_size(&list->prefix) > 0) {
		buffer_printf(body, "&prefix=");
		http_target_escape(body, buffer_slice(&list->prefix));
	}
	buffer_printf(body, "&start_after=");
	http_target_escape(body, buffer_slice(&list->last));
	buffer_printf(body, "\"}\n");
}

/* What became of an entry that the scan has shown. */
enum taking {
	TAKES, /* it is on the page */
	TAKES_NO_MORE, /* there is no room for it */
	TAKES_LATER, /* it is on the disk */
	TAKES_FAILED,
};

/*
 * A large value is gathered only now. What no page has room for is named
 * without its value.
 */
static enum taking
entry_take(struct http_list *list, struct key_reader *reader, struct slice key,
    struct tcp_entry entry, struct error *err)
{
	const struct tcp_store store = tcp_reader_store(reader);
	size_t size = value_size(&store, &entry);

	if (size > HTTP_ELEMENTS_BYTES_MAX)
		entry.value = SLICE_EMPTY;
	else if (list->count > 0 &&
	    list->bytes + entry.key.size + size > HTTP_LIST_BYTES_MAX)
		return TAKES_NO_MORE;
	else if (value_complete(&store, &entry, HTTP_ELEMENTS_BYTES_MAX, true,
		     &list->whole, err) != STATUS_OK)
		return err->code == STATUS_COLD ? TAKES_LATER : TAKES_FAILED;
	entry_add(list, key, &entry);
	buffer_clear(&list->last, KEY_BYTES_MAX);
	buffer_append_slice(&list->last, key);
	return TAKES;
}

/* Has the disk read what the rest of the page needs, in one wait. */
static void
ask_ahead(struct http_list *list, struct key_reader *reader,
    const struct view_scan_page *page, size_t next)
{
	const struct tcp_store store = tcp_reader_store(reader);
	size_t left = HTTP_LIST_BYTES_MAX;

	for (; next < page->count; next++) {
		struct tcp_entry entry =
		    tcp_reader_entry(reader, &page->entries[next]);
		size_t size = value_size(&store, &entry);
		struct error ignored;

		if (size > left)
			return;
		left -= size;
		(void)!value_complete(&store, &entry, HTTP_ELEMENTS_BYTES_MAX,
		    true, &list->whole, &ignored);
	}
}

/* Notes where the next run goes on; `is_left`: with this very key. */
static void
range_cut(struct http_list *list, struct slice key, bool is_left)
{
	struct buffer *bound = list->is_reverse ? &list->end : &list->start;

	buffer_clear(bound, KEY_BYTES_MAX);
	buffer_append_slice(bound, key);
	/* The end itself is not in the range. */
	if (list->is_reverse && is_left)
		buffer_append_byte(bound, 0);
}

/*
 * Takes over what the scan showed, and where it stopped, or the page does.
 */
static enum taking
page_take(struct http_list *list, const struct view_scan_page *page,
    const struct view_scan *scan, struct key_reader *reader, struct error *err)
{
	enum taking taking = TAKES;
	struct slice key = SLICE_EMPTY;

	for (size_t i = 0; i < page->count && taking == TAKES; i++) {
		key = key_reader_strip(
		    reader, list->database, page->entries[i].key);
		taking = entry_take(list, reader, key,
		    tcp_reader_entry(reader, &page->entries[i]), err);
		if (taking == TAKES_LATER)
			ask_ahead(list, reader, page, i + 1);
	}
	if (taking == TAKES && !page->is_end)
		key = key_reader_strip(
		    reader, list->database, view_scan_resume_key(scan));
	if (taking != TAKES || !page->is_end)
		range_cut(list, key, taking != TAKES);
	return taking;
}

static enum status
check_types(const struct view_scan_page *page, struct type_filter *types,
    struct error *err)
{
	for (size_t i = 0; types->hidden != 0 && i < page->count; i++)
		if (rights_check_type(types, page->entries[i].type, err) !=
		    STATUS_OK)
			return err->code;
	return STATUS_OK;
}

enum status
http_list_run(struct http_list *list, struct key_reader *reader,
    struct type_filter *types, bool *is_whole, struct error *err)
{
	struct view_scan_limits limits = {
	    .entries_max = list->count_max - list->count,
	    .bytes_max = HTTP_LIST_BYTES_MAX - list->bytes,
	    .steps_max = VIEW_SCAN_STEPS_DEFAULT,
	    .keys_only = !list->has_values,
	};
	struct key_range range = http_list_range(list);
	enum taking taking = TAKES_FAILED;
	struct view_scan_page page;
	struct view_scan *scan;
	enum status status =
	    key_reader_scan(reader, list->database, &range, &scan, err);

	if (status != STATUS_OK)
		return status;
	if (list->is_reverse)
		view_scan_reverse(scan);
	if (view_scan_read(scan, &limits, &page, err) == STATUS_OK &&
	    (!list->has_values || check_types(&page, types, err) == STATUS_OK))
		taking = page_take(list, &page, scan, reader, err);
	view_scan_close(scan);
	if (taking == TAKES_FAILED)
		return err->code;
	*is_whole = taking == TAKES_NO_MORE ||
	    (taking == TAKES &&
		(page.is_end || list->count == list->count_max ||
		    list->bytes >= HTTP_LIST_BYTES_MAX));
	if (*is_whole)
		finish(list, taking == TAKES && page.is_end);
	return STATUS_OK;
}

struct slice
http_list_body(const struct http_list *list)
{
	return buffer_slice(&list->body);
}
