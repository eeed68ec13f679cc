/* plain_opaque - the opaque type without a module, which only tests write. */
#ifndef TESTS_SUPPORT_VALUES_PLAIN_OPAQUE_H
#define TESTS_SUPPORT_VALUES_PLAIN_OPAQUE_H

#include "common/engine/types/value_type.h"

#define PLAIN_OPAQUE ((enum value_type)13)

#endif
