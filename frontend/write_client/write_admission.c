/* How long writes may wait, whether a step is admitted, and what is owed. */
#include "frontend/write_client/write_client.h"

#include "common/os/clock.h"
#include "frontend/write_client/write_batch.h"
#include "frontend/write_client/write_client_state.h"

void
write_client_set_limits(
    struct write_client *client, size_t bytes_max, uint64_t wait_ms)
{
	client->options.bytes_max = bytes_max;
	client->options.wait_ms = wait_ms;
}

void
write_client_postpone(struct write_client *client, uint64_t most_ns)
{
	const struct write_batch *first = TAILQ_FIRST(&client->queue);

	if (most_ns == 0 && client->postponed_ns != 0) {
		client->postponed_ns = 0;
		loop_defer(client->loop, &client->work);
	} else if (most_ns > 0 && first != NULL && !first->is_closed &&
	    first->place != client->postponed_place) {
		client->postponed_place = first->place;
		client->postponed_ns =
		    clock_monotonic_ns(&clock_system) + most_ns;
	}
}

size_t
write_client_waiting_bytes(const struct write_client *client)
{
	return client->waiting_bytes;
}

void
write_client_await_room(struct write_client *client)
{
	client->lacks_room = true;
}

bool
client_owes_results(const struct write_client *client)
{
	struct write_batch *batch;

	TAILQ_FOREACH(batch, &client->queue, link) {
		if (!batch->is_reported)
			return true;
	}
	return false;
}

bool
write_client_is_idle(const struct write_client *client)
{
	return !client_owes_results(client) &&
	    (client->sibling == NULL || !client_owes_results(client->sibling));
}

bool
write_client_is_pending(const struct write_client *client, uint64_t *progress)
{
	*progress = client->decision_count;
	return !TAILQ_EMPTY(&client->queue);
}

bool
write_client_admit_step(struct write_client *client)
{
	if (write_client_has_room(client))
		return true;
	if (client->has_extra_step ||
	    client->waiting_bytes >= client->options.bytes_max)
		return false;
	client->has_extra_step = true;
	return true;
}
