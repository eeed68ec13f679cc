#include "kvctl/lock/contender.h"

#include <inttypes.h>
#include <signal.h>

#include "common/base/arithmetic.h"
#include "common/client/moment.h"
#include "common/os/sleep.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/lock/lease.h"
#include "kvctl/lock/lock_queue.h"
#include "kvctl/lock/lock_waiter.h"

/* How often a waiter checks for a signal, and whether its key needs renewal. */
#define WAKE_MS 100

/* Between two attempts that fail. */
#define RETRY_MS 500

/* Of a holder's name in a message. */
#define HOLDER_BYTES_MAX 100

static const int fatal_signals[] = {SIGHUP, SIGINT, SIGTERM};
#define FATAL_SIGNAL_COUNT (sizeof(fatal_signals) / sizeof(fatal_signals[0]))

struct contender {
	struct lease *lease;
	const char *name;
	uint64_t until_ms;
	bool is_verbose;
	struct lock_queue queue;
	struct lock_waiter waiter;
	bool has_waited;
};

static bool
has_predecessor(const struct contender *contender)
{
	return buffer_size(&contender->queue.predecessor) > 0;
}

static void
note_holder(const struct contender *contender, const char *action)
{
	const struct lease *lease = contender->lease;
	struct slice holder = buffer_slice(&lease->holder);
	struct buffer text = {0};

	holder.size = u64_min(holder.size, HOLDER_BYTES_MAX);
	if (has_predecessor(contender))
		kvctl_note("%s %s, which has earlier waiters", action,
		    contender->name);
	else
		kvctl_note("%s %s, which is held by %s%s", action,
		    contender->name, output_escape_string(&text, holder),
		    lease->remaining_ms == 0 ? " and never expires" : "");
	buffer_deinit(&text);
}

static void
note_first_wait(const struct contender *contender)
{
	const struct error *refusal = &contender->queue.refusal;

	if (contender->is_verbose ||
	    (!has_predecessor(contender) &&
		contender->lease->remaining_ms == 0))
		note_holder(contender, "waiting for");
	if (refusal->code != STATUS_OK)
		kvctl_note("cannot join the queue of %s, so later waiters may "
			   "get it first: %s",
		    contender->name, refusal->text);
}

/* Blocks the signals that would end kvctl now. */
static void
block_fatal_signals(sigset_t *blocked)
{
	struct sigaction action;
	sigset_t before;

	sigemptyset(blocked);
	sigprocmask(SIG_BLOCK, NULL, &before);
	for (size_t i = 0; i < FATAL_SIGNAL_COUNT; i++)
		if (sigaction(fatal_signals[i], NULL, &action) == 0 &&
		    action.sa_handler == SIG_DFL &&
		    !sigismember(&before, fatal_signals[i]))
			sigaddset(blocked, fatal_signals[i]);
	sigprocmask(SIG_BLOCK, blocked, NULL);
}

static bool
is_any_pending(const sigset_t *signals)
{
	sigset_t pending;

	sigpending(&pending);
	sigandset(&pending, &pending, signals);
	return !sigisemptyset(&pending);
}

/* Returns when the predecessor, or else the holder, may be gone. */
static void
await_turn(struct contender *contender)
{
	const struct lease *lease = contender->lease;
	struct lock_queue *queue = &contender->queue;
	struct lock_waiter *waiter = &contender->waiter;
	sigset_t signals;

	block_fatal_signals(&signals);
	lock_queue_stay(queue);
	if (!contender->has_waited)
		note_first_wait(contender);
	contender->has_waited = true;
	if (has_predecessor(contender))
		lock_waiter_follow(waiter, buffer_slice(&queue->predecessor),
		    queue->predecessor_ttl_ms);
	else
		lock_waiter_follow(
		    waiter, kvctl_key(lease->kvctl), lease->remaining_ms);
	while (!is_any_pending(&signals) && moment_ms() < contender->until_ms &&
	    !lock_waiter_wait(
		waiter, u64_min(contender->until_ms, moment_ms() + WAKE_MS)))
		lock_queue_stay(queue);
	if (is_any_pending(&signals))
		lock_queue_leave(queue);
	sigprocmask(SIG_UNBLOCK, &signals, NULL);
}

static enum status
contend(struct contender *contender, struct error *err)
{
	struct lock_queue *queue = &contender->queue;
	bool is_failing = false;

	for (;;) {
		enum status status = lock_queue_check_turn(queue, err);
		bool may_pass;

		if (status == STATUS_OK)
			status = lease_acquire(
			    contender->lease, buffer_slice(&queue->key), err);
		may_pass = contender->has_waited &&
		    (failover_is_passing(status) || status == STATUS_NO_SPACE);
		if ((status != STATUS_CONFLICT && !may_pass) ||
		    moment_ms() >= contender->until_ms)
			return status;
		if (may_pass && !is_failing)
			kvctl_note("still waiting for %s: %s", contender->name,
			    err->text);
		is_failing = may_pass;
		if (is_failing)
			sleep_ms(RETRY_MS);
		else
			await_turn(contender);
	}
}

enum status
contender_acquire(
    struct lease *lease, uint64_t wait_ms, bool is_verbose, struct error *err)
{
	uint64_t began_ms = moment_ms();
	struct contender contender = {.lease = lease,
	    .name = lease->kvctl->words[0],
	    .until_ms = began_ms + u64_min(wait_ms, UINT64_MAX - began_ms),
	    .is_verbose = is_verbose};
	enum status status;

	lock_queue_init(&contender.queue, lease);
	lock_waiter_init(&contender.waiter, lease->kvctl);
	status = contend(&contender, err);
	if (status != STATUS_OK)
		lock_queue_leave(&contender.queue);
	if (is_verbose && status == STATUS_CONFLICT)
		note_holder(&contender, "giving up on");
	if (is_verbose && status == STATUS_OK)
		kvctl_note("acquired %s after %.3f s, with the token %" PRIu64,
		    contender.name, (double)(moment_ms() - began_ms) / 1000,
		    lease->token);
	lock_waiter_deinit(&contender.waiter);
	lock_queue_deinit(&contender.queue);
	return status;
}
