/*
 * highlighter - writes a returned text in the style of HIGHLIGHT and SUMMARIZE.
 *
 * Tags and text are plain bytes: nothing is escaped for HTML, as in Redis.
 *
 * Failure  In the budget, also for a text that the reply cannot hold.
 */
#ifndef WORKERS_INDEXER_SEARCH_HIGHLIGHT_HIGHLIGHTER_H
#define WORKERS_INDEXER_SEARCH_HIGHLIGHT_HIGHLIGHTER_H

#include "workers/indexer/search/highlight/text_style.h"
#include "workers/indexer/search/highlight/word_marker.h"
#include "workers/indexer/search/reply/search_reply.h"

/* Private. */
struct highlighter {
	struct search_reply *reply;
	struct word_marker marker;
};

/* The query must have been parsed. */
void highlighter_init(struct highlighter *highlighter,
    const struct query *query, struct search_reply *reply);

/* Accepts a zeroed highlighter. */
void highlighter_deinit(struct highlighter *highlighter);

/*
 * Adds a value to the reply's map. If it is JSON, each string of its arrays is
 * styled by itself, and the result is JSON again.
 */
void highlighter_add_pair(struct highlighter *highlighter,
    const struct text_style *style, struct slice name, struct slice value,
    bool is_json);

#endif
