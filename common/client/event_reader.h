/*
 * event_reader - reads the changes under a prefix from one of several nodes.
 *
 * If a node is not current, or does not answer a ping within seconds, the
 * reader moves to the next one. That, like the successor of a closed
 * connection, resumes after the last event, or reports the gap. Events are
 * repeated only if the connection broke in the middle of a group: its first
 * events then arrive twice. A prefix with a whole hash tag is followed to its
 * shard.
 *
 * Failure    TIMEOUT: no event arrived in time. UNAVAILABLE: no node was
 *            current within the options' `timeout_ms`; `failure` has the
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
	uint64_t heard_ns; /* when events last came */
	uint64_t alive_ns; /* when anything last came */
	size_t partial_bytes; /* of the next reply, at that time */
	uint64_t probed_ns; /* when a pending ping was sent; or 0 */
	uint64_t failing_ns; /* since when nodes end the watch; or 0 */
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
