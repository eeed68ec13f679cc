#include "frontend/core/eviction/evictor.h"

#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/loop/loop.h"
#include "common/lsm/view/view_reader.h"
#include "common/quota/access_log.h"
#include "frontend/core/eviction/clock_sweep.h"
#include "frontend/core/eviction/report_exchange.h"
#include "frontend/core/eviction/use_counts.h"
#include "frontend/core/session/session.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/worker/periodic_job.h"
#include "frontend/write_client/write_submit.h"

/* Between looks: shortly after any activity, else, and if nothing evicts. */
#define BUSY_MS 2
#define IDLE_MS 20
#define OFF_MS 250
#define STAYS_BUSY_MS 200

/* After a failed round, and when no key can be evicted. */
#define RETRY_MS 100

/* An idle reader would keep replaced tables on the disk. */
#define READER_IDLE_MS 500

/* Few hashes wait this long, so that they are sent together. */
#define GATHER_MS 10

/* A round frees this share of the target beyond the excess. */
#define HYSTERESIS_DIVISOR 64

#define COUNTS_BYTES_MAX (256u << 20)

/* The thread owns this while a round runs. */
struct eviction_round {
	struct access_log *log;
	uint64_t log_position;
	struct use_counts counts;
	uint64_t key_count;
	struct clock_hand hands[SIZE_LIMIT_COUNT];
	unsigned quota;
	struct sweep_order order; /* with 0 bytes the round only counts */
	struct batch_builder writes;
	bool has_failed;
};

struct evictor {
	struct write_waiter waiter; /* first */
	struct front *front;
	struct periodic_job job;
	struct eviction_round round;
	struct report_exchange exchange;
	uint64_t retry_ms[SIZE_LIMIT_COUNT]; /* no round for it before */
	uint64_t active_ms;
	uint64_t swept_ms;
	uint64_t drained_ms; /* when hashes were last sent */
};

/* On the evictor's thread */

static void
count_uses(struct eviction_round *round)
{
	uint32_t hashes[1024];
	size_t count = 1;

	use_counts_grow(&round->counts, round->key_count,
	    memory_budget(BUDGET_USE_COUNTS, COUNTS_BYTES_MAX));
	for (size_t total = 0; count > 0 && total < ACCESS_LOG_HASHES;
	     total += count) {
		count = access_log_read(round->log, &round->log_position,
		    hashes, sizeof(hashes) / sizeof(hashes[0]));
		use_counts_add(&round->counts, hashes, count);
	}
}

static void
run_round(struct executor_job *job)
{
	struct evictor *evictor = job->context;
	struct eviction_round *round = &evictor->round;
	struct key_reader *keys = &evictor->job.keys;
	struct error ignored;

	count_uses(round);
	if (round->order.bytes == 0)
		return;
	round->has_failed =
	    view_reader_idle_refresh(keys->view, &ignored) != STATUS_OK;
	if (!round->has_failed)
		clock_sweep_run(&round->hands[round->quota], &round->order,
		    keys, &round->counts, &round->writes);
}

/* The leader */

static void
end_round(struct evictor *evictor, bool has_failed)
{
	const struct eviction_round *round = &evictor->round;

	if (has_failed || clock_hand_is_exhausted(&round->hands[round->quota]))
		evictor->retry_ms[round->quota] =
		    loop_now_ms(evictor->front->loop) + RETRY_MS;
	loop_timer_start(evictor->job.timer, 0);
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	end_round((struct evictor *)waiter, result->outcome != WRITE_EVALUATED);
}

/* The deletions get a batch of their own, ahead of the clients' queue. */
static bool
send_deletions(struct evictor *evictor)
{
	struct write_client *client =
	    write_client_sibling(evictor->front->write_client);

	if (!write_submit_batch(
		client, &evictor->round.writes, &evictor->waiter))
		return false;
	write_client_turn(client);
	return true;
}

static void
on_round_done(struct executor_job *job)
{
	struct evictor *evictor = job->context;
	const struct eviction_round *round = &evictor->round;

	if (round->order.bytes == 0)
		loop_timer_start(evictor->job.timer, BUSY_MS);
	else if (round->writes.end.group_count == 0)
		end_round(evictor, round->has_failed);
	else if (!send_deletions(evictor))
		end_round(evictor, true);
}

static uint64_t
find_excess(const struct evictor *evictor, unsigned number, uint64_t now_ms)
{
	const struct usage_quota *quota =
	    &evictor->front->usage.page->quotas[number];
	uint64_t target;
	uint64_t bytes;

	if (!quota->may_evict || now_ms < evictor->retry_ms[number])
		return 0;
	target = report_exchange_target(
	    &evictor->exchange, number, quota->target_bytes);
	bytes = quota->bytes;
	return bytes > target ? bytes - target + target / HYSTERESIS_DIVISOR
			      : 0;
}

