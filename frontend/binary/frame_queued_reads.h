/*
 * frame_queued_reads - the binary protocol's part of queued reads
 * (frontend/core/session/queued_reads.h).
 */
#ifndef FRONTEND_BINARY_FRAME_QUEUED_READS_H
#define FRONTEND_BINARY_FRAME_QUEUED_READS_H

#include "common/protocols/access/rights.h"
#include "frontend/core/session/queued_reads.h"
#include "common/protocols/binary/frame_request.h"

/* Precedes the frame. A reload or a login may change both before the run. */
struct frame_queued_header {
	struct frame_limits limits;
	struct type_filter types;
};

bool frame_queued_is_eligible(const struct frame_request *request);

/* Members of struct queued_read_protocol. */
bool frame_queued_find_write(
    const struct session *session, struct slice input, size_t *offset);
void frame_queued_run(struct session *session, const struct queued_read *read);

#endif
