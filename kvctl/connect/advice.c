#include "kvctl/connect/advice.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "kvctl/cli/shell_word.h"
#include "kvctl/cli/verbs.h"
#include "kvctl/connect/chosen_store.h"
#include "kvctl/connect/client_config.h"

#define WORD_BYTES_MAX 32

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

/* A variable counts too, since it may have been set for this one command. */
static const char *
find_endpoints(void)
{
	const char *const *options = chosen_store.arguments->options;
	const char *variable = getenv(CLIENT_ENDPOINT_VARIABLE);

	if (options[OPTION_ENDPOINT] != NULL ||
	    options[OPTION_DATA_DIR] != NULL)
		return options[OPTION_ENDPOINT];
	if (chosen_store.is_chosen && !chosen_store.is_remote)
		return NULL;
	return variable != NULL && variable[0] != '\0' ? variable : NULL;
}

static void
append_store(struct buffer *out, const struct verb *verb)
{
	const char *const *options = chosen_store.arguments->options;
	const char *endpoints = find_endpoints();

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
	if (chosen_store.arguments != NULL)
		append_store(&text, verb);
	text_copy(advice.text, sizeof(advice.text), buffer_slice(&text));
	buffer_deinit(&text);
	return advice;
}
