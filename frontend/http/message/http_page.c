#include "frontend/http/message/http_page.h"

#include <inttypes.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"
#include "common/codec/hex.h"
#include "common/base/limits.h"
#include "common/engine/types/json/stream_groups_json.h"
#include "common/engine/types/stream_groups.h"
#include "frontend/core/store/element_walk.h"
#include "frontend/http/message/http_consistency.h"
#include "frontend/http/message/http_target.h"

#define PAGING "cursor, position, reverse, limit, "

static const struct {
	const char *path;
	const char *parameters; /* each is followed by ", " */
} routes[HTTP_PAGE_ROUTES] = {
    [HTTP_PAGE_ELEMENTS] = {"-/elements",
	"key, " PAGING "id, member, contains, cut, refs, "},
    [HTTP_PAGE_GROUPS] = {"-/groups", "key, " PAGING},
    [HTTP_PAGE_CONSUMERS] = {"-/consumers", "key, group, " PAGING},
    [HTTP_PAGE_PENDING] = {"-/pending", "key, group, consumer, " PAGING "id, "},
    [HTTP_PAGE_SEARCH] = {"-/search", "match, prefix, cursor, limit, local, "},
    [HTTP_PAGE_SIZES] = {"-/sizes", "prefix, cursor, local, "},
    [HTTP_PAGE_SHARDS] = {"-/shards", ""},
    [HTTP_PAGE_INDEXES] = {"-/indexes", ""},
    [HTTP_PAGE_QUERY] = {"-/query", "index, q, position, limit, cut, "},
};

enum http_page_route
http_page_route_of(struct slice path)
{
	unsigned route = 0;

	while (route < HTTP_PAGE_ROUTES &&
	    !slice_equal(path, slice_of_string(routes[route].path)))
		route++;
	return (enum http_page_route)route;
}

static bool
has_parameter(enum http_page_route route, struct slice name)
{
	for (const char *at = routes[route].parameters; *at != '\0';) {
		size_t size = strcspn(at, ",");

		if (slice_equal(name, slice_of(at, size)))
			return true;
		at += size + strlen(", ");
	}
	return false;
}

bool
http_page_decode_cursor(struct slice text, struct buffer *out)
{
	for (; text.size > 0; text = text_behind(text, 2)) {
		int byte = text_hex_byte(text);

		if (byte < 0)
			return false;
		buffer_append_byte(out, (uint8_t)byte);
	}
	return true;
}

static bool
parse_cursor(struct http_page_query *query, struct slice text,
    struct http_problem *problem)
{
	struct buffer bytes = {0};
	bool is_valid = http_page_decode_cursor(text, &bytes);

	query->cursor = arena_dup(&query->memory, buffer_slice(&bytes));
	buffer_deinit(&bytes);
	return is_valid ||
	    http_problem_set_field(problem, 400, "cursor",
		"cursor must be a cursor from an earlier response");
}

static bool
parse_position(struct http_page_query *query, struct slice text,
    struct http_problem *problem)
{
	int64_t number = -1;

	query->has_position = decimal_parse(text, &number) && number >= 0;
	query->position = (uint64_t)number;
	return query->has_position ||
	    http_problem_set_field(problem, 400, "position",
		"position must be a whole number from 0");
}

static bool
parse_id(struct http_page_query *query, struct slice text,
    struct http_problem *problem)
{
	json_t *json = json_stringn((const char *)text.data, text.size);

	query->has_id = stream_json_read_id(json, &query->id);
	json_decref(json);
	return query->has_id ||
	    http_problem_set_field(problem, 400, "id",
		"id must be the id of a stream entry, such as 1700000000000-0");
}

/* Keeps a parameter whose value is any bytes. */
static bool
parse_bytes(struct http_page_query *query,
    const struct http_parameter *parameter, struct http_problem *problem)
{
	const struct {
		const char *name;
		struct slice *value;
		size_t bytes_max;
	} all[] = {
	    {"key", &query->key, KEY_BYTES_MAX},
	    {"group", &query->group, GROUP_NAME_BYTES_MAX},
	    {"consumer", &query->consumer, GROUP_NAME_BYTES_MAX},
	    {"member", &query->member, KEY_BYTES_MAX},
	    {"contains", &query->contains, HTTP_PAGE_PATTERN_BYTES_MAX},
	    {"match", &query->match, HTTP_PAGE_PATTERN_BYTES_MAX},
	    {"index", &query->index, KEY_BYTES_MAX},
	    {"q", &query->text, KEY_BYTES_MAX},
	    {"prefix", &query->prefix, KEY_BYTES_MAX},
	};

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
		if (!slice_is_word(parameter->name, all[i].name))
			continue;
		if (parameter->value.size > all[i].bytes_max)
			return http_problem_set_limit(problem, 414, all[i].name,
			    all[i].name, all[i].bytes_max);
		*all[i].value = parameter->value.size == 0
		    ? slice_of("", 0)
		    : arena_dup(&query->memory, parameter->value);
	}
	return true;
}

