/*
 * query_parser - parses the text of a query, by recursive descent.
 *
 * From dialect 2 on, `|` binds least, and a field or a minus covers one
 * operand. In dialect 1, a run of plain words is one operand, and `|` binds
 * tighter than the other intersections. A field covers a whole union, and a
 * minus covers what follows up to the next `-`, `~` or `"`.
 *
 * Limits  SEARCH_QUERY_BYTES_MAX. QUERY_DEPTH_MAX bounds every recursion over
 *         the tree.
 */
#ifndef WORKERS_INDEXER_SEARCH_QUERY_QUERY_PARSER_H
#define WORKERS_INDEXER_SEARCH_QUERY_QUERY_PARSER_H

#include "workers/indexer/search/query/query.h"

/* Call after all options were taken. A failure is in the budget. */
void query_parse(struct query *query, struct slice text);

#endif
