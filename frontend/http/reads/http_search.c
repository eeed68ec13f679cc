#include "frontend/http/reads/http_search.h"

#include <inttypes.h>

#include "common/base/mem.h"
#include "common/codec/json_text.h"
#include "common/base/text.h"
#include "common/codec/glob.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/types/json/value_json.h"
#include "common/protocols/access/rights.h"
#include "common/engine/reader/key_reader.h"
#include "frontend/http/message/http_page.h"
#include "frontend/http/message/http_reply.h"
#include "frontend/http/reads/http_sizes.h"
#include "common/engine/reader/tcp_reader.h"

/* Matching a key can cost its size times that of the pattern. */
#define TURN_MATCH_COST_MAX (4u << 20)

struct http_search {
	const struct http_page_query *query;
	struct buffer prefix; /* of all keys in the range */
	struct buffer start;
	struct buffer end; /* empty: no bound */
	struct buffer body;
	struct http_sizes *sizes; /* NULL for /-/search */
	uint64_t examined;
	unsigned matches;
	unsigned turns;
	bool is_full;
};

struct turn {
	struct http_search *search;
	struct key_reader *reader;
	struct type_filter *types;
	struct error *err;
	size_t key_bytes;
	bool is_denied;
};

/* Appends the bytes before the first wildcard, without their escapes. */
static void
append_literal_start(struct buffer *out, struct slice pattern)
{
	for (;;) {
		struct slice plain = glob_prefix(pattern);

		buffer_append_slice(out, plain);
		pattern = text_behind(pattern, plain.size);
		if (pattern.size < 2 || pattern.data[0] != '\\')
			return;
		buffer_append_byte(out, pattern.data[1]);
		pattern = text_behind(pattern, 2);
	}
}

struct http_search *
http_search_create(const struct http_page_query *query)
{
	struct http_search *search = mem_new(sizeof(*search));

	search->query = query;
	if (query->route == HTTP_PAGE_SIZES)
		search->sizes = http_sizes_create(query->prefix.size);
	else
		append_literal_start(&search->prefix, query->match);
	/* A pattern may narrow the range of the prefix, but not leave it. */
	if (!slice_starts_with(buffer_slice(&search->prefix), query->prefix))
		buffer_replace(&search->prefix, query->prefix);
	buffer_append_slice(&search->start, buffer_slice(&search->prefix));
	buffer_append_prefix_end(&search->end, buffer_slice(&search->prefix));
	if (slice_compare(query->cursor, buffer_slice(&search->start)) > 0)
		buffer_replace(&search->start, query->cursor);
	buffer_printf(&search->body, "{\"keys\":[");
	return search;
}

void
http_search_close(struct http_search *search)
{
	if (search == NULL)
		return;
	buffer_deinit(&search->prefix);
	buffer_deinit(&search->start);
	buffer_deinit(&search->end);
	buffer_deinit(&search->body);
	http_sizes_close(search->sizes);
	mem_free(search);
}

struct slice
http_search_prefix(const struct http_search *search)
{
	return buffer_slice(&search->prefix);
}

struct key_range
http_search_range(const struct http_search *search)
{
	return (struct key_range){
	    buffer_slice(&search->start), buffer_slice(&search->end)};
}

static void
append_match(struct turn *turn, struct slice key, const struct entry *entry)
{
	struct http_search *search = turn->search;
	struct buffer *body = &search->body;

	buffer_printf(body, search->matches++ > 0 ? ",{" : "{");
	value_json_append_text(body, "key", key);
	json_member_text(body, "type", value_type_name(entry->type));
	http_reply_ttl(body, tcp_reader_entry(turn->reader, entry).ttl_ms);
	buffer_append_byte(body, '}');
	search->is_full = search->matches == search->query->limit ||
	    buffer_size(body) >= HTTP_PAGE_BYTES;
}

static bool
examine_key(void *context, const struct entry *entry)
{
	struct turn *turn = context;
	struct http_search *search = turn->search;
	struct slice key =
	    key_reader_strip(turn->reader, search->query->database, entry->key);

	if (search->sizes == NULL) {
		if (glob_matches(search->query->match, key))
			append_match(turn, key, entry);
	} else if (rights_check_type(turn->types, entry->type, turn->err) ==
	    STATUS_OK) {
		search->is_full =
		    !http_sizes_add(search->sizes, turn->reader, key, entry);
	} else {
		/* The request may run again, and must count no key twice. */
		buffer_replace(&search->start, key);
		turn->is_denied = true;
		return false;
	}
	search->examined++;
	turn->key_bytes += key.size;
	return !search->is_full && turn->key_bytes < HTTP_PAGE_BYTES &&
	    turn->key_bytes * search->query->match.size < TURN_MATCH_COST_MAX;
}

static void
finish_body(struct http_search *search, bool is_end)
{
	struct buffer *body = &search->body;

	if (search->sizes != NULL)
		http_sizes_append(search->sizes, body);
	buffer_printf(body, "],\"examined\":%" PRIu64, search->examined);
	/* An empty cursor means the end. The least key is one zero byte. */
	if (buffer_size(&search->start) == 0)
		buffer_append_byte(&search->start, 0);
	http_page_append_cursor(
	    body, "next", is_end ? SLICE_EMPTY : buffer_slice(&search->start));
	buffer_printf(body, "}\n");
}

static bool
is_exhausted(const struct http_search *search)
{
	struct key_range range = http_search_range(search);

	return range.end.size > 0 && slice_compare(range.start, range.end) >= 0;
}

static enum status
scan_turn(struct turn *turn, bool *is_end)
{
	struct http_search *search = turn->search;
	struct key_range range = http_search_range(search);
	unsigned database = search->query->database;
	struct view_scan *scan;
	enum status status;

	status =
	    key_reader_scan(turn->reader, database, &range, &scan, turn->err);
	if (status != STATUS_OK)
		return status;
	status = view_scan_visit(scan, VIEW_SCAN_STEPS_DEFAULT, examine_key,
	    turn, is_end, turn->err);
	if (turn->is_denied)
		status = turn->err->code;
	if (status == STATUS_OK && !*is_end)
		buffer_replace(&search->start,
		    key_reader_strip(
			turn->reader, database, view_scan_resume_key(scan)));
	view_scan_close(scan);
	return status;
}

enum status
http_search_run(struct http_search *search, struct key_reader *reader,
    struct type_filter *types, struct slice *body, struct error *err)
{
	struct turn turn = {
	    .search = search, .reader = reader, .types = types, .err = err};
	bool is_end = false;

	*body = SLICE_EMPTY;
	if (!is_exhausted(search) && scan_turn(&turn, &is_end) != STATUS_OK)
		return err->code;
	/* The cursor must not name a key outside of the range. */
	is_end |= is_exhausted(search);
	if (is_end || search->is_full ||
	    ++search->turns == HTTP_SEARCH_TURNS_MAX) {
		finish_body(search, is_end);
		*body = buffer_slice(&search->body);
	}
	return STATUS_OK;
}
