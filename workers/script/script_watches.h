/*
 * script_watches - checks the keys that the client of a MULTI watches. Their
 * encoding is in common/protocols/workers/script_message.h.
 */
#ifndef WORKERS_SCRIPT_SCRIPT_WATCHES_H
#define WORKERS_SCRIPT_SCRIPT_WATCHES_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/base/status.h"

struct overlay;

/*
 * Returns true if the keys are unchanged, also by earlier scripts of the round.
 * The code of `err` is STATUS_OK unless a read has failed.
 */
bool script_watches_hold(
    struct overlay *overlay, struct slice watches, struct error *err);

#endif
