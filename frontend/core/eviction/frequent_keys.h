/*
 * frequent_keys - decides from a sample which keys an LFU policy protects.
 * README.md explains the rules.
 *
 * Threads  That of the sample.
 */
#ifndef FRONTEND_CORE_EVICTION_FREQUENT_KEYS_H
#define FRONTEND_CORE_EVICTION_FREQUENT_KEYS_H

#include <stdint.h>

#include "frontend/core/eviction/rank_sample.h"

/*
 * Sets rules->frequency, and sorts the sample by the resulting rules. Keys of
 * the level 0 are not protected if their last use precedes `recent_sequence`.
 * Returns the share of the sample's bytes that is not protected.
 */
double frequent_keys_choose(struct rank_sample *sample,
    struct rank_rules *rules, uint64_t recent_sequence);

#endif
