/*
 * parse_terms - parses the conditions on words and tags.
 *
 * A result of NULL is no condition: a stop word, or a failure.
 */
#ifndef WORKERS_INDEXER_SEARCH_QUERY_PARSE_TERMS_H
#define WORKERS_INDEXER_SEARCH_QUERY_PARSE_TERMS_H

#include "workers/indexer/search/query/query_lexer.h"

/* Parses `*`, a word, a phrase, a pattern or a fuzzy word. */
struct query_node *
parse_text(struct lexer *lexer, const struct field_mask *mask);

/* Parses what follows `{`. */
struct query_node *
parse_tags(struct lexer *lexer, const struct index_field *field);

#endif
