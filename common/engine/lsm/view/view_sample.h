/*
 * view_sample - estimates the number of live keys in a range.
 *
 * Memtables and tables know how many entries they have, but not how many of
 * those have since been overwritten, deleted or have expired. A sample finds
 * out: it picks an entry at random among all sources that overlap the range,
 * and is a hit if the entry is in the range, is a value that has not expired,
 * and is not hidden by a newer source or a range tombstone. Each live key has
 * exactly one such entry, so the keys are the entries times the share of hits.
 *
 * The choice of entries depends only on the view and on the number of the
 * sample. An unchanged store therefore gives the same estimate each time, from
 * the same pages.
 *
 * Failure  A sample that cannot be read is left out.
 * Threads  That of the view.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_VIEW_SAMPLE_H
#define COMMON_ENGINE_LSM_VIEW_VIEW_SAMPLE_H

#include <stddef.h>

#include "common/engine/lsm/record/key_count.h"
#include "common/engine/lsm/view/view_scan.h"

/*
 * on_hit() gets each hit as view_scan_visit() would, and returns false to end
 * the sampling. A page that is not in memory ends it too.
 */
struct view_sample_visitor {
	bool (*on_hit)(void *context, const struct entry *entry);
	void *context;
};

/*
 * Sets estimate->entries, and adds `count` samples of the range in `options`.
 * If the view defers reads (view_defer()) and some pages are not in memory, it
 * notes them all and adds no sample. `visitor` may be NULL.
 */
void view_sample(struct view *view, const struct view_scan_options *options,
    size_t count, struct key_estimate *estimate,
    const struct view_sample_visitor *visitor);

#endif
