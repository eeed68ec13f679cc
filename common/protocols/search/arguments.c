#include "common/protocols/search/arguments.h"

#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"
#include "common/codec/real.h"

struct arguments
arguments_of(const struct slice *words, size_t count, struct error *err)
{
	err->code = STATUS_OK;
	return (struct arguments){words, count, err};
}

void
arguments_fail(struct arguments *args, const char *format, ...)
{
	char text[ERROR_TEXT_BYTES_MAX];
	va_list values;

	if (args->err->code != STATUS_OK)
		return;
	va_start(values, format);
	(void)vsnprintf(text, sizeof(text), format, values);
	va_end(values);
	error_set(args->err, STATUS_INVALID, "%s", text);
}

void
arguments_refuse(struct arguments *args, const char *const *unsupported)
{
	int found = arguments_accept_any(args, unsupported);

	if (found >= 0)
		arguments_fail(
		    args, "ERR %s is not supported", unsupported[found]);
	else if (arguments_remain(args))
		arguments_fail(args, "Unknown argument `%.*s`",
		    TEXT_SHOWN(*args->next, ARGUMENT_SHOWN_BYTES));
}

int
arguments_find_word(struct slice word, const char *const *list)
{
	for (int i = 0; list != NULL && list[i] != NULL; i++)
		if (slice_is_word(word, list[i]))
			return i;
	return -1;
}

bool
arguments_accept(struct arguments *args, const char *word)
{
	const char *const list[] = {word, NULL};

	return arguments_accept_any(args, list) == 0;
}

int
arguments_accept_any(struct arguments *args, const char *const *list)
{
	int found = arguments_remain(args)
	    ? arguments_find_word(*args->next, list)
	    : -1;

	if (found >= 0) {
		args->next++;
		args->count--;
	}
	return found;
}

struct slice
arguments_take(struct arguments *args, const char *option)
{
	if (!arguments_remain(args)) {
		arguments_fail(args,
		    "Bad arguments for %s: an argument is missing", option);
		return slice_of_string("");
	}
	args->count--;
	return *args->next++;
}

uint64_t
arguments_take_count(
    struct arguments *args, const char *option, uint64_t least, uint64_t most)
{
	struct slice word = arguments_take(args, option);
	uint64_t count;

	if (decimal_parse_up_to(word, most, &count) && count >= least)
		return count;
	arguments_fail(args,
	    "Bad arguments for %s: `%.*s` is not an integer from %" PRIu64
	    " to %" PRIu64,
	    option, TEXT_SHOWN(word, ARGUMENT_SHOWN_BYTES), least, most);
	return least;
}

double
arguments_take_number(struct arguments *args, const char *option)
{
	struct slice word = arguments_take(args, option);
	double number;

	if (real_parse(word, &number) && isfinite(number) && number >= 0)
		return number;
	arguments_fail(args,
	    "Bad arguments for %s: `%.*s` is not a finite number from 0",
	    option, TEXT_SHOWN(word, ARGUMENT_SHOWN_BYTES));
	return 0;
}

unsigned
arguments_take_choice(
    struct arguments *args, const char *option, const char *const *list)
{
	struct slice word = arguments_take(args, option);
	int found = arguments_find_word(word, list);

	if (found >= 0)
		return (unsigned)found;
	arguments_fail(args, "Bad arguments for %s: `%.*s` is not supported",
	    option, TEXT_SHOWN(word, ARGUMENT_SHOWN_BYTES));
	return 0;
}

struct arguments
arguments_take_list(struct arguments *args, const char *option)
{
	size_t count = arguments_take_count(
	    args, option, 0, args->count > 0 ? args->count - 1 : 0);
	struct arguments list = {args->next, count, args->err};

	args->next += count;
	args->count -= count;
	return list;
}
