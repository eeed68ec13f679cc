/* messages_private - shared by the files that implement messages.h. */
#ifndef FRONTEND_CORE_MESSAGING_MESSAGES_PRIVATE_H
#define FRONTEND_CORE_MESSAGING_MESSAGES_PRIVATE_H

#include <sys/queue.h>

#include "common/net/stream.h"
#include "frontend/core/messaging/message_audit.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/core/worker/front.h"

/* A peer that receives this worker's messages. */
struct messages_listener {
	struct messages *messages;
	struct stream *stream;
	/* Of the worker; empty: the replicator, for other nodes. */
	char name[FRONT_WORKER_BYTES_MAX];
	bool is_http; /* has no subscribers, so gets only internal messages */
	bool is_sharder; /* gets only the messages for other shards */
	bool has_lost_all; /* for pubsub_stream_send() */
	TAILQ_ENTRY(messages_listener) link;
};

/*
 * A peer that sends messages to this worker: another worker, or the replicator
 * on behalf of other nodes.
 */
struct peer {
	struct messages *messages;
	struct stream *stream;
	char name[FRONT_WORKER_BYTES_MAX];
	uint64_t id; /* 0 until the peer has identified itself */
	enum subscriber whose;
	struct subscriptions *told;
	uint64_t held_since_ns; /* if its last event was PUBSUB_HELD; else 0 */
	struct messages_listener *listener; /* of the replicator or sharder */
	TAILQ_ENTRY(peer) link;
};

struct messages {
	struct front *front;
	void (*on_message)(void *context, const struct message *message);
	void *context;
	uint64_t id; /* identifies this worker to its peers */
	struct subscriptions *subscriptions; /* of all */
	struct subscription_writer *shared; /* for scripts; may be NULL */
	struct loop_timer *maintenance; /* of `shared` */
	bool forwards; /* to other shards */
	struct net *net;
	struct loop_timer *look;
	struct buffer scratch;
	TAILQ_HEAD(, messages_listener) listeners;
	TAILQ_HEAD(, peer) peers;
	/* The messages of this worker's clients, counted in a cluster: */
	uint64_t published_count;
	uint64_t first_published_ms;
	uint64_t last_published_ms;
	uint64_t total_sent_ms;
	struct loop_timer *total;
	struct message_audit audit; /* of the messages from other nodes */
	uint64_t subscription_count; /* of this worker's clients */
	uint64_t
	    subscribed_ms; /* there have been some since; else UINT64_MAX */
	/* Once the successor has the connections, it publishes the backlog. */
	bool is_passed;
	bool has_lost_backlog;
	struct buffer backlog;
	size_t backlog_total_bytes;
};

extern const struct stream_handlers messages_peer_handlers;

/* `name` is empty for the replicator. Sends nothing. */
struct messages_listener *messages_add_listener(
    struct messages *messages, struct stream *stream, struct slice name);

/* Adds an unnamed worker of this node, on a stream with the handlers above. */
struct peer *
messages_add_peer(struct messages *messages, struct stream *stream);

/* Sends the number of this worker's subscriptions to all listeners. */
void messages_send_count(struct messages *messages, enum subscription kind,
    struct slice name, uint64_t count);

void messages_add_to_backlog(
    struct messages *messages, const struct message *message);

#endif
