/*
 * stream_shared - output that many streams send from one copy, such as a large
 * published message. Each stream needs only a small chunk of its own.
 *
 * Shared bytes are not part of stream_output_waiting(). In all other respects
 * they are a source (stream_source.h).
 *
 * Ownership  The bytes are reference-counted. A stream drops its reference when
 *            it has sent them, or as soon as it is closed.
 * Threads    All streams that share bytes belong to one net.
 */
#ifndef COMMON_NET_STREAM_SHARED_H
#define COMMON_NET_STREAM_SHARED_H

#include <stddef.h>

#include "common/base/slice.h"

struct net;
struct shared_bytes;
struct stream;

/* Copies the bytes, and returns the first reference. */
struct shared_bytes *shared_bytes_create(struct slice bytes);

/* Returns a further reference. */
struct shared_bytes *shared_bytes_retain(struct shared_bytes *shared);

/* Accepts NULL. */
void shared_bytes_release(struct shared_bytes *shared);

/*
 * Appends the bytes to the output of an open stream. The earlier output can no
 * longer be taken back.
 */
void stream_append_shared(struct stream *stream, struct shared_bytes *shared);

/*
 * Returns the size of the shared bytes that the stream keeps in memory. Bytes
 * that were appended several times in a row count once.
 */
size_t stream_shared_bytes(const struct stream *stream);

/*
 * Returns that size without the newest shared bytes of the net, which even a
 * fast peer may have had no time to read.
 */
size_t stream_shared_backlog(const struct stream *stream);

/* Returns the size of the shared bytes that any of the streams keeps. */
size_t net_shared_bytes(const struct net *net);

#endif
