#include "frontend/http/writes/http_write_body.h"

#include "common/base/array.h"
#include "common/base/buffer.h"
#include "common/base/text.h"
#include "common/codec/encoding.h"
#include "common/engine/types/json/elements_json.h"
#include "common/engine/types/json/json_token.h"
#include "frontend/http/writes/http_json.h"
#include "frontend/http/writes/http_value.h"

#define QUOTED_DOCUMENT_NAME "\"" HTTP_DOCUMENT_NAME "\""

struct cutter {
	struct http_write_body *body;
	bool cuts_collections;
	size_t cuts_max;
};

/* Consumes the first token if it is this one. */
static bool
take_token(struct slice *text, const char *token)
{
	return slice_equal(json_token_next(text), slice_of_string(token));
}

/* Consumes a member of an object. Returns false if it is malformed. */
static bool
take_member(struct slice *object, struct slice *name, struct slice *value)
{
	*value = json_token_items(object, 0);
	*name = json_token_next(value);
	if (!text_take(name, "\"") || !text_take_suffix(name, "\"") ||
	    !take_token(value, ":"))
		return false;
	*value = text_skip_whitespace(*value);
	while (value->size > 0 &&
	    text_skip_whitespace(text_behind(*value, value->size - 1)).size ==
		0)
		value->size--;
	return value->size > 0;
}

/* Whatever is malformed stays in the text, for jansson to report. */
static void
cut_item(const struct cutter *cutter, struct slice object, size_t item)
{
	struct http_write_body *body = cutter->body;
	struct body_cut cut = {.item = item};

	if (!take_token(&object, "{"))
		return;
	while (body->cut_count < cutter->cuts_max &&
	    take_member(&object, &cut.name, &cut.text)) {
		if (!slice_equal(
			cut.name, slice_of_string(HTTP_DOCUMENT_NAME)) &&
		    (!cutter->cuts_collections ||
			elements_json_find(cut.name) == NULL))
			continue;
		body->cuts =
		    array_grow(body->cuts, body->cut_count, sizeof(cut));
		body->cuts[body->cut_count++] = cut;
	}
}

/* A valid batch has one member, which is a list. */
static void
cut_batch(const struct cutter *cutter, struct slice text)
{
	struct slice name;
	struct slice list;

	if (!take_token(&text, "{") || !take_member(&text, &name, &list) ||
	    !take_token(&list, "["))
		return;
	for (size_t item = 0; list.size > 0; item++)
		cut_item(cutter, json_token_items(&list, 0), item);
}

/* Returns the text without the cuts, which is `text` itself or in `rest`. */
static struct slice
cut_values(const struct cutter *cutter, struct slice text, bool is_batch,
    struct buffer *rest)
{
	const struct http_write_body *body = cutter->body;
	const uint8_t *kept = text.data;

	cutter->body->cut_count = 0;
	if (is_batch)
		cut_batch(cutter, text);
	else
		cut_item(cutter, text, 0);
	if (body->cut_count == 0)
		return text;
	buffer_clear(rest, 0);
	for (size_t i = 0; i < body->cut_count; i++) {
		struct slice cut = body->cuts[i].text;

		buffer_append(rest, kept, (size_t)(cut.data - kept));
		buffer_append_slice(rest, slice_of_string("null"));
		kept = cut.data + cut.size;
	}
	buffer_append(rest, kept, (size_t)(text.data + text.size - kept));
	return buffer_slice(rest);
}

bool
http_write_body_load(struct slice text, bool is_batch, size_t values_max,
    struct http_write_body *out, struct http_problem *problem)
{
	struct cutter cutter = {.body = out, .cuts_max = values_max};
	struct buffer quoted = {0};
	struct buffer rest = {0};
	struct slice parsed = text = encoding_skip_utf8_mark(text);

	*out = (struct http_write_body){0};
	if (text.size > 0 &&
	    memmem(text.data, text.size, QUOTED_DOCUMENT_NAME,
		strlen(QUOTED_DOCUMENT_NAME)) != NULL)
		parsed = cut_values(&cutter, text, is_batch, &rest);
	/* Each value that is counted takes at least one byte. */
	cutter.cuts_collections = parsed.size > values_max &&
	    http_json_count_values(parsed) > values_max;
	if (cutter.cuts_collections)
		parsed = cut_values(&cutter, text, is_batch, &rest);
	else
		parsed = elements_json_quote_numbers(parsed, NULL, &quoted);
	out->root = http_json_load(parsed, values_max, problem);
	buffer_deinit(&quoted);
	buffer_deinit(&rest);
	if (out->root == NULL)
		http_write_body_deinit(out);
	return out->root != NULL;
}

void
http_write_body_deinit(struct http_write_body *body)
{
	json_decref(body->root);
	mem_free(body->cuts);
	*body = (struct http_write_body){0};
}

/* Returns the position of the first cut of this item or a later one. */
static size_t
find_cut(const struct http_write_body *body, size_t item)
{
	size_t low = 0;
	size_t high = body->cut_count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (body->cuts[middle].item < item)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct body_item
http_write_body_item(
    const struct http_write_body *body, size_t item, const json_t *object)
{
	size_t first = find_cut(body, item);
	size_t count = find_cut(body, item + 1) - first;

	return (struct body_item){
	    object, count > 0 ? body->cuts + first : NULL, count};
}

struct slice
body_item_text(const struct body_item *item, const char *name)
{
	for (size_t i = 0; i < item->cut_count; i++)
		if (slice_equal(item->cuts[i].name, slice_of_string(name)))
			return item->cuts[i].text;
	return SLICE_EMPTY;
}
