/*
 * row_grouper - GROUPBY. The groups come in the order of their first rows.
 *
 * A row whose keys are lists counts once for each combination of elements.
 */
#ifndef WORKERS_INDEXER_SEARCH_AGGREGATE_ROW_GROUPER_H
#define WORKERS_INDEXER_SEARCH_AGGREGATE_ROW_GROUPER_H

#include "workers/indexer/search/aggregate/reducer.h"

struct row_grouper {
	bool is_expanding; /* row_grouper_add() must get the same row again */
	struct group_key *keys;
	size_t key_count;
	struct reducer *reducers;
	size_t reducer_count;
	unsigned first_column; /* the slot of the first key in a group's row */
	struct name_table groups;
	struct top_list order;
	struct buffer bytes;
};

/* Parses what follows GROUPBY, with its reducers. */
void row_grouper_parse(
    struct row_grouper *grouper, struct row *row, struct arguments *args);

/* These work like those of row_sorter.h. */
void row_grouper_deinit(struct row_grouper *grouper);
void row_grouper_add(struct row_grouper *grouper, struct row *row);
bool row_grouper_next(struct row_grouper *grouper, struct row *row);

#endif
