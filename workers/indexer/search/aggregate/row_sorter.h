/* row_sorter - the SORTBY of an aggregation. */
#ifndef WORKERS_INDEXER_SEARCH_AGGREGATE_ROW_SORTER_H
#define WORKERS_INDEXER_SEARCH_AGGREGATE_ROW_SORTER_H

#include "workers/indexer/search/aggregate/row.h"

struct row_sorter {
	struct sort_key *keys;
	size_t key_count;
	struct top_list rows; /* a later LIMIT may lower its count_max */
	struct buffer bytes;
};

/* Parses the counted list after SORTBY. */
void row_sorter_parse(
    struct row_sorter *sorter, struct row *row, struct arguments *args);

/* Parses `@property [ASC|DESC]`. */
struct sort_key sort_key_parse(struct row *row, struct arguments *args);

/* Consumes the name of a property, which may lack its `@`. */
struct slice property_take_name(struct arguments *args, const char *option);

/* Accepts a zeroed sorter. */
void row_sorter_deinit(struct row_sorter *sorter);

void row_sorter_add(struct row_sorter *sorter, struct row *row);

/* Fills a cleared row with the next one. Returns false after the last. */
bool row_sorter_next(struct row_sorter *sorter, struct row *row);

#endif
