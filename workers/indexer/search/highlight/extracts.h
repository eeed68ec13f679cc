/*
 * extracts - chooses the parts of a text that SUMMARIZE shows.
 *
 * Marks that lie close together share an extract. Those extracts are chosen
 * that match the most conditions of the query, and then the earliest. The words
 * around them fill each to its length.
 *
 * Threads  Pure.
 */
#ifndef WORKERS_INDEXER_SEARCH_HIGHLIGHT_EXTRACTS_H
#define WORKERS_INDEXER_SEARCH_HIGHLIGHT_EXTRACTS_H

#include "workers/indexer/search/highlight/text_style.h"
#include "workers/indexer/search/highlight/word_marker.h"

/* The words from the ordinal `start` up to, but excluding, `end`. */
struct extract {
	uint32_t start;
	uint32_t end;
	uint32_t condition_count;
};

/*
 * `out` has room for one extract for each mark. Returns the number of extracts,
 * which are in the order of the text, and do not overlap.
 */
size_t extracts_choose(const struct word_marker *marker,
    const struct summary_shape *shape, struct extract *out);

#endif
