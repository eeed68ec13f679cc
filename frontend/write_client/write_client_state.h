/*
 * write_client_state - the states and the fields of a write client, for
 * write_client.c. They are in a header because test_batch_numbers sets the
 * counters of a client, which would otherwise take 2^32 batches to wrap.
 */
#ifndef FRONTEND_WRITE_CLIENT_WRITE_CLIENT_STATE_H
#define FRONTEND_WRITE_CLIENT_WRITE_CLIENT_STATE_H

#include "common/log/log.h"
#include "common/loop/loop.h"
#include "frontend/write_client/gather.h"
#include "frontend/write_client/write_batch.h"
#include "frontend/write_client/write_client.h"

/*
 *          connected          registered         a batch waits
 *   AWAY ------------> IDLE <------------ JOINING    |
 *    ^                 |  ^ \----------------^       |
 *    |                 |  |   not registered         |
 *    |                 v  | answered                 v
 *    |              SENDING <------------------------+
 *    |                 |
 *    |                 | refused for now, as JOINING may be
 *    |                 v
 *    |              HOLDING --after HOLD_MS--> IDLE
 *    +-- lost, from any
 */
enum client_state {
	CLIENT_AWAY,
	CLIENT_IDLE, /* nothing in flight */
	CLIENT_JOINING, /* a registration is in flight */
	CLIENT_SENDING, /* the first batch of the queue is in flight */
	CLIENT_HOLDING, /* refused: waits a moment */
};

struct write_client {
	struct write_client_options options; /* with a copy of the path */
	struct write_client *sibling; /* or NULL; each is that of the other */
	struct loop *loop;
	struct ipc_client *ipc;
	enum client_state state;
	/* Oldest first; the first may be in flight, the last takes groups. */
	struct write_queue queue;
	struct write_batch *spare;
	struct write_batch *open; /* begun on: the last of the queue or ... */
	struct write_batch *draft; /* ... this one, which has no group yet */
	struct loop_task work; /* sends, at the end of a turn */
	struct loop_timer *deadline; /* of the oldest without results */
	struct loop_timer *hold;
	struct loop_timer *absence; /* runs while the sink restarts */
	struct gather gather;
	struct loop_timer *gathered; /* the next batch has waited long enough */
	uint64_t postponed_ns; /* or until this time */
	uint32_t postponed_place; /* of the last batch that was postponed */
	uint64_t commit_ns; /* 0: not measured yet */
	uint64_t small_sent_ns; /* 0 if the message in flight is large */
	size_t waiting_bytes;
	bool allows_excess;
	bool lacks_room; /* reported to the owner */
	bool has_extra_step; /* was admitted since the room ran out */
	uint8_t writer[WRITER_ID_BYTES];
	bool is_registered;
	uint64_t next_number; /* of the next batch that is sent */
	uint32_t last_place; /* of the newest batch in the queue */
	uint64_t answered_sequence;
	uint64_t decision_count; /* messages that the store has decided on */
	uint64_t away_since_ms;
	bool has_lost_sink; /* at any time */
	struct error refusal; /* why it holds; OK after an answer */
	struct log_slow_limiter stalls;
};

#endif
