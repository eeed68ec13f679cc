#include "storaged/scheduler/compactor.h"

#include "common/base/arithmetic.h"
#include "storaged/compaction/garbage.h"
#include "storaged/compaction/plan.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/tree/tree.h"

/* See struct pick_options. */
#define LEVEL0_COUNT_QUIET 4
#define LEVEL0_COUNT_TRIGGER 8
#define LEVEL0_COUNT_DUE 16

/* The average rate at which merges of a minor level 0 may rewrite level 1. */
#define MINOR_BYTES_PER_MS 2000
#define MINOR_PAUSE_MS_MAX 600000

/* Moves and drops of tables in one step. */
#define INSTALLS_MAX 4

/* With less headroom than this many tables, merges cannot run in steps. */
#define STEP_TABLES 4

/* Writers are throttled at a headroom of this share of the garbage. */
#define HEADROOM_DIVISOR 6

/* A tight disk gathers only tables below this share of the budget. */
#define TIGHT_GATHER_DIVISOR 32

/* A busy store always has some garbage: this share of its tables. */
#define USUAL_GARBAGE_DIVISOR 32

static const struct catalog *
catalog_of(const struct compactor *compactor)
{
	return tree_catalog(compactor->merging.rewrite.tree);
}

static uint64_t
current_ms(const struct compactor *compactor)
{
	return compactor->survey.task.group->now_ms;
}

void
compactor_init(struct compactor *compactor, const struct shard_config *config,
    struct tree *tree, struct disk_space *space, struct damage_list *damage,
    struct task_group *group)
{
	compactor->options = (struct pick_options){
	    .level0_count_trigger = LEVEL0_COUNT_TRIGGER,
	    .level0_count_quiet = LEVEL0_COUNT_QUIET,
	    .level0_count_due = LEVEL0_COUNT_DUE,
	    .level0_small_bytes = 4 * config->options.memtable_bytes,
	    .level1_bytes_max = config->options.level1_bytes_max,
	    .level_multiplier = 10,
	    .table_bytes_max = config->options.table_bytes_max,
	    /* The journal may set the clock back: recovery drops nothing. */
	    .hold.clock_ms_max = 1,
	};
	for (unsigned i = 0; i < LEVEL_COUNT; i++)
		compactor->options.compression[i] =
		    config->options.compression[i];
	compaction_job_init(
	    &compactor->merging, config, tree, space, damage, group);
	compaction_job_init(
	    &compactor->gathering, config, tree, space, damage, group);
	garbage_survey_init(&compactor->survey, config, group);
}

void
compactor_deinit(struct compactor *compactor)
{
	compaction_job_deinit(&compactor->gathering);
	compaction_job_deinit(&compactor->merging);
	garbage_survey_deinit(&compactor->survey);
}

enum status
compactor_take(struct compactor *compactor, struct error *err)
{
	enum compaction_outcome gathered;
	enum compaction_outcome merged;

	garbage_survey_take(&compactor->survey, catalog_of(compactor));
	if (compaction_job_take(&compactor->gathering, &gathered, err) !=
		STATUS_OK ||
	    compaction_job_take(&compactor->merging, &merged, err) != STATUS_OK)
		return err->code;
	if (merged == COMPACTION_REPLACED_TABLES) {
		compactor->failed_bytes = 0;
		compactor->replaced_ms = current_ms(compactor);
	}
	if (merged == COMPACTION_LACKED_SPACE)
		compactor->failed_bytes = compactor->expected_bytes;
	/* New tables have no estimate, and a failure discards those it used. */
	if (gathered != COMPACTION_NOT_ENDED || merged != COMPACTION_NOT_ENDED)
		garbage_survey_note_change(&compactor->survey, 0);
	return STATUS_OK;
}

/* Returns the space that one flush takes, with the log written meanwhile. */
static uint64_t
flush_bytes(const struct compactor *compactor)
{
	const struct engine_options *options =
	    &compactor->survey.config->options;

	return options->memtable_bytes + 2 * options->journal_segment_bytes;
}

static uint64_t
step_bytes(const struct compactor *compactor)
{
	return STEP_TABLES * compactor->options.table_bytes_max;
}

/* Returns the part of `room_bytes` that leaves enough to the writers. */
static uint64_t
share_room(const struct compactor *compactor, uint64_t room_bytes)
{
	uint64_t spare = u64_max(u64_excess(room_bytes, flush_bytes(compactor)),
	    u64_min(room_bytes, step_bytes(compactor)));

	return disk_space_state(compactor->merging.space) == SPACE_OK
	    ? spare - spare / 4
	    : room_bytes;
}

