/*
 * pubsub_event - the encoding of pub/sub events between workers and nodes.
 *
 * Little-endian:
 *
 *     u32  size of the rest
 *     u8   type; readers skip unknown types
 *     u8   for MESSAGE and LOST, 1 if sharded; for COUNT, its kind
 *     u64  number
 *     u32  size, then the bytes: the channel, or the name
 *          the text: all remaining bytes
 *
 * Between the workers of a node, events are streamed over a UNIX socket: first
 * the sender's id, then the existing subscriptions, then messages and changes
 * as they occur. A reader that is too slow gets a LOST instead of a message. It
 * is disconnected before it would lose a change, and may reconnect.
 *
 * Ownership  Decoded events borrow the bytes.
 * Limits     PUBSUB_EVENT_BYTES_MAX; PUBSUB_WAITING_BYTES_MAX for one reader,
 *            plus the same amount of LOST events.
 */
#ifndef COMMON_PUBSUB_PUBSUB_EVENT_H
#define COMMON_PUBSUB_PUBSUB_EVENT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/pubsub/subscriptions.h"

struct net_options;
struct stream;

/* Beside the largest request there is room for what frames it. */
#define PUBSUB_EVENT_BYTES_MAX (((size_t)64 << 20) + 4096)
/* A message of the largest size, and 8 MiB of other messages. */
#define PUBSUB_WAITING_BYTES_MAX ((size_t)24 << 20)

/* The replicator's socket for workers, in the runtime directory. */
#define PUBSUB_REPLICATOR "replicator"
/* Likewise the sharder's, which gets only messages, and sends nothing. */
#define PUBSUB_SHARDER "sharder"

enum pubsub_event_type {
	PUBSUB_PEER = 1, /* the sender's random id */
	PUBSUB_MESSAGE = 2, /* number: its publisher, if TOTALs count it */
	PUBSUB_COUNT = 3, /* the name's current subscriber count */
	PUBSUB_NOTICE = 4, /* for one client: the number */
	/* A message of the channel was dropped; of any, if the number is 1. */
	PUBSUB_LOST = 5,
	/* struct pubsub_total: the number, and a text of three u64 */
	PUBSUB_TOTAL = 6,
	/*
	 * From the replicator to a worker: the next event was held back. The
	 * number is when it reached this node, in monotonic nanoseconds.
	 */
	PUBSUB_HELD = 7,
};

struct pubsub_event {
	enum pubsub_event_type type;
	bool is_sharded;
	enum subscription kind;
	uint64_t number;
	struct slice name;
	struct slice text;
};

/* The messages that the clients of a worker have published so far. */
struct pubsub_total {
	uint64_t publisher; /* the worker's number, as in PUBSUB_PEER */
	uint64_t count;
	uint64_t first_age_ms; /* time since the first message */
	uint64_t last_age_ms;
};

void pubsub_event_append(struct buffer *out, const struct pubsub_event *event);

void pubsub_total_append(struct buffer *out, const struct pubsub_total *total);

/* Decodes a PUBSUB_TOTAL; returns false if it is too short. */
bool
pubsub_total_decode(const struct pubsub_event *event, struct pubsub_total *out);

/*
 * Appends a PUBSUB_COUNT for each name of which `whose` has some, as long as
 * the buffer has less than `bytes_max`.
 */
void pubsub_event_append_all(struct buffer *out,
    const struct subscriptions *subscriptions, enum subscriber whose,
    size_t bytes_max);

/*
 * Consumes the next event, and also returns its raw bytes. Returns false if it
 * is truncated. A malformed event has type 0.
 */
bool pubsub_event_decode(
    struct slice *input, struct pubsub_event *out, struct slice *bytes);

/* Of such streams: each side may have to send while the other one does. */
extern const struct net_options pubsub_net;

/* Takes what has come, until the stream ends. */
void pubsub_stream_read(struct stream *stream,
    void (*on_event)(
	void *context, const struct pubsub_event *event, struct slice bytes),
    void *context);

/*
 * Sends a MESSAGE, NOTICE or LOST. Returns false if it is dropped, since too
 * much waits already; the reader is then sent a LOST, except for a NOTICE.
 * *has_lost_all, at first false, is kept by the caller for each stream.
 */
bool pubsub_stream_send(
    struct stream *stream, struct slice message, bool *has_lost_all);

/* Like pubsub_stream_send(), after a PUBSUB_HELD unless the time is 0. */
bool pubsub_stream_send_held(struct stream *stream, struct slice message,
    uint64_t arrived_ns, bool *has_lost_all);

/* Sends changes. */
void pubsub_stream_send_counts(struct stream *stream, struct slice changes);

#endif
