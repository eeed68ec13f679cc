/*
 * spool_handover - passes a stream's spooled output to another process, as a
 * range of the spool file. The receiver sends that range as a source.
 *
 * Private to common/net.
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

#endif
