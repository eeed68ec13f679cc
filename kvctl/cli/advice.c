#include "kvctl/cli/advice.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "kvctl/cli/shell_word.h"
#include "kvctl/cli/verbs.h"

#define WORD_BYTES_MAX 32

static const char *const *options; /* NULL outside a run */
static const char *endpoints; /* NULL: the advice needs none */

void
advice_set_store(const struct arguments *arguments, const char *variable)
{
	options = arguments != NULL ? arguments->options : NULL;
	endpoints = variable != NULL && variable[0] != '\0' ? variable : NULL;
	if (options != NULL &&
	    (options[OPTION_ENDPOINT] != NULL ||
		options[OPTION_DATA_DIR] != NULL))
		endpoints = options[OPTION_ENDPOINT];
}

static const struct verb *
find_verb(const char *command)
{
	char first[WORD_BYTES_MAX] = "";
	char second[WORD_BYTES_MAX] = "";
	const char *const words[] = {first, second};

	CHECK(sscanf(command, "%31s %31s", first, second) > 0);
	return verb_find(words, 2);
}

static void
append_option(struct buffer *out, const struct verb *verb, enum option option,
    const char *value)
{
	if (value == NULL || !verb_has_option(verb, option))
		return;
	buffer_printf(out, " %s ", option_name(option));
	shell_word_append(out, value);
}

static void
append_store(struct buffer *out, const struct verb *verb)
{
	append_option(out, verb, OPTION_DB, options[OPTION_DB]);
	append_option(out, verb, OPTION_DATA_DIR, options[OPTION_DATA_DIR]);
	append_option(out, verb, OPTION_ENDPOINT, endpoints);
	if (endpoints != NULL && verb_has_option(verb, OPTION_DATA_DIR) &&
	    !verb_has_option(verb, OPTION_ENDPOINT))
		buffer_printf(out, " (on the host of %.*s)",
		    (int)strcspn(endpoints, ", "), endpoints);
}

struct advice
advice_format(const char *format, ...)
{
	struct advice advice;
	struct buffer text = {0};
	const struct verb *verb;
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(advice.text, sizeof(advice.text), format, arguments);
	va_end(arguments);
	verb = find_verb(advice.text);
	CHECK(verb != NULL);
	buffer_printf(&text, "kvctl %s", advice.text);
	if (options != NULL)
		append_store(&text, verb);
	text_copy(advice.text, sizeof(advice.text), buffer_slice(&text));
	buffer_deinit(&text);
	return advice;
}
