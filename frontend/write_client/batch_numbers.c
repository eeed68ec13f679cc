/* Finds queued batches by the numbers that write_client_commit() returns. */
#include "frontend/write_client/write_client.h"

#include "frontend/write_client/write_batch.h"
#include "frontend/write_client/write_client_state.h"

uint64_t
write_client_answered_sequence(const struct write_client *client)
{
	return client->answered_sequence;
}

bool
write_client_has_answered(const struct write_client *client, uint32_t batch)
{
	const struct write_batch *first = TAILQ_FIRST(&client->queue);

	if (first == NULL)
		return true;
	/*
	 * The rest of a split batch has no number. Numbers wrap around, so only
	 * those from the first queued batch to the next one are unanswered.
	 */
	return first->place != 0 &&
	    batch - first->place > client->last_place + 1 - first->place;
}

uint32_t
write_client_next(const struct write_client *client)
{
	const struct write_batch *last =
	    TAILQ_LAST(&client->queue, write_queue);

	return last != NULL && !last->is_closed ? last->place
						: client->last_place + 1;
}
