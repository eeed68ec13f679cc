/*
 * stream_spool - moves the buffers of a slow stream to the spool file.
 *
 * Spooled output extends the socket's buffer: it is sent before all other
 * output, and is not part of stream_output_waiting(). It still counts towards
 * net_options.output_bytes_max. Spooled input is read in place.
 *
 * Failure    If the spool refuses a buffer, the stream keeps it in memory. If
 *            it refuses further input, or cannot be read, the stream is closed.
 * Threads    Call from the event loop, not from on_data.
 */
#ifndef COMMON_NET_STREAM_SPOOL_H
#define COMMON_NET_STREAM_SPOOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The time over which stream_is_slow() measures, at least. */
#define STREAM_PACE_MS 25u

/* A peer that moves fewer bytes in a millisecond is slow. */
#define STREAM_PACE_BYTES_MIN 10000u

struct net;
struct stream;

/*
 * Returns true if the stream has moved few bytes since an earlier call. The
 * first call, and the first after a long time, only starts the measurement.
 */
bool stream_is_slow(struct stream *stream);

/*
 * Moves the output that the socket has refused to the spool, up to the part
 * that a source (stream_source.h) has yet to produce. Returns false if the
 * socket has refused nothing, or the spool has no room.
 */
bool stream_spool_output(struct stream *stream);

/*
 * Runs the stream's sources to their end without waiting for the peer, while
 * the spool has room for their output.
 */
void stream_spool_sources(struct stream *stream);

/*
 * Moves the input, which is the beginning of a request of about
 * `expected_bytes`, to the spool. Further input follows it there, until the
 * owner consumes some. Returns false if the input stays where it is.
 */
bool stream_spool_input(struct stream *stream, size_t expected_bytes);

bool stream_input_is_spooled(const struct stream *stream);

/* Return the output in the spool: of one stream, and of all. */
size_t stream_output_spooled(const struct stream *stream);
uint64_t net_output_spooled(const struct net *net);

#endif
