/*
 * script_gate - decides which queued scripts may run on this node's data now.
 *
 * A script reads with the consistency of its client, so the gate has one read
 * permit for each consistency. Scripts with local consistency therefore run
 * while others wait for a quorum.
 *
 * Private to script_client.c and script_commit.c.
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_GATE_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_GATE_H

#include <stdbool.h>
#include <stdint.h>

#include "frontend/core/store/reads.h"
#include "frontend/redis/script_client/script_call.h"

#define SCRIPT_GATE_PERMITS (CONSISTENCY_QUORUM + 1)

struct script_permit {
	struct read_permit permit; /* first: its callback gets this pointer */
	struct script_gate *gate;
	uint64_t last_number; /* of the calls that it covers */
};

struct script_gate {
	struct reads *reads; /* NULL without a cluster */
	/* script_gate_update() may have a new result. */
	void (*on_change)(void *context);
	void *context;
	struct script_permit permits[SCRIPT_GATE_PERMITS]; /* by consistency */
};

/* Which calls a round takes. */
enum script_selection {
	SELECT_PERMITTED,
	SELECT_LOCAL, /* of those, the ones with local consistency */
	SELECT_BYSTANDERS, /* of those, the ones that avoid the sequencer */
	SELECT_FOR_SEQUENCER, /* it needs no permit */
};

void script_gate_init(struct script_gate *gate, struct reads *reads,
    void (*on_change)(void *context), void *context);
void script_gate_deinit(struct script_gate *gate);

/*
 * Returns the consistency for a call of this client, never CONSISTENCY_DEFAULT.
 * A call that is known to write does not read locally: on stale data its write
 * could appear to change nothing, and would then not be committed.
 */
enum consistency script_gate_consistency(const struct resp *resp, bool writes);

/*
 * Requests the permits that the calls in `waiting` need, whose numbers are at
 * most `last_number`. Fails the calls whose permit was refused.
 */
void script_gate_update(struct script_gate *gate, struct script_calls *waiting,
    uint64_t last_number);

/* Returns true if the call may be the next one in `round`. */
bool script_gate_admits(const struct script_gate *gate,
    const struct script_call *call, const struct script_calls *round,
    enum script_selection selection);

/* Returns true if the call waits for its client, or for a slow script of it. */
bool script_gate_is_held(const struct script_call *call);

#endif
