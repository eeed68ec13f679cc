#include "frontend/http/message/http_target.h"

#include <sys/types.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"
#include "common/engine/shard/slot.h"
#include "frontend/http/message/http_page.h"
#include "frontend/http/message/http_path.h"

#define CONSOLE_FILES "-/console/"
#define COMMANDS "-/command/"

/* Writes at most text.size bytes to `to`; -1 at a '%' that is no escape. */
static ssize_t
decode(uint8_t *to, struct slice text, bool plus_is_blank)
{
	uint8_t *start = to;

	for (size_t i = 0; i < text.size; i++) {
		int byte;

		if (text.data[i] == '+' && plus_is_blank) {
			*to++ = ' ';
			continue;
		}
		if (text.data[i] != '%') {
			*to++ = text.data[i];
			continue;
		}
		byte = text_hex_byte(text_behind(text, i + 1));
		if (byte < 0)
			return -1;
		*to++ = (uint8_t)byte;
		i += 2;
	}
	return to - start;
}

/* True if there are bytes that may not stand in a target. */
static bool
is_unclean(struct slice target)
{
	for (size_t i = 0; i < target.size; i++)
		if (target.data[i] <= ' ' || target.data[i] == 0x7f ||
		    target.data[i] == '#')
			return true;
	return false;
}

static bool
is_console_file(struct slice path)
{
	return text_take(&path, CONSOLE_FILES) && path.size > 0;
}

static bool
find_bridged(struct slice path, struct http_target *out)
{
	static const struct {
		const char *path;
		enum http_bridged_route route;
	} routes[] = {
	    {"-/command", HTTP_BRIDGED_COMMAND},
	    {"-/command/", HTTP_BRIDGED_COMMAND},
	    {"-/command/pipeline", HTTP_BRIDGED_PIPELINE},
	    {"-/command/multi-exec", HTTP_BRIDGED_TRANSACTION},
	    {"-/status", HTTP_BRIDGED_STATUS},
	};

	for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++)
		if (slice_equal(path, slice_of_string(routes[i].path))) {
			out->resource = HTTP_RESOURCE_BRIDGED;
			out->route = routes[i].route;
			return true;
		}
	if (!text_take(&path, "-/indexes/") || path.size == 0)
		return false;
	out->resource = HTTP_RESOURCE_BRIDGED;
	out->route = HTTP_BRIDGED_INDEX;
	out->key = path;
	return true;
}

/* Takes a path that is not decoded, because a word may contain a slash. */
static bool
find_path_command(struct slice path, struct http_target *out)
{
	struct slice words = path;
	struct slice name;

	if (!text_take(&words, COMMANDS))
		return false;
	if (find_bridged(path, out))
		return true;
	out->resource = HTTP_RESOURCE_BRIDGED;
	out->key = words;
	(void)text_cut(&words, '/', &name);
	out->route = slice_is_word(name, "subscribe") ||
		slice_is_word(name, "psubscribe")
	    ? HTTP_BRIDGED_SUBSCRIBE
	    : HTTP_BRIDGED_PATH;
	return true;
}

/* Finds a bridged route, a route with pages, or a file of the console. */
static bool
find_other(
    struct slice path, struct http_target *out, struct http_problem *problem)
{
	if (find_bridged(path, out))
		return true;
	if (http_page_route_of(path) != HTTP_PAGE_ROUTES) {
		out->resource = HTTP_RESOURCE_BROWSE;
		out->key = path;
		return true;
	}
	if (path.size == 2 || is_console_file(path)) {
		out->resource = HTTP_RESOURCE_CONSOLE;
		out->key = text_behind(
		    path, path.size == 2 ? 2 : strlen(CONSOLE_FILES));
		return true;
	}
	return http_problem_set(problem, 404,
	    "/-/ is the console; the other paths under it are kv/{key}, "
	    "raw/{key}, db/{db}/raw/{key}, keys, batch, edit, command, "
	    "command/pipeline, command/multi-exec, "
	    "status, watch, trace, elements, groups, consumers, "
	    "pending, search, sizes, shards, indexes, indexes/{name}, query "
	    "and openapi.json");
}

