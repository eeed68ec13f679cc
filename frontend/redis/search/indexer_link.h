/*
 * indexer_link - carries a frontend's queries to the node's indexer, over
 * connections that are open while they are needed. It knows no protocol.
 *
 * A query whose index is not ready pauses without a connection, and is sent
 * again. So is one that was in flight when the indexer died, but only once.
 *
 * Long queries cannot keep all connections. When no more can be opened, a
 * quarter are express connections. A query that has held one for half a second
 * gives way to a waiting one, and starts again on an ordinary connection.
 *
 * Failure    Every query ends, at the latest a few seconds after its TIMEOUT,
 *            or a second after its client has left. The indexer then drops it.
 * Ownership  Close a query before its session, and all of them before the link.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SEARCH_INDEXER_LINK_H
#define FRONTEND_REDIS_SEARCH_INDEXER_LINK_H

#include "common/base/status.h"
#include "common/protocols/search/search_message.h"

struct front;
struct indexer_link;
struct indexer_query;
struct session;

struct indexer_result {
	/*
	 * CONFLICT if the definition has changed: look it up again, and start
	 * another query with this `waited_ms`.
	 */
	struct error error;
	uint64_t waited_ms;
	struct buffer reply; /* in the Redis protocol, if the code is OK */
};

struct indexer_link *indexer_link_create(struct front *front);

/* Accepts NULL. */
void indexer_link_close(struct indexer_link *link);

/*
 * Copies the request, and sets its `request_timeout_ms`. The session must have
 * passed the read barrier. on_done() is called once, from the loop, and may
 * close the query.
 */
struct indexer_query *indexer_query_start(struct indexer_link *link,
    const struct search_request *request, const struct session *session,
    void (*on_done)(void *context), void *context);

/* Likewise for up to SEARCH_REQUESTS_MAX, which get one snapshot and result. */
struct indexer_query *indexer_query_start_all(struct indexer_link *link,
    const struct search_request *requests, size_t count,
    const struct session *session, void (*on_done)(void *context),
    void *context);

/* Returns NULL until the query has ended. Borrowed until it is closed. */
const struct indexer_result *
indexer_query_result(const struct indexer_query *query);

/* Also cancels a query that has not ended. Accepts NULL. */
void indexer_query_close(struct indexer_query *query);

#endif
