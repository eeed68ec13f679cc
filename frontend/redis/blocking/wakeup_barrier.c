#include "frontend/redis/blocking/wakeup_barrier.h"

#include "common/codec/checksum.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/blocking/waiters_private.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/server/resp_state.h"

/* By this time after a write, the change feed has reported it anyway. */
#define ARMED_MS 2000u

/* A pipeline waits this often for repetitions of one command. */
#define REPEATS_MAX 4u

/* A client waits for at most this many links of a chain of BLMOVEs. */
#define CHAIN_LENGTH_MAX 16u

/* For a command that does not name its keys, only this many are checked. */
#define UNNAMED_KEYS_MAX 16u

/* Finds the blocked clients that a command could overtake. */
struct search {
	struct waiters *waiters;
	bool checks_store; /* otherwise it only compares names */
	bool has_blocked;
	bool has_stalled;
	bool has_ready; /* some key is ready, and now scheduled to be served */
};

static void
check_key(struct search *search, struct wait_key *key)
{
	/* A BLPOP on a key that has elements is registered, but not blocked. */
	if (!TAILQ_FIRST(&key->places)->waiter->has_waited)
		return;
	search->has_blocked = true;
	search->has_stalled |= key->is_stalled;
	if (!search->checks_store ||
	    !waiters_key_is_ready(search->waiters, key))
		return;
	search->has_ready = true;
	wait_table_note(&search->waiters->table, key);
}

/* Checks the sources of the blocked BLMOVEs that would push to a key. */
static void
check_sources(
    struct search *search, unsigned database, struct slice name, unsigned depth)
{
	struct waiters *waiters = search->waiters;
	const struct wait_key *destination =
	    wait_table_find(&waiters->destinations, database, name);

	if (destination == NULL || depth == CHAIN_LENGTH_MAX)
		return;
	for (size_t i = 0; i < destination->groups.keys.count; i++) {
		const struct wait_key *group = destination->groups.keys.all[i];
		struct wait_key *source =
		    TAILQ_FIRST(&group->places)->waiter->places[0].key;

		if (source->last_search == waiters->search_count)
			continue;
		source->last_search = waiters->search_count;
		check_key(search, source);
		check_sources(search, database, source->named.name, depth + 1);
	}
}

static void
check_command(void *context, const struct resp_call *call)
{
	struct search *search = context;
	struct wait_table *table = &search->waiters->table;
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);
	uint64_t uses_any_key = CMD_SCRIPT | CMD_LISTS | CMD_COUNTS |
	    CMD_ALL_KEYS | CMD_ALL_DATABASES;

	if (resp_keys_next(&keys, 0) == 0 &&
	    (call->command->flags & uses_any_key) != 0)
		for (size_t i = 0;
		     i < table->keys.count && i < UNNAMED_KEYS_MAX; i++)
			check_key(search, table->keys.all[i]);
	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;) {
		struct wait_key *key =
		    wait_table_find(table, call->database, call->arguments[i]);

		if (key != NULL)
			check_key(search, key);
		check_sources(search, call->database, call->arguments[i], 0);
	}
}

static struct search
search_request(struct resp *resp, bool checks_store)
{
	struct search search = {
	    .waiters = resp->tcp->waiters, .checks_store = checks_store};

	search.waiters->search_count++;
	if (resp->is_in_multi)
		resp_transaction_show(resp->client.transaction, &resp->call,
		    check_command, &search);
	else
		check_command(&search, &resp->call);
	return search;
}

/* Counts a wait of the current command. Returns false if it is one too many. */
static bool
count_repeat(struct wakeup_barrier *barrier, const struct resp_call *call)
{
	uint64_t identity = (call->command->flags & CMD_SCRIPT) != 0
	    ? hash64(call->arguments[1])
	    : resp_number(call->command);

	if (identity != barrier->repeated)
		barrier->repeat_count = 0;
	barrier->repeated = identity;
	if (barrier->repeat_count == REPEATS_MAX)
		return false;
	barrier->repeat_count++;
	return true;
}

void
wakeup_barrier_arm(struct resp *resp)
{
	resp->barrier.state = BARRIER_WRITES_PENDING;
}

