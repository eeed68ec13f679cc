/*
 * elections - the guard between the core and elections: whether the core's
 * timer counts, which vote requests pass, and what is remembered about disks.
 *
 * The core acts only on its input. A node that was too busy to read its
 * leader's messages, or whose disk is an older copy (vote_guard.h), must not
 * act on its timer. Yet every node must abandon a lost leader, or no new one is
 * elected. Real nodes and simulated clusters run the same code.
 *
 * Threads  Pure: the time and the state of the other voters come from survey().
 */
#ifndef REPLICATOR_NODE_ELECTIONS_H
#define REPLICATOR_NODE_ELECTIONS_H

#include "replicator/core/core.h"
#include "replicator/node/vote_guard.h"

struct elections {
	struct core *core; /* borrowed; NULL until it has started */
	/* Returns the currently known state of the other voters. */
	void (*survey)(void *context, struct vote_guard *out);
	void *context;
	unsigned heartbeat_ms;
	uint64_t opened_index; /* where the log ended when it was opened */
	uint64_t missed_ms; /* a deadline that does not count as it is */
	uint64_t held_until_ms; /* and by when it counts */
	uint64_t lost_leader; /* which it gave up last, and in which term */
	uint64_t lost_term;
};

/* When elections_time_out() is to be asked. */
uint64_t elections_deadline_ms(const struct elections *elections);

/* Whether the core's deadline is due, and core_timeout() to be called. */
bool elections_time_out(struct elections *elections);

/*
 * Returns the leader that this server follows, or has abandoned in this term; 0
 * if none. An abandoned leader may still lead, and be silent only because it is
 * sending a large message.
 */
uint64_t elections_leader(const struct elections *elections);

/* The leader is alive: its silence does not count before `until_ms`. */
void elections_wait(struct elections *elections, uint64_t until_ms);

/*
 * Returns true if a frame from or to this server may pass. A frame that would
 * help elect a server that lacks acknowledged entries is dropped, as if it were
 * lost in transit.
 */
bool elections_pass(const struct elections *elections, struct slice frame);

/* Up to where this server has on disk what is committed: for its HELLOs. */
uint64_t
elections_held(const struct elections *elections, uint64_t handed_index);

/* The same of another one, which has said `said` at most: for the answer. */
uint64_t
elections_known(const struct elections *elections, uint64_t id, uint64_t said);

/* Whether this disk lacks some of what others know that it had. */
bool elections_has_lost(const struct elections *elections, uint64_t known);

#endif
