/*
 * messages - carries pub/sub messages between workers and nodes. Messages are
 * never stored: a publisher waits for nothing, and a client that subscribes
 * later misses them.
 *
 * Each worker receives the messages of the other workers of its node over the
 * bus (bus.h); an HTTP worker only those of MESSAGES_OWN_PREFIX. It exchanges
 * messages with other nodes through the replicator
 * (common/pubsub/pubsub_event.h). So there is one path from any worker to any
 * other, and a worker's messages arrive in order. With shards.enabled, a TCP
 * worker also sends its clients' messages to the sharder, for the other shards.
 *
 * Failure    A message is dropped for a worker whose queue is full, and that
 *            worker learns of the loss. It is lost to other nodes while a
 *            replicator is down, which their workers detect when it is back
 *            (message_audit.h). kvstore_messages_lost_total counts both. A
 *            worker that dies or hangs delays no other, and is reconnected as
 *            soon as it is back.
 * Ownership  Names and texts are borrowed for the length of a call.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_MESSAGING_MESSAGES_H
#define FRONTEND_CORE_MESSAGING_MESSAGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/pubsub/subscriptions.h"

struct front;
struct messages_listener;
struct state_coder;
struct stream;
struct messages; /* front->messages, made by the role */

/* The prefix of the sharded channels that workers use and clients may not. */
#define MESSAGES_OWN_PREFIX "\377kvstore\377"

/* In place of a message: one did not reach this worker. */
enum message_loss {
	MESSAGE_NOT_LOST,
	MESSAGE_LOST, /* of the channel */
	MESSAGE_LOST_ANY, /* of channels that are not known */
};

/* When a message was published at the latest, or a subscription began. */
struct message_time {
	uint64_t monotonic_ns; /* for a message that was held back; else 0 */
	uint64_t sequence; /* of the store, for a keyspace event; else 0 */
};

struct message {
	enum message_loss loss;
	bool is_sharded; /* SPUBLISH: delivered to SSUBSCRIBE only */
	bool is_forwarded; /* another shard has sent it */
	struct slice channel;
	struct slice text;
	uint64_t client; /* the target of messages_notify(); else 0 */
	struct message_time time;
};

/*
 * on_message() gets every message that any worker of any node publishes, in the
 * order of each publisher; own ones before messages_publish() returns.
 */
struct messages *messages_create(struct front *front,
    void (*on_message)(void *context, const struct message *message),
    void *context);

/* Lets scripts count the subscribers. Call before entering the sandbox. */
void messages_share_subscriptions(struct messages *messages);

/* Connects to the other workers. Call once this worker's bus accepts. */
void messages_start(struct messages *messages);

/* Call after the bus is closed. Accepts NULL. */
void messages_close(struct messages *messages);

void messages_publish(struct messages *messages, const struct message *message);

/*
 * Sends `text` to the named worker of this node, for its client with the ID
 * `client`. Returns false if that worker is not connected, or cannot take it.
 */
bool messages_notify(struct messages *messages, const char *worker,
    uint64_t client, struct slice text);

/* Sends what is queued for other workers without waiting for the loop. */
void messages_send_now(struct messages *messages);

/* Records that a session of this worker has subscribed or unsubscribed. */
void messages_subscribed(struct messages *messages, enum subscription kind,
    struct slice name, bool begins);

/*
 * Returns the number of subscriptions to that name, on this node or on all. The
 * counts of other workers are those that they last reported.
 */
uint64_t messages_count(const struct messages *messages, enum subscription kind,
    struct slice name, bool on_all);

/*
 * Iterates over the names that have subscribers on any node. Start with *place
 * 0. A change of subscriptions invalidates the iteration and the borrowed name.
 */
bool messages_next(const struct messages *messages, enum subscription kind,
    size_t *place, struct slice *name, uint64_t *here, uint64_t *all);

/* Returns the memory that the names of other workers and nodes take here. */
size_t messages_remote_bytes(const struct messages *messages);

/* Logs that `count` subscribers were disconnected for a loss, if any. */
void messages_log_disconnected(unsigned count, const char *reason);

/* -- For the handover. -- */

/*
 * Encodes or decodes this worker's connections to the others. Decode them after
 * the subscribers, and before messages_start().
 */
void messages_code(struct messages *messages, struct state_coder *coder);

/*
 * Call after each batch is sent. From the first call on this worker receives no
 * messages, and those that it publishes go to a backlog for its successor.
 */
void messages_mark_passed(struct messages *messages);

bool messages_have_backlog(const struct messages *messages);
void
messages_encode_backlog(struct messages *messages, struct state_coder *coder);

/* In the successor. */
void
messages_publish_backlog(struct messages *messages, struct state_coder *coder);

/* -- For the bus. -- */

/*
 * Starts sending this worker's messages over `stream` to the worker that
 * `words` name. Returns NULL if the words are malformed.
 */
struct messages_listener *messages_listen(struct messages *messages,
    struct stream *stream, const struct slice *words, uint32_t count);

/* Call before the listener's stream is freed. Accepts NULL. */
void messages_leave(struct messages_listener *listener);

#endif
