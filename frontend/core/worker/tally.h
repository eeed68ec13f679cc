/*
 * tally - counts what is answered, and tells the metrics of it once in a while
 * instead of for each request.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_WORKER_TALLY_H
#define FRONTEND_CORE_WORKER_TALLY_H

#include <stdint.h>

#include "common/base/status.h"
#include "common/health/health_window.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/engine/reader/lookups.h"

struct write_result;
struct pending_write;

struct tally {
	struct loop *loop;
	uint64_t total; /* requests that were ever answered */
	/* Answered since tally_flush(); the last is for uncounted requests. */
	uint32_t answered[METRIC_OPERATION_COUNT + 1];
	uint32_t answered_count;
	/* Results alike that came one after the other. */
	enum metric_operation operation;
	enum metric_protocol protocol;
	uint64_t arrived_ns;
	uint64_t result_count;
	struct loop_task task; /* tells of them at the end of a turn */
	struct lookup_counts told_lookups;
	/* What was answered together took so long; NULL: nobody asks. */
	void (*on_turn)(void *context, uint64_t elapsed_ns);
	void *context;
	struct lookups lookups;
	/* For request_monitor.h. */
	struct health_counts reads;
	struct health_counts writes;
};

void tally_init(struct tally *tally, struct loop *loop);
void tally_deinit(struct tally *tally);

static inline void
tally_add(struct tally *tally, enum metric_operation operation)
{
	tally->answered[operation]++;
	tally->answered_count++;
}

/* Tells of those that were added, all of which arrived at `since_ns`. */
void tally_flush(
    struct tally *tally, enum metric_protocol protocol, uint64_t since_ns);

/* Counts a write whose result has come, and whether that is a failure. */
void tally_result(struct tally *tally, enum metric_protocol protocol,
    const struct pending_write *write, const struct write_result *result);

/*
 * Adds the results counted so far to the metrics. It runs at the end of a turn,
 * and before each send: a client that has its reply finds the write counted.
 */
void tally_flush_results(void *context);

/* Counts one operation that was answered with an error. */
void tally_error(struct tally *tally, enum metric_reason reason,
    enum metric_protocol protocol);

/*
 * Counts a request that has met unreadable data although its result is not a
 * failure: a transaction, a script or a blocking command. tally_result() counts
 * the request itself.
 */
void
tally_unreadable_result(struct tally *tally, enum metric_protocol protocol);

/*
 * Counts a write that the frontend has refused with `status`, or a script that
 * could not run, for request_monitor.h.
 */
void tally_failed_write(struct tally *tally, enum status status);

/* Counts a query that has ended, likewise. */
static inline void
tally_query(struct tally *tally, bool has_failed)
{
	tally->reads.requests++;
	tally->reads.failures += has_failed;
}

/* The reason under which a failure is counted. */
enum metric_reason tally_reason(enum status status);

#endif