/* Finds out what a decoded path names. */
static bool
resource_find(struct slice path, size_t key_bytes_max, struct http_target *out,
    struct http_problem *problem)
{
	static const struct {
		const char *path;
		enum http_resource resource;
	} others[] = {
	    {"-/keys", HTTP_RESOURCE_KEYS},
	    {"-/batch", HTTP_RESOURCE_BATCH},
	    {"-/edit", HTTP_RESOURCE_EDIT},
	    {"-/watch", HTTP_RESOURCE_WATCH},
	    {"-/openapi.json", HTTP_RESOURCE_OPENAPI},
	    {"-/trace", HTTP_RESOURCE_TRACE},
	};

	if (path.size == 0 && !out->is_raw) {
		out->resource = HTTP_RESOURCE_ROOT;
		return true;
	}
	out->resource = HTTP_RESOURCE_KEY;
	if (path.size >= 2 && path.data[0] == '-' && path.data[1] == '/' &&
	    !out->is_raw) {
		for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
			if (slice_equal(
				path, slice_of_string(others[i].path))) {
				out->resource = others[i].resource;
				return true;
			}
		if (!text_take(&path, "-/kv/"))
			return find_other(path, out, problem);
	}
	if (path.size == 0)
		return http_problem_set_field(problem, 400, "key",
		    "the key is empty: it follows the slash, as in /%smykey",
		    out->is_raw ? "-/raw/" : "-/kv/");
	if (path.size > key_bytes_max)
		return http_problem_set_limit(
		    problem, 414, "key", "the key", key_bytes_max);
	out->key = path;
	return true;
}

bool
http_target_decode_segment(
    struct buffer *out, struct slice segment, struct http_problem *problem)
{
	ssize_t size =
	    decode(buffer_reserve(out, segment.size), segment, false);

	if (size < 0)
		return http_problem_set_field(problem, 400, "target",
		    "a %% in the path is not followed by two hexadecimal "
		    "digits");
	buffer_commit(out, (size_t)size);
	return true;
}

bool
http_target_parse(struct slice target, size_t key_bytes_max,
    struct buffer *scratch, struct http_target *out,
    struct http_problem *problem)
{
	struct slice path = http_path_origin_form(target);

	if (path.size == 0 || path.data[0] != '/' || is_unclean(path))
		return http_problem_set_field(problem, 400, "target",
		    "the target must be an absolute path, with special "
		    "characters encoded as %%XX");
	out->database = 0;
	out->is_local = false;
	out->field = SLICE_EMPTY;
	out->query = path;
	(void)text_cut(&out->query, '?', &path);
	/* Before decoding, to agree with http_path_is_raw(). */
	out->is_raw = http_path_cut_raw(&path, &out->path_database);
	if (!out->is_raw) {
		path = text_behind(path, 1);
		if (UNLIKELY(find_path_command(path, out)))
			return true;
	}
	if (path.size > 0 && memchr(path.data, '%', path.size) != NULL) {
		size_t mark = buffer_size(scratch);

		/*
		 * With room for the query, or the key would move later; and
		 * once more for a field out of it.
		 */
		(void)buffer_reserve(scratch, path.size + 2 * out->query.size);
		if (!http_target_decode_segment(scratch, path, problem))
			return false;
		path = text_behind(buffer_slice(scratch), mark);
	}
	return resource_find(path, key_bytes_max, out, problem);
}

/* Decodes a part of a query into `scratch`, which has room. */
static bool
query_decode(struct slice *part, struct buffer *scratch)
{
	uint8_t *to = scratch->data + scratch->end;
	ssize_t size = decode(to, *part, true);

	if (size < 0)
		return false;
	buffer_commit(scratch, (size_t)size);
	*part = slice_of(to, (size_t)size);
	return true;
}

static bool
database_take(struct http_target *target, struct slice text, unsigned databases,
    struct http_problem *problem)
{
	int64_t number;

	if (!decimal_parse(text, &number) || number < 0 || number >= databases)
		return http_problem_set_field(problem, 400, "db",
		    "db must be a database number from 0 to %u", databases - 1);
	target->database = (uint8_t)number;
	return true;
}

static bool
field_take(struct http_target *target, struct slice text,
    struct buffer *scratch, struct http_problem *problem)
{
	if (target->resource != HTTP_RESOURCE_KEY || target->field.data != NULL)
		return http_problem_set_field(problem, 400, "field",
		    "field must name one field of the key's hash, as in "
		    "/mykey?field=name");
	buffer_reserve(scratch, 2 * target->query.size);
	if (!query_decode(&text, scratch))
		return http_problem_set_field(problem, 400, "field",
		    "a %% in the field is not followed by two hexadecimal "
		    "digits");
	target->field = text;
	return true;
}

