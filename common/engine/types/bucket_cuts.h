/*
 * bucket_cuts - the hashes at which a collection has a bucket boundary in
 * addition to those of linear hashing (FORMAT.md, "Cuts").
 *
 * Linear hashing separates two huge elements only by splitting all other
 * buckets as well. A cut divides just the one bucket. The cuts are stored in
 * the metadata, in ascending order, and most collections have none.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_TYPES_BUCKET_CUTS_H
#define COMMON_ENGINE_TYPES_BUCKET_CUTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/slice.h"

#define BUCKET_CUT_BYTES sizeof(uint32_t)

/* Returns true if there is a cut, and all are even, positive and ascending. */
bool bucket_cuts_are_valid(struct slice cuts);

/* Returns the greatest cut up to `hash`, but at least `start`. */
uint32_t bucket_cuts_floor(struct slice cuts, uint32_t start, uint32_t hash);

/* Returns the first cut after `hash`, but at most `end`. */
uint64_t bucket_cuts_next(struct slice cuts, uint32_t hash, uint64_t end);

/* Returns a copy with another cut, which must not exist yet. */
struct slice
bucket_cuts_add(struct slice cuts, uint32_t cut, struct arena *memory);

/* Returns a copy without the cut, or `cuts` itself if that lacks it. */
struct slice
bucket_cuts_remove(struct slice cuts, uint32_t cut, struct arena *memory);

#endif
