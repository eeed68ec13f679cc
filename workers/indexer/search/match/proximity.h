/*
 * proximity - SLOP and INORDER: conditions on the positions of the words of an
 * intersection.
 *
 * Each operand that has words contributes one occurrence. The slop is the
 * number of other words between the first and the last of these. A negated or
 * optional operand contributes none.
 */
#ifndef WORKERS_INDEXER_SEARCH_MATCH_PROXIMITY_H
#define WORKERS_INDEXER_SEARCH_MATCH_PROXIMITY_H

#include "workers/indexer/search/match/match.h"

/* Removes the matches of an intersection whose words are not placed right. */
void proximity_narrow(const struct match *match, const struct query_node *node,
    struct doc_set *docs);

#endif
