/*
 * Each function returns NULL for text that is invalid or nested deeply. jansson
 * then parses all of it again, so the messages and the limits are its own.
 */
#include "common/engine/types/json/json_tree.h"

#include "common/base/buffer.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/codec/json_quoted.h"

#define DEPTH_MAX 16

struct parser {
	struct slice rest;
	struct buffer scratch;
	struct buffer names; /* of the open members, each with a NUL */
	unsigned depth;
};

static json_t *parse_value(struct parser *parser);

static inline bool
accept_token(struct parser *parser, const char *token)
{
	parser->rest = text_skip_whitespace(parser->rest);
	return text_take(&parser->rest, token);
}

static json_t *
parse_number(struct parser *parser)
{
	struct slice text = slice_of(parser->rest.data, 0);
	int64_t integer;

	while (text.size < parser->rest.size &&
	    memchr("0123456789+-.eE", text.data[text.size], 15) != NULL)
		text.size++;
	parser->rest = text_behind(parser->rest, text.size);
	return decimal_parse(text, &integer)
	    ? json_integer(integer)
	    : json_loadb(
		  (const char *)text.data, text.size, JSON_DECODE_ANY, NULL);
}

static bool
parse_member(struct parser *parser, json_t *object)
{
	size_t mark = buffer_size(&parser->names);
	size_t count = json_object_size(object);
	struct slice name;
	json_t *value;

	if (!accept_token(parser, "\"") ||
	    !json_quoted_decode(&parser->rest, &parser->scratch, &name) ||
	    memchr(name.data, 0, name.size) != NULL ||
	    !accept_token(parser, ":"))
		return false;
	buffer_append_slice(&parser->names, name);
	buffer_append_byte(&parser->names, 0);
	value = parse_value(parser);
	parser->names.end = mark;
	/* A duplicate replaces a member, so the object does not grow. */
	return json_object_set_new_nocheck(object,
		   (const char *)parser->names.data + mark, value) == 0 &&
	    json_object_size(object) > count;
}

static bool
parse_item(struct parser *parser, json_t *container)
{
	return json_is_object(container)
	    ? parse_member(parser, container)
	    : json_array_append_new(container, parse_value(parser)) == 0;
}

/* Begins after the opening bracket, and takes `container`. */
static json_t *
parse_container(struct parser *parser, json_t *container, const char *closing)
{
	bool is_valid = parser->depth < DEPTH_MAX;

	if (accept_token(parser, closing))
		return container;
	parser->depth++;
	do
		is_valid = is_valid && parse_item(parser, container);
	while (is_valid && accept_token(parser, ","));
	parser->depth--;
	if (is_valid && accept_token(parser, closing))
		return container;
	json_decref(container);
	return NULL;
}

static json_t *
parse_value(struct parser *parser)
{
	struct slice *rest = &parser->rest;
	struct slice text;

	if (accept_token(parser, "\""))
		return json_quoted_decode(rest, &parser->scratch, &text)
		    ? json_stringn_nocheck((const char *)text.data, text.size)
		    : NULL;
	if (text_take(rest, "{"))
		return parse_container(parser, json_object(), "}");
	if (text_take(rest, "["))
		return parse_container(parser, json_array(), "]");
	if (text_take(rest, "true"))
		return json_true();
	if (text_take(rest, "false"))
		return json_false();
	return text_take(rest, "null") ? json_null() : parse_number(parser);
}

json_t *
json_tree_load(struct slice text, json_error_t *error)
{
	struct parser parser = {.rest = text};
	json_t *root = text.size > 0 ? parse_value(&parser) : NULL;

	buffer_deinit(&parser.scratch);
	buffer_deinit(&parser.names);
	if ((json_is_object(root) || json_is_array(root)) &&
	    text_skip_whitespace(parser.rest).size == 0)
		return root;
	json_decref(root);
	return json_loadb((const char *)text.data, text.size,
	    JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, error);
}
