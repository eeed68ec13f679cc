/*
 * view_read_ahead - requests the cold data of several keys at once, so that the
 * reads from the disk overlap. It is for a thread that would otherwise wait for
 * the disk once for each key.
 *
 * It tries the lookups without waiting (view_defer()), and requests the pages
 * that they miss. That doubles the lookups, so it only samples keys while none
 * is cold.
 *
 * Failure  None. It is a hint, and the real lookup meets the same error.
 * Threads  The view's.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_VIEW_READ_AHEAD_H
#define COMMON_ENGINE_LSM_VIEW_VIEW_READ_AHEAD_H

#include <stddef.h>

struct memtable_query;
struct view;

/* Outlives the views. All zeroes: nothing was cold. */
struct view_read_ahead {
	size_t keys_since_sample;
	size_t cold_keys_left;
};

/*
 * Takes up to VIEW_PREFETCH_MAX queries. Like a lookup, it ends the validity
 * of the view's last result. Call it before view_prefetch(), which waits for
 * each index page that is not in memory.
 */
void view_read_ahead(struct view_read_ahead *ahead, struct view *view,
    const struct memtable_query *queries, size_t count);

#endif
