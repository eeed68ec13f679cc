#include "common/log/log_pairs.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

struct output {
	char *next;
	char *end;
};

/* Returns the offset of the next space outside quotes, or of the end. */
static size_t
find_pair_end(const char *format, size_t at)
{
	bool is_quoted = false;

	for (; format[at] != '\0' && (is_quoted || format[at] != ' '); at++)
		is_quoted ^= format[at] == '"';
	return at;
}

static bool
is_blank(char byte)
{
	return (unsigned char)byte <= ' ' || byte == '\x7f';
}

static bool
needs_escape(char byte)
{
	return byte == '"' || byte == '\\';
}

static bool
needs_quotes(const char *value, const char *end)
{
	for (; value < end; value++)
		if (is_blank(*value) || needs_escape(*value))
			return true;
	return false;
}

/* `pair` is formatted, and lacks the format's closing quote. */
static void
append_pair(
    struct output *out, const char *pair, const char *end, bool is_quoted)
{
	const char *equals = memchr(pair, '=', (size_t)(end - pair));
	size_t key_size = equals != NULL ? (size_t)(equals + 1 - pair) : 0;
	const char *value = pair + key_size + is_quoted;

	if (equals == NULL || (size_t)(out->end - out->next) < key_size + 3)
		return;
	is_quoted = is_quoted || needs_quotes(value, end);
	*out->next++ = ' ';
	out->next = mempcpy(out->next, pair, key_size);
	if (is_quoted)
		*out->next++ = '"';
	/* Leaves room for an escaped byte and the closing quote. */
	for (; value < end && out->end - out->next >= 3; value++) {
		if (needs_escape(*value))
			*out->next++ = '\\';
		*out->next++ = is_blank(*value) ? ' ' : *value;
	}
	if (is_quoted)
		*out->next++ = '"';
}

size_t
log_pairs_format(char *out, size_t size, const char *format, va_list arguments)
{
	struct output output = {out, out + size};
	char prefix[LOG_LINE_BYTES_MAX];
	char text[LOG_LINE_BYTES_MAX];
	size_t start = 0;

	snprintf(prefix, sizeof(prefix), "%s", format);
	/* Each longer prefix of the format adds one pair to the text. */
	for (size_t end = 0; prefix[end] != '\0' && start < sizeof(text);) {
		bool is_quoted;
		size_t used;
		va_list copy;
		char next;

		end = find_pair_end(prefix, end + 1);
		is_quoted = prefix[end - 1] == '"';
		next = prefix[end];
		prefix[end] = '\0';
		va_copy(copy, arguments);
		used = (size_t)vsnprintf(text, sizeof(text), prefix, copy);
		va_end(copy);
		prefix[end] = next;
		append_pair(&output, text + start,
		    text +
			(used < sizeof(text) ? used - is_quoted
					     : sizeof(text) - 1),
		    is_quoted);
		start = used + 1;
	}
	return (size_t)(output.next - out);
}
