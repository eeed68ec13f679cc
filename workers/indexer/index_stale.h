/*
 * index_stale - finds the documents of an index that differ from the store.
 *
 * Each function takes a small part of the pending keys. It clears the live bits
 * of stale documents, and lists the keys to be read in `additions`, which must
 * be empty. A call that fails can be repeated.
 */
#ifndef WORKERS_INDEXER_INDEX_STALE_H
#define WORKERS_INDEXER_INDEX_STALE_H

#include "workers/indexer/index.h"

/* Takes some of `changes`, without reading the store. */
void index_take_changes(struct index *index, struct error *err);

/*
 * Compares one page of the next range. This also makes documents live that are
 * right, which is how a restart finds them.
 */
void index_reconcile_page(struct index *index, struct error *err);

/* Takes some documents that are due, or advances the segment's `due_ms`. */
void index_take_due(struct index *index, struct segment *segment,
    uint64_t now_ms, struct error *err);

/* Takes some live documents out of a segment. */
void index_take_live(
    struct index *index, struct segment *segment, struct error *err);

#endif
