#include "frontend/core/eviction/report_exchange.h"

#include "common/engine/quota/access_log.h"
#include "frontend/core/messaging/messages.h"

#define NODE_CHANNEL MESSAGES_OWN_PREFIX "caches"
#define DISK_CHANNEL MESSAGES_OWN_PREFIX "disks"

#define REPEAT_MS (DISK_VOTE_LIFE_MS / 4)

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
	struct disk_decision decision = disk_votes_count(
	    &exchange->votes, voters, exchange->park_ms, now_ms);

	/* Every write reads these cache lines. */
	if (log->disk.agreed_cap_bytes != decision.cap_bytes)
		log->disk.agreed_cap_bytes = decision.cap_bytes;
	if (log->holds_caches != decision.holds_writes)
		log->holds_caches = decision.holds_writes;
}

/* The leader also reports while no key is used, to show that it is there. */
static void
send_node_report(
    struct report_exchange *exchange, uint64_t *log_position, uint64_t now_ms)
{
	struct node_report *report = &exchange->outgoing;
	struct buffer text = {0};

	report->is_from_leader = exchange->log->is_leader;
	report->hash_count = log_position == NULL
	    ? 0
	    : access_log_read(exchange->log, log_position, report->hashes,
		  REPORT_HASHES_MAX);
	if (report->hash_count == 0 &&
	    (!report->is_from_leader ||
		now_ms - exchange->node_sent_ms < REPEAT_MS))
		return;
	exchange->node_sent_ms = now_ms;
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
	if (report->is_from_leader)
		exchange->leader_heard_ms = now_ms;
	if (report->hash_count > 0 && !exchange->is_sending)
		access_log_add(
		    exchange->received, report->hashes, report->hash_count);
}
