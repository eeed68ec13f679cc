/*
 * read_barrier - up to which index a read must see, as a pure state machine.
 *
 * A read that is to see everything that was acknowledged before it began asks
 * the leader, which notes how far it has committed and then makes sure, by a
 * round among the voters, that it led at that time: a voter confirms while its
 * term is the leader's. The read may then go on where the index is applied, on
 * any node. Reads that come while a question is under way wait for the next
 * one, and questions that come during a round for the next round: what is
 * answered began before. Where a lease is enough for all that share a
 * question, a leader that has one answers at once.
 *
 * A *narrow* round asks only the voters that confirmed the previous one, and
 * the others after READ_NARROW_MS. One round in each repeat_ms asks all at
 * once, and so finds the fastest.
 *
 * Ownership  A read belongs to who asks, and stays in place until answered.
 * Threads    Pure.
 * Limits     READ_QUESTIONS_MAX servers whose questions are kept.
 */
#ifndef REPLICATOR_NODE_READ_BARRIER_H
#define REPLICATOR_NODE_READ_BARRIER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/status.h"
#include "replicator/log/configuration.h"
#include "replicator/protocol/read_message.h"

#define READ_QUESTIONS_MAX CONFIGURATION_SERVERS_MAX
#define READ_NARROW_MS 5

struct read_request {
	/*
	 * OK: what is applied up to `index` is new enough. UNAVAILABLE: not
	 * known in time, and nothing is to be read.
	 */
	void (*on_done)(void *context, enum status status, uint64_t index);
	void *context;
	bool by_lease; /* a leader's lease is enough */
	/* The barrier's own: */
	uint64_t due_ms;
	TAILQ_ENTRY(read_request) link;
};

TAILQ_HEAD(read_list, read_request);

/* Who asked the leader, and under which number; the newest of each server. */
struct read_question {
	uint64_t server;
	uint64_t number;
};

struct read_questions {
	size_t count;
	struct read_question questions[READ_QUESTIONS_MAX];
};

/* What the barrier has done for it. */
struct read_barrier_host {
	void *context;
	/* Sends, or drops. */
	void (*send)(
	    void *context, uint64_t to, const struct read_message *message);
};

/* How this server stands; as of the call it is given to. */
struct read_barrier_view {
	uint64_t now_ms;
	uint64_t self;
	uint64_t term;
	uint64_t leader; /* 0: not known */
	/* Leads, and has committed an entry of its own term. */
	bool is_ready;
	uint64_t commit_index;
	uint64_t lease_ms; /* until then nobody else leads */
	const struct configuration *configuration;
};

struct read_barrier {
	struct read_barrier_host host;
	unsigned repeat_ms; /* after which what was sent is sent again */
	/* As who asks: */
	struct read_list gathering;
	struct read_list asked;
	uint64_t number; /* of the last question; and of the last round */
	uint64_t asked_number;
	bool is_by_lease; /* what is asked */
	uint64_t asked_ms; /* when it was last sent */
	uint64_t asked_leader; /* to whom */
	/* As the leader: */
	struct read_questions next;
	struct read_questions current; /* of the round; empty: there is none */
	uint64_t round;
	uint64_t round_term;
	uint64_t round_index;
	uint64_t round_ms; /* when it was last sent */
	struct configuration voters; /* of the round */
	bool has_confirmed[CONFIGURATION_SERVERS_MAX]; /* by place in it */
	bool was_quick[CONFIGURATION_SERVERS_MAX]; /* in the previous round */
	bool is_narrow;
	uint64_t narrow_until_ms;
};

/*
 * `first_number` is random, so that an answer to this server's life before
 * this one is none to it.
 */
void read_barrier_init(struct read_barrier *barrier,
    const struct read_barrier_host *host, unsigned repeat_ms,
    uint64_t first_number);

void read_barrier_add(struct read_barrier *barrier,
    struct read_request *request, uint64_t due_ms);

/* A READ of another server; `message` was decoded. */
void read_barrier_receive(struct read_barrier *barrier,
    const struct read_barrier_view *view, uint64_t from,
    const struct read_message *message);

/*
 * Asks, begins rounds, sends again, gives up what is due: at the end of each
 * turn in which something may have changed.
 */
void read_barrier_settle(
    struct read_barrier *barrier, const struct read_barrier_view *view);

/* When read_barrier_settle() is next to be called; UINT64_MAX: never. */
uint64_t read_barrier_due_ms(const struct read_barrier *barrier);

/* Answers all with UNAVAILABLE. */
void read_barrier_end(struct read_barrier *barrier);

#endif