static bool
parse_parameter(void *context, const struct http_parameter *parameter,
    struct http_problem *problem)
{
	struct http_page_query *query = context;
	struct slice name = parameter->name;
	struct slice value = parameter->value;

	if (slice_is_word(name, "consistency"))
		return http_consistency_parse(
		    value, &query->consistency, problem);
	if (!has_parameter(query->route, name))
		return http_problem_set_field(problem, 400, "query",
		    "the parameters are %sconsistency and db",
		    routes[query->route].parameters);
	if (slice_is_word(name, "cursor"))
		return parse_cursor(query, value, problem);
	if (slice_is_word(name, "position"))
		return parse_position(query, value, problem);
	if (slice_is_word(name, "id"))
		return parse_id(query, value, problem);
	if (slice_is_word(name, "reverse"))
		return http_switch_take(
		    value, "reverse", &query->is_reverse, problem);
	if (slice_is_word(name, "refs"))
		return http_switch_take(
		    value, "refs", &query->has_refs, problem);
	if (slice_is_word(name, "limit"))
		return http_count_take(value, "limit", "a number",
		    HTTP_PAGE_COUNT_MAX, &query->limit, problem);
	if (slice_is_word(name, "cut"))
		return http_count_take(value, "cut", "a number of bytes",
		    VALUE_BYTES_MAX, &query->cut, problem);
	return parse_bytes(query, parameter, problem);
}

static bool
check_required(const struct http_page_query *query, const char *name,
    bool is_given, struct http_problem *problem)
{
	return is_given ||
	    !has_parameter(query->route, slice_of_string(name)) ||
	    http_problem_set_field(
		problem, 400, name, "the parameter %s is required", name);
}

bool
http_page_parse(struct slice query, struct buffer *scratch,
    struct http_page_query *out, struct http_problem *problem)
{
	out->limit = HTTP_PAGE_COUNT_DEFAULT;
	out->cut = HTTP_PAGE_CUT_DEFAULT;
	if (!http_query_take(query, scratch, parse_parameter, out, problem))
		return false;
	if ((out->cursor.size > 0) + out->has_position + out->has_id +
		(out->member.data != NULL) >
	    1)
		return http_problem_set_field(problem, 400, "query",
		    "give only one of cursor, position, id and member");
	return check_required(out, "key", out->key.size > 0, problem) &&
	    check_required(out, "group", out->group.data != NULL, problem) &&
	    check_required(out, "index", out->index.data != NULL, problem) &&
	    check_required(out, "match", out->match.size > 0, problem);
}

void
http_page_encode_cursor(struct buffer *body, struct slice cursor)
{
	buffer_append_byte(body, '"');
	hex_append(body, cursor.data, cursor.size);
	buffer_append_byte(body, '"');
}

void
http_page_append_cursor(
    struct buffer *body, const char *name, struct slice cursor)
{
	buffer_printf(body, ",\"%s\":", name);
	if (cursor.size > 0)
		http_page_encode_cursor(body, cursor);
	else
		buffer_printf(body, "null");
}

void
http_page_append_id(struct buffer *body, const char *name, struct stream_id id)
{
	buffer_printf(
	    body, "\"%s\":\"%" PRIu64 "-%" PRIu64 "\"", name, id.ms, id.number);
}

void
http_page_finish(struct buffer *body, const struct page_bounds *bounds)
{
	buffer_printf(body,
	    "],\"count\":%" PRIu64 ",\"position\":%" PRIu64 "%s", bounds->count,
	    bounds->position, bounds->is_estimate ? ",\"estimated\":true" : "");
	http_page_append_cursor(body, "next", buffer_slice(&bounds->next));
	http_page_append_cursor(
	    body, "previous", buffer_slice(&bounds->previous));
	buffer_printf(body, "}\n");
}
