/*
 * resp_preflight - finds the commands that keep a MULTI off the write route.
 *
 * The store makes a transaction's writes atomic, but the replies of its reads
 * are built after the commit. A failure at that point cannot undo the writes:
 * MULTI, HGETALL, DEL would lose the hash. So a transaction with a command that
 * can fail in this way goes to a script worker, which has every reply before it
 * commits. So does one with a write that is too large for one group.
 */
#ifndef FRONTEND_REDIS_RESP_PREFLIGHT_H
#define FRONTEND_REDIS_RESP_PREFLIGHT_H

#include <stdbool.h>

struct resp_call;
struct resp_transaction;

/* `exec` is the call of EXEC. The caller has refreshed exec->store. */
bool resp_preflight_needs_worker(
    struct resp_transaction *transaction, const struct resp_call *exec);

#endif
