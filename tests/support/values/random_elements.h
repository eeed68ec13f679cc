/*
 * random_elements - lists for an ELEMENTS out of a random number generator.
 *
 * Members are few, so that they meet.
 */
#ifndef TESTS_SUPPORT_VALUES_RANDOM_ELEMENTS_H
#define TESTS_SUPPORT_VALUES_RANDOM_ELEMENTS_H

#include <stdint.h>

#include "common/base/rng.h"
#include "common/engine/command/command.h"
#include "common/engine/types/value_type.h"

#define RANDOM_ELEMENTS_BYTES 64

/*
 * Makes the command one that adds, removes or replaces, and is never refused
 * but for another type; it borrows `bytes`.
 */
void random_elements(struct rng *rng, enum value_type type,
    uint8_t bytes[RANDOM_ELEMENTS_BYTES], struct command *command);

/* Any type that has elements. */
enum value_type random_type(struct rng *rng);

#endif
