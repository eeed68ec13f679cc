/*
 * text_style - what HIGHLIGHT and SUMMARIZE ask for each TEXT field.
 *
 * Ownership  Styles live in the query's budget, and borrow its arguments.
 */
#ifndef WORKERS_INDEXER_SEARCH_HIGHLIGHT_TEXT_STYLE_H
#define WORKERS_INDEXER_SEARCH_HIGHLIGHT_TEXT_STYLE_H

#include "workers/indexer/search/query/query.h"

struct mark_tags {
	struct slice open;
	struct slice close;
};

struct summary_shape {
	uint32_t extract_count_max;
	uint32_t extract_words;
	struct slice separator; /* follows each extract */
};

struct text_style {
	const struct index_field *field;
	const struct mark_tags *tags; /* NULL without HIGHLIGHT */
	const struct summary_shape *summary; /* NULL without SUMMARIZE */
};

/* Zeroed, it has neither option. */
struct text_styles {
	struct text_style *named; /* by FIELDS: one for each field, or NULL */
	struct text_style others;
};

static inline bool
text_styles_are_set(const struct text_styles *styles)
{
	return styles->named != NULL;
}

/* Consumes HIGHLIGHT or SUMMARIZE. Returns false if neither is next. */
bool text_styles_take_option(struct text_styles *styles,
    const struct query *query, struct arguments *args);

/*
 * Returns the style of a field as reply_resolve_field() gives it, or NULL if
 * its values stay as they are.
 */
const struct text_style *text_styles_find(const struct text_styles *styles,
    const struct query *query, const struct index_field *returned);

#endif
