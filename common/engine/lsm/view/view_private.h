/*
 * view_private - an open view, for the files that walk its memtables and
 * tables. view.c opens it, view_reader.c keeps it current, view_lookup.c finds
 * keys, and view_scan.c iterates. The others each answer one query:
 * view_changes.c, view_hidden.c, view_history.c, view_largest.c and
 * view_sample.c. Together they exceed the limit of a file.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_VIEW_PRIVATE_H
#define COMMON_ENGINE_LSM_VIEW_VIEW_PRIVATE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/lsm/memtable/memtable_reader.h"
#include "common/engine/lsm/record/range_set.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/view/memtable_cover.h"
#include "common/engine/lsm/view/table_run.h"
#include "common/engine/lsm/view/view.h"
#include "common/engine/lsm/view/view_description.h"

struct view_scan;

/* A reader that several views may have in common. */
struct view_file {
	unsigned owners;
	uint64_t number;
	uint64_t incarnation; /* of a memtable */
	bool is_borrowed; /* a memtable's reader that is not ours to close */
	struct memtable_reader *memtable; /* one of these two */
	struct table_reader *table;
};

/* For each level from 1, the table that may hold a key, or NULL. */
struct view_candidates {
	const struct table_slot *deeper[VIEW_LEVELS_MAX];
};

/* What view_prefetch() has found out for the lookup of one key. */
struct view_prepared {
	struct view_candidates candidates;
	size_t key_size; /* 0: the candidates must be searched again */
	uint8_t key[56];
};

struct view {
	unsigned owners;
	struct view_description description;
	/* What a lookup walks through, in the order of the description. */
	struct memtable_reader **memtables;
	struct memtable_cover *covers; /* one for each */
	struct table_slot *tables;
	uint64_t *starts; /* for the runs */
	struct table_run levels[VIEW_LEVELS_MAX];
	unsigned level_count; /* those behind are empty */
	struct range_set ranges; /* of all tables */
	bool has_ranges; /* `ranges` is not empty */
	size_t prepared_count;
	size_t next_prepared;
	struct table_pin pin; /* of the last result */
	struct buffer
	    copy; /* of the last result, if it is a part in a memtable */
	/* A closed scan, whose memory the next one uses; NULL: none. */
	struct view_scan *spare_scan;
	/* Owners of the readers above; the same order. */
	struct view_file **memtable_files;
	struct view_file **table_files;
	struct view_file **by_number; /* table_files, sorted */
	struct view_prepared prepared[VIEW_PREFETCH_MAX];
};

/* Returns the memtable that a reader of the view has to pin, or NULL. */
static inline struct memtable_reader *
view_memtable_to_pin(const struct view *view)
{
	return view->description.memtable_count > 0 &&
		memtable_reader_needs_pins(view->memtables[0])
	    ? view->memtables[0]
	    : NULL;
}

/*
 * Returns the status of a failed read. A caller that defers its reads repeats a
 * cold one after a refresh, so a part that was recycled is STATUS_COLD for it.
 */
enum status view_report_failure(struct table_misses *misses, struct error *err);

/* Frees a scan that was closed. NULL is allowed. */
void view_scan_free(struct view_scan *scan);

#endif
