#include "workers/indexer/search/aggregate/pipeline.h"

#include "common/base/array.h"
#include "workers/indexer/search/aggregate/row_grouper.h"
#include "workers/indexer/search/aggregate/row_sorter.h"

enum stage_kind {
	STAGE_APPLY,
	STAGE_FILTER,
	STAGE_LIMIT,
	STAGE_SORT,
	STAGE_GROUP,
};

struct stage {
	enum stage_kind kind;
	uint64_t row_count; /* that a LIMIT has got, or a FILTER has passed */
	const struct expression *expression;
	unsigned slot;
	struct query_page page;
	struct row_sorter sorter;
	struct row_grouper grouper;
};

void
pipeline_init(struct pipeline *pipeline, const struct query *query)
{
	*pipeline = (struct pipeline){0};
	row_init(&pipeline->row, query, &pipeline->hits);
}

void
pipeline_deinit(struct pipeline *pipeline)
{
	for (size_t i = 0; i < pipeline->count; i++) {
		row_sorter_deinit(&pipeline->stages[i].sorter);
		row_grouper_deinit(&pipeline->stages[i].grouper);
	}
	mem_free(pipeline->stages);
	row_deinit(&pipeline->row);
	hits_deinit(&pipeline->hits);
}

static struct stage *
add_stage(struct pipeline *pipeline, enum stage_kind kind)
{
	if (pipeline->count == PIPELINE_STAGES_MAX)
		budget_fail(pipeline->row.query->budget,
		    "ERR an aggregation has at most %u steps",
		    PIPELINE_STAGES_MAX);
	pipeline->stages =
	    array_grow(pipeline->stages, pipeline->count, sizeof(struct stage));
	pipeline->stages[pipeline->count] = (struct stage){.kind = kind};
	return &pipeline->stages[pipeline->count++];
}

static void
parse_load(struct row *row, struct arguments *args)
{
	struct arguments list;

	if (row->is_grouped)
		arguments_fail(args, "ERR LOAD cannot follow GROUPBY");
	if (arguments_accept(args, "*")) {
		row->loads_all = true;
		return;
	}
	list = arguments_take_list(args, "LOAD");
	while (arguments_remain(&list)) {
		struct slice identifier = property_take_name(&list, "LOAD");

		row_load(row, identifier,
		    arguments_accept(&list, "AS") ? arguments_take(&list, "AS")
						  : identifier);
	}
}

static void
parse_apply(struct pipeline *pipeline, struct arguments *args)
{
	struct stage *stage = add_stage(pipeline, STAGE_APPLY);
	struct slice text = arguments_take(args, "APPLY");

	stage->expression = row_parse_expression(&pipeline->row, text);
	stage->slot = row_define(&pipeline->row,
	    arguments_accept(args, "AS") ? arguments_take(args, "AS") : text);
}

static void
end_paging_step(struct pipeline *pipeline)
{
	pipeline->has_sort = pipeline->has_limit = false;
}

/* Removes the LIMIT of the current step, and returns its page. */
static struct query_page
remove_limit(struct pipeline *pipeline)
{
	struct stage *stage = &pipeline->stages[--pipeline->count];
	size_t later_count = 0;
	struct query_page page;

	for (; stage->kind != STAGE_LIMIT; stage--)
		later_count++;
	page = stage->page;
	memmove(stage, stage + 1, later_count * sizeof(*stage));
	return page;
}

static void
parse_limit(struct pipeline *pipeline, struct arguments *args)
{
	if (pipeline->has_limit)
		(void)remove_limit(pipeline);
	add_stage(pipeline, STAGE_LIMIT)->page = query_take_page(args);
	pipeline->has_limit = true;
	if (pipeline->has_sort)
		end_paging_step(pipeline);
}

/* Redis OM Spring sends LIMIT first, and expects a page of the sorted rows. */
static void
parse_sort(struct pipeline *pipeline, struct arguments *args)
{
	struct query_page page = {0};
	uint64_t count = 0;

	if (pipeline->has_sort)
		end_paging_step(pipeline);
	if (pipeline->has_limit)
		page = remove_limit(pipeline);
	row_sorter_parse(
	    &add_stage(pipeline, STAGE_SORT)->sorter, &pipeline->row, args);
	if (arguments_accept(args, "MAX"))
		count = arguments_take_count(args, "MAX", 0, QUERY_RESULTS_MAX);
	if (count > 0)
		page.end = page.offset + count;
	pipeline->has_sort = true;
	pipeline->has_limit |= count > 0;
	if (pipeline->has_limit)
		add_stage(pipeline, STAGE_LIMIT)->page = page;
}

static void
parse_filter(struct pipeline *pipeline, struct arguments *args)
{
	end_paging_step(pipeline);
	add_stage(pipeline, STAGE_FILTER)->expression = row_parse_expression(
	    &pipeline->row, arguments_take(args, "FILTER"));
}

