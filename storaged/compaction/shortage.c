#include "storaged/compaction/shortage.h"

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "storaged/compaction/garbage.h"

/* Part of level 0 is merged if it is at least this share of the input. */
#define LEVEL0_SHARE_DIVISOR 3

/* Splits the first input of `merge` where the other inputs begin. */
static struct pick
pick_split(const struct pick *merge, uint64_t budget_bytes)
{
	struct table_file *table = merge->inputs[0];
	uint64_t lower_bytes =
	    compaction_pick_bytes(merge) - table->summary.size_bytes;
	/* With half of the overlap as the limit, there is always a cut. */
	uint64_t limit = u64_min(budget_bytes, lower_bytes) / 2;
	struct pick pick = {.kind = PICK_REWRITE,
	    .level = table->level,
	    .output_level = table->level};
	uint64_t bytes = 0;

	compaction_pick_add(&pick, table);
	for (size_t i = 1; i < merge->input_count; i++) {
		const struct table_file *lower = merge->inputs[i];

		if (i > 1 && bytes + lower->summary.size_bytes > limit) {
			pick.cuts = array_grow(
			    pick.cuts, pick.cut_count, sizeof(*pick.cuts));
			pick.cuts[pick.cut_count++] =
			    table_file_first_key(lower);
			bytes = 0;
		}
		bytes += lower->summary.size_bytes;
	}
	return pick;
}

/* Takes `merge`, which has one table below level 0 and what that overlaps. */
static struct pick
fit_deep_merge(struct pick *merge, struct pick_budget *budget)
{
	struct pick step = {.kind = PICK_NOTHING};

	if (merge->kind == PICK_MOVE ||
	    pick_budget_allows(budget, compaction_pick_bytes(merge)))
		return *merge;
	if (merge->input_count > 2 &&
	    pick_budget_allows(budget, merge->inputs[0]->summary.size_bytes))
		step = pick_split(merge, budget->bytes);
	compaction_pick_deinit(merge);
	return step;
}

/* Returns the merge of as many of the oldest tables of level 0 as fit. */
static struct pick
pick_oldest(const struct catalog *catalog, const struct pick_options *options,
    struct pick_budget *budget)
{
	for (size_t count = catalog->levels[0].count; count > 0; count--) {
		struct pick pick =
		    compaction_pick_oldest(catalog, options, count);

		if (compaction_pick_can_run(&pick) &&
		    (pick.kind == PICK_MOVE ||
			pick_budget_allows(
			    budget, compaction_pick_bytes(&pick))))
			return pick;
		compaction_pick_deinit(&pick);
	}
	return (struct pick){.kind = PICK_NOTHING};
}

static bool
is_efficient(const struct pick *pick)
{
	uint64_t upper_bytes = 0;

	for (size_t i = 0; i < pick->input_count; i++)
		if (pick->inputs[i]->level == 0)
			upper_bytes += pick->inputs[i]->summary.size_bytes;
	return pick->kind != PICK_NOTHING &&
	    upper_bytes >= compaction_pick_bytes(pick) / LEVEL0_SHARE_DIVISOR;
}

/* Returns a step that takes one of the inputs of `merge` out of level 1. */
static struct pick
pick_level1_step(const struct catalog *catalog,
    const struct pick_options *options, const struct pick *merge,
    struct pick_budget *budget)
{
	struct pick step = {.kind = PICK_NOTHING};

	for (size_t i = 0; i < merge->input_count && step.kind == PICK_NOTHING;
	     i++) {
		struct pick down;

		if (merge->inputs[i]->level == 0)
			continue;
		down =
		    compaction_pick_table(catalog, options, merge->inputs[i]);
		if (compaction_pick_can_run(&down))
			step = fit_deep_merge(&down, budget);
		else
			compaction_pick_deinit(&down);
	}
	return step;
}

static struct pick
fit_level0_merge(const struct catalog *catalog,
    const struct pick_options *options, const struct pick *merge,
    bool may_drain, struct pick_budget *budget)
{
	struct pick_budget trial = *budget;
	struct pick part =
	    pick_oldest(catalog, options, may_drain ? budget : &trial);
	struct pick step;

	if (is_efficient(&part))
		return part;
	step = shortage_shorten_level0(catalog, options, budget);
	if (step.kind == PICK_NOTHING && may_drain) {
		step = pick_level1_step(catalog, options, merge, budget);
		if (step.kind == PICK_NOTHING)
			return part;
	}
	compaction_pick_deinit(&part);
	return step;
}

struct pick
shortage_fit(const struct catalog *catalog, const struct pick_options *options,
    struct pick *pick, bool may_drain, struct pick_budget *budget)
{
	uint64_t output_bytes = garbage_output_bytes(catalog, options, pick);
	struct pick step = {.kind = PICK_NOTHING};

	if (output_bytes <= budget->bytes)
		return *pick;
	if (pick->level > 0 && pick->output_level > pick->level)
		return fit_deep_merge(pick, budget);
	if (pick->level == 0)
		step =
		    fit_level0_merge(catalog, options, pick, may_drain, budget);
	else
		(void)pick_budget_allows(budget, output_bytes);
	compaction_pick_deinit(pick);
	return step;
}

struct pick
shortage_shorten_level0(const struct catalog *catalog,
    const struct pick_options *options, const struct pick_budget *budget)
{
	const struct level *level = &catalog->levels[0];
	struct pick pick = {.kind = PICK_NOTHING};
	uint64_t best_cost = UINT64_MAX;
	size_t best_first = 0;
	size_t best_end = 0;

	if (level->count < 2 * options->level0_count_trigger)
		return pick;
	for (size_t first = 0; first < level->count; first++) {
		uint64_t bytes = 0;

		for (size_t t = first; t < level->count; t++) {
			const struct table_file *table = level->tables[t];

			bytes += table->summary.size_bytes;
			if (table->damaged || table->busy ||
			    bytes > budget->bytes)
				break;
			if (t > first && bytes / (t - first) <= best_cost) {
				best_cost = bytes / (t - first);
				best_first = first;
				best_end = t + 1;
			}
		}
	}
	for (size_t t = best_first; t < best_end; t++) {
		pick.kind = PICK_REWRITE;
		compaction_pick_add(&pick, level->tables[t]);
	}
	return pick;
}
