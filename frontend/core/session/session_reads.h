/*
 * session_reads - what a session's request may see, and when it is answered.
 */
#ifndef FRONTEND_CORE_SESSION_SESSION_READS_H
#define FRONTEND_CORE_SESSION_SESSION_READS_H

#include <stdbool.h>

#include "common/base/status.h"
#include "frontend/core/store/reads.h"

struct front;
struct request;
struct session;

/*
 * Returns true if the write can be sent now: the old values it depends on are
 * in memory. Otherwise starts to read them, and returns false.
 */
bool
session_is_prepared(struct session *session, const struct request *request);

/* Ensures that the reader is recent enough for the request. */
enum read_verdict session_may_read(
    struct session *session, const struct request *request, struct error *err);

/*
 * For a request with `needs_no_majority` that session_may_read() has let pass:
 * returns true if this node cannot serve the latest data.
 */
bool session_lacks_majority(const struct session *session);

/*
 * Answers a request with `is_certain` while writes are pending, and holds the
 * reply until their results arrive. Returns false if it must run again later.
 */
bool session_answer_ahead(struct session *session, struct request *request);

#endif
