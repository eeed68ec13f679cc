#include "workers/indexer/search/text/term_pattern.h"

#include "common/base/text.h"
#include "workers/indexer/search/text/words.h"

/* Consumes one character of both, and returns true if they match. */
static bool
take_match(struct slice *pattern, struct slice *term)
{
	uint32_t found = words_take_character(term);
	uint32_t wanted = words_take_character(pattern);

	if (wanted == '\\' && pattern->size > 0)
		return words_take_character(pattern) == found;
	return wanted == '?' || wanted == found;
}

bool
term_pattern_matches(struct slice pattern, struct slice term)
{
	struct slice after_star = SLICE_EMPTY;
	struct slice retry = SLICE_EMPTY;

	for (;;) {
		if (text_take(&pattern, "*")) {
			if (pattern.size == 0)
				return true;
			after_star = pattern;
			retry = term;
		} else if (term.size == 0) {
			return pattern.size == 0;
		} else if (pattern.size == 0 || !take_match(&pattern, &term)) {
			if (retry.size == 0)
				return false;
			(void)words_take_character(&retry);
			pattern = after_star;
			term = retry;
		}
	}
}

void
term_pattern_append_literal(struct buffer *pattern, struct slice text)
{
	for (size_t i = 0; i < text.size; i++) {
		uint8_t byte = text.data[i];

		if (byte == '*' || byte == '?' || byte == '\\')
			buffer_append_byte(pattern, '\\');
		buffer_append_byte(pattern, byte);
	}
}

struct slice
term_pattern_append_prefix(struct buffer *out, struct slice pattern)
{
	while (pattern.size > 0 && pattern.data[0] != '*' &&
	    pattern.data[0] != '?') {
		size_t at = pattern.data[0] == '\\' && pattern.size > 1;

		buffer_append_byte(out, pattern.data[at]);
		pattern = text_behind(pattern, at + 1);
	}
	return pattern;
}

/* Returns a value that no character has if the text is empty. */
static inline uint32_t
take_character(struct slice *text)
{
	if (text->size == 0)
		return UINT32_MAX;
	if (text->data[0] >= 0x80)
		return words_take_character(text);
	text->size--;
	return *text->data++;
}

/* The recursion is at most TERM_EDITS_MAX deep. */
bool
term_is_within_edits(struct slice a, struct slice b, unsigned edits)
{
	while (a.size > 0 || b.size > 0) {
		struct slice a_rest = a;
		struct slice b_rest = b;

		if (take_character(&a_rest) != take_character(&b_rest))
			return edits > 0 &&
			    (term_is_within_edits(a_rest, b_rest, edits - 1) ||
				term_is_within_edits(a_rest, b, edits - 1) ||
				term_is_within_edits(a, b_rest, edits - 1));
		a = a_rest;
		b = b_rest;
	}
	return true;
}
