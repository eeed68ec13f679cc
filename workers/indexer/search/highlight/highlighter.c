#include "workers/indexer/search/highlight/highlighter.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/json_text.h"
#include "common/engine/document/document_value.h"
#include "workers/indexer/search/highlight/extracts.h"
#include "workers/indexer/search/text/words.h"

/* Writes one text from its start to its end, and skips parts of it. */
struct text_writer {
	struct search_reply *reply;
	const struct word_marker *marker;
	const struct text_style *style;
	struct slice text;
	struct buffer *out;
	size_t next_mark;
	struct slice unread; /* the text after `read_count` words */
	uint32_t read_count;
};

void
highlighter_init(struct highlighter *highlighter, const struct query *query,
    struct search_reply *reply)
{
	highlighter->reply = reply;
	word_marker_init(&highlighter->marker, query);
}

void
highlighter_deinit(struct highlighter *highlighter)
{
	word_marker_deinit(&highlighter->marker);
}

/* Long tags around many words could exceed any memory. */
static void
write_bytes(struct text_writer *writer, struct slice bytes)
{
	if (reply_reserve(writer->reply, buffer_size(writer->out) + bytes.size))
		buffer_append_slice(writer->out, bytes);
}

/* A summary has one blank for each run of white space. */
static void
write_between(struct text_writer *writer, size_t start, size_t end)
{
	const uint8_t *text = writer->text.data;

	for (size_t i = start; writer->style->summary != NULL && i < end; i++) {
		if (!isspace(text[i]))
			continue;
		write_bytes(writer, slice_of(text + start, i - start));
		write_bytes(writer, slice_of_string(" "));
		while (i + 1 < end && isspace(text[i + 1]))
			i++;
		start = i + 1;
	}
	write_bytes(writer, slice_of(text + start, end - start));
}

static void
write_marked(struct text_writer *writer, size_t start, size_t end)
{
	const struct mark_tags *tags = writer->style->tags;
	const struct word_mark *marks = writer->marker->marks;
	size_t count = tags != NULL ? writer->marker->mark_count : 0;
	size_t i = writer->next_mark;

	while (i < count && marks[i].start < start)
		i++;
	for (; i < count && marks[i].end <= end; i++) {
		size_t mark_start = marks[i].start;

		/* Adjacent Han characters share their tags. */
		while (i + 1 < count && marks[i + 1].start == marks[i].end &&
		    marks[i + 1].end <= end)
			i++;
		write_between(writer, start, mark_start);
		write_bytes(writer, tags->open);
		write_between(writer, mark_start, marks[i].end);
		write_bytes(writer, tags->close);
		start = marks[i].end;
	}
	write_between(writer, start, end);
	writer->next_mark = i;
}

/* Reads on to the word with this ordinal, and returns it. */
static struct slice
read_word(struct text_writer *writer, uint32_t ordinal)
{
	const struct query *query = writer->marker->query;
	struct slice word = slice_of(writer->unread.data, 0);

	for (; writer->read_count <= ordinal &&
	     budget_yield(query->budget, 1 + word.size);
	     writer->read_count++)
		word = words_take(&writer->unread, query->analyzer->is_chinese);
	return word;
}

/* The first and the last word bring the text's outer punctuation along. */
static void
write_extract(struct text_writer *writer, struct extract extract)
{
	const uint8_t *text = writer->text.data;
	struct slice trimmed = words_trim(writer->text);
	struct slice word = read_word(writer, extract.start);
	size_t start = (size_t)(word.data - text);
	size_t end;

	(void)read_word(writer, extract.end - 1);
	end = (size_t)(writer->unread.data - text);
	if (extract.start == 0)
		start = u64_min(start, (size_t)(trimmed.data - text));
	if (extract.end == writer->marker->word_count)
		end =
		    u64_max(end, (size_t)(trimmed.data - text) + trimmed.size);
	write_marked(writer, start, end);
}

/* A text without a match shows its start, as long as all extracts together. */
static void
write_opening(struct text_writer *writer)
{
	const struct summary_shape *shape = writer->style->summary;
	uint64_t end = u64_min(writer->marker->word_count,
	    (uint64_t)shape->extract_count_max * shape->extract_words);

	if (end > 0)
		write_extract(writer, (struct extract){.end = (uint32_t)end});
}

static void
write_summary(struct text_writer *writer)
{
	const struct summary_shape *shape = writer->style->summary;
	struct query_budget *budget = writer->reply->budget;
	size_t bytes = writer->marker->mark_count * sizeof(struct extract);

	if (budget_charge(budget, bytes)) {
		struct extract *extracts = mem_new(bytes);
		size_t count = extracts_choose(writer->marker, shape, extracts);

		for (size_t i = 0; i < count && budget_is_ok(budget); i++) {
			write_extract(writer, extracts[i]);
			write_bytes(writer, shape->separator);
		}
		mem_free(extracts);
	}
	budget_refund(budget, bytes);
}

static void
style_text(struct highlighter *highlighter, const struct text_style *style,
    struct slice text, struct buffer *out)
{
	struct text_writer writer = {.reply = highlighter->reply,
	    .marker = &highlighter->marker,
	    .style = style,
	    .text = text,
	    .out = out,
	    .unread = text};

	if (text.size == 0)
		return;
	word_marker_scan(&highlighter->marker, style->field, text);
	if (style->summary == NULL)
		write_marked(&writer, 0, text.size);
	else if (highlighter->marker.mark_count == 0)
		write_opening(&writer);
	else
		write_summary(&writer);
}

static void
style_string(struct highlighter *highlighter, const struct text_style *style,
    struct slice string, struct buffer *out)
{
	struct buffer styled = {0};
	struct buffer text = {0};
	size_t size;

	document_unescape(string, &text);
	style_text(highlighter, style, buffer_slice(&text), &styled);
	if (!json_text_measure(buffer_slice(&styled), &size))
		budget_fail(highlighter->reply->budget,
		    "ERR TAGS and SEPARATOR must be UTF-8 in JSON");
	else if (reply_reserve(highlighter->reply, buffer_size(out) + size))
		json_text_append(out, buffer_slice(&styled));
	buffer_deinit(&text);
	buffer_deinit(&styled);
}

/* Dialect 3 puts an array of texts into the array of matches: two levels. */
static void
style_json(struct highlighter *highlighter, const struct text_style *style,
    struct slice json, unsigned levels, struct buffer *out)
{
	struct document_cursor items = document_items(json);
	const uint8_t *copied = json.data;
	struct document_item item;

	if (document_kind(json) == DOCUMENT_STRING) {
		style_string(highlighter, style, json, out);
		return;
	}
	while (levels > 0 && document_kind(json) == DOCUMENT_ARRAY &&
	    budget_yield(highlighter->reply->budget, 1) &&
	    document_next(&items, &item)) {
		buffer_append_slice(
		    out, document_between(copied, item.value.data));
		style_json(highlighter, style, item.value, levels - 1, out);
		copied = document_end(item.value);
	}
	buffer_append_slice(out, document_between(copied, document_end(json)));
}

void
highlighter_add_pair(struct highlighter *highlighter,
    const struct text_style *style, struct slice name, struct slice value,
    bool is_json)
{
	struct buffer styled = {0};

	if (is_json)
		style_json(highlighter, style, value, 2, &styled);
	else
		style_text(highlighter, style, value, &styled);
	reply_add_pair(highlighter->reply, name, buffer_slice(&styled));
	buffer_deinit(&styled);
}
