/*
 * script_turns - how many scripts of one connection a round may have.
 *
 * A connection that is alone gets whole rounds, which need the fewest syncs.
 * Beside others it gets as many scripts as took about 5 ms in the last round.
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_TURNS_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_TURNS_H

#include <stdint.h>

/* Zeroed at first. */
struct script_turns {
	uint64_t last_client;
	uint64_t shared_end_ms;
	uint32_t share; /* 0: no round has been too long yet */
};

/* A script of this client is waiting for a round. */
void script_turns_note_call(
    struct script_turns *turns, uint64_t client, uint64_t now_ms);

/* A round has finished `count` scripts. `commit_ns` is the time of a commit. */
void script_turns_note_round(struct script_turns *turns, uint32_t count,
    uint64_t took_ns, uint64_t commit_ns);

uint32_t script_turns_share(const struct script_turns *turns, uint64_t now_ms);

#endif
