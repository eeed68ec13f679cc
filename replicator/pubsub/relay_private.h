/* relay_private - shared by the files that implement relay.h. */
#ifndef REPLICATOR_PUBSUB_RELAY_PRIVATE_H
#define REPLICATOR_PUBSUB_RELAY_PRIVATE_H

#include <sys/queue.h>

#include "common/loop/loop.h"
#include "common/net/stream.h"
#include "replicator/apply/applier.h"
#include "replicator/node/replicator.h"
#include "replicator/pubsub/inbox.h"
#include "replicator/pubsub/outbox.h"
#include "replicator/pubsub/relay.h"

struct worker {
	struct relay *relay;
	struct stream *stream;
	struct subscriptions *subscriptions;
	bool has_lost_all; /* for pubsub_stream_send() */
	TAILQ_ENTRY(worker) link;
};

/* Another node. */
struct remote {
	struct relay *relay;
	uint64_t id; /* 0: there is none in this entry */
	uint64_t received_ms;
	uint64_t arriving_ns; /* of the message in relay_receive(); else 0 */
	uint64_t requested_ms; /* for its subscriptions */
	uint64_t resend_ms; /* when missing events were last requested */
	uint64_t run; /* the run that the subscription table is from */
	struct subscriptions *subscriptions;
	struct inbox inbox;
	uint64_t lost; /* of inbox.lost, what was reported */
	struct applied_wait wait; /* for the next message's index */
	bool waits;
};

struct relay {
	struct loop *loop;
	struct relay_options options;
	struct net *net;
	struct listener *listener;
	int fd;
	TAILQ_HEAD(, worker) workers;
	struct remote remotes[CONFIGURATION_SERVERS_MAX];
	struct subscriptions *subscriptions; /* of all */
	uint64_t name_count; /* to which workers have subscribed */
	struct buffer scratch;
	/* For other nodes; with what was sent before. */
	struct buffer gathered;
	struct pubsub_message next;
	struct outbox outbox;
	struct loop_task speak;
	struct buffer body;
	uint64_t sent_ms;
	struct loop_timer *tick;
	/* Makes this node learn the commit index without delay. */
	struct read_request read;
	bool is_reading;
	uint64_t read_ms;
	bool has_started;
	bool is_closing;
};

extern const struct stream_handlers relay_worker_handlers;

/* Adds a worker on a stream with those handlers. Sends nothing. */
struct worker *relay_add_worker(struct relay *relay, struct stream *stream);

/* Makes an unused entry that of the node `id`. */
void
relay_begin_remote(struct relay *relay, struct remote *remote, uint64_t id);

#endif
