/*
 * element_limit - decides whether an element is within ELEMENT_BYTES_MAX.
 *
 * The limit counts the client's data, and neither the lengths nor the header of
 * a mutation. So an element that one command has stored is also accepted by
 * every other command, and by an import. elements_fit() and elements_rules()
 * apply the limit to a whole mutation.
 */
#ifndef COMMON_ENGINE_TYPES_ELEMENT_LIMIT_H
#define COMMON_ENGINE_TYPES_ELEMENT_LIMIT_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/packed.h"

/*
 * APPLY_V2, APPLY_V3 and APPLY_V4, as bits of elements_rules(). A mutation of
 * over ELEMENT_BYTES_MAX needs them.
 */
#define ELEMENTS_APPLY_V4 (0x490u << ELEMENTS_RULES_BITS)

bool
element_limit_admits(enum value_type encoding, const struct element *element);

#endif
