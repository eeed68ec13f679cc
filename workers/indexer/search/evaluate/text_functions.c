/* The functions of texts. They count bytes, as in Redis. */
#include <math.h>

#include "common/base/text.h"
#include "workers/indexer/search/evaluate/functions.h"
#include "workers/indexer/search/text/words.h"

struct byte_set {
	bool has[UINT8_MAX + 1];
};

static struct row_value
convert_case(struct scope *scope, const struct row_value *value,
    void (*convert)(struct slice text, struct buffer *out))
{
	struct buffer converted = {0};

	convert(scope_text(scope, value), &converted);
	(void)scope->spend(scope, 0, buffer_size(&converted));
	return row_value_of_text(scope_finish(scope, &converted));
}

struct row_value
function_lower(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return convert_case(scope, values, words_fold);
}

struct row_value
function_upper(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return convert_case(scope, values, words_raise);
}

struct row_value
function_strlen(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return row_value_of_number((double)scope_text(scope, values).size);
}

struct row_value
function_startswith(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return row_value_of_number(slice_starts_with(
	    scope_text(scope, &values[0]), scope_text(scope, &values[1])));
}

/* Overlapping occurrences count, as in Redis. */
struct row_value
function_contains(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct slice text = scope_text(scope, &values[0]);
	struct slice part = scope_text(scope, &values[1]);
	size_t found_count = 0;
	const uint8_t *found;

	if (part.size == 0)
		return row_value_of_number((double)text.size + 1);
	while (text.size > 0 && scope->spend(scope, part.size, 0) &&
	    (found = memmem(text.data, text.size, part.data, part.size)) !=
		NULL) {
		text = text_behind(text, (size_t)(found - text.data) + 1);
		found_count++;
	}
	return row_value_of_number((double)found_count);
}

/* A negative position counts from the end. */
static size_t
find_position(double position, size_t size)
{
	position = trunc(position);
	if (position < 0)
		position += (double)size;
	return (size_t)fmin(fmax(position, 0), (double)size);
}

/* Redis documents a length of -1 as "to the end", but drops the last byte. */
struct row_value
function_substr(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct slice text = scope_text(scope, &values[0]);

	text = text_behind(
	    text, find_position(scope_number(scope, &values[1]), text.size));
	text.size = find_position(scope_number(scope, &values[2]), text.size);
	return row_value_of_text(text);
}

struct row_value
function_format(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct slice rest = scope_text(scope, &values[0]);
	struct buffer text = {0};
	struct slice plain = SLICE_EMPTY;
	unsigned used = 1;

	while (scope->spend(scope, 1, 0) && text_cut(&rest, '%', &plain)) {
		scope_append(scope, &text, plain);
		if (text_take(&rest, "%"))
			scope_append(scope, &text, slice_of_string("%"));
		else if (!text_take(&rest, "s"))
			scope_fail(scope,
			    "Unknown format specifier: `format` has only %%s "
			    "and %%%%");
		else if (used == count)
			scope_fail(scope, "Not enough arguments for format");
		else
			scope_append(
			    scope, &text, scope_text(scope, &values[used++]));
	}
	scope_append(scope, &text, plain);
	return row_value_of_text(scope_finish(scope, &text));
}

static struct byte_set
set_of_bytes(struct slice bytes)
{
	struct byte_set set = {0};

	for (size_t i = 0; i < bytes.size; i++)
		set.has[bytes.data[i]] = true;
	return set;
}

static struct slice
strip(struct slice text, const struct byte_set *stripped)
{
	while (text.size > 0 && stripped->has[text.data[0]])
		text = text_behind(text, 1);
	while (text.size > 0 && stripped->has[text.data[text.size - 1]])
		text.size--;
	return text;
}

/* The optional arguments have the bytes that separate, and those to strip. */
struct row_value
function_split(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct slice text = scope_text(scope, &values[0]);
	struct byte_set separators = set_of_bytes(
	    count > 1 ? scope_text(scope, &values[1]) : slice_of_string(","));
	struct byte_set stripped = set_of_bytes(
	    count > 2 ? scope_text(scope, &values[2]) : slice_of_string(" "));
	struct buffer list = {0};

	for (size_t start = 0, end = 0; start < text.size; start = ++end) {
		size_t before = buffer_size(&list);
		struct slice part;

		while (end < text.size && !separators.has[text.data[end]])
			end++;
		part =
		    strip(slice_of(text.data + start, end - start), &stripped);
		if (part.size > 0)
			row_value_append(&list, row_value_of_text(part));
		if (!scope->spend(scope, 1, buffer_size(&list) - before))
			break;
	}
	return row_value_of_list(scope_finish(scope, &list));
}
