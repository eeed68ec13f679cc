/* slot_stats - CLUSTER SLOT-STATS, with key-count and memory-bytes. */
#ifndef FRONTEND_REDIS_CLUSTER_SLOT_STATS_H
#define FRONTEND_REDIS_CLUSTER_SLOT_STATS_H

#include "frontend/redis/commands/resp_commands.h"

enum answer slot_stats_run(struct resp_call *call);

#endif
