/*
 * script_stats - adds the commands that a script has called to this worker's
 * statistics (common/protocols/workers/script_counts.h).
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_STATS_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_STATS_H

#include <stdbool.h>

#include "common/base/slice.h"

struct resp;

/* `notes` are those of a script that has taken effect. */
void script_stats_add(struct resp *resp, struct slice notes);

/* Returns true if the notes count a write, also one that has failed. */
bool script_stats_has_write(struct slice notes);

#endif
