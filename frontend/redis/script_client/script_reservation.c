#include "frontend/redis/script_client/script_reservation.h"

#include "common/engine/command/range_check.h"
#include "common/loop/loop.h"
#include "frontend/core/session/reservations.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/script_client/script_sequencing.h"

/*
 * A group of this size reserves its keys after its first conflict: the more it
 * has read, the less likely a plain retry wins against a steady writer. Both
 * numbers are round guesses, not measured; a wrong one costs one more run.
 */
#define HEAVY_COMMANDS 512U
#define HEAVY_BYTES (256U << 10U)

/*
 * A script that still conflicts after this many reservations is racing with
 * writers that they do not stop, such as those of a node that the broadcast
 * does not reach. It then stops reserving, so that it no longer delays others.
 * One is not enough, because another node's write may already be in flight.
 * The number itself is a guess.
 */
#define RESERVATIONS_MAX 4U

/*
 * Keys are reserved for twice the duration of the failed attempt, plus this
 * margin for the barrier and a wait for a worker. Without that end, a node
 * whose storaged hangs would stop the writes of others, since its frontend
 * still renews the lease. The margin is a guess at a short stall.
 */
#define RESERVED_MS_MIN 300U

/*
 * After two conflicts a light set tries the sequencer, which is cheaper. It
 * reserves only if that fails too.
 */
void
script_reservation_plan(const struct script_call *first,
    const struct batch *commands, struct buffer *keys)
{
	if (script_sequencing_should_reserve(first) || first->is_slow ||
	    commands->command_count >= HEAVY_COMMANDS ||
	    commands->commands.size >= HEAVY_BYTES)
		reservation_keys_add(keys, batch_cursor_at_start(commands));
}

bool
script_reservation_make(
    struct front *front, struct script_call *first, struct buffer *keys)
{
	struct reservations *reservations = front->reservations;
	uint64_t took_ms = loop_now_ms(front->loop) - first->sent_ms;

	if (buffer_size(keys) == 0)
		return false;
	if (first->reserved == RESERVATIONS_MAX) {
		reservations_end(reservations, first->ticket);
		first->ticket = TICKET_NONE;
		/* The sequencer holds back all writers, so try it again. */
		first->sequencer_defeats = 0;
		return false;
	}
	/*
	 * Reserved ranges still conflict if writes to other keys overflow the
	 * history (common/engine/command/write_history.h), or if a listed key
	 * expires.
	 */
	if (first->reserved > 0)
		reservation_keys_widen(keys);
	first->reserved++;
	first->ticket = reservations_make(reservations, first->ticket,
	    buffer_slice(keys), RESERVED_MS_MIN + 2 * took_ms);
	return true;
}

bool
script_reservation_holds(const struct front *front,
    const struct script_calls *calls, const struct batch *commands)
{
	const struct script_call *call;
	uint64_t oldest = TICKET_NONE;

	if (LIKELY(!front->has_reservations))
		return false;
	TAILQ_FOREACH(call, calls, link)
		if (call->ticket < oldest)
			oldest = call->ticket;
	return reservations_hold(
	    front->reservations, batch_cursor_at_start(commands), oldest);
}

bool
script_reservation_waives(const struct script_call *first,
    const struct command *previous, const struct command *command)
{
	return first->reserved > 1 && command->op == COMMAND_CHECK &&
	    command->flags == COMMAND_IF_PRESENT &&
	    range_check_matches(previous);
}
