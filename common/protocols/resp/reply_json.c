#include "common/protocols/resp/reply_json.h"

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/codec/base64.h"
#include "common/codec/decimal.h"
#include "common/codec/json_text.h"
#include "common/protocols/resp/resp_reply.h"

#define NOT_TEXT                                                      \
	"ERR the command has run, but its result is not UTF-8: read " \
	"result_b64, or send the header Upstash-Encoding: base64"

/* A control character becomes \u0000. */
#define ESCAPE_BYTES_MAX 6U

enum string_form {
	STRINGS_EXACT, /* one that is not UTF-8 fails the conversion */
	STRINGS_BASE64,
	STRINGS_READABLE,
};

/* An array or a map whose elements are being appended. */
struct open_container {
	uint64_t left; /* a map has two for each pair */
	bool is_map;
};

static void
append_text(struct buffer *out, const char *text)
{
	buffer_append_slice(out, slice_of_string(text));
}

static bool
append_string(struct buffer *out, struct slice bytes, enum string_form form)
{
	size_t size;

	if (form == STRINGS_READABLE) {
		json_text_append(out, bytes);
		return true;
	}
	buffer_append_byte(out, '"');
	if (form == STRINGS_BASE64) {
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

/* For any token but the header of a container with elements. */
static bool
append_leaf(
    struct buffer *out, const struct resp_token *token, enum string_form form)
{
	char digits[DECIMAL_BYTES_MAX];

	if (token->type == ':') {
		buffer_append(
		    out, digits, decimal_format(token->number, digits));
	} else if (token->type == '-') {
		append_text(out, "{\"error\":");
		json_text_append(out, token->text);
		buffer_append_byte(out, '}');
	} else if (token->number < 0 || token->type == '_') {
		append_text(out, "null");
	} else if (token->type == '*' || token->type == '%') {
		append_text(out, token->type == '*' ? "[]" : "{}");
	} else if (token->type == ',') {
		/* JSON has neither "inf" nor "nan". */
		buffer_append_slice(out,
		    memchr(token->text.data, 'n', token->text.size) == NULL
			? token->text
			: slice_of_string("null"));
	} else {
		return append_string(out, token->text, form);
	}
	return true;
}

/* Counts an element, and closes the containers that it completes. */
static void
end_element(struct buffer *out, struct buffer *stack)
{
	while (buffer_size(stack) > 0) {
		struct open_container *last =
		    (struct open_container *)(stack->data + stack->end) - 1;

		if (--last->left > 0) {
			buffer_append_byte(
			    out, last->is_map && last->left % 2 ? ':' : ',');
			return;
		}
		buffer_append_byte(out, last->is_map ? '}' : ']');
		stack->end -= sizeof(*last);
	}
}

static bool
append_value(struct buffer *out, struct slice reply, enum string_form form)
{
	struct buffer stack = {0};
	struct resp_token token;
	bool is_valid = true;

	while (is_valid && resp_reply_next(&reply, &token) == RESP_READ_OK) {
		struct open_container container = {
		    resp_token_elements(&token), token.type == '%'};

		if (container.left > 0) {
			buffer_append(&stack, &container, sizeof(container));
			buffer_append_byte(out, container.is_map ? '{' : '[');
		} else {
			is_valid = append_leaf(out, &token, form);
			end_element(out, &stack);
		}
	}
	buffer_deinit(&stack);
	return is_valid;
}

void
reply_json_append(struct buffer *out, struct slice reply, bool is_base64)
{
	bool is_encoded =
	    is_base64 && !slice_equal(reply, slice_of_string("+OK\r\n"));
	size_t before = buffer_size(out);

	CHECK(reply.size > 0);
	if (reply.data[0] == '-') {
		reply_json_append_readable(out, reply);
		return;
	}
	append_text(out, "{\"result\":");
	if (!append_value(
		out, reply, is_encoded ? STRINGS_BASE64 : STRINGS_EXACT)) {
		out->end = out->start + before;
		append_text(out, "{\"error\":\"" NOT_TEXT "\",\"result_b64\":");
		(void)append_value(out, reply, STRINGS_BASE64);
	}
	buffer_append_byte(out, '}');
}

bool
reply_json_fits(struct slice reply, bool is_base64, size_t room)
{
	size_t as_text = reply.size;
	size_t as_base64 = reply.size;
	bool needs_base64 = is_base64;
	struct resp_token token;

	if (reply.size <= room / ESCAPE_BYTES_MAX)
		return true;
	while (resp_reply_next(&reply, &token) == RESP_READ_OK) {
		size_t size = token.text.size;
		size_t escaped;

		if (token.type == '-') {
			escaped =
			    size * ESCAPE_BYTES_MAX + sizeof("{'error':}");
			as_text += escaped;
			as_base64 += escaped;
			continue;
		}
		as_base64 += size / 3;
		if (is_base64)
			continue;
		if (json_text_measure(token.text, &escaped)) {
			as_text += escaped - size;
		} else {
			as_text += size / 3;
			needs_base64 = true;
		}
	}
	return u64_max(is_base64 ? 0 : as_text, needs_base64 ? as_base64 : 0) <=
	    room;
}

void
reply_json_append_as(struct buffer *out, const char *name, struct slice reply)
{
	size_t before = buffer_size(out);

	buffer_printf(out, "{\"%s\":", name);
	if (!append_value(out, reply, STRINGS_EXACT)) {
		out->end = out->start + before;
		buffer_printf(out, "{\"%s_b64\":", name);
		(void)append_value(out, reply, STRINGS_BASE64);
	}
	buffer_append_byte(out, '}');
}

void
reply_json_append_readable(struct buffer *out, struct slice reply)
{
	(void)append_value(out, reply, STRINGS_READABLE);
}