/* The databases' own quotas, then the shared one, and so on in a cycle. */
static unsigned
next_quota(unsigned number, unsigned database_count)
{
	if (number == SHARED_LIMIT)
		return 0;
	return number + 1 < database_count ? number + 1 : SHARED_LIMIT;
}

/* Quotas that are too large take turns. */
static void
plan_round(struct evictor *evictor, uint64_t now_ms)
{
	const struct usage_page *page = evictor->front->usage.page;
	struct eviction_round *round = &evictor->round;
	struct sweep_order *order = &round->order;
	unsigned database_count = page->database_count;

	*order = (struct sweep_order){0};
	for (unsigned i = 0; i <= database_count && order->bytes == 0; i++) {
		round->quota = next_quota(round->quota, database_count);
		order->bytes = find_excess(evictor, round->quota, now_ms);
	}
	order->recent_sequence = page->quotas[round->quota].recent_sequence;
	round->key_count = 0;
	for (unsigned i = 0; i < database_count; i++) {
		const struct usage_database *database = &page->databases[i];
		enum eviction eviction = database->eviction;

		if (eviction == EVICT_NOTHING)
			continue;
		round->key_count += database->keys;
		if (database->quota != round->quota)
			continue;
		order->has_database[i] = true;
		order->needs_deadline |= eviction == EVICT_EXPIRING;
	}
}

static void
start_round(struct evictor *evictor, uint64_t now_ms)
{
	if (evictor->round.order.bytes > 0) {
		evictor->swept_ms = now_ms;
		periodic_job_open_reader(&evictor->job);
	}
	batch_builder_reset(&evictor->round.writes);
	periodic_job_run_round(&evictor->job);
}

bool
evictor_receive(struct evictor *evictor, const struct message *message)
{
	if (!report_exchange_is_for(message))
		return false;
	if (evictor != NULL)
		report_exchange_receive(&evictor->exchange, message);
	return true;
}

/* Every node */

static bool
is_log_due(const struct evictor *evictor, bool leads, uint64_t now_ms)
{
	uint64_t count =
	    evictor->front->access_log->end - evictor->round.log_position;

	/* Every round counts first, so only the ring's size is a reason. */
	if (leads)
		return count >= ACCESS_LOG_HASHES / 4;
	return count >= REPORT_HASHES_MAX / 2 ||
	    (count > 0 && now_ms - evictor->drained_ms >= GATHER_MS);
}

/* Returns true if a round has started, which then restarts the timer. */
static bool
do_due_work(struct evictor *evictor, bool leads, uint64_t now_ms)
{
	bool has_hashes = is_log_due(evictor, leads, now_ms);
	bool sends_hashes = has_hashes && !leads;

	if (has_hashes)
		evictor->active_ms = now_ms;
	if (sends_hashes)
		evictor->drained_ms = now_ms;
	report_exchange_step(&evictor->exchange,
	    sends_hashes ? &evictor->round.log_position : NULL);
	if (!leads)
		return false;
	plan_round(evictor, now_ms);
	if (evictor->round.order.bytes == 0 && !has_hashes)
		return false;
	evictor->active_ms = now_ms;
	start_round(evictor, now_ms);
	return true;
}

static void
on_timer(void *context)
{
	struct evictor *evictor = context;
	const struct front *front = evictor->front;
	uint64_t now_ms = loop_now_ms(front->loop);
	bool is_on = front->usage.page->has_eviction;
	bool leads =
	    is_on && (front->reads == NULL || reads_leads(front->reads));

	/* The worker that replaces this one has an evictor too. */
	if (front->stage != FRONT_SERVES)
		return;
	if (front->access_log->is_leader != leads)
		front->access_log->is_leader = leads;
	if (now_ms - evictor->swept_ms >= READER_IDLE_MS)
		periodic_job_close_reader(&evictor->job);
	if (!is_on) {
		front->access_log->holds_caches = false;
		use_counts_deinit(&evictor->round.counts);
		loop_timer_start(evictor->job.timer, OFF_MS);
	} else if (!do_due_work(evictor, leads, now_ms)) {
		loop_timer_start(evictor->job.timer,
		    now_ms - evictor->active_ms < STAYS_BUSY_MS ? BUSY_MS
								: IDLE_MS);
	}
}

struct evictor *
evictor_start(struct front *front)
{
	struct evictor *evictor = mem_new(sizeof(*evictor));

	evictor->waiter.on_result = on_result;
	evictor->front = front;
	evictor->round.log = front->access_log;
	evictor->exchange.front = front;
	evictor->job.round = (struct executor_job){.name = "evictor",
	    .run = run_round,
	    .on_done = on_round_done,
	    .context = evictor};
	periodic_job_start(&evictor->job, front, on_timer, 0);
	return evictor;
}

void
evictor_close(struct evictor *evictor)
{
	if (evictor == NULL)
		return;
	periodic_job_deinit(&evictor->job);
	use_counts_deinit(&evictor->round.counts);
	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++)
		buffer_deinit(&evictor->round.hands[i].key);
	batch_builder_deinit(&evictor->round.writes);
	mem_free(evictor);
}
