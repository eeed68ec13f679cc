/*
 * plain_ordered - what an ELEMENTS does to a list or a sorted set, on an array:
 * slow, and plain enough to be right (common/engine/types/FORMAT.md).
 */
#ifndef TESTS_SUPPORT_VALUES_PLAIN_ORDERED_H
#define TESTS_SUPPORT_VALUES_PLAIN_ORDERED_H

#include <stdbool.h>

#include "common/base/arena.h"
#include "common/base/slice.h"

/*
 * Makes of the old value, packed or empty, the new one, in `memory`. False if
 * the command is refused, or changes nothing.
 */
bool plain_ordered_change(struct slice list, struct slice old,
    struct arena *memory, struct slice *out);

#endif
