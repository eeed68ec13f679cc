#include "frontend/http/bridge/command_body.h"

#include "common/base/arena.h"
#include "common/base/text.h"
#include "common/codec/base64.h"
#include "common/codec/encoding.h"
#include "common/codec/json_quoted.h"
#include "common/engine/types/json/json_token.h"
#include "frontend/http/writes/http_json.h"

struct decoder {
	struct slice body;
	struct slice rest;
	struct http_problem *problem;
	struct buffer words; /* of struct slice, for the current command */
	struct arena memory; /* of its words that are not part of the body */
	struct buffer scratch;
	size_t word_count; /* of all commands */
	command_body_skip_fn *skip;
};

static bool
refuse_body(struct decoder *decoder, const char *expected)
{
	if (encoding_resembles_utf16(decoder->body))
		return http_problem_set_field(decoder->problem, 400, "body",
		    "the body is UTF-16 and must be UTF-8");
	return http_problem_set_field(decoder->problem, 400, "body",
	    "expected %s at offset %zu of the body", expected,
	    decoder->body.size - decoder->rest.size);
}

static bool
refuse_count(struct decoder *decoder, const char *things, unsigned limit)
{
	http_problem_set_field(decoder->problem, 413, "body",
	    "a request has at most %u %s", limit, things);
	decoder->problem->limit = limit;
	return false;
}

static inline bool
accept_token(struct decoder *decoder, const char *token)
{
	decoder->rest = text_skip_whitespace(decoder->rest);
	return text_take(&decoder->rest, token);
}

/* Begins after the opening quote. */
static bool
decode_string(struct decoder *decoder, struct slice *out)
{
	const uint8_t *start = decoder->rest.data;

	if (!json_quoted_decode(&decoder->rest, &decoder->scratch, out))
		return refuse_body(decoder, "a JSON string in UTF-8");
	if (out->data != start)
		*out = arena_dup(&decoder->memory, *out);
	return true;
}

/* Begins after the opening brace. */
static bool
decode_base64(struct decoder *decoder, struct slice *out)
{
	struct buffer *bytes = &decoder->scratch;

	if (!accept_token(decoder, "\"b64\"") || !accept_token(decoder, ":") ||
	    !accept_token(decoder, "\""))
		return refuse_body(decoder, "{\"b64\": \"...\"}");
	if (!decode_string(decoder, out))
		return false;
	buffer_clear(bytes, SIZE_MAX);
	if (!base64_decode(bytes, *out))
		return refuse_body(decoder, "base64 with padding");
	*out = arena_dup(&decoder->memory, buffer_slice(bytes));
	return accept_token(decoder, "}") || refuse_body(decoder, "}");
}

static bool
consume_literal(struct slice *text)
{
	return text_take(text, "true") || text_take(text, "false") ||
	    json_token_consume_number(text);
}

static bool
decode_word(struct decoder *decoder, struct slice *out)
{
	struct slice rest;

	if (accept_token(decoder, "\""))
		return decode_string(decoder, out);
	if (accept_token(decoder, "{"))
		return decode_base64(decoder, out);
	rest = decoder->rest;
	/* JavaScript sends undefined and NaN so. Programs test for the text. */
	if (text_take(&rest, "null"))
		return http_problem_set_field(decoder->problem, 400, "body",
		    "null args are not supported: one is at offset %zu of the "
		    "body",
		    decoder->body.size - decoder->rest.size);
	if (!consume_literal(&rest))
		return refuse_body(decoder, "a string, a number or a boolean");
	*out = slice_of(decoder->rest.data, decoder->rest.size - rest.size);
	decoder->rest = rest;
	return true;
}

