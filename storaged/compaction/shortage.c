#include "storaged/compaction/shortage.h"

#include "common/base/arithmetic.h"
#include "storaged/compaction/reclaim.h"

/* A rewrite for less than this share of its input is not worth it. */
#define GAIN_DIVISOR_MAX 64

/* A busy store always has some garbage: this share of its tables. */
#define USUAL_GARBAGE_DIVISOR 32

bool
shortage_pays(uint64_t input_bytes, uint64_t output_bytes)
{
	return input_bytes - output_bytes > input_bytes / GAIN_DIVISOR_MAX;
}

uint64_t
shortage_input_bytes(const struct pick *pick)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < pick->input_count; i++)
		bytes += pick->inputs[i]->summary.size_bytes;
	return bytes;
}

static uint64_t
expired_count(const struct table_summary *summary, uint64_t clock_ms)
{
	return deadline_steps_expired(&summary->deadlines, clock_ms)
	    .entry_count;
}

static bool
has_garbage(const struct table_summary *summary, uint64_t clock_ms)
{
	return summary->tombstone_count > 0 || summary->range_count > 0 ||
	    expired_count(summary, clock_ms) > 0;
}

uint64_t
shortage_output_bytes(const struct pick *pick, uint64_t clock_ms)
{
	uint64_t entries = 0;
	uint64_t gone = 0;
	uint64_t bytes = 0;
	bool hides = false;

	if (pick->kind != PICK_REWRITE)
		return 0;
	for (size_t i = 0; i < pick->input_count; i++) {
		const struct table_summary *summary = &pick->inputs[i]->summary;

		hides |= summary->range_count > 0;
		bytes += summary->size_bytes;
		entries += summary->entry_count;
		/* A tombstone goes, and with it what it hides. */
		gone += 2 * summary->tombstone_count +
		    expired_count(summary, clock_ms);
	}
	if (hides || gone >= entries)
		return 0;
	return (uint64_t)((double)bytes * (double)(entries - gone) /
	    (double)entries);
}

/* Whether to try it, by what it reads and what it will write. */
static bool
may_try(const struct shortage *shortage, uint64_t input, uint64_t output)
{
	if (output > shortage->budget_bytes)
		return false;
	return shortage->failed_bytes == 0 ||
	    input <= shortage->failed_bytes - shortage->failed_bytes / 4 ||
	    input <= shortage->budget_bytes;
}

struct choice {
	const struct shortage *shortage;
	uint64_t clock_ms;
	struct pick best;
	uint64_t gain;
	uint64_t wanted_bytes;
};

static void
want(struct choice *choice, uint64_t bytes)
{
	if (choice->wanted_bytes == 0 || bytes < choice->wanted_bytes)
		choice->wanted_bytes = bytes;
}

/* Keeps the better one of two picks, and frees the other. */
static void
consider(struct choice *choice, struct pick *pick)
{
	uint64_t input = shortage_input_bytes(pick);
	uint64_t output = shortage_output_bytes(pick, choice->clock_ms);
	uint64_t gain = input - output;
	bool pays = shortage_pays(input, output);

	if (pays && gain > choice->gain &&
	    may_try(choice->shortage, input, output)) {
		compaction_pick_deinit(&choice->best);
		choice->best = *pick;
		choice->gain = gain;
		return;
	}
	if (pays && output > choice->shortage->budget_bytes)
		want(choice, output);
	compaction_pick_deinit(pick);
}

/* All of level 0, or half of it, or less, that fits for sure. */
static struct pick
pick_of_level0(const struct catalog *catalog,
    const struct pick_options *options, uint64_t budget_bytes)
{
	size_t count = catalog->levels[0].count;

	for (; count > 0; count /= 2) {
		struct pick pick =
		    compaction_pick_oldest(catalog, options, count);

		if (compaction_pick_can_run(&pick) &&
		    (pick.kind != PICK_REWRITE ||
			shortage_input_bytes(&pick) <= budget_bytes))
			return pick;
		compaction_pick_deinit(&pick);
	}
	return (struct pick){.kind = PICK_NOTHING};
}

/*
 * Merges the newest tables of level 0. A short disk flushes every second, and
 * writes stall when level 0 has too many tables.
 */
static struct pick
pick_newest(const struct catalog *catalog, const struct pick_options *options,
    uint64_t budget_bytes)
{
	const struct level *level = &catalog->levels[0];
	struct pick pick = {PICK_REWRITE, 0, 0, NULL, 0, 0};
	uint64_t bytes = 0;

	for (size_t t = 0; t < level->count && !level->tables[t]->damaged;
	     t++) {
		bytes += level->tables[t]->summary.size_bytes;
		if (bytes > budget_bytes || bytes > options->level0_small_bytes)
			break;
		compaction_pick_add(&pick, level->tables[t]);
	}
	if (pick.input_count < 2)
		compaction_pick_deinit(&pick);
	return pick;
}

