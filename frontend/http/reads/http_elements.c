#include "frontend/http/reads/http_elements.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/codec/real.h"
#include "common/codec/utf8.h"
#include "common/engine/types/json/value_json.h"
#include "common/engine/types/stream_groups.h"
#include "frontend/core/store/element_walk.h"
#include "frontend/core/store/list_ref.h"
#include "frontend/http/message/http_page.h"

/* Each field of a stream entry takes this much of `cut`, besides its bytes. */
#define FIELD_COST_BYTES 16u

struct element_page {
	struct buffer *body;
	const struct value_view *view;
	const struct http_page_query *query;
	unsigned count;
	uint64_t *ranks; /* of the elements, if their refs are wanted */
	bool is_cut; /* the current element is */
};

/* Appends up to `room` bytes as a member, and returns their number. */
static size_t
append_cut(struct element_page *page, const char *name, struct slice bytes,
    size_t room)
{
	if (bytes.size > room) {
		bytes = utf8_truncate(bytes, room);
		page->is_cut = true;
	}
	value_json_append_text(page->body, name, bytes);
	return bytes.size;
}

/* The fields share one limit, because their number is unbounded. */
static void
append_entry(struct element_page *page, const struct element *entry)
{
	struct slice fields = entry->value;
	size_t room = page->query->cut;
	const char *comma = "";
	struct slice name;
	struct slice value;

	http_page_append_id(
	    page->body, "id", stream_id_load(entry->member.data));
	buffer_printf(page->body, ",\"fields\":[");
	while (room > 0 && !page->is_cut && varint_sized_take(&fields, &name) &&
	    varint_sized_take(&fields, &value)) {
		buffer_printf(page->body, "%s{", comma);
		room -= append_cut(page, "field", name, room);
		buffer_append_byte(page->body, ',');
		room -= append_cut(page, "value", value, room);
		buffer_append_byte(page->body, '}');
		room = u64_excess(room, FIELD_COST_BYTES);
		comma = ",";
	}
	page->is_cut |= fields.size > 0;
	buffer_append_byte(page->body, ']');
}

static void
append_content(struct element_page *page, const struct element *element)
{
	size_t room = page->query->cut;
	char score[REAL_BYTES_MAX];

	switch (page->view->type) {
	case VALUE_STREAM:
		append_entry(page, element);
		break;
	case VALUE_HASH:
		(void)append_cut(page, "field", element->member, room);
		buffer_append_byte(page->body, ',');
		(void)append_cut(page, "value", element->value, room);
		break;
	case VALUE_SORTED_SET:
		(void)append_cut(page, "member", element->member, room);
		(void)real_format(score_load(element->value), score);
		buffer_printf(page->body, ",\"score\":\"%s\"", score);
		break;
	default:
		(void)append_cut(page,
		    page->view->type == VALUE_LIST ? "value" : "member",
		    element->member, room);
	}
}

static bool
has_text(struct slice bytes, struct slice text)
{
	return bytes.size >= text.size &&
	    memmem(bytes.data, bytes.size, text.data, text.size) != NULL;
}

/* Ids and scores are binary, and are not searched. */
static bool
element_contains(
    enum value_type type, const struct element *element, struct slice text)
{
	struct slice fields = element->value;
	struct slice part;

	if (type != VALUE_STREAM)
		return has_text(element->member, text) ||
		    (type == VALUE_HASH && has_text(element->value, text));
	while (varint_sized_take(&fields, &part))
		if (has_text(part, text))
			return true;
	return false;
}

/* A cut element has its size, and the cursor from which to read all of it. */
static void
append_cut_mark(struct element_page *page, const struct walked_element *walked)
{
	const struct element *element = &walked->element;
	struct buffer cursor = {0};

	buffer_printf(page->body, ",\"bytes\":%zu",
	    element->member.size + element->value.size);
	element_walk_append_cursor(page->view, walked, &cursor);
	http_page_append_cursor(page->body, "cursor", buffer_slice(&cursor));
	buffer_deinit(&cursor);
}