/* Advances the state. Returns false if no write of the client matters now. */
static bool
is_armed(struct resp *resp)
{
	struct wakeup_barrier *barrier = &resp->barrier;
	uint64_t now_ms;

	/* The frontend does not know which keys a script worker will write. */
	if (barrier->transaction_count != resp->scripts.taken)
		wakeup_barrier_arm(resp);
	barrier->transaction_count = resp->scripts.taken;
	if (LIKELY(barrier->state == BARRIER_DISARMED))
		return false;
	now_ms = loop_now_ms(resp->tcp->front->loop);
	if (barrier->state == BARRIER_WRITES_PENDING &&
	    resp->session->writes.count == 0) {
		barrier->state = BARRIER_WRITES_APPLIED;
		barrier->applied_ms = now_ms;
	} else if (barrier->state == BARRIER_WRITES_APPLIED &&
	    now_ms - barrier->applied_ms > ARMED_MS) {
		barrier->state = BARRIER_DISARMED;
	}
	return barrier->state != BARRIER_DISARMED;
}

static void
hold_client(struct resp *resp)
{
	resp->barrier.is_held = true;
	resp->barrier.pass_count = 0;
	TAILQ_INSERT_TAIL(&resp->tcp->waiters->held, resp, barrier.link);
}

/*
 * A pop may have to wait for the disk, for memory, or for the store's first
 * collection to be allowed. Holds the client until the next retry, if so. That
 * ends after ARMED_MS at the latest.
 */
static bool
await_stalled_pops(struct resp *resp)
{
	if (!search_request(resp, false).has_stalled)
		return false;
	hold_client(resp);
	return true;
}

/* Holds the client until the ready keys of its command have been served. */
static bool
await_pops(struct resp *resp)
{
	struct waiters *waiters = resp->tcp->waiters;
	struct error ignored;

	if (front_refresh(waiters->front, &ignored) != STATUS_OK ||
	    !search_request(resp, true).has_ready)
		return false;
	hold_client(resp);
	waiters_run_soon(waiters);
	return true;
}

bool
wakeup_barrier_holds(struct resp *resp, const struct request *request)
{
	struct wakeup_barrier *barrier = &resp->barrier;
	uint64_t position;

	if (UNLIKELY(barrier->is_held))
		return true;
	if (!is_armed(resp) || resp->tcp->waiters->waiting == 0)
		return false;
	/* The end of a request in the input identifies it across retries. */
	position = stream_received_bytes(resp->session->stream) -
	    request->input.size + request->size;
	if (position == barrier->served_position)
		return await_stalled_pops(resp);
	if (resp->session->writes.count == 0 &&
	    position != barrier->waited_position)
		barrier->repeat_count = 0;
	if (barrier->state == BARRIER_WRITES_PENDING) {
		if (!search_request(resp, false).has_blocked ||
		    (position != barrier->waited_position &&
			!count_repeat(barrier, &resp->call)))
			return false;
		barrier->waited_position = position;
		return true;
	}
	if (!await_pops(resp))
		return false;
	barrier->served_position = position;
	return true;
}

void
wakeup_barrier_release(struct waiters *waiters, bool has_chained)
{
	struct resp *resp = TAILQ_FIRST(&waiters->held);
	struct resp *next;

	for (; resp != NULL; resp = next) {
		struct wakeup_barrier *barrier = &resp->barrier;

		next = TAILQ_NEXT(resp, barrier.link);
		/* Later pops are for other writes, except in a chain. */
		if (barrier->pass_count == 0 ||
		    (has_chained && barrier->pass_count < CHAIN_LENGTH_MAX)) {
			barrier->last_pop = waiters->sent;
			barrier->pass_count++;
		}
		if (waiters->completed < barrier->last_pop)
			continue;
		wakeup_barrier_forget(resp);
		session_wake(resp->session);
	}
}

void
wakeup_barrier_forget(struct resp *resp)
{
	if (resp->barrier.is_held)
		TAILQ_REMOVE(&resp->tcp->waiters->held, resp, barrier.link);
	resp->barrier.is_held = false;
}
