#include "frontend/http/reads/http_list.h"

#include <inttypes.h>

#include "common/base/mem.h"
#include "common/codec/json_text.h"
#include "common/base/word.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/types/json/value_json.h"
#include "common/protocols/access/rights.h"
#include "common/engine/reader/key_level.h"
#include "common/engine/reader/key_reader.h"
#include "common/engine/reader/value_view.h"
#include "common/engine/reader/tcp_reader.h"
#include "frontend/http/message/http_consistency.h"
#include "frontend/http/message/http_reply.h"
#include "frontend/http/message/http_request.h"
#include "frontend/http/message/http_target.h"

/* The parameters whose values are any bytes. An empty one has no effect. */
enum list_text {
	TEXT_PREFIX,
	TEXT_DELIMITER,
	TEXT_START,
	TEXT_END,
	TEXT_LAST, /* the last name of the page, or before it */
	TEXT_COUNT
};

static const char *const text_names[TEXT_COUNT] = {
    "prefix", "delimiter", "start", "end", "start_after"};

struct http_list {
	struct buffer texts[TEXT_COUNT];
	struct key_level level;
	/* What is left of the range; an empty end: no bound. */
	struct buffer start;
	struct buffer end;
	struct buffer body;
	struct buffer prefixes; /* the items of that member */
	struct buffer whole; /* a large value, in one piece */
	uint8_t database;
	unsigned count_max;
	enum consistency consistency;
	bool is_local;
	bool has_values;
	bool is_reverse;
	bool only_counts;
	size_t count; /* of keys and common prefixes */
	size_t key_count;
	size_t bytes;
};

/* What became of an entry that the scan has shown. */
enum taking {
	TAKES, /* it is on the page */
	TAKES_NO_MORE, /* there is no room for it */
	TAKES_LATER, /* it is on the disk */
	TAKES_FAILED,
};

/* One scan of a list. */
struct list_run {
	struct http_list *list;
	struct tcp_store store;
	struct type_filter *types;
	enum taking taking; /* of the first entry that is not on the page */
	struct buffer rest; /* the bound at which that entry is the first */
	size_t ahead_bytes; /* of the values that were requested after it */
	struct error *err;
};

static struct slice
text_of(const struct http_list *list, enum list_text text)
{
	return buffer_slice(&list->texts[text]);
}

static bool
parameter_take(void *context, const struct http_parameter *parameter,
    struct http_problem *problem)
{
	struct http_list *list = context;
	struct slice value = parameter->value;

	for (size_t i = 0; i < TEXT_COUNT; i++)
		if (slice_is_word(parameter->name, text_names[i])) {
			buffer_replace(&list->texts[i], value);
			return true;
		}
	if (slice_is_word(parameter->name, "count"))
		return http_switch_take(
		    value, "count", &list->only_counts, problem);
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
	    "the parameters are prefix, delimiter, start, end, start_after, "
	    "limit, values, reverse, count, consistency, local and db");
}

static bool
check_count(const struct http_list *list, struct http_problem *problem)
{
	return !list->only_counts ||
	    (list->count_max == 0 && !list->has_values) ||
	    http_problem_set_field(problem, 400, "count",
		"count cannot be combined with limit or values");
}

/* Moves the start or the end of the range, unless that would widen it. */
static void
narrow_range(struct http_list *list, bool is_end, struct slice bound)
{
	struct buffer *own = is_end ? &list->end : &list->start;
	int order = slice_compare(bound, buffer_slice(own));

	if (bound.size > 0 &&
	    (is_end ? order < 0 || buffer_size(own) == 0 : order > 0))
		buffer_replace(own, bound);
}

static void
range_begin(struct http_list *list)
{
	struct buffer bound = {0};

	buffer_append_slice(&list->start, text_of(list, TEXT_PREFIX));
	buffer_append_prefix_end(&list->end, text_of(list, TEXT_PREFIX));
	narrow_range(list, false, text_of(list, TEXT_START));
	narrow_range(list, true, text_of(list, TEXT_END));
	if (text_of(list, TEXT_LAST).size == 0)
		return;
	key_level_resume(&list->level, text_of(list, TEXT_LAST),
	    list->is_reverse, false, &bound);
	narrow_range(list, list->is_reverse, buffer_slice(&bound));
	buffer_deinit(&bound);
}

