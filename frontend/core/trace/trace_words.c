#include "frontend/core/trace/trace_words.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/codec/hex.h"
#include "common/codec/real.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "frontend/core/worker/request.h"

/* Limits for the words of a request in a short line. */
#define SHORT_WORDS_MAX 16u
#define SHORT_BYTES_MAX 256u

/* A longer line would fill a monitor's output by itself, and disconnect it. */
#define LINE_BYTES_MAX (15U << 20U)

/* More words than that are not kept for the next request. */
#define WORDS_KEPT_MAX 4096u

void
trace_words_deinit(struct trace_words *words)
{
	mem_free(words->items);
	arena_deinit(&words->scores);
	*words = (struct trace_words){0};
}

void
trace_words_clear(struct trace_words *words)
{
	if (words->capacity > WORDS_KEPT_MAX)
		trace_words_deinit(words);
	arena_deinit(&words->scores);
	words->count = 0;
	words->number_count = 0;
	words->database = 0;
	words->is_behind_calls = false;
	words->has_no_calls = false;
}

static void
add(struct trace_words *words, struct slice text, bool is_key)
{
	words->items = array_reserve(words->items, words->count,
	    &words->capacity, 16, sizeof(*words->items));
	words->items[words->count++] =
	    (struct trace_word){.text = text, .is_key = is_key};
}

void
trace_words_add(struct trace_words *words, struct slice text)
{
	add(words, text, false);
}

void
trace_words_add_string(struct trace_words *words, const char *text)
{
	add(words, slice_of_string(text), false);
}

void
trace_words_add_key(struct trace_words *words, struct slice key)
{
	add(words, key, true);
}

void
trace_words_add_number(struct trace_words *words, int64_t number)
{
	char *text;

	if (words->number_count == TRACE_NUMBERS_MAX)
		return;
	text = words->numbers[words->number_count++];
	snprintf(text, sizeof(words->numbers[0]), "%" PRId64, number);
	add(words, slice_of_string(text), false);
}

bool
trace_words_have_prefix(const struct trace_words *words, struct slice prefix)
{
	for (uint32_t i = 0; i < words->count; i++)
		if (words->items[i].is_key &&
		    slice_starts_with(words->items[i].text, prefix))
			return true;
	return false;
}

uint64_t
trace_words_bytes(const struct trace_words *words)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < words->count; i++)
		bytes += words->items[i].text.size;
	return bytes;
}

/* How many bytes it begins with that are shown as they are. */
static size_t
plain_size(struct slice text)
{
	size_t size = 0;

	while (size < text.size && text.data[size] >= ' ' &&
	    text.data[size] <= '~' && text.data[size] != '"' &&
	    text.data[size] != '\\')
		size++;
	return size;
}

static void
escape(struct buffer *line, uint8_t byte)
{
	static const char escapes[] = "\a\b\t\n\r\"\\";
	static const char letters[] = "abtnr\"\\";
	const char *found = byte != 0 ? strchr(escapes, (char)byte) : NULL;
	char text[5] = "\\x";

	if (found != NULL)
		text[1] = letters[found - escapes];
	else
		hex_format(text + 2, &byte, 1);
	buffer_append(line, text, found != NULL ? 2 : 4);
}

/* Returns false, perhaps in the middle of the text, if it ends after `end`. */
static bool
quote_within(struct buffer *line, struct slice text, size_t end)
{
	buffer_append(line, " \"", 2);
	while (text.size > 0 && buffer_size(line) + text.size < end) {
		size_t size = plain_size(text);

		buffer_append(line, text.data, size);
		if (size < text.size)
			escape(line, text.data[size++]);
		text = slice_of(text.data + size, text.size - size);
	}
	buffer_append_byte(line, '"');
	return buffer_size(line) + text.size <= end;
}

void
trace_quote(struct buffer *line, struct slice text)
{
	(void)quote_within(line, text, SIZE_MAX);
}

void
trace_words_print(const struct trace_words *words, struct buffer *line)
{
	size_t end = buffer_size(line) + LINE_BYTES_MAX;

	for (uint32_t i = 0; i < words->count; i++) {
		size_t mark = buffer_size(line);

		if (quote_within(line, words->items[i].text, end))
			continue;
		line->end = line->start + mark;
		buffer_printf(
		    line, " \"... (%u more arguments)\"", words->count - i);
		return;
	}
}