static uint64_t
find_unwritten_bytes(const struct compactor *compactor)
{
	if (!compactor->merging.rewrite.task.running)
		return 0;
	return u64_excess(compactor->expected_bytes,
	    *disk_space_output_bytes(compactor->merging.space));
}

static void
update_options(struct compactor *compactor, bool is_quiet)
{
	const struct disk_space *space = compactor->merging.space;
	struct pick_options *options = &compactor->options;
	int64_t headroom = disk_space_lasting_headroom(space);

	options->quiet = is_quiet;
	options->is_disk_tight = disk_space_is_tight(space);
	options->defers_minor_merges =
	    current_ms(compactor) < compactor->next_minor_ms;
	options->headroom_bytes = headroom > 0 ? (uint64_t)headroom : 0;
	options->is_space_low = options->is_disk_tight ||
	    options->headroom_bytes <
		flush_bytes(compactor) + step_bytes(compactor);
	options->keeps_linked = options->is_space_low ||
	    options->headroom_bytes < catalog_bytes(catalog_of(compactor));
	if (options->is_space_low ||
	    (options->keeps_linked && (is_quiet || options->is_thorough)))
		(void)tree_measure_linked_bytes(
		    compactor->merging.rewrite.tree);
}

static bool
has_replaced_lately(const struct compactor *compactor)
{
	return compactor->replaced_ms != 0 &&
	    current_ms(compactor) <
	    compactor->replaced_ms + DISK_SPACE_READERS_HOLD_MS;
}

struct choice {
	struct pick pick;
	uint64_t wanted_bytes; /* for the smallest one that has no room */
	bool awaits_space;
};

static struct choice
plan_within(const struct compactor *compactor, uint64_t budget_bytes)
{
	struct pick_budget budget = {.bytes = budget_bytes};
	struct choice choice = {0};

	/* A quota can refuse a write while the disk shows plenty of room. */
	if (compactor->failed_bytes > 0)
		budget.bytes =
		    u64_min(budget.bytes, compactor->failed_bytes / 2);
	choice.pick = plan_compaction(
	    catalog_of(compactor), &compactor->options, &budget);
	if (choice.pick.kind == PICK_NOTHING)
		choice.wanted_bytes = budget.wanted_bytes;
	return choice;
}

static struct choice
choose(const struct compactor *compactor)
{
	const struct disk_space *space = compactor->merging.space;
	bool is_recent = has_replaced_lately(compactor);
	/* Smaller steps would take longer than the wait for the readers. */
	uint64_t borrowed = is_recent ? disk_space_borrowed_bytes(space) : 0;
	uint64_t room = disk_space_budget(space);
	uint64_t available = share_room(compactor, room);
	struct choice choice =
	    plan_within(compactor, share_room(compactor, room + borrowed));

	if (choice.wanted_bytes > 0) {
		available = room;
		choice = plan_within(compactor, room + borrowed);
	}
	if (is_recent &&
	    (choice.wanted_bytes > 0 ||
		garbage_output_bytes(catalog_of(compactor), &compactor->options,
		    &choice.pick) > available)) {
		compaction_pick_deinit(&choice.pick);
		choice = (struct choice){.awaits_space = true};
	}
	return choice;
}

/* Notes what the disk lacks, so that the reserve is released for it. */
static void
note_choice(struct compactor *compactor, const struct choice *choice)
{
	const struct disk_space *space = compactor->merging.space;
	/* Its estimate may be 0, but below the floor it cannot even begin. */
	uint64_t wanted = choice->pick.kind == PICK_REWRITE
	    ? compactor->options.table_bytes_max
	    : choice->wanted_bytes;

	compactor->awaits_space = choice->awaits_space;
	compactor->wanted_bytes =
	    wanted == 0 ? 0 : wanted + disk_space_compaction_floor(space);
	if (compactor->lacking_bytes == 0)
		compactor->lacking_since_ms = current_ms(compactor);
	compactor->lacking_bytes = choice->wanted_bytes == 0
	    ? 0
	    : u64_max(
		  u64_excess(choice->wanted_bytes, disk_space_budget(space)),
		  1);
}

