#include "storaged/compaction/plan.h"

#include "common/base/arithmetic.h"
#include "storaged/compaction/coalesce.h"
#include "storaged/compaction/garbage.h"
#include "storaged/compaction/shortage.h"

/* The manual's factor of 1.3 is 23 %. The rest is a margin for estimates. */
#define QUIET_GARBAGE_PERCENT 14

/* Fewer tombstones than this share of the tables are not worth a merge. */
#define TOMBSTONE_DIVISOR 64

/* Lengths of level 0, in multiples of level0_count_trigger. */
#define DRAIN_TRIGGERS 3
#define PURGE_TRIGGERS_MAX 5

uint64_t
plan_garbage_limit(
    const struct catalog *catalog, const struct pick_options *options)
{
	uint64_t bytes = catalog_bytes(catalog);
	/* Under a load, the ordinary merges remove it more cheaply. */
	uint64_t limit = options->quiet ? bytes * QUIET_GARBAGE_PERCENT / 100
					: bytes / 2 + options->level1_bytes_max;

	if (options->is_thorough || options->is_space_low)
		return 0;
	return u64_min(limit, 2 * options->headroom_bytes);
}

static struct pick
pick_tombstones(const struct catalog *catalog,
    const struct pick_options *options, struct pick_budget *budget)
{
	struct pick pick = garbage_pick_tombstones(catalog, options);

	return shortage_fit(catalog, options, &pick, true, budget);
}

static struct pick
pick_garbage(const struct catalog *catalog, const struct pick_options *options,
    uint64_t limit_bytes, struct pick_budget *budget)
{
	struct garbage garbage = garbage_total(catalog, options);
	bool has_tombstones = garbage.tombstone_bytes >
	    catalog_bytes(catalog) / TOMBSTONE_DIVISOR;
	struct pick pick = {.kind = PICK_NOTHING};

	if (garbage.purgeable_bytes + garbage.tombstone_bytes <= limit_bytes)
		return pick;
	if (has_tombstones && garbage.tombstone_bytes > garbage.purgeable_bytes)
		pick = pick_tombstones(catalog, options, budget);
	if (pick.kind == PICK_NOTHING)
		pick = garbage_pick_purge(catalog, options, budget);
	if (pick.kind == PICK_NOTHING && has_tombstones)
		pick = pick_tombstones(catalog, options, budget);
	return pick;
}

static bool
is_level0_long(const struct catalog *catalog,
    const struct pick_options *options, unsigned triggers)
{
	return catalog->levels[0].count >=
	    triggers * options->level0_count_trigger;
}

/* Purges alone would let level 0 grow, so they yield when it is very long. */
static struct pick
pick_urgent(const struct catalog *catalog, const struct pick_options *options,
    struct pick_budget *budget)
{
	struct pick pick = shortage_shorten_level0(catalog, options, budget);

	if (pick.kind != PICK_NOTHING ||
	    is_level0_long(catalog, options, PURGE_TRIGGERS_MAX))
		return pick;
	return garbage_pick_purge(catalog, options, budget);
}

/* A large level 0 is debt, for which writes are delayed. */
static bool
may_drain(const struct catalog *catalog, const struct pick_options *options)
{
	return options->quiet ||
	    catalog->levels[0].bytes > options->level1_bytes_max ||
	    is_level0_long(catalog, options, DRAIN_TRIGGERS);
}

struct pick
plan_compaction(const struct catalog *catalog,
    const struct pick_options *options, struct pick_budget *budget)
{
	struct pick due = compaction_pick(catalog, options);
	struct pick pick = {.kind = PICK_NOTHING};

	if (due.kind == PICK_DROP)
		return due;
	if (options->is_space_low)
		pick = pick_urgent(catalog, options, budget);
	if (pick.kind != PICK_NOTHING) {
		compaction_pick_deinit(&due);
		return pick;
	}
	pick = shortage_fit(
	    catalog, options, &due, may_drain(catalog, options), budget);
	/* A merge that has no room gets it from any garbage. */
	if (pick.kind == PICK_NOTHING)
		pick = pick_garbage(catalog, options,
		    budget->wanted_bytes > 0
			? 0
			: plan_garbage_limit(catalog, options),
		    budget);
	/* The pieces of a split stay apart until their merges have room. */
	if (pick.kind != PICK_NOTHING || budget->wanted_bytes > 0)
		return pick;
	return coalesce_pick(catalog,
	    coalesce_small_bytes(
		catalog_bytes(catalog), options->table_bytes_max),
	    u64_min(2 * options->table_bytes_max, budget->bytes));
}