/* The table, followed by the tables of level 0 that may hide parts of it. */
static struct pick
pick_shadowed(const struct catalog *catalog, struct table_file *table)
{
	const struct level *above = &catalog->levels[0];
	struct pick pick = {
	    PICK_REWRITE, table->level, table->level, NULL, 0, 0};

	compaction_pick_add(&pick, table);
	for (size_t t = 0; t < above->count; t++) {
		struct table_file *shadow = above->tables[t];

		if (shadow->damaged ||
		    shadow->summary.sequence_min <=
			table->summary.sequence_max ||
		    !table_file_overlaps(shadow, table))
			continue;
		compaction_pick_add(&pick, shadow);
		pick.shadow_count++;
	}
	return pick;
}

uint64_t
shortage_deletion_sequence(const struct pick *pick)
{
	/* The newest shadow comes first. */
	for (size_t i = 1; i <= pick->shadow_count; i++) {
		const struct table_summary *summary = &pick->inputs[i]->summary;

		if (summary->tombstone_count > 0 || summary->range_count > 0)
			return summary->sequence_max;
	}
	return 0;
}

/* True if the table has newer deletions above it, or room for its rewrite. */
static bool
is_worth_measuring(struct choice *choice, const struct pick *pick)
{
	const struct table_file *table = pick->inputs[0];

	if (table->damaged || pick->shadow_count == 0)
		return false;
	if (table->rewrite_bytes > choice->shortage->budget_bytes)
		want(choice, table->rewrite_bytes);
	else if (table->rewrite_bytes > 0)
		return true;
	return shortage_deletion_sequence(pick) > table->measured_sequence;
}

/*
 * Chooses the table that was measured longest ago. Each flush of tombstones
 * makes all tables candidates again, so any fixed order would starve some.
 */
static void
choose_shadowed(struct choice *choice, const struct catalog *catalog)
{
	struct catalog_cursor cursor = {0};
	struct table_file *table;

	while ((table = catalog_next(catalog, &cursor)) != NULL) {
		struct pick pick;

		if (choice->best.kind != PICK_NOTHING &&
		    choice->best.inputs[0]->measured_sequence <
			table->measured_sequence)
			continue;
		pick = pick_shadowed(catalog, table);
		if (is_worth_measuring(choice, &pick)) {
			compaction_pick_deinit(&choice->best);
			choice->best = pick;
		} else {
			compaction_pick_deinit(&pick);
		}
	}
}

struct pick
shortage_pick(const struct catalog *catalog, const struct pick_options *options,
    const struct shortage *shortage, uint64_t *wanted_bytes)
{
	struct choice choice = {
	    .shortage = shortage,
	    .clock_ms =
		hold_clock_ms(&options->hold, catalog->recovery.clock_ms, 0),
	    .best = {.kind = PICK_NOTHING},
	};

	for (unsigned i = 0; i < LEVEL_COUNT; i++) {
		const struct level *level = &catalog->levels[i];

		for (size_t t = 0; t < level->count; t++) {
			struct table_file *table = level->tables[t];
			struct pick pick;

			if (!has_garbage(&table->summary, choice.clock_ms) ||
			    reclaim_is_held(catalog, &options->hold, table, t))
				continue;
			pick = compaction_pick_garbage(catalog, options, table);
			consider(&choice, &pick);
			/* All of level 0 goes at once. */
			if (i == 0)
				break;
		}
	}
	if (choice.best.kind == PICK_NOTHING &&
	    catalog->levels[0].count >= 2 * options->level0_count_trigger)
		choice.best =
		    pick_newest(catalog, options, shortage->budget_bytes);
	if (choice.best.kind == PICK_NOTHING)
		choose_shadowed(&choice, catalog);
	if (choice.best.kind == PICK_NOTHING)
		choice.best =
		    pick_of_level0(catalog, options, shortage->budget_bytes);
	/* A measurement may find that it has no room either. */
	*wanted_bytes =
	    choice.best.kind == PICK_NOTHING || choice.best.shadow_count > 0
	    ? choice.wanted_bytes
	    : 0;
	return choice.best;
}

/* Estimates the bytes that compactions would free below level 0. */
static uint64_t
estimate_deep_garbage(
    const struct catalog *catalog, const struct pick_options *options)
{
	uint64_t clock_ms =
	    hold_clock_ms(&options->hold, catalog->recovery.clock_ms, 0);
	struct catalog_cursor cursor = {.level = 1};
	struct table_file *table;
	uint64_t bytes = 0;

	while ((table = catalog_next(catalog, &cursor)) != NULL) {
		struct pick pick;

		if (!has_garbage(&table->summary, clock_ms) ||
		    reclaim_is_held(catalog, &options->hold, table, 0))
			continue;
		pick = compaction_pick_garbage(catalog, options, table);
		bytes += shortage_input_bytes(&pick) -
		    shortage_output_bytes(&pick, clock_ms);
		compaction_pick_deinit(&pick);
	}
	return bytes;
}

uint64_t
shortage_reclaimed_sequence(const struct catalog *catalog,
    const struct pick_options *options, const struct pick *pick)
{
	const struct level *level0 = &catalog->levels[0];

	/* No other table was measured longer ago than this one. */
	if (pick->shadow_count > 0)
		return pick->inputs[0]->measured_sequence;
	if (estimate_deep_garbage(catalog, options) >
	    catalog_bytes(catalog) / USUAL_GARBAGE_DIVISOR)
		return 0;
	if (level0->count == 0)
		return catalog->recovery.sequence;
	return u64_excess(
	    level0->tables[level0->count - 1]->summary.sequence_min, 1);
}
