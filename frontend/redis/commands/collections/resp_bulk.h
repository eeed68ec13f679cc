/*
 * resp_bulk - writes that are too large for one group of storaged.
 *
 * Most calls of RESTORE, SPOP, ZREMRANGEBYSCORE, SADD and their siblings are
 * small, and take the write route. These functions recognize the large
 * ones, which take the transaction route, and run them there. A large write
 * changes its collection in place if storaged can apply that in one group.
 * Otherwise it builds a new version of the collection (resp_staged.h).
 */
#ifndef FRONTEND_REDIS_COMMANDS_COLLECTIONS_RESP_BULK_H
#define FRONTEND_REDIS_COMMANDS_COLLECTIONS_RESP_BULK_H

#include <stdbool.h>
#include <stdint.h>

#include "frontend/redis/commands/resp_bulk_mutation.h"

struct resp_range;

/* Routing */

struct bulk_conditions {
	bool has_pending_writes; /* of the client, which the store lacks */
	bool is_disk_short;
};

struct bulk_estimate {
	bool is_bulk; /* it is to run in a transaction worker */
	/* Of the elements that it removes without naming them. */
	uint64_t removed_count;
};

#define REMOVED_COUNT_UNKNOWN UINT64_MAX

/* Judges a write that may be bulk. The caller has refreshed call->store. */
struct bulk_estimate resp_bulk_estimate(
    const struct resp_call *call, struct bulk_conditions conditions);

/*
 * Returns true for a ZREMRANGEBYLEX whose bounds do not fit one mutation. A
 * transaction worker finds their ranks, and removes by those.
 */
bool resp_has_long_bounds(const struct resp_call *call);

/*
 * Running. Outside a transaction worker, and for a small write, these functions
 * do nothing and return false.
 */

/* COPY of argument 1; `copy` has the target and its conditions. */
bool resp_bulk_copy(
    struct resp_call *call, const struct command *copy, enum answer *answer);

/* ZRANGESTORE of these ranks of argument 2 to argument 1. */
bool resp_bulk_store_range(
    struct resp_call *call, uint64_t from, uint64_t end, enum answer *answer);

/* ZREMRANGEBYRANK, ZREMRANGEBYSCORE and ZREMRANGEBYLEX. */
bool resp_bulk_remove_range(struct resp_call *call,
    const struct resp_range *range, enum answer *answer);

/* XGROUP DELCONSUMER, which `mutation` encodes. */
bool resp_bulk_delete_consumer(
    struct resp_call *call, struct slice mutation, enum answer *answer);

#endif
