/*
 * waiters_private - the blocked clients of a worker. waiters.c blocks and
 * answers them, waiter_takes.c pops elements for them, waiter_groups.c serves
 * XREADGROUP, waiter_claims.c keeps the order among workers, and
 * wakeup_barrier.c serves them before a writer's next command. Together they
 * exceed the limit of a file.
 */
#ifndef FRONTEND_REDIS_BLOCKING_WAITERS_PRIVATE_H
#define FRONTEND_REDIS_BLOCKING_WAITERS_PRIVATE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/rng.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/command.h"
#include "common/loop/loop.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/packed.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/worker/front.h"
#include "common/engine/reader/key_reader.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/session/session.h"
#include "frontend/redis/commands/resp_commands.h"
#include "frontend/redis/blocking/wait_table.h"

struct resp;
struct returns;
struct wait_turns;
struct watcher;

/*
 *   WAITS ---- an element is there ---> SENT ----> ANSWERED ----> freed
 *     ^                                  |         some was sent
 *     `-------- others took it ----------'
 */
enum waiter_state {
	WAITER_WAITS,
	WAITER_SENT, /* a pop is in flight */
	WAITER_ANSWERED, /* nothing of the reply was sent yet */
};

/*
 * A newly blocked client gets at least this long for the first check of its
 * keys, even if its timeout is shorter.
 */
#define FIRST_LOOK_MS 1000U

/* Why the wait ends, unless a pop in flight returns elements. */
enum waiter_end {
	WAITER_STAYS,
	WAITER_TIMED_OUT,
	WAITER_UNBLOCKED,
	WAITER_DENIED, /* `reply` has the error */
	WAITER_GONE,
};

struct waiter {
	struct write_waiter write; /* first */
	struct waiters *waiters;
	struct resp *resp;
	uint32_t reply_number;
	enum waiter_state state;
	enum waiter_end end;
	bool is_due; /* in `due`: new, disconnected, or may have entries */
	bool is_early; /* new, and waiting for its read barrier */
	bool reads; /* XREAD: reads streams, and pops nothing */
	bool is_consumer; /* XREADGROUP: waiter_groups.c */
	bool must_send; /* in `unsent` */
	bool is_undecided; /* in `undecided` */
	struct group_change delivery; /* its group and consumer */
	bool has_waited; /* the first check found nothing */
	bool
	    may_have_wrong_type; /* some key may have a value of another type */
	struct read_permit permit; /* for the first check of its keys */
	struct resp_pending pending;
	size_t charged_bytes; /* client_memory.h */
	size_t reply_bytes; /* of a large reply that memory is claimed for */
	/* It has asked for that memory since `claimed` was last served. */
	bool wants_reply;
	const struct wait_key *claimed; /* the key of that reply, for a pop */
	struct arena memory; /* what follows, and their bytes */
	struct command *commands; /* the group that pops */
	uint32_t command_count;
	struct blocked_key_link *places; /* the keys that it is blocked on */
	uint32_t place_count;
	struct blocked_key_link
	    *group_places; /* of a consumer: one for each key */
	struct blocked_key_link
	    destination; /* of a BLMOVE; else its key is NULL */
	struct blocked_key_link
	    source; /* of a BLMOVE: in its destination's groups */
	enum value_type type;
	uint64_t count; /* elements to pop */
	struct resp_call call; /* with arguments in `memory` */
	struct blocked_key_link *aimed; /* SENT: the key that had elements */
	struct loop_timer *timer;
	uint64_t timeout_ms; /* 0: none */
	uint64_t since_ms;
	uint64_t order; /* of its arrival in this worker, from 1 */
	uint64_t begun_ns; /* start of the last pop or check */
	struct buffer reply;
	uint64_t reply_place; /* offset in the client's output stream */
	struct slice taken_from; /* the key that was popped */
	struct packed taken; /* the popped elements */
	bool borrows_taken; /* too large to keep beyond the store's result */
	uint64_t moved; /* or, for BLMOVE, the sequence of the push */
	TAILQ_ENTRY(waiter) link;
	TAILQ_ENTRY(waiter) unsent_link;
	TAILQ_ENTRY(waiter) undecided_link;
};

TAILQ_HEAD(waiter_list, waiter);

