/*
 * parse_ranges - parses the conditions on numbers, points and vectors, and the
 * attributes of a condition. A result is NULL only after a failure.
 */
#ifndef WORKERS_INDEXER_SEARCH_QUERY_PARSE_RANGES_H
#define WORKERS_INDEXER_SEARCH_QUERY_PARSE_RANGES_H

#include "workers/indexer/search/query/query_lexer.h"

/* Parses what follows `@field:[`. */
struct query_node *
parse_range(struct lexer *lexer, const struct index_field *field);

/* Parses what follows `@field` in `@field >= 5`. */
struct query_node *
parse_comparison(struct lexer *lexer, const struct index_field *field);

/* Parses what follows `=>[`. */
void parse_nearest(struct lexer *lexer);

/* Parses `=>{...}` if that is next. The node and the vector may be NULL. */
void parse_attributes(
    struct lexer *lexer, struct query_node *node, struct query_vector *vector);

/* These parse the arguments of FT.SEARCH's options FILTER and GEOFILTER. */
struct query_node *parse_filter(struct query *query, struct arguments *args);
struct query_node *
parse_geo_filter(struct query *query, struct arguments *args);

#endif
