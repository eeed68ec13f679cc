/*
 * report_exchange - sends this node's reports to the other members, and acts on
 * theirs.
 *
 * Every member collects the keys that the others have used (node_report.h). It
 * also counts the reports about disks (disk_votes.h), and passes the decision
 * to its own workers (common/engine/quota/disk_signals.h).
 *
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_EVICTION_REPORT_EXCHANGE_H
#define FRONTEND_CORE_EVICTION_REPORT_EXCHANGE_H

#include "frontend/core/eviction/disk_votes.h"
#include "frontend/core/eviction/node_report.h"

struct access_log;
struct message;

struct report_exchange {
	/* Set by the owner, and borrowed. All other fields start as zeroes. */
	struct access_log *log;
	struct access_log *received; /* gets the uses on other members */
	uint64_t park_ms;
	/* Delivers a message to all members, including this one. */
	void (*publish)(void *context, const struct message *message);
	void *context;

	struct disk_votes votes;
	struct disk_report sent; /* the last one */
	uint64_t disk_sent_ms;
	uint64_t node_sent_ms;
	bool is_sending; /* a message that arrives now is this node's own */
	/* Of the leader's last report. */
	uint64_t leader_heard_ms;
	struct node_report outgoing;
	struct node_report incoming;
};

/*
 * Counts the votes, and sends the reports that are due. With a `log_position`,
 * a node report is due, and takes the hashes of the access log from there on.
 * Call only in a cluster. `now_ms` is monotonic, as below.
 */
void report_exchange_step(struct report_exchange *exchange,
    const struct lease_voters *voters, uint64_t *log_position, uint64_t now_ms);

bool report_exchange_is_for(const struct message *message);
void report_exchange_receive(struct report_exchange *exchange,
    const struct message *message, uint64_t now_ms);

#endif
