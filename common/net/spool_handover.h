/*
 * spool_handover - passes spooled bytes to another process, as a range of the
 * spool file. The receiver sends output from there as a source, and appends
 * the rest of a request there.
 */
#ifndef COMMON_NET_SPOOL_HANDOVER_H
#define COMMON_NET_SPOOL_HANDOVER_H

#include "common/net/spool_file.h"

struct state_coder;
struct stream;

/* An empty range has no descriptor. A decoded one belongs to the caller. */
void spool_range_code(struct spool_range *range, struct state_coder *coder);

/* Puts a decoded range before the stream's output, and takes its descriptor. */
void spool_range_send(struct stream *stream, const struct spool_range *range);

/* The buffer is NULL, or mapped and not empty, with nothing consumed. */
void spool_input_encode(
    const struct spool_buffer *buffer, struct state_coder *coder);

/* Returns a mapped buffer, or NULL if there was none or the coder failed. */
struct spool_buffer *
spool_input_decode(struct spool_file *spool, struct state_coder *coder);

#endif