/* Notes how far compaction has caught up, for the caches that wait for it. */
static void
note_reclaimed(struct compactor *compactor, const struct choice *choice)
{
	const struct catalog *catalog = catalog_of(compactor);
	const struct garbage_survey *survey = &compactor->survey;
	struct garbage garbage;

	if (!compactor->options.is_disk_tight || choice->awaits_space ||
	    !survey->is_complete)
		return;
	garbage = garbage_total(catalog, &compactor->options);
	if (choice->pick.kind == PICK_NOTHING ||
	    garbage.purgeable_bytes <=
		catalog_bytes(catalog) / USUAL_GARBAGE_DIVISOR)
		compactor->reclaimed_sequence = survey->is_outdated
		    ? survey->sequence
		    : catalog->recovery.sequence;
}

/* Writers may come to wait for the job, which then needs their priority. */
static enum lane
choose_lane(const struct compactor *compactor, uint64_t output_bytes)
{
	uint64_t bytes = catalog_of(compactor)->levels[0].bytes + output_bytes;

	return compactor->options.is_space_low ||
		compactor->options.headroom_bytes <
		    flush_bytes(compactor) + 2 * bytes
	    ? LANE_RECLAIM
	    : LANE_COMPACT;
}

static void
start_merge(struct compactor *compactor, const struct pick *pick)
{
	const struct catalog *catalog = catalog_of(compactor);

	if (pick->level == 0 && pick->output_level > 0 &&
	    compaction_level0_is_minor(catalog))
		compactor->next_minor_ms = current_ms(compactor) +
		    u64_min(compaction_pick_bytes(pick) / MINOR_BYTES_PER_MS,
			MINOR_PAUSE_MS_MAX);
	compactor->expected_bytes =
	    garbage_output_bytes(catalog, &compactor->options, pick);
	compaction_job_start(&compactor->merging, pick,
	    &compactor->options.hold,
	    choose_lane(compactor, compactor->expected_bytes));
}

static void
end_request_if_done(struct compactor *compactor)
{
	const struct garbage_survey *survey = &compactor->survey;
	/* The reserve is released a moment after a merge has asked for it. */
	bool may_get_room = compactor->awaits_space ||
	    (compactor->lacking_bytes > 0 &&
		current_ms(compactor) <
		    compactor->lacking_since_ms + DISK_SPACE_READERS_HOLD_MS);

	if (!compactor->options.is_thorough || compactor->is_survey_requested ||
	    may_get_room)
		return;
	/* Merged tables have no estimate. New writes must not prolong this. */
	if (survey->is_outdated && survey->flushed_bytes == 0 &&
	    survey->task.status == STATUS_OK) {
		compactor->is_survey_requested = true;
		return;
	}
	compactor->options.is_thorough = false;
	compactor->has_left_linked_garbage = garbage_is_kept_by_links(
	    catalog_of(compactor), &compactor->options);
}

