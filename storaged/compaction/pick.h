/*
 * pick - decides which tables to compact next.
 *
 * Tables that hold nothing any more are dropped before all else. Tiered above:
 * small tables of level 0 become large ones, and all of it is merged with level
 * 1 when it has several tables and is worth it beside that, sooner while nobody
 * writes, or has many. Leveled below: a level is due when it is over its size,
 * each level ten times the one above. When none is, a table of
 * which much has expired or been deleted is rewritten, so that space comes
 * back even without writes (reclaim.h). The last choice is a table of an older
 * format than the store writes. plan.h adds the other kinds of compaction.
 *
 * A table that cannot be read is in no rewrite: it sinks below what has to
 * pass it, and only what can neither go past it nor push it deeper waits.
 *
 * Threads  Pure; the engine's thread.
 */
#ifndef STORAGED_COMPACTION_PICK_H
#define STORAGED_COMPACTION_PICK_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/compaction/hold.h"
#include "storaged/manifest/catalog.h"

struct pick_options {
	size_t level0_count_trigger; /* due if it outweighs level 1 */
	size_t level0_count_quiet; /* the same while it is quiet */
	size_t level0_count_due; /* due in any case; 0: as the trigger */
	uint64_t level0_small_bytes; /* see compaction_pick_small() */
	uint64_t level1_bytes_max;
	unsigned level_multiplier;
	uint64_t table_bytes_max;
	bool keeps_linked; /* the disk has no room to copy hard-linked tables */
	uint64_t headroom_bytes; /* that may be written before the soft limit */
	bool quiet; /* nothing has been flushed for a while */
	bool is_disk_tight; /* space must return as early as it can */
	bool is_space_low; /* tight, or nearly without room for merges */
	bool is_thorough; /* `kvctl compact` waits for all garbage to go */
	bool defers_minor_merges; /* see compaction_level0_is_minor() */
	unsigned stuck_levels; /* a bit each; they make no debt */
	struct hold hold; /* what has expired and is kept */
	enum compression compression[LEVEL_COUNT];
};

enum pick_kind {
	PICK_NOTHING,
	PICK_REWRITE, /* merge the inputs into tables of output_level */
	PICK_MOVE, /* the inputs become tables of output_level as they are */
	PICK_DROP, /* the inputs hold nothing that anyone can see */
};

struct pick {
	enum pick_kind kind;
	unsigned level;
	unsigned output_level;
	struct table_file **inputs; /* the array is owned, the tables are not */
	size_t input_count;
	/* A purge (garbage.h) replaces only its first input. */
	bool is_purge;
	size_t shadow_count; /* the other inputs of a purge */
	/* Each key begins a new output. Only the array is owned. */
	struct slice *cuts;
	size_t cut_count;
};

/* The disk space that the output of a pick may take. */
struct pick_budget {
	uint64_t bytes;
	uint64_t wanted_bytes; /* the least that was refused; 0: nothing was */
};

/* Returns true if `bytes` fit, and otherwise notes them as wanted. */
bool pick_budget_allows(struct pick_budget *budget, uint64_t bytes);

/* Returns the size of the inputs that a pick replaces. */
uint64_t compaction_pick_bytes(const struct pick *pick);

/* Adds a table to the inputs. */
void compaction_pick_add(struct pick *pick, struct table_file *table);

/* Decides by the catalog and its recovery point's clock. */
struct pick compaction_pick(
    const struct catalog *catalog, const struct pick_options *options);
void compaction_pick_deinit(struct pick *pick);

/*
 * The newest tables of level 0, once many small ones have gathered, or some and
 * nobody writes. As one they are a single run to look into, and wait for the
 * merge with level 1, which costs the less for each byte the more comes from
 * above. Disjoint ones are left alone: they will only be moved.
 */
struct pick compaction_pick_small(
    const struct catalog *catalog, const struct pick_options *options);

/*
 * Returns true if level 0 is small beside level 1, and can delete only a small
 * share of its entries. Merging the two then probably frees little space.
 */
bool compaction_level0_is_minor(const struct catalog *catalog);

/* No other compaction works on any of its inputs. */
bool compaction_pick_is_free(const struct pick *pick);

/* False for a rewrite of what has been found damaged. */
bool compaction_pick_can_run(const struct pick *pick);

/* The `count` oldest tables of level 0 go to level 1, damaged or not. */
struct pick compaction_pick_oldest(const struct catalog *catalog,
    const struct pick_options *options, size_t count);

/* Takes `table`, which is below level 0 and above the last, one level down. */
struct pick compaction_pick_table(const struct catalog *catalog,
    const struct pick_options *options, struct table_file *table);

/* Returns true if a rewrite of `table` on its level drops its tombstones. */
bool compaction_is_bottom(
    const struct catalog *catalog, const struct table_file *table);

/* The rewrite that rids `table` of what is gone in it, if it can be read. */
struct pick compaction_pick_garbage(const struct catalog *catalog,
    const struct pick_options *options, struct table_file *table);

/*
 * Bytes that compaction has to move until every level is within its limit;
 * what write admission goes by.
 */
uint64_t compaction_debt_bytes(
    const struct catalog *catalog, const struct pick_options *options);

/* The levels, a bit each, from which nothing can go on for damage. */
unsigned compaction_stuck_levels(
    const struct catalog *catalog, const struct pick_options *options);

#endif
