/*
 * term_lists - expands a word, a phrase or a tag into the lists of a segment.
 *
 * A word's list has occurrences, and a tag's has documents. A phrase yields one
 * list for each field, with the occurrences at which the phrase begins.
 *
 * The query may pause between two lists. If the segment gets its file then, a
 * pattern or a fuzzy word may yield a list twice.
 */
#ifndef WORKERS_INDEXER_SEARCH_MATCH_TERM_LISTS_H
#define WORKERS_INDEXER_SEARCH_MATCH_TERM_LISTS_H

#include "workers/indexer/search/query/query.h"

struct doc_window {
	uint32_t start;
	uint32_t end;
};

struct term_lists {
	const struct query *query;
	struct segment *segment;
	/* Gets each list that is not empty. It must not read a segment. */
	void (*visit)(struct term_lists *lists, const struct index_field *field,
	    struct slice list);
	/* Unless zeroed, the lists are cut to these documents. */
	struct doc_window window;
};

static inline size_t
term_item_bytes(const struct index_field *field)
{
	return field->type == FIELD_TEXT ? OCCURRENCE_BYTES : POSTING_BYTES;
}

/* Returns the node's next word or tag. A phrase counts as one word. */
static inline const struct query_term *
term_next(const struct query_node *node, const struct query_term *term)
{
	return node->kind == NODE_TAGS ? term->next : NULL;
}

/* Visits the lists of the term as typed, or of the words that fit it. */
void term_lists_visit_typed(struct term_lists *lists,
    const struct query_node *node, const struct query_term *term);

/* Visits the lists of the other words with the term's stem. */
void term_lists_visit_stem(struct term_lists *lists,
    const struct query_node *node, const struct query_term *term);

/* Visits all lists of a node of the kind WORD, PHRASE or TAGS. */
void term_lists_visit(struct term_lists *lists, const struct query_node *node);

#endif
