/*
 * status_request - asks storaged and the replicator for their status, for a
 * session that waits in KV.STATUS.
 *
 * Failure  A worker that does not reply in time leaves its member missing.
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_ADMIN_STATUS_REQUEST_H
#define FRONTEND_REDIS_ADMIN_STATUS_REQUEST_H

struct json_t;
struct session;
struct status_request;

/* Wakes the session when done. *count is one higher until it is closed. */
struct status_request *
status_request_start(struct session *session, unsigned *count);

/*
 * Returns NULL until it is done, and then a borrowed object with the members of
 * common/protocols/status/node_facts.h on the store and the cluster.
 */
struct json_t *status_request_facts(const struct status_request *request);

/* Accepts NULL. */
void status_request_close(struct status_request *request);

#endif