static bool
append_element(void *context, const struct walked_element *walked)
{
	struct element_page *page = context;
	const struct http_page_query *query = page->query;
	struct buffer *body = page->body;

	if (query->contains.size > 0 &&
	    !element_contains(
		page->view->type, &walked->element, query->contains))
		return true;
	if (page->ranks != NULL)
		page->ranks[page->count] = walked->rank;
	buffer_printf(body, page->count++ > 0 ? ",{" : "{");
	if (value_type_is_ordered(page->view->type))
		buffer_printf(body, "\"index\":%" PRIu64 ",", walked->rank);
	page->is_cut = false;
	append_content(page, &walked->element);
	if (walked->deadline_ms != 0)
		buffer_printf(
		    body, ",\"deadline_ms\":%" PRIu64, walked->deadline_ms);
	if (page->is_cut)
		append_cut_mark(page, walked);
	buffer_append_byte(body, '}');
	return page->count < query->limit &&
	    buffer_size(body) < HTTP_PAGE_BYTES;
}

static enum status
append_stream_members(
    struct buffer *body, struct value_tree *stream, struct error *err)
{
	const struct group_record any = {.kind = RECORD_GROUP};
	const struct tree *tree = value_tree_open(stream);
	struct stream_state state;
	struct tree_range groups;

	if (stream_state_find(tree, &state, err) != STATUS_OK ||
	    stream_groups_list(tree, &any, &groups, err) != STATUS_OK)
		return err->code;
	buffer_printf(
	    body, ",\"groups\":%" PRIu64 ",", groups.end - groups.from);
	http_page_append_id(body, "last_id", state.last);
	return STATUS_OK;
}

/* Closes the array of elements, and leaves the array of their refs open. */
static enum status
append_refs(const struct element_page *page, const struct value_tree *list,
    struct error *err)
{
	struct list_ref *refs = mem_new_array(page->count + 1, sizeof(*refs));
	enum status status =
	    list_refs_make(list, page->ranks, page->count, refs, err);
	struct buffer encoded = {0};

	buffer_printf(page->body, "],\"refs\":[");
	for (unsigned i = 0; status == STATUS_OK && i < page->count; i++) {
		if (i > 0)
			buffer_append_byte(page->body, ',');
		buffer_clear(&encoded, SIZE_MAX);
		list_ref_encode(&refs[i], &encoded);
		http_page_encode_cursor(page->body, buffer_slice(&encoded));
	}
	buffer_deinit(&encoded);
	mem_free(refs);
	return status;
}

enum status
http_elements_append(struct buffer *body, struct value_tree *value,
    const struct http_page_query *query, struct page_bounds *bounds,
    struct error *err)
{
	const struct value_view *view = &value->view;
	struct element_page page = {.body = body, .view = view, .query = query};
	const struct element_walk walk = {.cursor = query->cursor,
	    .id = query->has_id ? &query->id : NULL,
	    .member = query->member,
	    .position = query->has_position ? &query->position : NULL,
	    .is_reverse = query->is_reverse,
	    .visit = append_element,
	    .context = &page};
	enum status status;

	buffer_printf(body, ",\"type\":\"%s\",\"bytes\":%" PRIu64,
	    value_type_name(view->type), view->bytes);
	if (view->type == VALUE_STREAM &&
	    append_stream_members(body, value, err) != STATUS_OK)
		return err->code;
	buffer_printf(body, ",\"elements\":[");
	if (value_type_is_bytes(view->type))
		return STATUS_OK;
	/* A list's walk ends at once when the page is full. */
	if (query->has_refs && view->type == VALUE_LIST)
		page.ranks = mem_new_array(query->limit, sizeof(*page.ranks));
	status = element_walk_run(value, &walk, bounds, err);
	if (status == STATUS_OK && page.ranks != NULL)
		status = append_refs(&page, value, err);
	mem_free(page.ranks);
	return status;
}
