/* routes - finds the indexes that a changed key or a deleted range concerns. */
#ifndef WORKERS_INDEXER_ROUTES_H
#define WORKERS_INDEXER_ROUTES_H

#include "common/engine/feed/key_filter.h"
#include "workers/indexer/index.h"

/* A zeroed table is empty. */
struct routes {
	struct route *sorted; /* by database and prefix */
	size_t count;
};

void routes_deinit(struct routes *routes);
void routes_add(struct routes *routes, struct index *index);
void routes_remove(struct routes *routes, const struct index *index);

/* Makes the key pending in its indexes. Returns false if it has none. */
bool
routes_note_change(const struct routes *routes, const struct change *change);

/* The same for a range of stored keys, which may span databases. */
void routes_note_range(const struct routes *routes,
    const struct key_spaces *spaces, const struct key_range *stored);

/*
 * Narrows a range of a database to the part within a range of stored keys.
 * Returns false if that is empty.
 */
bool range_narrow(struct key_range *range, unsigned database,
    const struct key_spaces *spaces, const struct key_range *stored);

void routes_fill_filter(const struct routes *routes, struct key_filter *filter);

#endif
