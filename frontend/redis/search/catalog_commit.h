/*
 * catalog_commit - commits a Redis client's change of indexes or aliases.
 *
 * If another client's write comes first, the change is planned again. So the
 * reply is the one that the client would have got after that write.
 *
 * Failure    After conflicts for limits.park_timeout, nothing is applied.
 * Ownership  The commit is in `struct resp` until it fills the reply.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SEARCH_CATALOG_COMMIT_H
#define FRONTEND_REDIS_SEARCH_CATALOG_COMMIT_H

#include "frontend/core/worker/request.h"
#include "frontend/redis/search/catalog_plan.h"

struct catalog_commit;
struct resp;

/*
 * Replies with an error, or copies the change and returns ANSWER_SUBMITTED. The
 * reader must show all acknowledged writes.
 */
enum answer
catalog_commit_start(struct resp *resp, const struct catalog_change *change);

/* For a session that is freed after the write client. Accepts NULL. */
void catalog_commit_close(struct catalog_commit *commit);

#endif
