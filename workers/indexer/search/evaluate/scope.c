#include "workers/indexer/search/evaluate/scope.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/base/text.h"
#include "common/protocols/search/arguments.h"

#define COPIED_BYTES_PER_STEP 16U
#define NUMBER_FORMAT_STEPS 64U

void
scope_fail(struct scope *scope, const char *format, ...)
{
	char text[ERROR_TEXT_BYTES_MAX];
	va_list values;

	if (scope->err->code != STATUS_OK)
		return;
	va_start(values, format);
	(void)vsnprintf(text, sizeof(text), format, values);
	va_end(values);
	error_set(scope->err, STATUS_INVALID, "%s", text);
}

static bool
spend_on_copy(struct scope *scope, struct slice text)
{
	return scope->spend(
	    scope, 1 + text.size / COPIED_BYTES_PER_STEP, text.size);
}

struct slice
scope_keep(struct scope *scope, struct slice text)
{
	return spend_on_copy(scope, text) ? arena_dup(&scope->memory, text)
					  : SLICE_EMPTY;
}

void
scope_append(struct scope *scope, struct buffer *text, struct slice more)
{
	if (spend_on_copy(scope, more))
		buffer_append_slice(text, more);
}

struct slice
scope_finish(struct scope *scope, struct buffer *text)
{
	struct slice kept = scope->err->code == STATUS_OK
	    ? arena_dup(&scope->memory, buffer_slice(text))
	    : SLICE_EMPTY;

	buffer_deinit(text);
	return kept;
}

struct slice
scope_text(struct scope *scope, const struct row_value *value)
{
	char memory[FIELD_NUMBER_BYTES];

	if (value->kind != ROW_NUMBER)
		return value->text;
	(void)scope->spend(scope, NUMBER_FORMAT_STEPS, 0);
	return scope_keep(scope, row_value_to_text(value, memory));
}

double
scope_number(struct scope *scope, const struct row_value *value)
{
	double number;

	if (!row_value_to_number(value, &number))
		scope_fail(scope, "Could not convert `%.*s` to a number",
		    TEXT_SHOWN(value->text, ARGUMENT_SHOWN_BYTES));
	return number;
}
