/*
 * resp_queued_reads - the Redis protocol's part of queued reads
 * (frontend/core/session/queued_reads.h).
 */
#ifndef FRONTEND_REDIS_RESP_QUEUED_READS_H
#define FRONTEND_REDIS_RESP_QUEUED_READS_H

#include "frontend/core/session/queued_reads.h"

/* The members of struct queued_read_protocol, except for the trial. */
bool resp_queued_is_eligible(const struct session *session);
bool resp_queued_find_write(
    const struct session *session, struct slice input, size_t *offset);
void resp_queued_encode(
    struct session *session, struct request *request, struct buffer *out);
void resp_queued_run(struct session *session, const struct queued_read *read);
void resp_queued_on_reply(
    struct session *session, const struct pending_write *marker);

#endif
