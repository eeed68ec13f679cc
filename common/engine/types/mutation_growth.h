/*
 * mutation_growth - upper bounds of the bytes that a mutation adds to its
 * collection. Each row of type_encoding.h names one of these functions.
 *
 * Sizes are those that a limit counts (common/engine/quota/key_size.h), without
 * the key. A bound leaves out the metadata of a large collection, which changes
 * with any write, and has a few KiB at most. The mutations are valid.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_TYPES_MUTATION_GROWTH_H
#define COMMON_ENGINE_TYPES_MUTATION_GROWTH_H

#include <stdint.h>

#include "common/base/slice.h"

struct group_change;

/* Reads and removals: 0. */
uint64_t mutation_growth_none(struct slice mutation);

/* Stores the elements that it carries. */
uint64_t mutation_growth_elements(struct slice mutation);

/* HINCRBY and HINCRBYFLOAT, whose sum may be longer than the increment. */
uint64_t mutation_growth_sum(struct slice mutation);

/* HSETEX. */
uint64_t mutation_growth_timed_fields(struct slice mutation);

/* HEXPIRE, HGETEX and their siblings. */
uint64_t mutation_growth_deadlines(struct slice mutation);

/* XGROUP, with the consumers that other commands create. */
uint64_t mutation_growth_group(struct slice mutation);

/* XREADGROUP, XCLAIM and XAUTOCLAIM. */
uint64_t mutation_growth_delivery(struct slice mutation);

/* Returns the most that the records of one pending entry take. */
uint64_t mutation_growth_pending_entry(const struct group_change *change);

#endif