static bool
has_range(const struct http_target *target)
{
	switch (target->resource) {
	case HTTP_RESOURCE_KEYS:
	case HTTP_RESOURCE_ROOT:
	case HTTP_RESOURCE_WATCH:
		return true;
	case HTTP_RESOURCE_BROWSE:
		return http_page_has_range(http_page_route_of(target->key));
	default:
		return false;
	}
}

static bool
parse_local(
    struct http_target *target, struct slice text, struct http_problem *problem)
{
	if (!has_range(target))
		return http_problem_set_field(problem, 400, "local",
		    "local applies only to /-/keys, /-/watch, /-/search and "
		    "/-/sizes");
	return http_switch_take(text, "local", &target->is_local, problem);
}

int
http_target_prefix_slot(const struct http_target *target, struct slice prefix)
{
	return target->is_local && target->database == 0
	    ? SLOT_LOCAL
	    : slot_of_prefix(target->database, prefix);
}

bool
http_target_take_place(struct http_target *target, unsigned databases,
    struct buffer *scratch, struct http_problem *problem)
{
	struct slice query = target->query;
	bool has_database = target->path_database.data != NULL;
	bool is_alone = true;

	if (has_database &&
	    !database_take(target, target->path_database, databases, problem))
		return false;
	while (query.size > 0) {
		struct slice pair;

		(void)text_cut(&query, '&', &pair);
		if (text_take(&pair, "db=")) {
			if (has_database)
				return http_problem_set_field(problem, 400,
				    "db",
				    "the path already names the database");
			if (!database_take(target, pair, databases, problem))
				return false;
		} else if (text_take(&pair, "field=")) {
			if (!field_take(target, pair, scratch, problem))
				return false;
		} else {
			is_alone = false;
			if (text_take(&pair, "local=") &&
			    !parse_local(target, pair, problem))
				return false;
		}
	}
	if (is_alone)
		target->query = SLICE_EMPTY;
	return true;
}

bool
http_query_take(struct slice query, struct buffer *scratch,
    http_parameter_take *take, void *context, struct http_problem *problem)
{
	while (query.size > 0) {
		struct http_parameter parameter;
		struct slice *pair = &parameter.value;

		/* Room for all that is left: nothing moves afterwards. */
		buffer_reserve(scratch, query.size);
		(void)text_cut(&query, '&', pair);
		if (pair->size == 0 || text_take(pair, "db=") ||
		    text_take(pair, "field=") || text_take(pair, "local="))
			continue;
		(void)text_cut(pair, '=', &parameter.name);
		if (!query_decode(&parameter.name, scratch) ||
		    !query_decode(&parameter.value, scratch))
			return http_problem_set_field(problem, 400, "query",
			    "a %% in the query is not followed by two "
			    "hexadecimal digits");
		if (!take(context, &parameter, problem))
			return false;
	}
	return true;
}

bool
http_switch_take(struct slice value, const char *name, bool *is_on,
    struct http_problem *problem)
{
	*is_on = slice_is_word(value, "true");
	return *is_on || slice_is_word(value, "false") ||
	    http_problem_set_field(
		problem, 400, name, "%s must be true or false", name);
}

bool
http_count_take(struct slice value, const char *name, const char *what,
    unsigned most, unsigned *out, struct http_problem *problem)
{
	int64_t number;

	if (decimal_parse(value, &number) && number >= 1 && number <= most) {
		*out = (unsigned)number;
		return true;
	}
	http_problem_set_field(
	    problem, 400, name, "%s must be %s from 1 to %u", name, what, most);
	problem->limit = most;
	return false;
}

void
http_target_escape(struct buffer *out, struct slice bytes)
{
	static const char digits[] = "0123456789ABCDEF";
	uint8_t *to = buffer_reserve(out, 3 * bytes.size);
	uint8_t *start = to;

	for (size_t i = 0; i < bytes.size; i++) {
		uint8_t byte = bytes.data[i];
		uint8_t letter = byte | 0x20;

		if ((letter >= 'a' && letter <= 'z') ||
		    (byte >= '0' && byte <= '9') || byte == '-' ||
		    byte == '.' || byte == '_' || byte == '~' || byte == '/') {
			*to++ = byte;
			continue;
		}
		*to++ = '%';
		*to++ = (uint8_t)digits[byte >> 4];
		*to++ = (uint8_t)digits[byte & 15];
	}
	buffer_commit(out, (size_t)(to - start));
}
