#include "frontend/core/eviction/report_exchange.h"

#include "common/loop/loop.h"
#include "common/quota/access_log.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/core/worker/front.h"

#define CHANNEL MESSAGES_OWN_PREFIX "caches"

/* How often a node repeats its targets, and how long the leader keeps them. */
#define TARGET_REPEAT_MS 500
#define TARGET_LIFE_MS 2000

/* The same for a low disk. */
#define LOW_REPEAT_MS 20
#define LOW_LIFE_MS 100

/* Writes are held for this share of limits.park_timeout, so none fails. */
#define HOLD_PERCENT 80

/* Returns true if this node's disk confines any quota. */
static bool
list_targets(const struct usage_page *page, struct node_report *report)
{
	bool has_any = false;

	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++) {
		uint64_t bytes = page->quotas[i].target_bytes;
		bool is_confined = bytes < page->quotas[i].limit_bytes;

		report->target_bytes[i] = is_confined ? bytes : 0;
		has_any |= is_confined;
	}
	return has_any;
}

static bool
is_disk_newly_low(struct report_exchange *exchange, uint64_t now_ms)
{
	if (!exchange->front->usage.page->waits_for_disk) {
		exchange->low_since_ms = 0;
		return false;
	}
	if (exchange->low_since_ms == 0)
		exchange->low_since_ms = now_ms;
	return now_ms - exchange->low_since_ms <
	    exchange->front->limits.park_ms * HOLD_PERCENT / 100;
}

static void
send_report(struct report_exchange *exchange)
{
	struct buffer text = {0};

	node_report_encode(&exchange->outgoing, &text);
	messages_publish(exchange->front->messages,
	    &(struct message){.is_sharded = true,
		.channel = slice_of_string(CHANNEL),
		.text = buffer_slice(&text)});
	buffer_deinit(&text);
}

void
report_exchange_step(struct report_exchange *exchange, uint64_t *log_position)
{
	const struct front *front = exchange->front;
	struct node_report *report = &exchange->outgoing;
	uint64_t now_ms = loop_now_ms(front->loop);

	if (front->access_log->holds_caches &&
	    now_ms >= exchange->holds_until_ms)
		front->access_log->holds_caches = false;
	if (front->reads == NULL)
		return;
	report->is_disk_low = is_disk_newly_low(exchange, now_ms);
	report->hash_count = log_position == NULL
	    ? 0
	    : access_log_read(front->access_log, log_position, report->hashes,
		  REPORT_HASHES_MAX);
	if (report->hash_count == 0 &&
	    now_ms - exchange->sent_ms <
		(report->is_disk_low ? LOW_REPEAT_MS : TARGET_REPEAT_MS))
		return;
	exchange->sent_ms = now_ms;
	if (list_targets(front->usage.page, report) || report->is_disk_low ||
	    report->hash_count > 0)
		send_report(exchange);
}

bool
report_exchange_is_for(const struct message *message)
{
	return message->is_sharded &&
	    slice_equal(message->channel, slice_of_string(CHANNEL));
}

void
report_exchange_receive(
    struct report_exchange *exchange, const struct message *message)
{
	struct access_log *log = exchange->front->access_log;
	const struct node_report *report = &exchange->incoming;
	uint64_t now_ms = loop_now_ms(exchange->front->loop);

	if (!node_report_decode(message->text, &exchange->incoming))
		return;
	if (report->is_disk_low) {
		exchange->holds_until_ms = now_ms + LOW_LIFE_MS;
		log->holds_caches = true;
	}
	if (!log->is_leader)
		return;
	access_log_add(log, report->hashes, report->hash_count);
	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++) {
		struct reported_target *target = &exchange->targets[i];
		uint64_t bytes = report->target_bytes[i];

		if (bytes > 0 &&
		    (now_ms >= target->expires_ms || bytes <= target->bytes))
			*target = (struct reported_target){
			    bytes, now_ms + TARGET_LIFE_MS};
	}
}

uint64_t
report_exchange_target(
    const struct report_exchange *exchange, unsigned number, uint64_t own_bytes)
{
	const struct reported_target *target = &exchange->targets[number];

	return loop_now_ms(exchange->front->loop) < target->expires_ms &&
		target->bytes < own_bytes
	    ? target->bytes
	    : own_bytes;
}
