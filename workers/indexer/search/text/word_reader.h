/*
 * word_reader - yields the words of a text, by the rules of an index.
 *
 * Documents, queries and highlighting all read with it, so they agree on the
 * words and on their positions.
 *
 * Between two runs of Han characters it yields a break: a word that is not
 * written in the text. So no run of a query matches across both.
 */
#ifndef WORKERS_INDEXER_SEARCH_TEXT_WORD_READER_H
#define WORKERS_INDEXER_SEARCH_TEXT_WORD_READER_H

#include "workers/indexer/search/text/analyzer.h"

struct word {
	struct slice written; /* with its escapes; empty for a break */
	bool is_stop_word; /* which has no position */
};

/* The owner sets the first three members, and zeroes the rest. */
struct word_reader {
	const struct analyzer *analyzer;
	struct slice rest;
	bool keeps_stop_words; /* as ordinary words */
	bool is_after_han; /* the last word with a position was one */
	bool has_run_ended; /* at a stop word that is not Han */
};

/* Appends the next word to `folded`. Returns false at the end. */
bool word_reader_next(
    struct word_reader *reader, struct buffer *folded, struct word *out);

#endif
