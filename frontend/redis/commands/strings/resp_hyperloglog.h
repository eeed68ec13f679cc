/*
 * resp_hyperloglog - PFADD outside a script worker.
 *
 * Once a HyperLogLog has many elements, few further ones change a register.
 * Such a PFADD only reads, so its frontend can answer it.
 */
#ifndef FRONTEND_REDIS_COMMANDS_STRINGS_RESP_HYPERLOGLOG_H
#define FRONTEND_REDIS_COMMANDS_STRINGS_RESP_HYPERLOGLOG_H

#include <stdbool.h>

struct resp_call;

/* Returns true for a PFADD that is short enough to be tried twice. */
bool resp_is_short_pfadd(const struct resp_call *call);

/*
 * Replies if that PFADD would change nothing in call->store, which must show
 * all acknowledged writes. Otherwise returns false, and has no effect.
 */
bool resp_answer_redundant_pfadd(struct resp_call *call);

#endif
