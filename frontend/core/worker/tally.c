#include "frontend/core/worker/tally.h"

#include "common/base/attributes.h"
#include "common/os/clock.h"
#include "common/engine/quota/usage_page.h"
#include "frontend/core/worker/request.h"
#include "frontend/write_client/write_client.h"

static void
count(enum metric_operation operation, enum metric_protocol protocol,
    uint64_t elapsed_ns, uint64_t count)
{
	metrics_add(METRIC_OPERATIONS, operation, protocol, count);
	metrics_observe_many(
	    METRIC_OPERATION_SECONDS, operation, protocol, elapsed_ns, count);
}

static void
lookups_tell(struct tally *tally, enum metric_protocol protocol)
{
	const struct lookup_counts *now = &tally->lookups.totals;
	const struct lookup_counts *told = &tally->told_lookups;
	/* NULL in a frontend without a store. */
	const struct usage_reader *usage = tally->lookups.usage;

	/* Also after writes: one of them may have set the first limit. */
	if (usage != NULL && UNLIKELY(usage->page->has_eviction))
		lookups_flush_keys(&tally->lookups);
	if (now->hits != told->hits)
		metrics_add(
		    METRIC_KEYSPACE_HITS, protocol, 0, now->hits - told->hits);
	if (now->misses != told->misses)
		metrics_add(METRIC_KEYSPACE_MISSES, protocol, 0,
		    now->misses - told->misses);
	tally->told_lookups = *now;
}

void
tally_flush_results(void *context)
{
	struct tally *tally = context;
	uint64_t elapsed_ns;

	if (tally->result_count == 0)
		return;
	elapsed_ns = loop_now_ns(tally->loop) - tally->arrived_ns;
	count(
	    tally->operation, tally->protocol, elapsed_ns, tally->result_count);
	tally->total += tally->result_count;
	tally->writes.requests += tally->result_count;
	tally->result_count = 0;
	/* Some writes return the old value. */
	lookups_tell(tally, tally->protocol);
}

void
tally_init(struct tally *tally, struct loop *loop)
{
	*tally = (struct tally){.loop = loop,
	    .task = {.run = tally_flush_results, .context = tally}};
}

void
tally_deinit(struct tally *tally)
{
	loop_task_cancel(tally->loop, &tally->task);
}

void
tally_flush(
    struct tally *tally, enum metric_protocol protocol, uint64_t since_ns)
{
	uint64_t elapsed_ns;

	if (tally->answered_count == 0)
		return;
	elapsed_ns = clock_monotonic_ns(&clock_system) - since_ns;
	tally->total += tally->answered_count;
	for (unsigned i = 0; tally->answered_count > 0; i++) {
		uint32_t answered = tally->answered[i];

		if (answered == 0)
			continue;
		if (i < METRIC_OPERATION_COUNT)
			count((enum metric_operation)i, protocol, elapsed_ns,
			    answered);
		/* A PING does not show that the store can be read. */
		if (i < METRIC_OPERATION_COUNT && i != METRIC_OPERATION_OTHER)
			tally->reads.requests += answered;
		tally->answered_count -= answered;
		tally->answered[i] = 0;
	}
	lookups_tell(tally, protocol);
	if (tally->on_turn != NULL)
		tally->on_turn(tally->context, elapsed_ns);
}

static void
count_error(enum metric_reason reason, enum metric_protocol protocol)
{
	metrics_add(METRIC_OPERATION_ERRORS, reason, protocol, 1);
}

/* The other statuses are those of a limit, a move, or a client's mistake. */
static void
count_write_failure(struct tally *tally, enum status status)
{
	enum metric_reason reason = tally_reason(status);

	tally->writes.no_space += status == STATUS_NO_SPACE;
	tally->writes.failures += status == STATUS_NO_SPACE ||
	    reason == METRIC_REASON_UNAVAILABLE ||
	    reason == METRIC_REASON_UNKNOWN || reason == METRIC_REASON_CORRUPT;
}

static void
count_failure(struct tally *tally, enum metric_protocol protocol,
    const struct pending_write *write, const struct write_result *result)
{
	if (UNLIKELY(result->outcome != WRITE_EVALUATED)) {
		/* A redirect is not an error. */
		if (result->status != STATUS_MOVED)
			count_error(tally_reason(result->status), protocol);
		/* A script also times out because of other clients' scripts. */
		if (!write->is_submitted || result->status == STATUS_NO_SPACE ||
		    result->status == STATUS_CORRUPT)
			count_write_failure(tally, result->status);
	} else if (UNLIKELY(result->worst == GROUP_TOO_LARGE)) {
		count_error(METRIC_REASON_TOO_LARGE, protocol);
	} else if (UNLIKELY(result->worst > GROUP_CONDITION_FAILED)) {
		/* A condition that does not hold is an answer like others. */
		count_error(METRIC_REASON_INVALID, protocol);
	}
}

void
tally_result(struct tally *tally, enum metric_protocol protocol,
    const struct pending_write *write, const struct write_result *result)
{
	count_failure(tally, protocol, write, result);
	if (tally->result_count > 0 &&
	    (tally->arrived_ns != write->arrived_ns ||
		tally->operation != write->operation ||
		tally->protocol != protocol))
		tally_flush_results(tally);
	if (tally->result_count++ > 0)
		return;
	tally->arrived_ns = write->arrived_ns;
	tally->operation = write->operation;
	tally->protocol = protocol;
	loop_defer(tally->loop, &tally->task);
}

void
tally_error(struct tally *tally, enum metric_reason reason,
    enum metric_protocol protocol)
{
	count_error(reason, protocol);
	tally->reads.failures += reason == METRIC_REASON_CORRUPT;
}

void
tally_unreadable_result(struct tally *tally, enum metric_protocol protocol)
{
	count_error(METRIC_REASON_CORRUPT, protocol);
	count_write_failure(tally, STATUS_CORRUPT);
}

void
tally_failed_write(struct tally *tally, enum status status)
{
	tally->writes.requests++;
	count_write_failure(tally, status);
}

enum metric_reason
tally_reason(enum status status)
{
	switch (status) {
	case STATUS_INVALID:
	case STATUS_CONFLICT:
	case STATUS_NOT_FOUND:
	case STATUS_VERSION:
	case STATUS_MOVED:
	case STATUS_CROSS_SLOT:
	case STATUS_READ_ONLY:
		return METRIC_REASON_INVALID;
	case STATUS_BUSY:
	case STATUS_LIMITED:
		return METRIC_REASON_BUSY;
	case STATUS_NO_SPACE:
	case STATUS_OVER_QUOTA:
		return METRIC_REASON_NO_SPACE;
	case STATUS_UNAVAILABLE:
	case STATUS_TIMEOUT:
	case STATUS_NOT_LEADER:
	case STATUS_SHUTDOWN:
		return METRIC_REASON_UNAVAILABLE;
	case STATUS_UNKNOWN:
		return METRIC_REASON_UNKNOWN;
	case STATUS_CORRUPT:
	case STATUS_IO:
		return METRIC_REASON_CORRUPT;
	default:
		return METRIC_REASON_INTERNAL;
	}
}