struct http_list *
http_list_create(const struct http_target *target, struct buffer *scratch,
    enum consistency *consistency, struct http_problem *problem)
{
	struct http_list *list = mem_new(sizeof(*list));

	list->database = target->database;
	list->is_local = target->is_local;
	if (!http_query_take(
		target->query, scratch, parameter_take, list, problem) ||
	    !check_count(list, problem)) {
		http_list_close(list);
		return NULL;
	}
	if (list->count_max == 0)
		list->count_max = HTTP_LIST_COUNT_DEFAULT;
	list->level = (struct key_level){
	    text_of(list, TEXT_PREFIX).size, text_of(list, TEXT_DELIMITER)};
	range_begin(list);
	if (!list->only_counts)
		buffer_printf(&list->body, "{\"keys\":[");
	*consistency = list->consistency;
	return list;
}

void
http_list_close(struct http_list *list)
{
	if (list == NULL)
		return;
	for (size_t i = 0; i < TEXT_COUNT; i++)
		buffer_deinit(&list->texts[i]);
	buffer_deinit(&list->start);
	buffer_deinit(&list->end);
	buffer_deinit(&list->prefixes);
	buffer_deinit(&list->body);
	buffer_deinit(&list->whole);
	mem_free(list);
}

struct slice
http_list_prefix(const struct http_list *list)
{
	return text_of(list, TEXT_PREFIX);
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

	if (list->key_count++ > 0)
		buffer_append_byte(body, ',');
	buffer_append_byte(body, '{');
	value_json_append_text(body, "key", key);
	http_reply_etag(body, ',', entry->sequence);
	if (list->has_values &&
	    (value_type_is_inline_string(entry->type) ||
		entry->value.size > 0)) {
		buffer_append_byte(body, ',');
		value_json_append(body, entry->type, entry->value);
	} else if (!value_type_is_string(entry->type)) {
		json_member_text(body, "type", value_type_name(entry->type));
	}
	http_reply_ttl(body, entry->ttl_ms);
	buffer_append_byte(body, '}');
}

static void
prefix_add(struct http_list *list, struct slice prefix)
{
	struct buffer *out = &list->prefixes;

	buffer_printf(out, buffer_size(out) > 0 ? ",{" : "{");
	value_json_append_text(out, "prefix", prefix);
	buffer_append_byte(out, '}');
}

/* Ends the document, with the way to the next page if there is one. */
static void
finish(struct http_list *list, bool is_end)
{
	struct buffer *body = &list->body;

	if (list->level.delimiter.size > 0) {
		buffer_printf(body, "],\"prefixes\":[");
		buffer_append_slice(body, buffer_slice(&list->prefixes));
	}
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
	for (enum list_text text = 0; text < TEXT_COUNT; text++)
		if (text_of(list, text).size > 0) {
			buffer_printf(body, "&%s=", text_names[text]);
			http_target_escape(body, text_of(list, text));
		}
	buffer_printf(body, "\"}\n");
}

static enum status
load_value(struct list_run *run, struct tcp_entry *entry, bool is_omitted)
{
	if (run->types->hidden != 0 &&
	    rights_check_type(run->types, entry->type, run->err) != STATUS_OK)
		return run->err->code;
	return is_omitted
	    ? STATUS_OK
	    : value_complete(&run->store, entry, HTTP_ELEMENTS_BYTES_MAX, true,
		  &run->list->whole, run->err);
}

/*
 * A large value is gathered only now. What no page has room for is named
 * without its value.
 */
