#include "frontend/redis/protocol/reply_json.h"

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/codec/base64.h"
#include "common/codec/decimal.h"
#include "common/codec/json_text.h"
#include "frontend/redis/protocol/resp_reply.h"

#define NOT_TEXT                                                      \
	"ERR the command has run, but its result is not UTF-8: read " \
	"result_b64, or send the header Upstash-Encoding: base64"

static void
append_text(struct buffer *out, const char *text)
{
	buffer_append_slice(out, slice_of_string(text));
}

static bool
append_string(struct buffer *out, struct slice bytes, bool is_base64)
{
	size_t size;

	buffer_append_byte(out, '"');
	if (is_base64) {
		base64_encode(out, bytes);
	} else if (json_text_measure(bytes, &size)) {
		(void)json_text_write(buffer_reserve(out, size), bytes, size);
		buffer_commit(out, size);
	} else {
		return false;
	}
	buffer_append_byte(out, '"');
	return true;
}

/* For any token but the header of an array with elements. */
static bool
append_leaf(struct buffer *out, const struct resp_token *token, bool is_base64)
{
	char digits[DECIMAL_BYTES_MAX];

	if (token->type == ':') {
		buffer_append(
		    out, digits, decimal_format(token->number, digits));
	} else if (token->type == '-') {
		append_text(out, "{\"error\":");
		json_text_append(out, token->text);
		buffer_append_byte(out, '}');
	} else if (token->number < 0) {
		append_text(out, "null");
	} else if (token->type == '*') {
		append_text(out, "[]");
	} else {
		return append_string(out, token->text, is_base64);
	}
	return true;
}

/*
 * Counts an element, and closes the arrays that it completes. `open` has a u32
 * for each open array: the number of elements that it still lacks.
 */
static void
end_element(struct buffer *out, struct buffer *open)
{
	while (buffer_size(open) > 0) {
		uint8_t *last = open->data + open->end - sizeof(uint32_t);
		uint32_t left = u32_load(last) - 1;

		if (left > 0) {
			u32_store(last, left);
			buffer_append_byte(out, ',');
			return;
		}
		open->end -= sizeof(uint32_t);
		buffer_append_byte(out, ']');
	}
}

/* Returns false at a string that JSON cannot hold. */
static bool
append_value(struct buffer *out, struct slice reply, bool is_base64)
{
	struct buffer open = {0};
	struct resp_token token;
	bool is_valid = true;

	while (is_valid && resp_reply_next(&reply, &token) == RESP_READ_OK) {
		if (token.type == '*' && token.number > 0) {
			u32_append(&open, (uint32_t)token.number);
			buffer_append_byte(out, '[');
		} else {
			is_valid = append_leaf(out, &token, is_base64);
			end_element(out, &open);
		}
	}
	buffer_deinit(&open);
	return is_valid;
}

void
reply_json_append(struct buffer *out, struct slice reply, bool is_base64)
{
	size_t before = buffer_size(out);

	CHECK(reply.size > 0);
	if (reply.data[0] == '-') {
		CHECK(append_value(out, reply, false));
		return;
	}
	append_text(out, "{\"result\":");
	if (!append_value(out, reply,
		is_base64 && !slice_equal(reply, slice_of_string("+OK\r\n")))) {
		out->end = out->start + before;
		append_text(out, "{\"error\":\"" NOT_TEXT "\",\"result_b64\":");
		CHECK(append_value(out, reply, true));
	}
	buffer_append_byte(out, '}');
}
