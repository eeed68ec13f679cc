/*
 * pipeline - the steps of FT.AGGREGATE, in the order of the command.
 *
 * Rows pass through the stages one at a time. SORTBY and GROUPBY keep them, and
 * each becomes the source of rows once the source before it has ended.
 *
 * SORTBY and LIMIT are one step in either order, unless GROUPBY or FILTER lies
 * between them. A LIMIT that follows a SORTBY ends that step.
 */
#ifndef WORKERS_INDEXER_SEARCH_AGGREGATE_PIPELINE_H
#define WORKERS_INDEXER_SEARCH_AGGREGATE_PIPELINE_H

#include "workers/indexer/search/aggregate/row.h"

#define PIPELINE_STAGES_MAX 1024U

/* Must not move after pipeline_init(). */
struct pipeline {
	struct row row;
	bool has_ended;
	/* Private: */
	struct hits hits;
	struct stage *stages;
	size_t count;
	size_t first_open; /* the stages before it get no more rows */
	struct stage *current; /* the last one that the row has reached */
	/* Of the step that a SORTBY or a LIMIT can still join: */
	bool has_sort;
	bool has_limit; /* it is the last stage of its kind */
};

void pipeline_init(struct pipeline *pipeline, const struct query *query);
void pipeline_deinit(struct pipeline *pipeline);

/* Consumes one step of the command. Returns false if none is next. */
bool pipeline_take_step(struct pipeline *pipeline, struct arguments *args);

/* Call once the query is parsed. The snapshot may be taken later. */
void pipeline_prepare(
    struct pipeline *pipeline, struct snapshot *snapshot, bool adds_scores);

/* Does a little work. Returns true if `row` is then a result. */
bool pipeline_advance(struct pipeline *pipeline);

/* Returns the number of results that there would be without LIMIT. */
uint64_t pipeline_total(const struct pipeline *pipeline);

#endif
