#include "frontend/core/front_memory.h"

#include "common/base/memory_budget.h"
#include "common/loop/loop.h"
#include "common/net/spool_file.h"
#include "common/net/stream_spool.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "frontend/core/session/reply_source.h"
#include "frontend/core/worker/front.h"

/* Requests and replies each have a reserve for those of up to about 1 MiB. */
#define RESERVE_BYTES (8u << 20)
#define RESERVE_CLAIM_BYTES_MAX ((1u << 20) + 2 * LARGE_REQUEST_BYTES)

static void
schedule_spooling(void *context)
{
	struct front *front = context;

	if (front->spool != NULL && !loop_timer_is_running(front->spool_timer))
		loop_timer_start(front->spool_timer, STREAM_PACE_MS);
}

static void
spool_slow_clients(void *context)
{
	struct front *front = context;
	bool is_exhausted = memory_quota_spool_slow(&front->requests);

	is_exhausted |= memory_quota_spool_slow(&front->replies);
	is_exhausted |= memory_quota_spool_slow(&front->chunks);
	if (is_exhausted)
		schedule_spooling(front);
}

static void
quota_init(struct front *front, struct memory_quota *quota)
{
	memory_quota_init(quota, 0);
	quota->on_exhausted = schedule_spooling;
	quota->context = front;
}

void
front_memory_read_budgets(struct front *front)
{
	size_t reserve = memory_budget(BUDGET_SMALL_RESERVE, RESERVE_BYTES);

	memory_quota_set_reserve(
	    &front->requests, reserve, RESERVE_CLAIM_BYTES_MAX);
	memory_quota_set_reserve(
	    &front->replies, reserve, RESERVE_CLAIM_BYTES_MAX);
	memory_quota_resize(&front->requests,
	    memory_budget(BUDGET_REQUESTS, LARGE_REQUESTS_BYTES_MAX));
	memory_quota_resize(&front->replies,
	    memory_budget(BUDGET_REPLIES, LARGE_REPLIES_BYTES_MAX));
	memory_quota_resize(&front->chunks,
	    memory_budget(BUDGET_REPLY_CHUNKS, REPLY_CHUNKS_BYTES_MAX));
	memory_quota_resize(&front->copies, reserve);
}

void
front_memory_open(struct front *front)
{
	struct error err;

	quota_init(front, &front->requests);
	quota_init(front, &front->replies);
	quota_init(front, &front->chunks);
	memory_quota_init(&front->copies, 0);
	front_memory_read_budgets(front);
	front->spool_timer =
	    loop_timer_create(front->loop, spool_slow_clients, front);
	if (front->role->has_no_store)
		return;
	worker_spill_buffers(front->settings);
	if (spool_file_open(settings_string(front->settings, CONFIG_DATA_DIR),
		&front->spool, &err) != STATUS_OK)
		log_event(
		    LOG_WARN, "spool_unavailable", "reason=\"%s\"", err.text);
}

void
front_memory_close(struct front *front)
{
	loop_timer_close(front->spool_timer);
	spool_file_close(front->spool);
}

void
front_memory_tick(struct front *front)
{
	uint64_t now_ms = loop_now_ms(front->loop);

	metrics_set(METRIC_REPLY_BYTES, 0, 0,
	    front->replies.bytes + front->chunks.bytes +
		net_output_spooled(front->net));
	metrics_set(METRIC_SPOOL_BYTES, 0, 0, spool_file_bytes(front->spool));
	memory_quota_evict_stalled(&front->requests);
	memory_quota_evict_stalled(&front->replies);
	memory_quota_evict_stalled(&front->chunks);
	memory_quota_check(&front->requests, now_ms, front->limits.request_ms);
	memory_quota_check(&front->replies, now_ms, front->limits.request_ms);
}
