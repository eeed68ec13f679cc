#include "workers/indexer/search/text/word_reader.h"

#include "common/base/text.h"
#include "workers/indexer/search/text/words.h"

/* This full stop separates words in Chinese, so no text has it as a word. */
#define RUN_BREAK "\u3002"

bool
word_reader_next(
    struct word_reader *reader, struct buffer *folded, struct word *out)
{
	const struct analyzer *analyzer = reader->analyzer;
	struct slice before = reader->rest;
	size_t offset = buffer_size(folded);
	bool is_han;

	*out = (struct word){
	    .written = words_take(&reader->rest, analyzer->is_chinese)};
	if (out->written.size == 0)
		return false;
	is_han = analyzer->is_chinese && words_has_han(out->written);
	if (is_han && reader->is_after_han &&
	    (reader->has_run_ended || out->written.data != before.data)) {
		reader->rest = text_behind(
		    before, (size_t)(out->written.data - before.data));
		reader->is_after_han = false;
		out->written.size = 0;
		buffer_append_slice(folded, slice_of_string(RUN_BREAK));
		return true;
	}
	words_append(out->written, folded);
	out->is_stop_word = !reader->keeps_stop_words &&
	    analyzer_is_stop_word(
		analyzer, text_behind(buffer_slice(folded), offset));
	reader->has_run_ended = !is_han;
	if (!out->is_stop_word)
		reader->is_after_han = is_han;
	return true;
}
