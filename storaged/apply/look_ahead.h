/*
 * look_ahead - tells the store what the next commands of a batch will look up,
 * so that its memory comes at once: most of a lookup is waiting.
 *
 * Private to storaged/apply. It is advice: nothing depends on what it tells.
 */
#ifndef STORAGED_APPLY_LOOK_AHEAD_H
#define STORAGED_APPLY_LOOK_AHEAD_H

#include <stdint.h>

#include "common/command/batch.h"

struct arena;
struct evaluation;

/* Returns for how many commands from the cursor on that is done. */
uint32_t look_ahead(const struct evaluation *evaluation,
    struct batch_cursor cursor, struct arena *memory);

#endif