static bool
decode_command(struct decoder *decoder, command_body_fn *visit, void *context)
{
	struct slice word;
	uint32_t count = 0;

	buffer_clear(&decoder->words, SIZE_MAX);
	arena_deinit(&decoder->memory);
	if (!accept_token(decoder, "["))
		return refuse_body(decoder, "an array of words");
	do {
		if (++decoder->word_count > COMMAND_BODY_WORDS_MAX)
			return refuse_count(
			    decoder, "words", COMMAND_BODY_WORDS_MAX);
		if (!decode_word(decoder, &word))
			return false;
		buffer_append(&decoder->words, &word, sizeof(word));
		count++;
	} while (accept_token(decoder, ","));
	return accept_token(decoder, "]")
	    ? visit(context, (const struct slice *)decoder->words.data, count,
		  decoder->problem)
	    : refuse_body(decoder, "a comma or ]");
}

static bool
skip_scalar(struct decoder *decoder)
{
	return accept_token(decoder, "\"")
	    ? json_quoted_skip(&decoder->rest)
	    : accept_token(decoder, "null") || consume_literal(&decoder->rest);
}

static bool
skip_name(struct decoder *decoder)
{
	return accept_token(decoder, "\"") &&
	    json_quoted_skip(&decoder->rest) && accept_token(decoder, ":");
}

/* The scratch buffer has a byte for each open container, set for an object. */
static bool
is_in_object(const struct decoder *decoder)
{
	struct slice open = buffer_slice(&decoder->scratch);

	return open.size > 0 && open.data[open.size - 1] != 0;
}

/* Passes over any JSON value. Returns false if it is not well-formed. */
static bool
skip_value(struct decoder *decoder)
{
	struct buffer *open = &decoder->scratch;

	buffer_clear(open, SIZE_MAX);
	for (;;) {
		bool is_object;

		if (is_in_object(decoder) && !skip_name(decoder))
			return false;
		is_object = accept_token(decoder, "{");
		if (!is_object && !accept_token(decoder, "[")) {
			if (!skip_scalar(decoder))
				return false;
		} else if (!accept_token(decoder, is_object ? "}" : "]")) {
			buffer_append_byte(open, is_object);
			continue;
		}
		while (buffer_size(open) > 0 &&
		    accept_token(decoder, is_in_object(decoder) ? "}" : "]"))
			open->end--;
		if (buffer_size(open) == 0)
			return true;
		if (!accept_token(decoder, ","))
			return false;
	}
}

static bool
decode_item(struct decoder *decoder, command_body_fn *visit, void *context)
{
	struct slice start = decoder->rest;

	if (decode_command(decoder, visit, context))
		return true;
	if (decoder->skip == NULL ||
	    decoder->word_count > COMMAND_BODY_WORDS_MAX)
		return false;
	decoder->rest = start;
	if (!skip_value(decoder))
		return refuse_body(decoder, "valid JSON in UTF-8");
	decoder->skip(context, decoder->problem);
	return true;
}

static bool
decode_list(struct decoder *decoder, command_body_fn *visit, void *context)
{
	unsigned count = 0;

	if (!accept_token(decoder, "["))
		return refuse_body(decoder, "an array of commands");
	do {
		if (++count > COMMAND_BODY_COMMANDS_MAX)
			return refuse_count(
			    decoder, "commands", COMMAND_BODY_COMMANDS_MAX);
		if (!decode_item(decoder, visit, context))
			return false;
	} while (accept_token(decoder, ","));
	return accept_token(decoder, "]") ||
	    refuse_body(decoder, "a comma or ]");
}

bool
command_body_decode(struct slice body, bool is_list, command_body_fn *visit,
    command_body_skip_fn *skip, void *context, struct http_problem *problem)
{
	struct decoder decoder = {.skip = skip,
	    .body = body,
	    .rest = encoding_skip_utf8_mark(body),
	    .problem = problem};
	bool is_valid = is_list ? decode_list(&decoder, visit, context)
				: decode_command(&decoder, visit, context);

	if (is_valid && text_skip_whitespace(decoder.rest).size > 0)
		is_valid = refuse_body(&decoder, "the end");
	buffer_deinit(&decoder.words);
	buffer_deinit(&decoder.scratch);
	arena_deinit(&decoder.memory);
	return is_valid;
}
