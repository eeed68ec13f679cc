#include "frontend/core/eviction/report_exchange.h"

#include "common/base/arithmetic.h"
#include "common/quota/access_log.h"
#include "common/quota/usage_page.h"
#include "frontend/core/messaging/messages.h"

#define NODE_CHANNEL MESSAGES_OWN_PREFIX "caches"
#define DISK_CHANNEL MESSAGES_OWN_PREFIX "disks"

#define REPEAT_MS (DISK_VOTE_LIFE_MS / 4)

/* Release 0.4.0 never revokes a wait: it repeats it, and lets it expire. */
#define OLD_WAIT_REPEAT_MS 20
#define OLD_WAIT_LIFE_MS 100

#define OLD_VOTER_ID UINT64_MAX

static void
publish(
    struct report_exchange *exchange, const char *channel, struct buffer *text)
{
	exchange->is_sending = true;
	exchange->publish(exchange->context,
	    &(struct message){.is_sharded = true,
		.channel = slice_of_string(channel),
		.text = buffer_slice(text)});
	exchange->is_sending = false;
	buffer_deinit(text);
}

/* Sends a change at once, and repeats anything but "the disk has room". */
static void
send_disk_report(
    struct report_exchange *exchange, uint64_t voter_id, uint64_t now_ms)
{
	const struct disk_signals *signals = &exchange->log->disk;
	struct disk_report report = {.voter_id = voter_id,
	    .flags = signals->flags,
	    .cap_bytes = signals->own_cap_bytes};
	bool has_changed = report.flags != exchange->sent.flags ||
	    report.cap_bytes != exchange->sent.cap_bytes;
	bool is_due = (report.flags != 0 || report.cap_bytes != 0) &&
	    now_ms - exchange->disk_sent_ms >= REPEAT_MS;
	struct buffer text = {0};

	if (voter_id == 0 || (!has_changed && !is_due))
		return;
	exchange->sent = report;
	exchange->disk_sent_ms = now_ms;
	disk_report_encode(&report, &text);
	publish(exchange, DISK_CHANNEL, &text);
}

static void
count_votes(struct report_exchange *exchange, const struct lease_voters *voters,
    uint64_t now_ms)
{
	struct access_log *log = exchange->log;
	struct disk_report old = {.voter_id = OLD_VOTER_ID};
	struct disk_decision decision;

	if (now_ms < exchange->old_cap_expires_ms)
		old.cap_bytes = exchange->old_cap_bytes;
	if (now_ms < exchange->old_wait_expires_ms)
		old.flags = DISK_SIGNAL_WAIT;
	disk_votes_add(&exchange->votes, &old, now_ms);
	decision = disk_votes_count(
	    &exchange->votes, voters, exchange->park_ms, now_ms);
	/* Every write reads these cache lines. */
	if (log->disk.agreed_cap_bytes != decision.cap_bytes)
		log->disk.agreed_cap_bytes = decision.cap_bytes;
	if (log->holds_caches != decision.holds_writes)
		log->holds_caches = decision.holds_writes;
}

/* Returns true if the agreed cap confines any quota. */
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

static void
send_node_report(
    struct report_exchange *exchange, uint64_t *log_position, uint64_t now_ms)
{
	struct node_report *report = &exchange->outgoing;
	struct buffer text = {0};

	report->is_decision = true;
	report->is_from_leader = exchange->log->is_leader;
	report->is_disk_low = exchange->log->holds_caches;
	report->hash_count = log_position == NULL
	    ? 0
	    : access_log_read(exchange->log, log_position, report->hashes,
		  REPORT_HASHES_MAX);
	if (report->hash_count == 0 &&
	    now_ms - exchange->node_sent_ms <
		(report->is_disk_low ? OLD_WAIT_REPEAT_MS : REPEAT_MS))
		return;
	exchange->node_sent_ms = now_ms;
	if (!list_targets(exchange->usage->page, report) &&
	    !report->is_disk_low && !report->is_from_leader &&
	    report->hash_count == 0)
		return;
	node_report_encode(report, &text);
	publish(exchange, NODE_CHANNEL, &text);
}

void
report_exchange_step(struct report_exchange *exchange,
    const struct lease_voters *voters, uint64_t *log_position, uint64_t now_ms)
{
	send_disk_report(exchange, voters->own_id, now_ms);
	count_votes(exchange, voters, now_ms);
	send_node_report(exchange, log_position, now_ms);
}

static bool
is_on_channel(const struct message *message, const char *channel)
{
	return message->is_sharded &&
	    slice_equal(message->channel, slice_of_string(channel));
}

bool
report_exchange_is_for(const struct message *message)
{
	return is_on_channel(message, NODE_CHANNEL) ||
	    is_on_channel(message, DISK_CHANNEL);
}

/* The largest target of a report is the cap. The smallest recent cap counts. */
static void
note_old_disk(struct report_exchange *exchange,
    const struct node_report *report, uint64_t now_ms)
{
	uint64_t cap = 0;

	if (report->is_disk_low)
		exchange->old_wait_expires_ms = now_ms + OLD_WAIT_LIFE_MS;
	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++)
		cap = u64_max(cap, report->target_bytes[i]);
	if (cap > 0 &&
	    (now_ms >= exchange->old_cap_expires_ms ||
		cap <= exchange->old_cap_bytes)) {
		exchange->old_cap_bytes = cap;
		exchange->old_cap_expires_ms = now_ms + DISK_VOTE_LIFE_MS;
	}
}

void
report_exchange_receive(struct report_exchange *exchange,
    const struct message *message, uint64_t now_ms)
{
	struct node_report *report = &exchange->incoming;
	struct disk_report disk;

	if (is_on_channel(message, DISK_CHANNEL)) {
		if (disk_report_decode(message->text, &disk))
			disk_votes_add(&exchange->votes, &disk, now_ms);
		return;
	}
	if (!node_report_decode(message->text, report))
		return;
	if (!report->is_decision)
		note_old_disk(exchange, report, now_ms);
	if (report->is_from_leader)
		exchange->leader_heard_ms = now_ms;
	if (report->hash_count > 0 && !exchange->is_sending)
		access_log_add(
		    exchange->received, report->hashes, report->hash_count);
}
