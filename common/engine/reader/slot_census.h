/*
 * slot_census - measures the served slots, by a scan of database 0.
 *
 * Counters for each slot would need the old size of every written key, which is
 * one more lookup for each SET. A census costs nothing until it is requested.
 * It does not read the elements of large collections.
 */
#ifndef COMMON_ENGINE_READER_SLOT_CENSUS_H
#define COMMON_ENGINE_READER_SLOT_CENSUS_H

#include "common/engine/shard/slot_sizes.h"
#include "common/engine/reader/tcp_store.h"

/* Adds one page of keys to `sizes`. The cursor is empty before the first. */
enum status
slot_census_step(const struct tcp_store *store, struct buffer *cursor,
    struct slot_sizes *sizes, bool *is_end, struct error *err) MUST_CHECK;

#endif
