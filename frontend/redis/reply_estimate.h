/*
 * reply_estimate - recognizes a read whose reply may need streaming.
 *
 * The estimate is the size of the values that the read names, however little of
 * them it selects. It omits what the client's pending writes will add.
 */
#ifndef FRONTEND_REDIS_REPLY_ESTIMATE_H
#define FRONTEND_REDIS_REPLY_ESTIMATE_H

#include <stdbool.h>

struct resp_call;
struct resp_transaction;

/*
 * Returns true if the reply may exceed RESP_REPLY_BYTES_MAX, or if a key is not
 * in memory. `transaction` is NULL unless `call` is its EXEC. The caller has
 * refreshed call->store.
 */
bool reply_estimate_is_huge(
    const struct resp_call *call, struct resp_transaction *transaction);

/* Returns true if a key of the MULTI has a value in several entries. */
bool reply_estimate_has_large_value(
    const struct resp_call *call, struct resp_transaction *transaction);

#endif
