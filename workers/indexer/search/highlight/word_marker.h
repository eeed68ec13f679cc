/*
 * word_marker - finds the words of a text that a query asks for.
 *
 * It scans the text, so segments store no offsets. A word counts if a condition
 * that is not negated matches it. As in Redis, the field of that condition does
 * not matter. The words of a phrase count only where the whole phrase stands.
 *
 * Failure  In the query's budget, which is also charged for the marks.
 */
#ifndef WORKERS_INDEXER_SEARCH_HIGHLIGHT_WORD_MARKER_H
#define WORKERS_INDEXER_SEARCH_HIGHLIGHT_WORD_MARKER_H

#include "workers/indexer/search/query/query.h"

struct sought_word;
struct sought_terms;

struct word_mark {
	uint32_t start; /* offsets in the text */
	uint32_t end;
	uint32_t ordinal; /* among all words of the text */
	uint32_t condition; /* numbers the query's words and phrases from 1 */
	bool continues_phrase; /* of the mark before */
	/* Private: */
	uint32_t position;
	const struct sought_word *word;
};

struct word_marker {
	/* Of the last text: */
	struct word_mark *marks; /* in order */
	size_t mark_count;
	uint32_t word_count;
	/* Private: */
	const struct query *query;
	size_t mark_capacity;
	uint32_t condition_count;
	struct name_table words;
	struct name_table stems;
	struct sought_terms *patterns;
	struct buffer folded;
};

/* The query must have been parsed. */
void word_marker_init(struct word_marker *marker, const struct query *query);

/* Accepts a zeroed marker. */
void word_marker_deinit(struct word_marker *marker);

/* The text is one value of the field. */
void word_marker_scan(struct word_marker *marker,
    const struct index_field *field, struct slice text);

#endif
