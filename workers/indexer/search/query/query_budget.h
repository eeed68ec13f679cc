/*
 * query_budget - the time and memory of one query, and its first error.
 *
 * Failure  INVALID, TIMEOUT and LIMITED have the whole text of the client's
 *          error. LIMITED means that the memory of all queries is used up.
 *          After a failure, every result of the query is void.
 */
#ifndef WORKERS_INDEXER_SEARCH_QUERY_QUERY_BUDGET_H
#define WORKERS_INDEXER_SEARCH_QUERY_QUERY_BUDGET_H

#include "common/base/arena.h"
#include "common/base/status.h"
#include "common/os/clock.h"

/* Shared by the queries that run at the same time. */
struct query_memory {
	size_t bytes;
	size_t bytes_max;
	size_t paused_bytes; /* the part of `bytes` that pauses take */
};

/* How a query lets others run in the middle of a step. */
struct query_pacer {
	const uint64_t *pause_ns; /* the time to do so; NULL: never */
	void (*pause)(void *context);
	void *context;
};

struct query_budget {
	struct error error;
	const struct clock *clock;
	uint64_t begun_ms;
	uint64_t timeout_ms;
	size_t steps; /* since the clock was read */
	struct query_memory *shared;
	size_t bytes; /* this query's part */
	size_t *request_bytes; /* that of its whole MULTI; may be NULL */
	struct query_pacer pacer;
	bool must_pause; /* the next budget_yield() does */
	struct arena memory;
};

/* A step is some nanoseconds of work. A lookup takes about this many. */
#define BUDGET_LOOKUP_STEPS 64U

void budget_deinit(struct query_budget *budget);

static inline bool
budget_is_ok(const struct query_budget *budget)
{
	return budget->error.code == STATUS_OK;
}

/* Records STATUS_INVALID, unless there is an error already. */
void budget_fail(struct query_budget *budget, const char *format, ...)
    PRINTF_LIKE(2, 3);

bool budget_is_late(const struct query_budget *budget);

/* These return budget_is_ok(). */
bool budget_spend(struct query_budget *budget, size_t steps);
bool budget_charge(struct query_budget *budget, size_t bytes);

/*
 * Like budget_spend(), but other queries and indexing may run meanwhile. So the
 * callers must not be using anything that is borrowed from a segment, the
 * store, a stemmer or a cursor, nor be inside a visitor of those.
 */
bool budget_yield(struct query_budget *budget, size_t steps);

/*
 * Charges the memory that a pause takes. All pauses together may have half of
 * the shared memory, so that short queries find room.
 */
bool budget_charge_pause(struct query_budget *budget, size_t bytes);
void budget_refund_pause(struct query_budget *budget, size_t bytes);

void budget_refund(struct query_budget *budget, size_t bytes);

/* Returns how much more the query could charge if its request ran alone. */
size_t budget_room(const struct query_budget *budget);

/* These last as long as the query, and succeed even if the budget fails. */
void *budget_new(struct query_budget *budget, size_t size);
struct slice budget_copy(struct query_budget *budget, struct slice bytes);

#endif
