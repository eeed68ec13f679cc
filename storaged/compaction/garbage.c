#include "storaged/compaction/garbage.h"

#include "common/base/arithmetic.h"
#include "storaged/compaction/reclaim.h"

/* A rewrite that frees less than this share of its input is not worth it. */
#define GAIN_DIVISOR_MAX 64

/* Summaries do not have the size of tombstones. Few keys are longer. */
#define TOMBSTONE_KEY_BYTES 96
#define TOMBSTONE_HEADER_BYTES 32

static uint64_t
estimate_tombstone_bytes(const struct table_summary *summary)
{
	uint64_t key_bytes = u64_max(TOMBSTONE_KEY_BYTES,
	    u64_max(buffer_size(&summary->first_key),
		buffer_size(&summary->last_key)));

	if (summary->tombstone_count == 0)
		return 0;
	return summary->tombstone_count *
	    u64_min(summary->size_bytes / summary->entry_count,
		TOMBSTONE_HEADER_BYTES + key_bytes);
}

static uint64_t
find_expired_bytes(const struct catalog *catalog,
    const struct pick_options *options, const struct table_file *table)
{
	return u64_min(table->summary.size_bytes,
	    reclaim_expired_bytes(
		catalog, &options->hold, table, options->is_space_low));
}

static struct garbage
estimate_table(const struct catalog *catalog,
    const struct pick_options *options, const struct table_file *table)
{
	const struct table_summary *summary = &table->summary;
	uint64_t expired = find_expired_bytes(catalog, options, table);
	uint64_t tombstones = estimate_tombstone_bytes(summary);
	double hidden_share =
	    (double)table->hidden_bytes / (double)summary->size_bytes;
	struct garbage garbage = {0};

	/* Replacing a table that has another link only takes more space. */
	if (table->damaged || (table->is_linked && options->keeps_linked))
		return garbage;
	/* An entry can be both hidden and expired. */
	garbage.purgeable_bytes = expired +
	    (uint64_t)(hidden_share * (double)(summary->size_bytes - expired));
	if (hold_keeps_tombstone(&options->hold, summary->sequence_max))
		return garbage;
	tombstones =
	    u64_min(tombstones, summary->size_bytes - garbage.purgeable_bytes);
	if (tombstones > 0 && compaction_is_bottom(catalog, table))
		garbage.purgeable_bytes += tombstones;
	else
		garbage.tombstone_bytes = tombstones;
	return garbage;
}

struct garbage
garbage_total(const struct catalog *catalog, const struct pick_options *options)
{
	struct catalog_cursor cursor = {0};
	struct garbage total = {0};
	const struct table_file *table;

	while ((table = catalog_next(catalog, &cursor)) != NULL) {
		struct garbage garbage =
		    estimate_table(catalog, options, table);

		total.purgeable_bytes += garbage.purgeable_bytes;
		total.tombstone_bytes += garbage.tombstone_bytes;
	}
	return total;
}

uint64_t
garbage_counted_bytes(
    const struct catalog *catalog, const struct pick_options *options)
{
	struct catalog_cursor cursor = {0};
	const struct table_file *table;
	uint64_t bytes = 0;

	while ((table = catalog_next(catalog, &cursor)) != NULL)
		bytes += find_expired_bytes(catalog, options, table) +
		    estimate_tombstone_bytes(&table->summary);
	return bytes;
}

/* Returns the room for a table's live part, with a margin for sampling. */
static uint64_t
estimate_live_bytes(const struct catalog *catalog,
    const struct pick_options *options, const struct table_file *table)
{
	uint64_t size = table->summary.size_bytes;
	uint64_t live = size -
	    u64_max(table->hidden_bytes,
		find_expired_bytes(catalog, options, table));

	return u64_min(live + live / 4, size);
}

uint64_t
garbage_output_bytes(const struct catalog *catalog,
    const struct pick_options *options, const struct pick *pick)
{
	/* Other merges keep the entries that tables above their inputs hide. */
	bool drops_hidden = pick->is_purge ||
	    (pick->level == 0 && pick->output_level == 1 &&
		pick->inputs[0] == catalog->levels[0].tables[0]);
	uint64_t bytes = 0;

	if (pick->kind != PICK_REWRITE)
		return 0;
	if (!drops_hidden)
		return compaction_pick_bytes(pick);
	for (size_t i = 0; i < pick->input_count - pick->shadow_count; i++)
		bytes += estimate_live_bytes(catalog, options, pick->inputs[i]);
	return bytes;
}