static void
parse_group(struct pipeline *pipeline, struct arguments *args)
{
	end_paging_step(pipeline);
	row_grouper_parse(
	    &add_stage(pipeline, STAGE_GROUP)->grouper, &pipeline->row, args);
}

bool
pipeline_take_step(struct pipeline *pipeline, struct arguments *args)
{
	if (arguments_accept(args, "LOAD"))
		parse_load(&pipeline->row, args);
	else if (arguments_accept(args, "APPLY"))
		parse_apply(pipeline, args);
	else if (arguments_accept(args, "FILTER"))
		parse_filter(pipeline, args);
	else if (arguments_accept(args, "LIMIT"))
		parse_limit(pipeline, args);
	else if (arguments_accept(args, "SORTBY"))
		parse_sort(pipeline, args);
	else if (arguments_accept(args, "GROUPBY"))
		parse_group(pipeline, args);
	else
		return false;
	return true;
}

static bool
keeps_rows(const struct stage *stage)
{
	return stage->kind == STAGE_SORT || stage->kind == STAGE_GROUP;
}

/*
 * Goes backwards, to learn how many rows each stage needs, and in what order.
 */
void
pipeline_prepare(
    struct pipeline *pipeline, struct snapshot *snapshot, bool adds_scores)
{
	struct hits_options needed = {.count_max = QUERY_RESULTS_MAX + 1,
	    .ignores_tags = true, /* filters keep the order of the writes */
	    .needs_scores = row_bind(&pipeline->row, adds_scores)};

	for (size_t i = pipeline->count; i-- > 0;) {
		struct stage *stage = &pipeline->stages[i];

		if (stage->kind == STAGE_SORT)
			stage->sorter.rows.count_max = needed.count_max;
		if (stage->kind == STAGE_LIMIT) {
			needed.count_max = stage->page.end;
			needed.is_unordered = false;
		} else if (stage->kind != STAGE_APPLY) {
			needed.count_max = SIZE_MAX;
			needed.is_unordered |= keeps_rows(stage);
		}
	}
	hits_init(&pipeline->hits, pipeline->row.query, snapshot, &needed);
}

/* Returns true if the row passes to the next stage. */
static bool
pass(struct stage *stage, struct row *row)
{
	struct row_value value;

	switch (stage->kind) {
	case STAGE_APPLY:
		row->properties[stage->slot].value =
		    evaluator_run(stage->expression, &row->scope);
		return true;
	case STAGE_FILTER:
		value = evaluator_run(stage->expression, &row->scope);
		stage->row_count += row_value_is_true(&value);
		return row_value_is_true(&value);
	case STAGE_LIMIT:
		stage->row_count++;
		return stage->row_count > stage->page.offset &&
		    stage->row_count <= stage->page.end;
	case STAGE_SORT:
		row_sorter_add(&stage->sorter, row);
		break;
	case STAGE_GROUP:
		row_grouper_add(&stage->grouper, row);
		break;
	}
	return false;
}

static void
end_source(struct pipeline *pipeline)
{
	while (pipeline->first_open < pipeline->count)
		if (keeps_rows(&pipeline->stages[pipeline->first_open++]))
			return;
	pipeline->has_ended = true;
}

static bool
take_row(struct pipeline *pipeline)
{
	struct row *row = &pipeline->row;

	if (pipeline->first_open > 0) {
		struct stage *source =
		    &pipeline->stages[pipeline->first_open - 1];

		if (source->kind == STAGE_SORT
			? row_sorter_next(&source->sorter, row)
			: row_grouper_next(&source->grouper, row))
			return true;
	} else if (hits_step(&pipeline->hits, &row->hit)) {
		row->position =
		    (struct row_position){row->hit.rank, row->hit.sequence};
		return true;
	}
	if (pipeline->hits.phase == HITS_ENDED)
		end_source(pipeline);
	return false;
}

bool
pipeline_advance(struct pipeline *pipeline)
{
	if (pipeline->current != NULL &&
	    pipeline->current->grouper.is_expanding) {
		row_grouper_add(&pipeline->current->grouper, &pipeline->row);
		return false;
	}
	row_clear(&pipeline->row);
	if (!take_row(pipeline))
		return false;
	for (size_t i = pipeline->first_open; i < pipeline->count; i++) {
		pipeline->current = &pipeline->stages[i];
		if (!pass(pipeline->current, &pipeline->row))
			return false;
	}
	return true;
}

uint64_t
pipeline_total(const struct pipeline *pipeline)
{
	for (size_t i = pipeline->count; i-- > 0;) {
		const struct stage *stage = &pipeline->stages[i];

		if (stage->kind == STAGE_FILTER)
			return stage->row_count;
		if (stage->kind == STAGE_GROUP)
			return stage->grouper.groups.count;
	}
	return pipeline->hits.total;
}