void
trace_words_print_short(const struct trace_words *words, struct buffer *line)
{
	uint32_t count = words->count;

	if (count > SHORT_WORDS_MAX)
		count = SHORT_WORDS_MAX;
	for (uint32_t i = 0; i < count; i++) {
		const struct trace_word *word = &words->items[i];
		struct slice text = word->text;

		if (word->is_key)
			buffer_append(line, " *", 2);
		if (text.size > SHORT_BYTES_MAX)
			text.size = SHORT_BYTES_MAX;
		trace_quote(line, text);
		if (text.size < word->text.size)
			buffer_printf(
			    line, "~%zu", word->text.size - text.size);
	}
	if (count < words->count)
		buffer_printf(line, " ~%u", words->count - count);
}

static void
add_expiry(struct trace_words *words, const struct command *command)
{
	if ((command->flags & COMMAND_EXPIRY_RELATIVE) != 0)
		trace_words_add_string(words, "px");
	else if ((command->flags & COMMAND_EXPIRY_ABSOLUTE) != 0)
		trace_words_add_string(words, "pxat");
	else
		return;
	trace_words_add_number(words, command->expiry_ms);
}

static void
add_score(struct trace_words *words, struct slice score)
{
	char text[REAL_BYTES_MAX];
	size_t size = real_format(score_load(score), text);

	trace_words_add(words, arena_dup(&words->scores, slice_of(text, size)));
}

/* Adds the arguments between the key and the elements of an ordered value. */
static void
add_places(struct trace_words *words, const struct ordered_change *change)
{
	bool is_list = change->type == VALUE_LIST;

	switch (change->op) {
	case ORDERED_TAKE:
		trace_words_add_number(words, change->first);
		break;
	case ORDERED_SET:
	case ORDERED_REMOVE:
		if (is_list)
			trace_words_add_number(words, change->first);
		break;
	case ORDERED_CUT:
		if (change->elements.size > 0)
			break;
		trace_words_add_number(words, change->first);
		trace_words_add_number(words, change->second);
		break;
	case ORDERED_INSERT:
		trace_words_add_string(words,
		    (change->flags & LIST_RIGHT) != 0 ? "after" : "before");
		break;
	default:
		break;
	}
}

/* As HSET and its like have them. */
static void
add_elements(struct trace_words *words, const struct command *command)
{
	struct packed named = elements_named(command->value);
	struct ordered_change change;
	struct element element;

	trace_words_add_string(words, elements_word(command->value));
	trace_words_add_key(words, command->key);
	if (value_type_is_ordered(named.type) &&
	    ordered_open(command->value, &change))
		add_places(words, &change);
	while (packed_next(&named, &element)) {
		if (named.type == VALUE_SORTED_SET &&
		    elements_mutation_op(command->value) != ELEMENTS_REMOVE)
			add_score(words, element.value);
		trace_words_add(words, element.member);
		if (named.type == VALUE_HASH)
			trace_words_add(words, element.value);
	}
	add_expiry(words, command);
}

static void
add_command(struct trace_words *words, const struct command *command)
{
	/* System entries hold users' secrets, and must not be shown. */
	bool is_secret = command->database == SYSTEM_DATABASE;

	words->database = command->database;
	if (command->op == COMMAND_ELEMENTS) {
		add_elements(words, command);
		return;
	}
	trace_words_add_string(words, command_word(command->op));
	if (command->op == COMMAND_DELETE_RANGE) {
		trace_words_add(words, command->key);
		trace_words_add(words, command->value);
		return;
	}
	trace_words_add_key(words, command->key);
	if (command->op == COMMAND_PUT)
		trace_words_add(words,
		    is_secret ? slice_of_string(TRACE_REDACTED)
			      : command->value);
	if (command->op == COMMAND_INCREMENT)
		trace_words_add_number(words, command->delta);
	add_expiry(words, command);
}

void
trace_words_add_written(
    struct trace_words *words, const struct request *request)
{
	struct batch_cursor cursor =
	    batch_builder_since(request->batch, &request->begun);
	struct batch_cursor rest = cursor;
	struct command command;
	bool group_end;
	unsigned count = 0;

	while (count < 2 && batch_cursor_next(&rest, &command, &group_end))
		count++;
	if (count > 1)
		trace_words_add_string(words, "batch");
	while (batch_cursor_next(&cursor, &command, &group_end))
		add_command(words, &command);
}
