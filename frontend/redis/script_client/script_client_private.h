/* script_client_private - the state of script_client.c and script_submit.c. */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_CLIENT_PRIVATE_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_CLIENT_PRIVATE_H

#include "common/loop/loop.h"
#include "common/os/path.h"
#include "frontend/redis/script_client/script_commit.h"
#include "frontend/redis/script_client/script_gate.h"
#include "frontend/redis/script_client/script_turns.h"
#include "frontend/redis/script_client/worker_loads.h"

/*
 *          a round is sent             one is slow
 *   IDLE -----------------> RUNNING -----------------> SLOW
 *     \________ its reply _____/____ its reply, or loss __/
 */
enum runner_state {
	RUNNER_IDLE,
	RUNNER_RUNNING,
	RUNNER_SLOW,
};

/* A worker that runs scripts. */
struct runner {
	struct script_client *client;
	struct ipc_client *ipc;
	char path[PATH_BYTES_MAX];
	enum runner_state state;
	uint64_t round;
	uint64_t sent_ns;
	uint64_t silence_end_ms;
	struct script_calls calls; /* of its round; SLOW: the slow one */
};

struct script_client {
	struct tcp_shared *tcp;
	struct loop *loop;
	struct runner *runners;
	unsigned runner_count;
	struct script_calls waiting;
	struct script_call_pool pool;
	struct script_commits commits;
	uint64_t last_number; /* of a script */
	uint64_t last_round;
	uint64_t last_round_ns; /* how long it took */
	struct script_turns turns;
	struct worker_loads loads;
	struct script_gate gate;
	uint64_t settled_ms; /* when a round last began with no commit due */
	uint64_t contended_ms; /* until then scripts go to the leader */
	struct loop_task work;
	struct loop_timer *tick;
	/* For awaits_input(): */
	bool has_paused_session;
	bool has_awaited_input;
	struct loop_timer *next_turn;
	struct buffer message;
};

/*
 * Schedules the queued scripts, and starts the timer that checks their
 * timeouts.
 */
void script_client_schedule(struct script_client *client);

#endif
