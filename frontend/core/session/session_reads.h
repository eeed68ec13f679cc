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
 * Has the reader show what this node has by now, for who looks at it to prepare
 * a write: it may be something else when that is applied.
 */
enum status session_refresh(struct front *front, struct error *err) MUST_CHECK;

/*
 * Whether the store, which looks at old values to judge the groups of a write,
 * will find them in memory, and takes what there is of hashes and sets. False:
 * it is asked for.
 */
bool
session_is_prepared(struct session *session, const struct request *request);

/* Sees to it that the reader shows what the request must see. */
enum read_verdict session_may_read(
    struct session *session, const struct request *request, struct error *err);

/*
 * For a request with `needs_no_majority` that session_may_read() has let pass:
 * returns true if this node cannot serve the latest data.
 */
bool session_lacks_majority(const struct session *session);

/*
 * Answers a request while results of writes in front of it are due, and keeps
 * the reply until then. False where it has to wait, and runs anew.
 */
bool session_answer_ahead(struct session *session, struct request *request);

#endif
