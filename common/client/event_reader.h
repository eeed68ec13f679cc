/*
 * event_reader - reads the changes under a prefix from one of several nodes.
 *
 * When a connection closes or is silent for too long, the next one resumes
 * after the last event that was returned, or reports the gap. Events are
 * repeated only if the connection broke in the middle of a group: its first
 * events then arrive twice. A prefix with a whole hash tag is followed to its
 * shard.
 *
 * Failure    TIMEOUT: no event arrived in time. UNAVAILABLE: no node was
 *            reachable within the options' `timeout_ms`; `failure` has the
 *            details of a refusal. The next call retries, after the last event.
 * Ownership  The nodes are borrowed, and used for nothing else. An event is
 *            borrowed until the next call.
 */
#ifndef COMMON_CLIENT_EVENT_READER_H
#define COMMON_CLIENT_EVENT_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/protocols/binary/frame_event.h"
#include "common/protocols/binary/frame_reply.h"

struct failover;

struct event_reader {
	struct failover *nodes;
	uint8_t database;
	uint8_t flags; /* of the WATCH: frame_format.h */
	bool is_local; /* only the keys of the nodes' own shard */
	struct buffer prefix;
	struct buffer place; /* after the last event; empty: from now on */
	struct slice rest; /* events that have come, and were not taken */
	bool is_begun; /* the connection is streaming events */
	uint64_t begun_ns; /* since when */
	uint64_t heard_ns; /* when something last came */
};

/* `after`: a place that an event had; empty: from now on. Both are copied. */
void event_reader_init(struct event_reader *reader, struct failover *nodes,
    struct slice prefix, struct slice after);
void event_reader_deinit(struct event_reader *reader);

/* Waits until `deadline_ns` of the monotonic clock. */
enum status event_reader_next(struct event_reader *reader, uint64_t deadline_ns,
    struct frame_event *out, struct frame_failure *failure,
    struct error *err) MUST_CHECK;

#endif
