#include "frontend/search/text/word_reader.h"

#include "common/base/text.h"
#include "frontend/search/text/words.h"

bool
word_reader_next(
    struct word_reader *reader, struct buffer *folded, struct word *out)
{
	const struct analyzer *analyzer = reader->analyzer;
	const uint8_t *start = reader->rest.data;
	size_t offset = buffer_size(folded);

	out->written = words_take(&reader->rest, analyzer->is_chinese);
	if (out->written.size == 0)
		return false;
	words_append(out->written, folded);
	out->is_han = analyzer->is_chinese && words_has_han(out->written);
	out->is_stop_word = !reader->keeps_stop_words &&
	    analyzer_is_stop_word(
		analyzer, text_behind(buffer_slice(folded), offset));
	reader->has_run_ended |= out->written.data != start || !out->is_han;
	out->follows_gap = !out->is_stop_word && out->is_han &&
	    reader->is_after_han && reader->has_run_ended;
	if (!out->is_stop_word) {
		reader->is_after_han = out->is_han;
		reader->has_run_ended = false;
	}
	return true;
}