static void
add_shadows(struct pick *pick, const struct level *level,
    const struct table_file *table)
{
	for (size_t t = 0; t < level->count && level->tables[t] != table; t++) {
		struct table_file *shadow = level->tables[t];

		if (!shadow->damaged && table_file_overlaps(shadow, table)) {
			compaction_pick_add(pick, shadow);
			pick->shadow_count++;
		}
	}
}

static struct pick
pick_purge(const struct catalog *catalog, struct table_file *table)
{
	struct pick pick = {.kind = PICK_REWRITE,
	    .level = table->level,
	    .output_level = table->level,
	    .is_purge = true};

	compaction_pick_add(&pick, table);
	for (unsigned i = 0; i == 0 || i < table->level; i++)
		add_shadows(&pick, &catalog->levels[i], table);
	return pick;
}

/* One merge saves later work, and leaves fewer tables to read. */
static struct pick
pick_level0_merge(const struct catalog *catalog,
    const struct pick_options *options, const struct pick_budget *budget,
    double share_min)
{
	struct pick pick =
	    compaction_pick_oldest(catalog, options, catalog->levels[0].count);
	uint64_t gain = 0;

	for (size_t i = 0; i < pick.input_count; i++)
		gain += estimate_table(catalog, options, pick.inputs[i])
			    .purgeable_bytes;
	if (pick.kind != PICK_REWRITE || !compaction_pick_can_run(&pick) ||
	    (double)gain < share_min * (double)compaction_pick_bytes(&pick) ||
	    garbage_output_bytes(catalog, options, &pick) > budget->bytes)
		compaction_pick_deinit(&pick);
	return pick;
}

struct pick
garbage_pick_purge(const struct catalog *catalog,
    const struct pick_options *options, struct pick_budget *budget)
{
	struct pick pick = {.kind = PICK_NOTHING};
	struct catalog_cursor cursor = {0};
	struct table_file *best = NULL;
	struct table_file *table;
	double best_share = 1.0 / GAIN_DIVISOR_MAX;

	while ((table = catalog_next(catalog, &cursor)) != NULL) {
		uint64_t size = table->summary.size_bytes;
		uint64_t gain =
		    estimate_table(catalog, options, table).purgeable_bytes;
		double share = (double)gain / (double)size;

		if (share > best_share &&
		    pick_budget_allows(
			budget, estimate_live_bytes(catalog, options, table))) {
			best = table;
			best_share = share;
		}
	}
	if (best == NULL)
		return pick;
	if (best->level <= 1 && catalog->levels[0].count > 0)
		pick =
		    pick_level0_merge(catalog, options, budget, best_share / 2);
	return pick.kind == PICK_NOTHING ? pick_purge(catalog, best) : pick;
}

bool
garbage_is_kept_by_links(
    const struct catalog *catalog, const struct pick_options *options)
{
	struct pick_options copying = *options;

	copying.keeps_linked = false;
	return garbage_total(catalog, &copying).purgeable_bytes >
	    garbage_total(catalog, options).purgeable_bytes +
	    catalog_bytes(catalog) / GAIN_DIVISOR_MAX;
}

struct pick
garbage_pick_tombstones(
    const struct catalog *catalog, const struct pick_options *options)
{
	struct catalog_cursor cursor = {0};
	struct table_file *best = NULL;
	struct table_file *table;
	uint64_t best_bytes = 0;

	while ((table = catalog_next(catalog, &cursor)) != NULL) {
		uint64_t bytes =
		    estimate_table(catalog, options, table).tombstone_bytes;

		if (bytes > best_bytes) {
			best = table;
			best_bytes = bytes;
		}
	}
	return best == NULL ? (struct pick){.kind = PICK_NOTHING}
			    : compaction_pick_garbage(catalog, options, best);
}