static enum taking
entry_take(struct list_run *run, struct tcp_entry entry)
{
	struct http_list *list = run->list;
	struct slice name = entry.key;
	size_t size = list->has_values ? value_size(&run->store, &entry) : 0;
	bool is_omitted = size > HTTP_ELEMENTS_BYTES_MAX;

	if (list->count > 0 &&
	    list->bytes + name.size + (is_omitted ? 0 : size) >
		HTTP_LIST_BYTES_MAX)
		return TAKES_NO_MORE;
	if (is_omitted)
		entry.value = SLICE_EMPTY;
	if (key_level_common_prefix(&list->level, name).size > 0) {
		prefix_add(list, name);
	} else if (list->has_values &&
	    load_value(run, &entry, is_omitted) != STATUS_OK) {
		return run->err->code == STATUS_COLD ? TAKES_LATER
						     : TAKES_FAILED;
	} else {
		entry_add(list, name, &entry);
	}
	list->count++;
	list->bytes += name.size + entry.value.size;
	buffer_replace(&list->texts[TEXT_LAST], name);
	return TAKES;
}

/* Has the disk read what the rest of the page needs, in one wait. */
static void
ask_ahead(struct list_run *run, struct tcp_entry entry)
{
	struct error ignored;

	run->ahead_bytes += value_size(&run->store, &entry);
	if (run->ahead_bytes <= HTTP_LIST_BYTES_MAX)
		(void)!value_complete(&run->store, &entry,
		    HTTP_ELEMENTS_BYTES_MAX, true, &run->list->whole, &ignored);
}

static void
on_entry(void *context, const struct tcp_entry *entry)
{
	struct list_run *run = context;
	struct http_list *list = run->list;

	if (list->only_counts)
		list->count++;
	else if (run->taking == TAKES_LATER)
		ask_ahead(run, *entry);
	else if (run->taking == TAKES &&
	    (run->taking = entry_take(run, *entry)) != TAKES)
		key_level_resume(&list->level, entry->key, list->is_reverse,
		    true, &run->rest);
}

/* Scans a part of the range, and removes what was taken from it. */
static enum status
scan_range(struct list_run *run, bool *is_end, struct error *err)
{
	struct http_list *list = run->list;
	const struct tcp_range range = {.database = list->database,
	    .start = buffer_slice(&list->start),
	    .end = buffer_slice(&list->end),
	    .is_reverse = list->is_reverse,
	    .keys_only = !list->has_values,
	    .steps_max = VIEW_SCAN_STEPS_DEFAULT,
	    .entries_max = list->only_counts ? VIEW_SCAN_STEPS_DEFAULT
					     : list->count_max - list->count,
	    .bytes_max = HTTP_LIST_BYTES_MAX - list->bytes};
	struct buffer resume = {0};
	enum status status = key_level_scan(&list->level, &run->store, &range,
	    &(struct key_level_visitor){on_entry, run, &resume, is_end}, err);

	/* A denied request may run again, and must list no key twice. */
	narrow_range(list, list->is_reverse,
	    buffer_slice(run->taking == TAKES ? &resume : &run->rest));
	buffer_deinit(&resume);
	buffer_deinit(&run->rest);
	return status;
}

enum status
http_list_run(struct http_list *list, struct key_reader *reader,
    struct type_filter *types, bool *is_whole, struct error *err)
{
	struct error failure;
	struct list_run run = {.list = list,
	    .store = tcp_reader_store(reader),
	    .types = types,
	    .err = &failure};
	bool is_end = false;

	if (scan_range(&run, &is_end, err) != STATUS_OK)
		return err->code;
	if (run.taking == TAKES_FAILED)
		return error_copy(err, &failure);
	if (list->only_counts) {
		*is_whole = is_end;
		if (is_end)
			buffer_printf(
			    &list->body, "{\"count\":%zu}\n", list->count);
		return STATUS_OK;
	}
	*is_whole = run.taking == TAKES_NO_MORE ||
	    (run.taking == TAKES &&
		(is_end || list->count == list->count_max ||
		    list->bytes >= HTTP_LIST_BYTES_MAX));
	if (*is_whole)
		finish(list, run.taking == TAKES && is_end);
	return STATUS_OK;
}

struct slice
http_list_body(const struct http_list *list)
{
	return buffer_slice(&list->body);
}
