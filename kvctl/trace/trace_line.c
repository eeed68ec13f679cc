#include "kvctl/trace/trace_line.h"

#include <string.h>

#include "common/base/text.h"
#include "common/codec/decimal.h"

static bool
take_number(struct slice *line, uint64_t *number)
{
	struct slice word;

	return text_cut_word(line, &word) &&
	    decimal_parse_up_to(word, INT64_MAX, number);
}

/* Seconds, a dot, and six digits. */
static bool
take_time(struct slice *line, uint64_t *time_ms)
{
	struct slice word;
	int64_t seconds;
	int64_t milliseconds = 0;

	if (!text_cut_word(line, &word) || word.size < 8 ||
	    word.data[word.size - 7] != '.' ||
	    !decimal_parse(slice_of(word.data, word.size - 7), &seconds))
		return false;
	for (size_t i = word.size - 6; i < word.size - 3; i++)
		milliseconds = 10 * milliseconds + (word.data[i] - '0');
	*time_ms = (uint64_t)(1000 * seconds + milliseconds);
	return true;
}

/* Takes a text in quotes; `memory` has room for it already. */
static bool
take_quoted(struct slice *line, struct buffer *memory, struct slice *text)
{
	size_t begin = buffer_size(memory);
	int byte;

	if (!text_take(line, "\""))
		return false;
	while (line->size > 0 && line->data[0] != '"') {
		byte = line->data[0];
		*line = slice_of(line->data + 1, line->size - 1);
		if (byte == '\\')
			byte = text_parse_escape(line, "abtnr\"\\");
		if (byte < 0)
			return false;
		buffer_append_byte(memory, (uint8_t)byte);
	}
	*text = slice_of(
	    buffer_slice(memory).data + begin, buffer_size(memory) - begin);
	return text_take(line, "\"");
}

static bool
take_words(struct slice *line, struct buffer *memory, struct trace_line *out)
{
	while (line->size > 0 && line->data[0] != '~' &&
	    out->word_count < TRACE_LINE_WORDS_MAX) {
		struct trace_line_word *word = &out->words[out->word_count];

		if (text_take(line, "*"))
			word->is_key = text_take(line, " ");
		if (!take_quoted(line, memory, &word->text))
			return false;
		if (text_take(line, "~") && !take_number(line, &word->left_out))
			return false;
		(void)text_take(line, " ");
		out->word_count++;
	}
	if (text_take(line, "~"))
		return take_number(line, &out->words_left_out);
	return out->word_count > 0;
}

static bool
take_request(struct slice *line, struct buffer *memory, struct trace_line *out)
{
	const uint8_t *end;

	if (!take_time(line, &out->time_ms) ||
	    !text_cut_word(line, &out->worker) ||
	    !text_cut_word(line, &out->protocol) ||
	    !take_number(line, &out->elapsed_us) ||
	    !take_number(line, &out->requests) ||
	    !take_number(line, &out->bytes) ||
	    !text_cut_word(line, &out->result) ||
	    !take_quoted(line, memory, &out->user) || !text_take(line, " ") ||
	    !text_take(line, "[") || !take_number(line, &out->database))
		return false;
	out->is_error = !slice_equal(out->result, slice_of_string("ok"));
	/* An address may have such a bracket itself. */
	end = memmem(line->data, line->size, "] ", 2);
	if (end == NULL)
		return false;
	out->client = slice_of(line->data, (size_t)(end - line->data));
	*line = slice_of(end + 2, line->size - out->client.size - 2);
	return take_words(line, memory, out);
}

static bool
take_worker(struct slice *line, struct trace_line *out)
{
	return take_time(line, &out->time_ms) &&
	    text_cut_word(line, &out->worker) &&
	    take_number(line, &out->cpu_us) &&
	    take_number(line, &out->delayed_us) &&
	    take_number(line, &out->requests) &&
	    take_number(line, &out->clients) &&
	    take_number(line, &out->writes) &&
	    take_number(line, &out->oldest_us);
}

void
trace_line_parse(
    struct slice line, struct buffer *memory, struct trace_line *out)
{
	struct slice word;

	*out = (struct trace_line){.kind = TRACE_LINE_OTHER};
	buffer_clear(memory, SIZE_MAX);
	(void)buffer_reserve(memory, line.size + 1);
	if (!text_cut_word(&line, &word))
		return;
	if (slice_equal(word, slice_of_string("request")) &&
	    take_request(&line, memory, out))
		out->kind = TRACE_LINE_REQUEST;
	else if (slice_equal(word, slice_of_string("worker")) &&
	    take_worker(&line, out))
		out->kind = TRACE_LINE_WORKER;
	else if (slice_equal(word, slice_of_string("lost")) &&
	    take_number(&line, &out->lost))
		out->kind = TRACE_LINE_LOST;
}
