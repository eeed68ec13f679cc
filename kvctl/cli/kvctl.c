#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/status.h"
#include "common/base/text.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/privacy.h"
#include "kvctl/cli/progress.h"
#include "kvctl/cli/verbs.h"

#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static atomic_bool has_shortfall;

/* A server or a file could otherwise move the cursor of a terminal. */
static void
hide_controls(char *text)
{
	for (uint8_t *at = (uint8_t *)text; *at != '\0'; at++)
		if ((*at < ' ' && *at != '\n' && *at != '\t') || *at == 0x7f ||
		    (*at == 0xc2 && at[1] >= 0x80 && at[1] < 0xa0))
			*at = '?';
}

PRINTF_LIKE(2, 0)
static void
say(const char *label, const char *format, va_list arguments)
{
	char *text;

	progress_clear();
	CHECK(vasprintf(&text, format, arguments) >= 0);
	privacy_mask_logins(text);
	hide_controls(text);
	fprintf(stderr, "kvctl: %s%s\n", label, text);
	free(text);
}

enum exit_code
kvctl_say(enum exit_code code, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	say("", format, arguments);
	va_end(arguments);
	return code;
}

void
kvctl_note(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	say("note: ", format, arguments);
	va_end(arguments);
}

void
kvctl_warn(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	say("warning: ", format, arguments);
	va_end(arguments);
}

void
kvctl_shortfall(const char *format, ...)
{
	va_list arguments;

	has_shortfall = true;
	va_start(arguments, format);
	say("incomplete: ", format, arguments);
	va_end(arguments);
}

enum exit_code
kvctl_confirm(const struct kvctl *kvctl, enum exit_code code)
{
	if (kvctl->is_json && code == EXIT_DONE && !has_shortfall)
		output_json(json_pack("{s:b}", "done", true));
	return code;
}

enum exit_code
kvctl_conclude(enum exit_code code)
{
	return atomic_exchange(&has_shortfall, false) && code == EXIT_DONE
	    ? EXIT_INCOMPLETE
	    : code;
}

void
kvctl_say_bytes(const char *text, struct slice bytes)
{
	progress_clear();
	fprintf(stderr, "kvctl: %s", text);
	output_escaped_to(stderr, bytes);
	fputc('\n', stderr);
}

enum exit_code
kvctl_exit_code(enum status status)
{
	switch (status) {
	case STATUS_NOT_FOUND:
		return EXIT_NOT_FOUND;
	case STATUS_UNAVAILABLE:
	case STATUS_TIMEOUT:
	case STATUS_CORRUPT:
		return EXIT_UNREACHABLE;
	case STATUS_UNKNOWN:
		return EXIT_OUTCOME_UNKNOWN;
	default:
		return EXIT_REFUSED;
	}
}

enum exit_code
kvctl_fail(const struct error *err)
{
	return kvctl_say(kvctl_exit_code(err->code), "%s", err->text);
}

enum exit_code
kvctl_refuse(const struct error *err)
{
	return kvctl_say(EXIT_REFUSED, "%s", err->text);
}

enum exit_code
kvctl_not_found(void)
{
	return isatty(STDERR_FILENO) ? kvctl_say(EXIT_NOT_FOUND, "not found")
				     : EXIT_NOT_FOUND;
}

enum exit_code
kvctl_misuse(const struct kvctl *kvctl, const char *format, ...)
{
	const char *const *words = kvctl->verb->words;
	char text[ERROR_TEXT_BYTES_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	return kvctl_say(EXIT_MISUSED, "%s; see kvctl %s%s%s --help", text,
	    words[0], words[1] != NULL ? " " : "",
	    words[1] != NULL ? words[1] : "");
}

enum exit_code
kvctl_exclude(
    const struct kvctl *kvctl, const enum option *options, const char *why)
{
	for (; *options != OPTION_COUNT; options++)
		if (arguments_has(kvctl->arguments, *options))
			return kvctl_say(
			    EXIT_MISUSED, "%s %s", option_name(*options), why);
	return EXIT_DONE;
}

static volatile sig_atomic_t was_signalled;

static void
on_signal(int number)
{
	was_signalled = number;
}

static void
set_handler(void (*handler)(int number))
{
	struct sigaction action = {.sa_handler = handler};
	struct sigaction hangup;

	sigaction(SIGINT, &action, NULL);
	sigaction(SIGTERM, &action, NULL);
	/* Under nohup, the command must outlive its terminal. */
	if (sigaction(SIGHUP, NULL, &hangup) != 0 ||
	    hangup.sa_handler != SIG_IGN)
		sigaction(SIGHUP, &action, NULL);
}

void
kvctl_catch_signals(void)
{
	set_handler(on_signal);
}

void
kvctl_release_signals(void)
{
	set_handler(SIG_DFL);
	if (was_signalled != 0)
		raise(was_signalled);
}

bool
kvctl_is_interrupted(void)
{
	return was_signalled != 0;
}

struct slice
kvctl_key(const struct kvctl *kvctl)
{
	return buffer_slice(&kvctl->keys.word);
}

bool
kvctl_has_key(const struct kvctl *kvctl, struct slice key)
{
	struct slice end = buffer_slice(&kvctl->keys.end);

	return slice_compare(key, buffer_slice(&kvctl->keys.start)) >= 0 &&
	    (end.size == 0 || slice_compare(key, end) < 0);
}

/*
 * Appends what `text` stands for, as output_escaped() writes it: \t, \n, \r,
 * \\ and \xHH. STATUS_INVALID for any other backslash.
 */
static enum status
key_text_decode(struct slice text, struct buffer *out, struct error *err)
{
	struct slice plain;

	while (text_cut(&text, '\\', &plain)) {
		int byte = text_parse_escape(&text, "tnr\\");

		if (byte < 0)
			return error_set(err, STATUS_INVALID,
			    "--escaped supports only \\\\, \\t, \\n, \\r and "
			    "\\xHH, not \\%.19s",
			    (const char *)text.data);
		buffer_append_slice(out, plain);
		buffer_append_byte(out, (uint8_t)byte);
	}
	buffer_append_slice(out, plain);
	return STATUS_OK;
}

enum status
kvctl_take_key(const struct kvctl *kvctl, const char *text, struct buffer *out,
    struct error *err)
{
	if (arguments_has(kvctl->arguments, OPTION_ESCAPED))
		return key_text_decode(slice_of_string(text), out, err);
	buffer_append_slice(out, slice_of_string(text));
	return STATUS_OK;
}

void
kvctl_say_notes(struct slice lines)
{
	struct slice line;

	while (text_cut(&lines, '\n', &line))
		kvctl_note("%.*s", (int)line.size, (const char *)line.data);
}
