/*
 * The bodies of POST /-/command, and both directions of the bridge. A body of
 * strings is accepted if and only if jansson accepts it, with the same bytes.
 * So is a pipeline of any values, and each of its items is reported once.
 * Any reply becomes valid JSON, and a head is encoded as it was decoded.
 * A command in a URL has a word for each segment. A subscriber's events do not
 * depend on how its input is split, and no message forges another.
 */
#include <jansson.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "frontend/http/bridge/command_body.h"
#include "frontend/http/bridge/command_path.h"
#include "frontend/http/bridge/message_events.h"
#include "frontend/http/message/http_target.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/protocols/resp/bridge_format.h"
#include "common/protocols/resp/reply_json.h"
#include "tests/fuzz/fuzz.h"

struct comparison {
	json_t *parsed; /* NULL if jansson refuses the body */
	bool is_list;
	size_t count;
};

static json_t *
parse_json(struct slice text, enum json_error_code *code)
{
	json_error_t error;
	json_t *parsed = json_loadb(
	    (const char *)text.data, text.size, JSON_ALLOW_NUL, &error);

	*code = parsed == NULL ? json_error_code(&error) : json_error_unknown;
	return parsed;
}

static bool
compare_words(void *context, const struct slice *words, uint32_t count,
    struct http_problem *problem)
{
	struct comparison *comparison = context;
	json_t *command = comparison->is_list
	    ? json_array_get(comparison->parsed, comparison->count++)
	    : comparison->parsed;

	CHECK(count > 0);
	CHECK(command == NULL || json_array_size(command) == count);
	for (uint32_t i = 0; i < count; i++) {
		json_t *word = json_array_get(command, i);

		CHECK(!json_is_string(word) ||
		    slice_equal(words[i],
			slice_of(json_string_value(word),
			    json_string_length(word))));
	}
	return true;
}

static bool
is_array_of_strings(const json_t *array)
{
	for (size_t i = 0; i < json_array_size(array); i++)
		if (!json_is_string(json_array_get(array, i)))
			return false;
	return json_array_size(array) > 0;
}

static void
decode_body(struct slice body, bool is_list)
{
	enum json_error_code code;
	struct comparison comparison = {parse_json(body, &code), is_list, 0};
	struct http_problem problem = {0};

	if (command_body_decode(
		body, is_list, compare_words, NULL, &comparison, &problem))
		/* jansson refuses large numbers and a byte-order mark. */
		CHECK(comparison.parsed != NULL ||
		    code == json_error_numeric_overflow ||
		    body.data[0] == 0xef);
	else
		CHECK(problem.status == 400 &&
		    (is_list || !is_array_of_strings(comparison.parsed)));
	json_decref(comparison.parsed);
}

static void
count_skipped(void *context, const struct http_problem *problem)
{
	CHECK(problem->status == 400);
	((struct comparison *)context)->count++;
}

static void
decode_pipeline(struct slice body)
{
	enum json_error_code code;
	struct comparison comparison = {parse_json(body, &code), true, 0};
	size_t count = json_array_size(comparison.parsed);
	struct http_problem problem = {0};

	if (!command_body_decode(body, true, compare_words, count_skipped,
		&comparison, &problem))
		/* jansson overlooks a NUL byte after a number or a literal. */
		CHECK(count == 0 || problem.status == 413 ||
		    memchr(body.data, 0, body.size) != NULL);
	else if (comparison.parsed != NULL)
		CHECK(comparison.count == count);
	else
		/* jansson also refuses some escapes, and deep nesting. */
		CHECK(code == json_error_numeric_overflow ||
		    code == json_error_stack_overflow || body.data[0] == 0xef ||
		    memmem(body.data, body.size, "\\u", 2) != NULL);
	json_decref(comparison.parsed);
}

/* The bridge speaks only RESP2. */
static bool
is_resp2(struct slice reply)
{
	struct resp_token token;

	while (resp_reply_next(&reply, &token) == RESP_READ_OK)
		if (strchr("+-:$*", token.type) == NULL)
			return false;
	return true;
}

static void
convert_reply(struct slice input, bool is_base64)
{
	struct buffer text = {0};
	enum json_error_code code;
	struct slice reply;
	json_t *parsed;

	if (!resp_reply_take(&input, &reply) || !is_resp2(reply))
		return;
	reply_json_append(&text, reply, is_base64);
	parsed = parse_json(buffer_slice(&text), &code);
	CHECK(json_is_object(parsed) || code == json_error_stack_overflow);
	json_decref(parsed);
	buffer_deinit(&text);
}

static void
decode_head(struct slice input)
{
	struct buffer encoded = {0};
	struct bridge_head head;
	struct slice rest = input;

	if (input.size == 0 || bridge_head_decode(&rest, &head) != RESP_READ_OK)
		return;
	bridge_head_encode(&encoded, &head);
	CHECK(buffer_size(&encoded) == input.size - rest.size);
	buffer_deinit(&encoded);
}

static bool
count_words(void *segments, const struct slice *words, uint32_t count,
    struct http_problem *problem)
{
	struct buffer copy = {0};

	CHECK(count >= *(size_t *)segments);
	resp_write_command(&copy, words, count);
	buffer_deinit(&copy);
	return true;
}

static void
decode_path(struct slice input)
{
	struct http_target target = {.query = input};
	struct http_problem problem = {0};
	size_t segments = 1;

	(void)text_cut(&target.query, '?', &target.key);
	for (size_t i = 0; i < target.key.size; i++)
		segments += target.key.data[i] == '/';
	CHECK(command_path_decode(
		  &target, input, count_words, &segments, &problem) ||
	    problem.status == 400);
}

/* The input arrives `step` bytes at a time. */
static void
convert_messages(struct slice input, size_t step, struct buffer *out)
{
	struct message_events events = {0};
	struct slice arrived = slice_of(input.data, 0);

	while (input.size > 0) {
		size_t size = step < input.size ? step : input.size;
		enum resp_read read;

		arrived.size += size;
		input = text_behind(input, size);
		do
			read = message_events_convert(&events, &arrived, out);
		while (read == RESP_READ_OK);
		if (read == RESP_READ_MALFORMED)
			return;
	}
}

static void
compare_splits(struct slice input, bool is_one_message)
{
	struct buffer whole = {0};
	struct buffer split = {0};
	struct slice text;

	convert_messages(input, SIZE_MAX, &whole);
	convert_messages(input, 1, &split);
	text = buffer_slice(&whole);
	CHECK(slice_equal(text, buffer_slice(&split)));
	if (is_one_message) {
		CHECK(text_take_suffix(&text, "\n\n"));
		CHECK(memchr(text.data, '\r', text.size) == NULL);
		CHECK(memmem(text.data, text.size, "\n\n", 2) == NULL);
		CHECK(memmem(text.data, text.size, "\ndata: m", 8) == NULL);
	}
	buffer_deinit(&whole);
	buffer_deinit(&split);
}

static void
convert_as_message(struct slice text)
{
	const struct slice words[] = {slice_of_string("message"), text, text};
	struct buffer message = {0};

	resp_write_command(&message, words, 3);
	compare_splits(buffer_slice(&message), true);
	buffer_deinit(&message);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = slice_of(data, size);

	for (int i = 0; i < 2; i++) {
		decode_body(input, i == 1);
		convert_reply(input, i == 1);
	}
	decode_pipeline(input);
	decode_head(input);
	decode_path(input);
	compare_splits(input, false);
	convert_as_message(input);
	return 0;
}
