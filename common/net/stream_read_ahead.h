/*
 * stream_read_ahead - receives the pipeline of a peer that reads nothing.
 *
 * Many clients send a whole pipeline before they read a reply. Once their
 * replies have stopped the stream's input, both sides would wait for ever. The
 * stream then receives the rest into the spool (spool_file.h), and passes it to
 * the owner as the peer reads. A peer that reads, however slowly, only meets
 * TCP's flow control. stream_handlers.may_read_ahead enables this.
 *
 * Failure    If the spool refuses the input, and the peer has read nothing for
 *            stream_stall_ms(), the input is cut: all later bytes are dropped,
 *            so that the peer gets to read. The owner gets the earlier bytes,
 *            and then on_end.
 * Threads    All on the loop's thread.
 * Limits     Those of one spool_buffer.
 */
#ifndef COMMON_NET_STREAM_READ_AHEAD_H
#define COMMON_NET_STREAM_READ_AHEAD_H

#include <stdbool.h>
#include <stdint.h>

struct state_coder;
struct stream;

/* Returns the silence after which a peer that delays something is stalled. */
uint64_t stream_stall_ms(uint64_t timeout_ms);

/*
 * Like stream_peer_has_ended(), for an owner that polls during a long pause.
 * The end may be behind more requests than the socket holds, so this moves some
 * of them to the spool. It never cuts the input. Not from inside on_data.
 */
bool stream_seek_peer_end(struct stream *stream);

bool stream_input_is_cut(const struct stream *stream);

/* Returns true if a handover must call stream_code_read_ahead(). */
bool stream_has_read_ahead(const struct stream *stream);

/* Encodes the input that was read ahead, or decodes it into a new stream. */
void stream_code_read_ahead(struct stream *stream, struct state_coder *coder);

#endif