struct waiters {
	struct front *front;
	struct wait_table table;
	struct wait_table destinations; /* of the blocked BLMOVEs */
	struct key_reader keys;
	struct waiter_list due;
	/* New consumers whose first check found something to write. */
	struct waiter_list unsent;
	/* New clients that saw elements, which older ones may still get. */
	struct waiter_list undecided;
	struct waiter_list answered;
	struct returns *returns;
	struct wait_turns *turns;
	struct loop_task task; /* for all that is due */
	struct loop_timer *poll;
	struct loop_timer *retry;
	struct loop_timer *later; /* lets other workers pop first */
	struct rng rng;
	struct loop_timer *settle; /* for `answered` */
	struct watcher *watcher; /* NULL if no client has blocked recently */
	struct loop_timer *news; /* continues with further changes */
	/* A claimed key has changed: check it without delay. */
	bool is_claiming;
	uint64_t used_ms;
	uint64_t waiting; /* clients */
	uint64_t last_order;
	struct cold_wait cold;
	uint64_t sent; /* writes */
	uint64_t completed; /* of those */
	/* For wakeup_barrier.h: */
	TAILQ_HEAD(, resp) held;
	uint64_t search_count;
	uint64_t chained_count; /* BLMOVEs sent to a key with blocked clients */
	bool has_chained; /* one has completed since the last run */
};

/* Schedules waiters_run() for this loop iteration. */
static inline void
waiters_run_soon(struct waiters *waiters)
{
	loop_defer(waiters->front->loop, &waiters->task);
}

/* Queues the client for waiters_run(). */
static inline void
waiter_note(struct waiter *waiter)
{
	if (waiter->is_due)
		return;
	waiter->is_due = true;
	TAILQ_INSERT_TAIL(&waiter->waiters->due, waiter, link);
	waiters_run_soon(waiter->waiters);
}

static inline void
waiter_set_undecided(struct waiter *waiter, bool is_undecided)
{
	struct waiter_list *list = &waiter->waiters->undecided;

	if (is_undecided && !waiter->is_undecided)
		TAILQ_INSERT_TAIL(list, waiter, undecided_link);
	else if (!is_undecided && waiter->is_undecided)
		TAILQ_REMOVE(list, waiter, undecided_link);
	waiter->is_undecided = is_undecided;
}

/* waiters.c: sends the reply. This call may free the session. */
void waiter_answer(struct waiter *waiter);

/* Like waiter_answer(), for a wait that ends without elements. */
void waiter_answer_nothing(struct waiter *waiter);

/* Schedules the error for each client of the key that has no pop in flight. */
void waiters_fail_key(const struct wait_key *key, const struct error *err);

/*
 * Checks the client's permissions again before it is served. If they have been
 * revoked, returns false and schedules the error reply.
 */
bool waiter_is_authorized(struct waiter *waiter);

/* waiter_takes.c: does what is due, for a struct waiters. */
void waiters_run(void *context);

/*
 * The commit hook: appends pops for the blocked clients after the pushes among
 * `commands`. Arms the barrier of `writer`, which may be NULL, if blocked
 * clients have to be served after the commit instead.
 */
void waiters_on_commit(
    void *context, struct batch_cursor commands, struct session *writer);

/* Returns true if the key has a value that was not served, or is being now. */
bool waiters_key_is_ready(struct waiters *waiters, const struct wait_key *key);

/* Handles the result of a blocked client's pop. */
void
waiter_on_result(struct write_waiter *write, const struct write_result *result);

/*
 * Returns true if the client waits for memory for a reply from this key, and
 * the key has not changed since. A retry then need not read the key's elements.
 */
bool
waiter_awaits_memory(const struct waiter *waiter, const struct wait_key *key);

/* Sends the client's write, for the key of `place`. False: not now. */
bool waiter_send(struct waiter *waiter, struct blocked_key_link *place);

/* waiter_groups.c: queues a consumer in its group, on each of its keys. */
void waiter_groups_enter(struct waiter *waiter);
void waiter_groups_leave(struct waiter *waiter);

/*
 * The first check of a new consumer's streams. Returns true if its write will
 * probably end the wait.
 */
bool waiter_groups_look_first(struct waiter *waiter);

/*
 * Sends the writes of a key's consumers: for `pushed` entries in the open
 * batch, or if that is 0 for those in the store. False: some must be retried.
 */
bool waiter_groups_serve(
    struct waiters *waiters, struct wait_key *key, uint64_t pushed);

/* Sends the writes of the consumers in `unsent`, or arranges a retry. */
void waiter_groups_send_new(struct waiters *waiters);

#endif