static enum status
start_merging(struct compactor *compactor, struct error *err)
{
	struct task *task = &compactor->merging.rewrite.task;

	/* Each waits for the disk, on this thread: the rest can wait. */
	for (int i = 0; i < INSTALLS_MAX && task_is_idle(task); i++) {
		struct choice choice = choose(compactor);

		/* Nothing smaller fits, so the failed one is tried again. */
		if (choice.wanted_bytes > 0 && compactor->failed_bytes > 0) {
			compactor->failed_bytes = 0;
			choice = choose(compactor);
		}
		note_choice(compactor, &choice);
		note_reclaimed(compactor, &choice);
		if (choice.pick.kind == PICK_NOTHING) {
			task_went_well(task);
			end_request_if_done(compactor);
			break;
		}
		/* It has its turn as soon as the gathering has ended. */
		if (!compaction_pick_is_free(&choice.pick)) {
			compaction_pick_deinit(&choice.pick);
			break;
		}
		if (choice.pick.kind == PICK_REWRITE)
			start_merge(compactor, &choice.pick);
		else if (compaction_job_install(&compactor->merging,
			     &choice.pick, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/*
 * The tables get estimates only a quarter above the limit. Otherwise a store
 * that stays near the limit would be sampled in full for each purge.
 */
static uint64_t
find_detail_bytes(const struct compactor *compactor)
{
	const struct catalog *catalog = catalog_of(compactor);
	uint64_t limit = plan_garbage_limit(catalog, &compactor->options);

	return u64_excess(limit + limit / 4,
	    garbage_counted_bytes(catalog, &compactor->options));
}

static void
start_survey_if_due(struct compactor *compactor)
{
	const struct catalog *catalog = catalog_of(compactor);
	struct garbage_survey *survey = &compactor->survey;
	uint64_t detail_bytes = find_detail_bytes(compactor);
	bool is_requested = compactor->is_survey_requested &&
	    catalog->recovery.sequence >= compactor->requested_sequence;

	if (is_requested)
		compactor->is_survey_requested = false;
	if (is_requested ||
	    garbage_survey_is_due(survey, catalog, detail_bytes,
		compactor->options.is_space_low
		    ? 0
		    : compactor->options.headroom_bytes))
		garbage_survey_start(
		    survey, catalog, detail_bytes, choose_lane(compactor, 0));
}

/* Picks small tables to merge, if the disk has room beside the other job. */
static struct pick
choose_small(const struct compactor *compactor)
{
	const struct disk_space *space = compactor->merging.space;
	uint64_t budget =
	    u64_excess(share_room(compactor, disk_space_budget(space)),
		find_unwritten_bytes(compactor));
	struct pick_options limited = compactor->options;
	struct pick pick;

	/* The merge that frees space needs nearly all of a tight disk. */
	if (limited.is_disk_tight)
		limited.level0_small_bytes = u64_min(
		    limited.level0_small_bytes, budget / TIGHT_GATHER_DIVISOR);
	pick = compaction_pick_small(catalog_of(compactor), &limited);
	/* The result must later find room for its own rewrite. */
	if (disk_space_state(space) != SPACE_OK ||
	    compaction_pick_bytes(&pick) >= budget / 2)
		compaction_pick_deinit(&pick);
	return pick;
}

static bool
can_start_merging(const struct compactor *compactor)
{
	return task_is_idle(&compactor->merging.rewrite.task) &&
	    !compactor->survey.task.running && !compactor->survey.task.finished;
}

enum status
compactor_start(struct compactor *compactor, bool is_quiet, struct error *err)
{
	struct pick pick;

	update_options(compactor, is_quiet);
	if (disk_space_pauses_compaction(compactor->merging.space)) {
		compactor->awaits_space = false;
		return STATUS_OK;
	}
	if (can_start_merging(compactor))
		start_survey_if_due(compactor);
	if (can_start_merging(compactor) &&
	    start_merging(compactor, err) != STATUS_OK)
		return err->code;
	/* The survey may not yet have opened the tables that it was given. */
	if (!task_is_idle(&compactor->gathering.rewrite.task) ||
	    compactor->survey.task.running)
		return STATUS_OK;
	pick = choose_small(compactor);
	if (pick.kind != PICK_NOTHING)
		compaction_job_start(&compactor->gathering, &pick,
		    &compactor->options.hold, LANE_GATHER);
	return STATUS_OK;
}

bool
compactor_has_work(const struct compactor *compactor)
{
	struct pick pick;
	bool has_work;

	if (compactor->options.is_thorough)
		return true;
	if (disk_space_pauses_compaction(compactor->merging.space))
		return false;
	pick = choose(compactor).pick;
	if (pick.kind == PICK_NOTHING)
		pick = choose_small(compactor);
	has_work = pick.kind != PICK_NOTHING;
	compaction_pick_deinit(&pick);
	return has_work;
}

void
compactor_request(struct compactor *compactor, uint64_t sequence)
{
	compactor->options.is_thorough = true;
	compactor->is_survey_requested = true;
	compactor->requested_sequence = sequence;
	compactor->lacking_bytes = 0;
}

uint64_t
compactor_needed_headroom(const struct compactor *compactor)
{
	const struct disk_space *space = compactor->merging.space;
	uint64_t unwritten = find_unwritten_bytes(compactor);
	uint64_t garbage;
	uint64_t merge;

	/* Until the next survey, any flush may have left garbage. */
	if (!compactor->awaits_space && can_start_merging(compactor) &&
	    compactor->survey.flushed_bytes == 0)
		return 0;
	/* Writers get a byte for every three that the merge has written. */
	merge =
	    u64_excess(unwritten + unwritten / 3 + disk_space_lent_bytes(space),
		disk_space_lendable_bytes(space));
	garbage = garbage_total(catalog_of(compactor), &compactor->options)
		      .purgeable_bytes;
	return flush_bytes(compactor) +
	    u64_max(merge,
		u64_max(step_bytes(compactor), garbage / HEADROOM_DIVISOR));
}
