#include "workers/indexer/search/query/query_budget.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/os/progress.h"

#define STEPS_BETWEEN_CHECKS 16384U

void
budget_deinit(struct query_budget *budget)
{
	budget_refund(budget, budget->bytes);
	arena_deinit(&budget->memory);
}

void
budget_fail(struct query_budget *budget, const char *format, ...)
{
	char text[ERROR_TEXT_BYTES_MAX];
	va_list values;

	if (!budget_is_ok(budget))
		return;
	va_start(values, format);
	(void)vsnprintf(text, sizeof(text), format, values);
	va_end(values);
	error_set(&budget->error, STATUS_INVALID, "%s", text);
}

bool
budget_is_late(const struct query_budget *budget)
{
	return clock_monotonic_ms(budget->clock) - budget->begun_ms >
	    budget->timeout_ms;
}

static void
check_time(struct query_budget *budget)
{
	const uint64_t *pause_ns = budget->pacer.pause_ns;

	budget->steps = 0;
	progress_report_now();
	if (budget_is_ok(budget) && budget_is_late(budget))
		error_set(&budget->error, STATUS_TIMEOUT,
		    "Timeout limit was reached: the query needs more than its "
		    "TIMEOUT of %" PRIu64 " ms",
		    budget->timeout_ms);
	budget->must_pause =
	    pause_ns != NULL && clock_monotonic_ns(budget->clock) >= *pause_ns;
}

bool
budget_spend(struct query_budget *budget, size_t steps)
{
	budget->steps += steps;
	if (budget->steps >= STEPS_BETWEEN_CHECKS)
		check_time(budget);
	return budget_is_ok(budget);
}

bool
budget_yield(struct query_budget *budget, size_t steps)
{
	(void)budget_spend(budget, steps);
	if (budget->must_pause) {
		budget->must_pause = false;
		budget->pacer.pause(budget->pacer.context);
	}
	return budget_is_ok(budget);
}

static size_t
count_request_bytes(const struct query_budget *budget)
{
	return budget->request_bytes != NULL ? *budget->request_bytes
					     : budget->bytes;
}

/* A request would wait in vain for the memory that it holds itself. */
static void
fail_for_memory(struct query_budget *budget)
{
	size_t bytes_max = budget->shared->bytes_max;

	if (budget_is_ok(budget))
		error_set(&budget->error,
		    count_request_bytes(budget) > bytes_max ? STATUS_INVALID
							    : STATUS_LIMITED,
		    "ERR the query exceeds the %zu MiB of memory that queries "
		    "have; ask for less, or raise memory.limit",
		    bytes_max >> 20);
}

bool
budget_charge(struct query_budget *budget, size_t bytes)
{
	struct query_memory *shared = budget->shared;

	budget->bytes += bytes;
	shared->bytes += bytes;
	if (budget->request_bytes != NULL)
		*budget->request_bytes += bytes;
	if (shared->bytes > shared->bytes_max)
		fail_for_memory(budget);
	return budget_is_ok(budget);
}

bool
budget_charge_pause(struct query_budget *budget, size_t bytes)
{
	struct query_memory *shared = budget->shared;

	shared->paused_bytes += bytes;
	if (budget_charge(budget, bytes) &&
	    shared->paused_bytes > shared->bytes_max / 2)
		fail_for_memory(budget);
	return budget_is_ok(budget);
}

void
budget_refund_pause(struct query_budget *budget, size_t bytes)
{
	budget->shared->paused_bytes -= bytes;
	budget_refund(budget, bytes);
}

void
budget_refund(struct query_budget *budget, size_t bytes)
{
	budget->bytes -= bytes;
	budget->shared->bytes -= bytes;
	if (budget->request_bytes != NULL)
		*budget->request_bytes -= bytes;
}

size_t
budget_room(const struct query_budget *budget)
{
	return u64_excess(
	    budget->shared->bytes_max, count_request_bytes(budget));
}

void *
budget_new(struct query_budget *budget, size_t size)
{
	(void)budget_charge(budget, size);
	return memset(arena_new(&budget->memory, size), 0, size);
}

struct slice
budget_copy(struct query_budget *budget, struct slice bytes)
{
	(void)budget_charge(budget, bytes.size + sizeof(void *));
	return arena_dup(&budget->memory, bytes);
}
