/*
 * unhidden - iterates over the entries of one source that newer ones do not
 * hide. It goes forwards only.
 */
#ifndef STORAGED_COMPACTION_UNHIDDEN_H
#define STORAGED_COMPACTION_UNHIDDEN_H

struct iterator;
struct range_set;

/* Takes both iterators, and borrows the range tombstones of the newer ones. */
struct iterator *unhidden_iterator_create(struct iterator *entries,
    struct iterator *newer, const struct range_set *newer_ranges);

#endif
