/*
 * index - the segments of one index, and the work that separates them from the
 * store.
 *
 * For each key, either the segments have exactly the store's document as their
 * only live one, or the key is pending: in the ring, in `changes`, in one of
 * the `ranges`, in `additions`, or due. An index without pending keys is
 * current.
 */
#ifndef WORKERS_INDEXER_INDEX_H
#define WORKERS_INDEXER_INDEX_H

#include "common/engine/feed/change.h"
#include "workers/indexer/search/text/analyzer.h"
#include "workers/indexer/index_figures.h"
#include "workers/indexer/segment_writer.h"
#include "workers/indexer/store_source.h"

/* The state that all indexes share. */
struct index_shared {
	struct view_reader *view;
	uint64_t view_ns; /* monotonic, from just before its refresh */
	struct store_source source; /* on that view */
	struct segment_writer writer;
	struct languages *languages;
	struct cursors *cursors; /* borrowed */
	uint8_t lineage[SEGMENT_LINEAGE_BYTES];
	TAILQ_HEAD(, index) busy; /* the indexes that may have work */
	size_t change_bytes;
	size_t change_bytes_max;
	struct index *dissolving; /* one at a time, so its segments get full */
};

/* Keys that must be compared with the store. */
struct pending_range {
	struct buffer start;
	struct buffer end; /* empty: none */
};

/*
 * A few hot documents can change again before a slice has indexed them, so that
 * their index is never current. It then works towards a fixed view, and stays
 * there until the queries that began before that view have come back.
 */
struct index_target {
	struct store_source source; /* on a pinned view */
	size_t change_bytes; /* at the front of `changes`: those in the view */
	uint64_t view_ns;
	uint64_t reached_ms; /* 0: not yet */
	bool
	    is_common; /* to the indexes of a MULTI, which have its `view_ns` */
};

struct index {
	struct named named; /* by its hash */
	struct index_shared *shared;
	uint64_t hash; /* of the database, the name and the definition */
	bool is_defined; /* else it only has files, which may be used again */
	bool is_new; /* defined while this process ran, and not built yet */
	bool is_built; /* its first scan has ended, and was indexed */
	/* An earlier definition, which answers until this one is built. */
	struct index *predecessor;
	bool is_predecessor;
	bool is_superseded; /* so its files will not be used again */
	uint64_t cursor_hash; /* `hash`, unless FT.ALTER has passed one on */
	unsigned undefined_ticks;
	unsigned command_count; /* which borrow the definition */
	unsigned database;
	struct slice name;
	struct slice stored;
	struct index_definition definition;
	struct analyzer analyzer;
	struct key_range *spans; /* of its prefixes: sorted and disjoint */
	size_t span_count;
	struct arena memory;
	struct segment **segments; /* the oldest is first */
	size_t segment_count;
	/* The pending keys: */
	struct buffer changes; /* each is a sequence and a key */
	struct pending_range *ranges; /* the last is next */
	size_t range_count;
	struct buffer additions; /* distinct keys without a live document */
	struct index_target *target; /* NULL: the shared view */
	uint64_t target_ended_ms;
	uint64_t compared_count; /* of keys, since there are ranges */
	double progress;
	uint64_t behind_since_ms; /* 0: it was current when it last worked */
	/* For backlogs.h: */
	uint64_t queried_ms; /* 0: never */
	uint64_t noted_bytes; /* all that were added to `changes` */
	uint64_t load; /* of the documents that were written */
	bool is_listed;
	/* For build_report.h: */
	uint64_t indexed_ms;
	uint64_t mark_ms;
	uint64_t mark_bytes; /* `noted_bytes` at that time */
	struct error failure; /* why it could not advance */
	bool is_paused; /* after that failure, until the next tick */
	uint64_t slow_turn; /* the last in which a slice was too short */
	bool is_busy;
	TAILQ_ENTRY(index) busy_link;
};

/* Fails if this release cannot read the definition. */
enum status index_define(struct index *index, unsigned database,
    struct slice name, struct slice stored, struct error *err) MUST_CHECK;
void index_undefine(struct index *index);

/* Keeps the files of the segments that were not removed. */
void index_deinit(struct index *index);

void index_add_segment(struct index *index, struct segment *segment);
void index_remove_segment(struct index *index, size_t position);

/* Moves the index to the end of the busy list, or off it. */
void index_set_busy(struct index *index, bool is_busy);

/* Starts the clock of its lag, and makes the index busy. */
void index_note_behind(struct index *index);

/* These add pending keys. */
void index_note_change(struct index *index, const struct change *change);
void index_note_range(struct index *index, const struct key_range *range);
void index_note_all(struct index *index);

void index_finish_range(struct index *index);

/* Makes the shared view the new target. The index must have no ranges. */
void index_set_target(struct index *index);
void index_end_target(struct index *index);

enum value_type index_value_type(const struct index *index);

/* Points a source at the index's documents, and returns it. */
struct store_source *
index_aim(const struct index *index, struct store_source *source);

/* Returns the source of the view that the index works towards. */
struct store_source *index_source(const struct index *index);

/* Returns the changes that are in that view. */
static inline struct slice
index_changes(const struct index *index)
{
	struct slice changes = buffer_slice(&index->changes);

	if (index->target != NULL)
		changes.size = index->target->change_bytes;
	return changes;
}

static inline size_t
index_pending_bytes(const struct index *index)
{
	return buffer_size(&index->changes) + buffer_size(&index->additions);
}

/* Returns NULL unless the index has a predecessor, and is not built yet. */
static inline struct index *
index_stand_in(const struct index *index)
{
	return index->is_built ? NULL : index->predecessor;
}

/* The documents are those of its stand-in, and the sizes include that. */
struct index_figures index_get_figures(const struct index *index);

#endif
