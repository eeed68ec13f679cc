/* kvctl trace: requests as the node has answered them. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/value.h"
#include "common/client/moment.h"
#include "kvctl/cli/amount_text.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/trace/follow.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/time_text.h"

#define WAIT_NS 1000000000u

/* Takes "500us", or what --timeout takes. */
static bool
parse_microseconds(const char *text, uint64_t *microseconds)
{
	struct error err;
	char *end;
	uint64_t number;

	number = strtoull(text, &end, 10);
	if (text[0] >= '0' && text[0] <= '9' &&
	    (strcmp(end, "us") == 0 || strcmp(end, " us") == 0)) {
		*microseconds = number;
		return true;
	}
	if (value_parse_seconds(text, &number, &err) != STATUS_OK)
		return false;
	*microseconds = 1000 * number;
	return true;
}

static void
print_word(const struct trace_line_word *word)
{
	bool is_quoted = word->text.size == 0 ||
	    memchr(word->text.data, ' ', word->text.size) != NULL;

	putchar(' ');
	if (is_quoted)
		putchar('"');
	output_escaped(word->text);
	if (is_quoted)
		putchar('"');
	if (word->left_out > 0)
		printf("... (%" PRIu64 " more bytes)", word->left_out);
}

static void
print_line(const struct trace_line *line)
{
	char time[TIME_TEXT_BYTES];
	char elapsed[AMOUNT_TEXT_BYTES];

	time_text_format(line->time_ms, time);
	amount_text_duration(line->elapsed_us, elapsed);
	printf("%s %9s  %-6.*s ", time, elapsed, (int)line->protocol.size,
	    (const char *)line->protocol.data);
	output_escaped(line->user);
	printf(
	    " %.*s", (int)line->client.size, (const char *)line->client.data);
	if (line->database != 0)
		printf(" [db %" PRIu64 "]", line->database);
	for (uint32_t i = 0; i < line->word_count; i++)
		print_word(&line->words[i]);
	if (line->words_left_out > 0)
		printf(" ... (%" PRIu64 " more)", line->words_left_out);
	if (line->is_error)
		printf("  -> %.*s", (int)line->result.size,
		    (const char *)line->result.data);
	putchar('\n');
}

static void
print_json(const struct trace_line *line)
{
	json_t *object = json_object();
	json_t *keys = json_array();
	char time[TIME_TEXT_BYTES];

	time_text_format(line->time_ms, time);
	json_object_set_new(object, "time", json_string(time));
	output_set(object, "worker", line->worker);
	output_set(object, "protocol", line->protocol);
	output_set(object, "user", line->user);
	output_set(object, "client", line->client);
	output_set_number(object, "elapsed_us", line->elapsed_us);
	output_set_number(object, "bytes", line->bytes);
	output_set(object, "result", line->result);
	output_set_number(object, "db", line->database);
	output_set(object, "command", line->words[0].text);
	for (uint32_t i = 1; i < line->word_count; i++) {
		json_t *key = json_object();

		if (line->words[i].is_key) {
			output_set(key, "key", line->words[i].text);
			json_array_append(keys, key);
		}
		json_decref(key);
	}
	json_object_set_new(object, "keys", keys);
	output_json(object);
}

/* Adds the options to what is to be followed; false if one is wrong. */
static bool
take_filter(const struct kvctl *kvctl, struct slice words[FOLLOW_WORDS_MAX],
    size_t *count, char slower[32])
{
	const char *const *options = kvctl->arguments->options;
	uint64_t microseconds;

	if (buffer_size(&kvctl->keys.prefix) > 0) {
		words[(*count)++] = slice_of_string("prefix");
		words[(*count)++] = buffer_slice(&kvctl->keys.prefix);
	}
	if (options[OPTION_CLIENT] != NULL) {
		words[(*count)++] = slice_of_string("client");
		words[(*count)++] = slice_of_string(options[OPTION_CLIENT]);
	}
	if (options[OPTION_SLOWER] == NULL)
		return true;
	if (!parse_microseconds(options[OPTION_SLOWER], &microseconds))
		return false;
	snprintf(slower, 32, "%" PRIu64, microseconds);
	words[(*count)++] = slice_of_string("slower");
	words[(*count)++] = slice_of_string(slower);
	return true;
}

/* Takes the next line; what is there already is printed before it waits. */
static enum status
next(struct follow *follow, struct trace_line *line, struct error *err)
{
	enum status status = follow_next(follow, 0, line, err);

	if (status != STATUS_TIMEOUT)
		return status;
	fflush(stdout);
	return follow_next(follow, moment_ns() + WAIT_NS, line, err);
}

static enum exit_code
print_all(const struct kvctl *kvctl, struct follow *follow, uint64_t count)
{
	struct trace_line line;
	struct error err;

	while (count > 0 && !ferror(stdout)) {
		enum status status = next(follow, &line, &err);

		if (status == STATUS_TIMEOUT)
			continue;
		if (status != STATUS_OK)
			return kvctl_fail(&err);
		if (line.kind == TRACE_LINE_LOST)
			kvctl_shortfall(
			    "%" PRIu64
			    " requests are missing here: they arrived faster "
			    "than kvctl read them",
			    line.lost);
		if (line.kind == TRACE_LINE_GAP)
			kvctl_shortfall(
			    "the connection was lost, reconnecting; "
			    "requests may be missing here");
		if (line.kind != TRACE_LINE_REQUEST)
			continue;
		if (kvctl->is_json)
			print_json(&line);
		else
			print_line(&line);
		count--;
	}
	return EXIT_DONE;
}

enum exit_code
kvctl_trace(const struct kvctl *kvctl)
{
	const char *const *options = kvctl->arguments->options;
	struct slice words[FOLLOW_WORDS_MAX];
	uint64_t lines = UINT64_MAX;
	size_t word_count = 0;
	struct follow *follow;
	char slower[32];
	struct error err;
	enum exit_code code;

	if (!take_filter(kvctl, words, &word_count, slower))
		return kvctl_say(EXIT_MISUSED,
		    "--slower takes a duration such as 100ms, 500us or 2, not "
		    "\"%s\"",
		    options[OPTION_SLOWER]);
	if (arguments_number(kvctl->arguments, OPTION_TIMES, &lines, &err) !=
	    STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "%s", err.text);
	code = follow_open(kvctl, words, word_count, &follow);
	if (code != EXIT_DONE)
		return code;
	if (isatty(STDOUT_FILENO) && isatty(STDERR_FILENO))
		fprintf(
		    stderr, "kvctl: tracing requests; press Ctrl-C to stop\n");
	code = print_all(kvctl, follow, lines);
	follow_close(follow);
	return code;
}
