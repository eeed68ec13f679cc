/*
 * resp_geo - what the commands on places share.
 */
#ifndef FRONTEND_REDIS_COMMANDS_SORTED_SETS_RESP_GEO_H
#define FRONTEND_REDIS_COMMANDS_SORTED_SETS_RESP_GEO_H

#include <stdbool.h>
#include <stdint.h>

#include "common/codec/geo.h"
#include "frontend/redis/commands/resp_handlers.h"

/* Take arguments from `index` on; false after writing the error. */
bool
resp_take_place(struct resp_call *call, uint32_t index, struct geo_point *out);
/* How many metres the unit has. */
bool resp_take_unit(struct resp_call *call, uint32_t index, double *out);

void resp_write_distance(struct buffer *out, double distance);
void resp_write_place(struct resp_call *call, struct geo_point place);

#endif
