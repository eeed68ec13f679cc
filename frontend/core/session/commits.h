/*
 * commits - submits client writes and calls the commit hook. The hook may
 * append commands to the same batch, such as a pop for a client blocked in
 * BLPOP.
 *
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_COMMITS_H
#define FRONTEND_CORE_SESSION_COMMITS_H

#include "common/base/attributes.h"
#include "common/engine/command/batch.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/reservations.h"
#include "frontend/write_client/write_client.h"

/* Returns true if the groups after the mark must wait for a reserved key. */
static inline bool
commits_must_wait(const struct front *front, const struct batch_builder *batch,
    const struct batch_mark *begun)
{
	return UNLIKELY(front->has_reservations) &&
	    reservations_hold(front->reservations,
		batch_builder_since(batch, begun), TICKET_NONE);
}

/*
 * As write_client_commit(), for the groups after the mark. `writer` is the
 * session whose request they are, or NULL.
 */
static inline uint32_t
commits_send(struct front *front, void *token, struct session *writer,
    const struct batch_builder *batch, const struct batch_mark *begun)
{
	uint32_t number = write_client_commit(front->write_client, token);

	if (UNLIKELY(front->on_commit != NULL))
		front->on_commit(
		    front->follower, batch_builder_since(batch, begun), writer);
	return number;
}

#endif
