/*
 * script_header - the first line by which a script may name its language and
 * what it does: "#!lua flags=no-writes".
 */
#ifndef FRONTEND_REDIS_COMMANDS_SCRIPT_HEADER_H
#define FRONTEND_REDIS_COMMANDS_SCRIPT_HEADER_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/base/status.h"

/* The flags of a script or function. Only no-writes has an effect. */
#define SCRIPT_FLAG_COUNT 5u
#define SCRIPT_FLAG_NO_WRITES 1u

/* By bit. The order is stored with functions, and is that of FUNCTION LIST. */
extern const char *const script_flag_names[SCRIPT_FLAG_COUNT];

/* INVALID says what is wrong with it; sets *only_reads if it says so. */
enum status script_header_check(
    struct slice text, bool *only_reads, struct error *err) MUST_CHECK;

#endif
