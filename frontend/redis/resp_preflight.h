/*
 * resp_preflight - finds the facts for multi_route.h that need a look at the
 * arguments of each command, or at the store.
 *
 * The store makes a transaction's writes atomic, but the replies of its reads
 * are built after the commit. A failure at that point cannot undo the writes:
 * MULTI, HGETALL, DEL would lose the hash. A script worker has every reply
 * before it commits.
 */
#ifndef FRONTEND_REDIS_RESP_PREFLIGHT_H
#define FRONTEND_REDIS_RESP_PREFLIGHT_H

struct multi_facts;
struct resp_call;
struct resp_transaction;

/* `exec` is the call of EXEC. The caller has refreshed exec->store. */
void resp_preflight_inspect(struct resp_transaction *transaction,
    const struct resp_call *exec, struct multi_facts *facts);

#endif
