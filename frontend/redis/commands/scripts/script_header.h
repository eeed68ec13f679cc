/*
 * script_header - the first line by which a script may name its language and
 * what it does: "#!lua flags=no-writes".
 */
#ifndef FRONTEND_REDIS_COMMANDS_SCRIPTS_SCRIPT_HEADER_H
#define FRONTEND_REDIS_COMMANDS_SCRIPTS_SCRIPT_HEADER_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/base/status.h"

/* The flags of a script or function. allow-oom and allow-stale do nothing. */
#define SCRIPT_FLAG_COUNT 5u
#define SCRIPT_FLAG_NO_WRITES 1u
#define SCRIPT_FLAG_NO_CLUSTER 8u
#define SCRIPT_FLAG_ALLOW_CROSS_SLOT 16u

/* By bit. The order is stored with functions, and is that of FUNCTION LIST. */
extern const char *const script_flag_names[SCRIPT_FLAG_COUNT];

/*
 * Sets *flags, or fails with INVALID. As in Redis, a script without such a line
 * has allow-cross-slot-keys.
 */
enum status script_header_check(
    struct slice text, unsigned *flags, struct error *err) MUST_CHECK;

#endif
