/*
 * A request becomes a call in the waiting queue. When the commits of the
 * previous round are done, and its clients have had time to return, work_run()
 * gathers waiting calls into a round and sends it to a free script worker, or
 * passes contended calls to script_sequencing.h. The worker's reply goes to
 * script_commit.h, and calls that conflicted are queued again. A timer fails
 * overdue calls, and moves the others away from a slow script.
 */
#include "frontend/redis/script_client/script_client.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/mem_release.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/engine/reader/write_status.h"
#include "common/engine/types/value_module.h"
#include "common/ipc/damage_reporter.h"
#include "common/ipc/ipc_client.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "common/os/random.h"
#include "common/worker/settings.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/write_pacing.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/commands/transactions/multi_route.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/commands/transactions/write_intent.h"
#include "frontend/redis/script_client/script_commit.h"
#include "frontend/redis/script_client/script_gate.h"
#include "frontend/redis/script_client/script_turns.h"
#include "frontend/redis/script_client/worker_loads.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/gather.h"
#include "frontend/write_client/write_client.h"

#define TICK_MS 50

#define LOAD_MS 250U

/* A batch waits for a round for at most this part of the time of a commit. */
#define HOLD_DIVISOR 3U
#define HOLD_NS_MAX 2000000U

/*
 * A worker that is silent for this long hangs, or runs a slow script that no
 * frontend has published. If that were in our round, it would have reported it.
 */
#define SILENCE_MS 1000u
/* A worker is also silent while it receives a large transaction. */
#define SILENCE_MS_PER_MIB 50u

/* Size limit of one message to a worker, unless a single script exceeds it. */
#define ROUND_BYTES_MAX (4u << 20)

/*
 * Scripts with local consistency wait this long for the commits of an earlier
 * round, which may lack a quorum.
 */
#define LOCAL_WAIT_MS 200

/* A script is failed after this many workers have died while they had it. */
#define LOSSES_MAX 3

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
	struct loop_task work;
	struct loop_timer *tick;
	/* For awaits_input(): */
	bool has_paused_session;
	bool has_awaited_input;
	struct loop_timer *next_turn;
	/* For awaits_clients(): */
	struct gather gather;
	bool is_round_open; /* it is running, or its commits are due */
	struct loop_timer *gathered;
	struct buffer message;
};

static void work_run(void *context);
static void on_tick(void *context);
static void on_ready(void *context, uint64_t incarnation);
static void on_reply(void *context, enum status status, struct slice payload);
static void on_lost(void *context);

static void
wake(struct script_client *client)
{
	loop_defer(client->loop, &client->work);
}

static void
on_settled(void *context)
{
	wake(context);
}

/*
 * Schedules the queued scripts, and starts the timer that checks their
 * timeouts.
 */
static void
script_client_schedule(struct script_client *client)
{
	wake(client);
	if (!loop_timer_is_running(client->tick))
		loop_timer_start(client->tick, TICK_MS);
}

/* Puts them before those that came later. */
static void
requeue(void *context, struct script_calls *calls)
{
	struct script_client *client = context;
	struct script_call *call;

	while ((call = TAILQ_LAST(calls, script_calls)) != NULL) {
		TAILQ_REMOVE(calls, call, link);
		TAILQ_INSERT_HEAD(&client->waiting, call, link);
	}
	script_client_schedule(client);
}

/* Start and end */

/* Connects to the worker, closing any previous connection. */
static void
runner_connect(struct runner *runner)
{
	struct ipc_client_options options = {.path = runner->path,
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = runner};
	struct error err;

	ipc_client_close(runner->ipc);
	runner->ipc = NULL;
	if (ipc_client_create(runner->client->loop, &options, &runner->ipc,
		&err) != STATUS_OK)
		log_event(LOG_ERROR, "scripts_unreachable", "reason=\"%s\"",
		    err.text);
}

static void
runners_open(struct script_client *client, const struct settings *settings)
{
	client->runner_count =
	    (unsigned)settings_u64(settings, DERIVED_SCRIPT_PROCESSES);
	worker_loads_init(
	    &client->loads, settings_string(settings, CONFIG_RUNTIME_DIR));
	client->runners =
	    mem_new_array(client->runner_count + 1, sizeof(struct runner));
	for (unsigned i = 0; i < client->runner_count; i++) {
		struct runner *runner = &client->runners[i];

		runner->client = client;
		TAILQ_INIT(&runner->calls);
		snprintf(runner->path, sizeof(runner->path),
		    "%s/script-%u.sock",
		    settings_string(settings, CONFIG_RUNTIME_DIR), i);
		runner_connect(runner);
	}
}

struct script_client *
script_client_create(struct tcp_shared *tcp)
{
	struct script_client *client = mem_new(sizeof(*client));

	client->tcp = tcp;
	client->loop = tcp->front->loop;
	TAILQ_INIT(&client->waiting);
	TAILQ_INIT(&client->pool.calls);
	client->commits = (struct script_commits){.front = tcp->front,
	    .databases = tcp->server.databases,
	    .on_again = requeue,
	    .on_settled = on_settled,
	    .context = client};
	client->commits.builders = (struct value_builders){
	    .front = tcp->front, .on_again = requeue, .context = client};
	TAILQ_INIT(&client->commits.sequencing.calls);
	TAILQ_INIT(&client->commits.held);
	TAILQ_INIT(&client->commits.done);
	script_gate_init(&client->gate, tcp->front->reads, on_settled, client);
	client->work = (struct loop_task){.run = work_run, .context = client};
	client->tick = loop_timer_create(client->loop, on_tick, client);
	client->next_turn = loop_timer_create(client->loop, on_settled, client);
	client->gathered = loop_timer_create(client->loop, on_settled, client);
	random_fill(&client->last_round, sizeof(client->last_round));
	runners_open(client, tcp->front->settings);
	return client;
}

void
script_client_close(struct script_client *client)
{
	if (client == NULL)
		return;
	script_commits_deinit(&client->commits);
	for (unsigned i = 0; i < client->runner_count; i++) {
		ipc_client_close(client->runners[i].ipc);
		script_calls_free(&client->runners[i].calls);
	}
	script_calls_free(&client->waiting);
	script_call_pool_deinit(&client->pool);
	script_gate_deinit(&client->gate);
	loop_task_cancel(client->loop, &client->work);
	loop_timer_close(client->tick);
	loop_timer_close(client->next_turn);
	loop_timer_close(client->gathered);
	buffer_deinit(&client->message);
	worker_loads_deinit(&client->loads);
	mem_free(client->runners);
	mem_free(client);
}

/* Sending scripts to workers */

/*
 * Fails the oldest queued script of each session, if it was due by `now_ms`.
 * The session's next script then becomes its oldest.
 */
static void
fail_oldest(
    struct script_client *client, uint64_t now_ms, const struct error *err)
{
	struct script_calls failed;
	struct script_call *call = TAILQ_FIRST(&client->waiting);
	struct script_call *next;

	TAILQ_INIT(&failed);
	for (; call != NULL; call = next) {
		next = TAILQ_NEXT(call, link);
		if (call->due_ms > now_ms || !script_call_is_oldest(call))
			continue;
		TAILQ_REMOVE(&client->waiting, call, link);
		TAILQ_INSERT_TAIL(&failed, call, link);
	}
	if (!TAILQ_EMPTY(&failed))
		wake(client);
	script_calls_fail(&failed, err);
}

static unsigned
runner_number(const struct runner *runner)
{
	return (unsigned)(runner - runner->client->runners);
}

static enum worker_load
runner_load(const struct runner *runner)
{
	return worker_loads_get(&runner->client->loads, runner_number(runner),
	    loop_now_ms(runner->client->loop));
}

/* Tells the other frontends about the runner's work, for a few ticks. */
static void
publish_load(const struct runner *runner)
{
	worker_loads_set(&runner->client->loads, runner_number(runner),
	    runner->state == RUNNER_SLOW ? WORKER_HAS_SLOW_SCRIPT
					 : WORKER_HAS_ROUND,
	    loop_now_ms(runner->client->loop) + LOAD_MS);
}

/* Of the workers without work of this frontend, returns the least busy. */
static struct runner *
find_free(struct script_client *client)
{
	struct runner *found = NULL;

	for (unsigned i = 0; i < client->runner_count; i++) {
		struct runner *runner = &client->runners[i];

		if (runner->state == RUNNER_IDLE && runner->ipc != NULL &&
		    ipc_client_is_ready(runner->ipc) &&
		    (found == NULL || runner_load(runner) < runner_load(found)))
			found = runner;
	}
	return found;
}

/*
 * Moves the calls of connections that had their share in the last round to the
 * queue's end, and notes which connections are waiting.
 */
static void
rotate(struct script_client *client)
{
	struct script_call *call = TAILQ_FIRST(&client->waiting);
	struct script_calls served;
	struct script_call *next;

	TAILQ_INIT(&served);
	for (; call != NULL; call = next) {
		next = TAILQ_NEXT(call, link);
		script_turns_note_call(&client->turns, call->resp->client.id,
		    loop_now_ms(client->loop));
		if (call->resp->scripts.full_round != client->last_round)
			continue;
		TAILQ_REMOVE(&client->waiting, call, link);
		TAILQ_INSERT_TAIL(&served, call, link);
	}
	TAILQ_CONCAT(&client->waiting, &served, link);
}

static void
note_sent(struct script_client *client, const struct script_calls *calls)
{
	const struct script_call *call;
	size_t session_count = 0;
	uint32_t count = 0;

	TAILQ_FOREACH(call, calls, link) {
		session_count +=
		    call->resp->scripts.round != client->last_round;
		call->resp->scripts.round = client->last_round;
		count++;
	}
	metrics_observe(METRIC_SCRIPT_ROUND_RUNS, 0, 0, count);
	gather_sent(
	    &client->gather, session_count, clock_monotonic_ns(&clock_system));
	client->is_round_open = true;
}

/* Returns true if the call may follow `count` others of this total size. */
static bool
fits(const struct script_call *call, uint32_t count, size_t bytes,
    enum script_selection selection)
{
	if (selection == SELECT_FOR_SEQUENCER)
		return script_sequencing_takes(call, bytes);
	return count == 0 ||
	    (!call->runs_alone &&
		bytes + buffer_size(&call->request) <= ROUND_BYTES_MAX);
}

/* Bystanders and contended scripts take turns. */
static bool
is_selected(const struct script_client *client, const struct script_call *call,
    enum script_selection selection)
{
	const struct script_sequencing *sequencing =
	    &client->commits.sequencing;

	if (selection == SELECT_FOR_SEQUENCER)
		return !script_sequencing_is_bystander(
		    sequencing, call, !script_call_is_oldest(call));
	return selection != SELECT_BYSTANDERS ||
	    script_sequencing_is_bystander(sequencing, call, false);
}

/* Moves those that go now to `calls`; the message has their requests. */
static uint32_t
fill_round(struct script_client *client, struct script_calls *calls,
    enum script_selection selection)
{
	struct buffer *message = &client->message;
	struct script_call *call;
	struct script_call *next;
	uint32_t share;
	uint32_t count = 0;
	/*
	 * Scripts that share keys are admitted or refused together, so a short
	 * disk has to see the producer's apart from the consumer's.
	 */
	bool is_short = write_status_is_short(
	    client->tcp->front->write_status, loop_now_ms(client->loop));

	rotate(client);
	call = TAILQ_FIRST(&client->waiting);
	share = script_turns_share(&client->turns, loop_now_ms(client->loop));
	if (selection != SELECT_LOCAL)
		client->settled_ms = loop_now_ms(client->loop);
	client->has_paused_session = client->has_awaited_input = false;
	buffer_clear(message, ROUND_BYTES_MAX);
	u64_append(message, ++client->last_round);
	for (; call != NULL && count < SCRIPTS_MAX; call = next) {
		next = TAILQ_NEXT(call, link);
		if (call->resp->scripts.full_round == client->last_round ||
		    !is_selected(client, call, selection) ||
		    !script_gate_admits(&client->gate, call, calls, selection))
			continue;
		if (!fits(call, count, buffer_size(message), selection))
			break;
		TAILQ_REMOVE(&client->waiting, call, link);
		TAILQ_INSERT_TAIL(calls, call, link);
		call->sent_ms = loop_now_ms(client->loop);
		if (call->resp->scripts.last == call)
			call->resp->scripts.last = NULL;
		buffer_append_slice(message, buffer_slice(&call->request));
		count++;
		if (call->runs_alone || is_short ||
		    call->reply_number -
			    call->resp->session->writes.oldest_reply + 1 >=
			share)
			call->resp->scripts.full_round = client->last_round;
		if (call->runs_alone || is_short)
			break;
	}
	if (count > 0)
		note_sent(client, calls);
	return count;
}

/*
 * A round begins when the last commit ends, just as the next batch leaves. So
 * its own commit would always miss a sync, unless that batch waits for it.
 */
static void
hold_batch(struct script_client *client)
{
	struct write_client *writes = client->tcp->front->write_client;
	uint64_t most_ns =
	    u64_min(write_client_commit_ns(writes) / HOLD_DIVISOR, HOLD_NS_MAX);

	if (client->last_round_ns < most_ns)
		write_client_postpone(writes, most_ns);
}

static void
send_round(struct script_client *client, enum script_selection selection)
{
	struct runner *runner = find_free(client);

	if (runner == NULL)
		return;
	script_gate_update(
	    &client->gate, &client->waiting, client->last_number);
	if (fill_round(client, &runner->calls, selection) == 0)
		return;
	runner->state = RUNNER_RUNNING;
	runner->round = client->last_round;
	runner->sent_ns = clock_monotonic_ns(&clock_system);
	publish_load(runner);
	hold_batch(client);
	runner->silence_end_ms = loop_now_ms(client->loop) + SILENCE_MS +
	    (buffer_size(&client->message) >> 20) * SILENCE_MS_PER_MIB;
	ipc_client_send(
	    runner->ipc, IPC_SCRIPT, buffer_slice(&client->message));
	buffer_clear(&client->message, ROUND_BYTES_MAX);
}

static bool
is_running(const struct script_client *client)
{
	for (unsigned i = 0; i < client->runner_count; i++)
		if (client->runners[i].state == RUNNER_RUNNING)
			return true;
	return false;
}

/* Returns false if the next call is not for the sequencer. */
static bool
send_to_sequencer(struct script_client *client)
{
	struct script_calls calls;
	struct slice scripts;
	uint64_t number;

	TAILQ_INIT(&calls);
	if (fill_round(client, &calls, SELECT_FOR_SEQUENCER) == 0)
		return false;
	scripts = buffer_slice(&client->message);
	(void)u64_take(&scripts, &number);
	script_sequencing_send(
	    &client->commits, &calls, scripts, client->gather.sent_count);
	return true;
}

/* Returns false if the next call is for an ordinary round. */
static bool
send_contended(struct script_client *client)
{
	const struct script_call *first = TAILQ_FIRST(&client->waiting);

	if (!script_sequencing_is_wanted(&client->commits, first))
		return false;
	if (script_sequencing_is_bystander(
		&client->commits.sequencing, first, false))
		send_round(client, SELECT_BYSTANDERS);
	return is_running(client) || send_to_sequencer(client);
}

static void
fail_overdue(struct script_client *client)
{
	struct error err;

	error_set(&err, STATUS_TIMEOUT,
	    "the script timed out: no script worker was free, or the keys that "
	    "it reads kept changing");
	fail_oldest(client, loop_now_ms(client->loop), &err);
}

/*
 * A session is not read while it waits for a round. So the next round waits for
 * one turn of the loop, and includes the scripts that have arrived meanwhile.
 */
static bool
awaits_input(struct script_client *client)
{
	if (client->has_paused_session && !client->has_awaited_input) {
		client->has_awaited_input = true;
		loop_timer_start(client->next_turn, 0);
	}
	return loop_timer_is_running(client->next_turn);
}

/* Counts the waiting sessions, or only those that the last round lacked. */
static size_t
count_sessions(const struct script_client *client, bool only_new)
{
	const struct script_call *call;
	size_t count = 0;

	TAILQ_FOREACH(call, &client->waiting, link)
		count += script_call_is_oldest(call) &&
		    !(only_new &&
			call->resp->scripts.round == client->last_round);
	return count;
}

/* No session counts twice, so a lone client is never waited for. */
static void
close_round(struct script_client *client)
{
	client->is_round_open = false;
	gather_answered(&client->gather, count_sessions(client, true),
	    clock_monotonic_ns(&clock_system));
}

/* Returns true while the next round waits for the clients of the last one. */
static bool
awaits_clients(struct script_client *client)
{
	uint64_t delay_ns = gather_delay(&client->gather,
	    count_sessions(client, false), clock_monotonic_ns(&clock_system));

	if (delay_ns == 0) {
		loop_timer_stop(client->gathered);
	} else if (!loop_timer_is_running(client->gathered)) {
		log_event(
		    LOG_DEBUG, "script_round_delayed", "ns=%" PRIu64, delay_ns);
		loop_timer_start_ns(client->gathered, delay_ns);
	}
	return delay_ns > 0;
}

static void
work_run(void *context)
{
	struct script_client *client = context;
	const struct script_call *first = TAILQ_FIRST(&client->waiting);

	if (is_running(client))
		return;
	if (client->is_round_open && client->commits.due == 0)
		close_round(client);
	if (first == NULL)
		return;
	if (client->commits.due > 0) {
		if (client->gate.reads != NULL &&
		    loop_now_ms(client->loop) >=
			client->settled_ms + LOCAL_WAIT_MS)
			send_round(client, SELECT_LOCAL);
		return;
	}
	if (awaits_input(client) || awaits_clients(client))
		return;
	/*
	 * A script that always conflicts is in flight at every tick, so check
	 * here.
	 */
	if (first->defeats > 0 && first->due_ms <= loop_now_ms(client->loop))
		fail_overdue(client);
	if (!send_contended(client))
		send_round(client, SELECT_PERMITTED);
}

void
script_client_on_keys_free(struct script_client *client)
{
	script_commits_resume(&client->commits);
}

/* Replies from workers */

/* Its round is over: moves the calls to `calls`, which is empty. */
static void
release(struct runner *runner, struct script_calls *calls)
{
	struct script_call *call;

	TAILQ_INIT(calls);
	TAILQ_CONCAT(calls, &runner->calls, link);
	TAILQ_FOREACH(call, calls, link)
		if (call->resp->scripts.slow == call)
			call->resp->scripts.slow = NULL;
	worker_loads_set(
	    &runner->client->loads, runner_number(runner), WORKER_HAS_ROUND, 0);
	if (runner->state == RUNNER_SLOW)
		worker_loads_set(&runner->client->loads, runner_number(runner),
		    WORKER_HAS_SLOW_SCRIPT, 0);
	write_client_postpone(runner->client->tcp->front->write_client, 0);
	runner->state = RUNNER_IDLE;
	wake(runner->client);
}

/* One script of the round is slow: requeues the others for another worker. */
static void
await_slow(struct runner *runner, uint32_t number)
{
	struct script_call *slow = TAILQ_FIRST(&runner->calls);
	struct script_calls others;
	uint8_t round[sizeof(uint64_t)];

	while (number-- > 0 && TAILQ_NEXT(slow, link) != NULL)
		slow = TAILQ_NEXT(slow, link);
	slow->is_slow = true;
	if (!script_call_is_oldest(slow)) {
		/* The script must run again, after those it depends on. */
		slow->runs_alone = true;
		release(runner, &others);
		requeue(runner->client, &others);
		runner_connect(runner);
		return;
	}
	TAILQ_INIT(&others);
	TAILQ_REMOVE(&runner->calls, slow, link);
	TAILQ_CONCAT(&others, &runner->calls, link);
	TAILQ_INSERT_TAIL(&runner->calls, slow, link);
	slow->resp->scripts.slow = slow;
	runner->state = RUNNER_SLOW;
	publish_load(runner);
	requeue(runner->client, &others);
	u64_store(round, runner->round);
	ipc_client_send(
	    runner->ipc, IPC_SCRIPT, slice_of(round, sizeof(round)));
}

/* Passes on a damaged table that the worker has found. */
static void
report_damage(const struct script_client *client, struct slice refusals)
{
	struct damage_reporter *reporter = client->tcp->front->damage;
	uint64_t table = script_refusals_find_damage(refusals);

	if (table != 0 && reporter != NULL &&
	    !damage_reporter_is_busy(reporter))
		damage_reporter_send(reporter, table);
}

/*
 * Learns from a valid reply how long the calls take. A worker may end a round
 * early, so each connection with a finished script has had its share.
 */
static void
measure_round(const struct runner *runner, struct slice reply,
    const struct script_calls *calls)
{
	struct script_client *client = runner->client;
	const struct script_call *call;
	struct script_result result;
	uint32_t finished = 0;

	TAILQ_FOREACH(call, calls, link) {
		script_result_take(&reply, &result);
		if (result.outcome != SCRIPT_DONE)
			continue;
		call->resp->scripts.full_round = client->last_round;
		finished++;
	}
	client->last_round_ns =
	    clock_monotonic_ns(&clock_system) - runner->sent_ns;
	script_turns_note_round(&client->turns, finished, client->last_round_ns,
	    write_client_commit_ns(client->tcp->front->write_client));
}

static void
on_reply(void *context, enum status status, struct slice payload)
{
	struct runner *runner = context;
	struct script_client *client = runner->client;
	const struct script_call *call;
	struct script_calls calls;
	struct slice refusals;
	uint32_t number;
	uint32_t count = 0;
	struct error err;

	client->tcp->front->monitor.script_reply_count++;
	if (status == STATUS_BUSY && runner->state == RUNNER_RUNNING &&
	    u32_take(&payload, &number)) {
		await_slow(runner, number);
		return;
	}
	release(runner, &calls);
	TAILQ_FOREACH(call, &calls, link)
		count++;
	if (status == STATUS_OK)
		status = script_reply_check(payload, count, &refusals, &err);
	else
		error_set(&err, status, "%.*s", (int)payload.size,
		    (const char *)payload.data);
	if (status == STATUS_OK) {
		measure_round(runner, payload, &calls);
		report_damage(client, refusals);
		script_commit(&client->commits, &calls, payload, refusals);
	} else if (status == STATUS_NOT_FOUND) {
		requeue(client, &calls);
	} else {
		tally_failed_write(&client->tcp->front->tally, status);
		script_calls_fail(&calls, &err);
	}
}

static void
on_ready(void *context, uint64_t incarnation)
{
	struct runner *runner = context;

	wake(runner->client);
}

/* Ends a slow script's call, which is the oldest of its session. */
static void
end_slow(struct runner *runner, const char *why)
{
	struct script_calls calls;
	struct error err;

	release(runner, &calls);
	error_set(&err, STATUS_INVALID, "%s", why);
	script_calls_fail(&calls, &err);
}

/*
 * The worker is gone. Scripts run elsewhere, each alone, so that one that ends
 * its worker is found out.
 */
static void
on_lost(void *context)
{
	struct runner *runner = context;
	struct script_calls calls;
	struct script_call *call;
	struct error err;

	if (runner->state == RUNNER_SLOW) {
		end_slow(runner,
		    "the script's worker has died: the script exceeded its "
		    "time limit, or the worker ran out of memory");
		return;
	}
	release(runner, &calls);
	TAILQ_FOREACH(call, &calls, link) {
		call->losses++;
		call->runs_alone = true;
	}
	call = TAILQ_FIRST(&calls);
	if (call == NULL || call->losses < LOSSES_MAX ||
	    !script_call_is_oldest(call)) {
		requeue(runner->client, &calls);
		return;
	}
	error_set(&err, STATUS_INVALID, "the script keeps crashing its worker");
	script_calls_fail(&calls, &err);
}

/* Time */

/*
 * Scripts do not time out while their client reads earlier replies, or waits
 * for a slow one.
 */
static void
extend_for_backlogs(struct script_client *client, uint64_t now_ms)
{
	struct script_call *call;

	TAILQ_FOREACH(call, &client->waiting, link)
		if (script_gate_is_held(call))
			call->due_ms =
			    now_ms + client->tcp->front->limits.park_ms;
	/* No event reports that a backlog has shrunk. */
	if (!TAILQ_EMPTY(&client->waiting))
		wake(client);
}

/* Returns true if another worker would run the runner's round sooner. */
static bool
should_move(const struct runner *runner)
{
	const struct runner *other = find_free(runner->client);

	if (other == NULL || runner_load(other) == WORKER_HAS_SLOW_SCRIPT)
		return false;
	return runner_load(runner) == WORKER_HAS_SLOW_SCRIPT ||
	    loop_now_ms(runner->client->loop) >= runner->silence_end_ms;
}

static void
on_tick(void *context)
{
	struct script_client *client = context;
	uint64_t now_ms = loop_now_ms(client->loop);
	bool is_idle =
	    TAILQ_EMPTY(&client->waiting) && TAILQ_EMPTY(&client->commits.done);
	struct script_calls calls;

	for (unsigned i = 0; i < client->runner_count; i++) {
		struct runner *runner = &client->runners[i];

		is_idle &= runner->state == RUNNER_IDLE;
		if (runner->state != RUNNER_IDLE)
			publish_load(runner);
		if (runner->state != RUNNER_RUNNING || !should_move(runner))
			continue;
		release(runner, &calls);
		requeue(client, &calls);
		runner_connect(runner);
	}
	extend_for_backlogs(client, now_ms);
	fail_overdue(client);
	script_commits_release_done(&client->commits);
	client->tcp->front->monitor.has_scripts = !is_idle;
	if (!is_idle)
		loop_timer_start(client->tick, TICK_MS);
}

unsigned
script_client_kill(struct script_client *client)
{
	unsigned count = 0;

	for (unsigned i = 0; i < client->runner_count; i++) {
		struct runner *runner = &client->runners[i];

		if (runner->state != RUNNER_SLOW)
			continue;
		/*
		 * Reconnecting shows the worker that the script is abandoned.
		 */
		runner_connect(runner);
		end_slow(runner, "the script was killed by SCRIPT KILL");
		count++;
	}
	return count;
}

/* From a client's request to a queued call */

/* Adds the caller's ACL to the request, if the caller is restricted. */
static enum status
add_user(struct session *session, struct script_request *request,
    struct buffer *memory, struct error *err)
{
	const struct user *known;
	struct user rights;

	if (!identity_is_limited(&session->identity))
		return STATUS_OK;
	known = identity_rights(&session->identity, err);
	if (known == NULL)
		return err->code;
	rights = *known;
	rights.secret_count = 0;
	user_encode(&rights, memory);
	request->is_limited = true;
	request->user = buffer_slice(memory);
	return STATUS_OK;
}

/* Returns NULL if the caller's ACL cannot be read. */
static struct script_call *
call_create(struct resp *resp, struct script_request *request,
    const struct slice *arguments, struct error *err)
{
	struct script_call *call = NULL;
	struct buffer user = {0};

	if (add_user(resp->session, request, &user, err) == STATUS_OK &&
	    script_call_check_size(request, arguments, err) == STATUS_OK)
		call = script_call_new(
		    &resp->tcp->scripts->pool, resp, request, arguments);
	buffer_deinit(&user);
	return call;
}

static void
enqueue(struct script_client *client, struct script_call *call)
{
	struct resp_scripts *scripts = &call->resp->scripts;

	call->number = ++client->last_number;
	/* Keep the scripts of one session adjacent. */
	if (scripts->last != NULL)
		TAILQ_INSERT_AFTER(&client->waiting, scripts->last, call, link);
	else
		TAILQ_INSERT_TAIL(&client->waiting, call, link);
	scripts->last = call;
	script_client_schedule(client);
}

/* Whether the workers, which run the scripts of all, need not wait for them. */
static bool
has_keys(const struct resp *resp)
{
	struct error ignored;

	return front_refresh(resp->tcp->front, &ignored) != STATUS_OK ||
	    resp_have_keys(&resp->call);
}

/* A single command may be here only because it follows a script. */
static bool
may_write_document(
    const struct resp *resp, const struct script_request *request)
{
	const struct resp_command *command = resp->call.command;

	if (request->only_loads || (command->flags & CMD_READONLY) != 0)
		return false;
	return !request->is_command || command->kind == KIND_COPY ||
	    resp_value_type(command) == VALUE_HASH ||
	    resp_value_type(command) == (enum value_type)VALUE_JSON;
}

static bool
only_reads(const struct resp *resp)
{
	const struct resp_command *command = resp->call.command;

	if (command->kind == KIND_EXEC)
		return !resp_transaction_facts(resp->client.transaction)
			    ->writes;
	return (command->flags & CMD_READONLY) != 0 ||
	    write_intent_is_read_form(&resp->call);
}

static enum answer
submit_call(struct resp *resp, struct script_request *request,
    const struct slice *arguments, const struct batch_builder *system_writes)
{
	const struct resp_scripts *scripts = &resp->scripts;
	uint32_t due = scripts->taken - scripts->answered;
	struct script_call *call;
	struct error err;

	if (write_pacing_is_active(resp->tcp->front) &&
	    may_write_document(resp, request) &&
	    write_pacing_holds_script(resp->session))
		return ANSWER_WAITS;
	/* Writes in front come first, and scripts of which some were sent. */
	if (due > 0 && scripts->last == NULL) {
		resp->tcp->scripts->has_paused_session = true;
		return ANSWER_WAITS;
	}
	if (resp->session->writes.count > due || !has_keys(resp) ||
	    !session_claim_copy(resp->session))
		return ANSWER_WAITS;
	call = call_create(resp, request, arguments, &err);
	if (call == NULL) {
		if (resp->is_in_multi && err.code == STATUS_INVALID)
			resp_exec_fail(&err, false, resp->call.out);
		else
			resp_read_fail(&err, resp->call.out);
		return ANSWER_REPLIED;
	}
	call->system_writes = system_writes;
	call->script =
	    hash64(request->is_command ? arguments[0] : request->text);
	call->only_reads = only_reads(resp);
	call->consistency = script_gate_consistency(
	    resp, request->only_loads || write_intent_exists(&resp->call));
	/*
	 * An extended request may load or flush the worker's scripts, and a
	 * sequencer would commit without the system writes. An import reads
	 * other deadlines than the clients do.
	 */
	call->runs_alone = request->is_extended || system_writes != NULL ||
	    resp->session->waiter.passes_fences;
	enqueue(resp->tcp->scripts, call);
	*resp->call.pending = (struct resp_pending){.form = PENDING_SCRIPT};
	return ANSWER_SUBMITTED;
}

enum answer
script_client_submit(struct resp *resp, const struct script_request *script,
    const struct slice *arguments)
{
	struct script_request request = *script;

	request.database = resp->client.database;
	request.is_resp3 = resp->client.is_resp3;
	return submit_call(resp, &request, arguments, NULL);
}

enum answer
script_client_submit_multi(struct resp *resp,
    const struct script_request *multi,
    const struct batch_builder *system_writes)
{
	struct script_request request = *multi;

	return submit_call(resp, &request, NULL, system_writes);
}

bool
script_client_resubmit_multi(struct resp *resp,
    const struct script_request *multi,
    const struct batch_builder *system_writes)
{
	struct script_request request = *multi;
	struct error ignored;
	struct script_call *call = call_create(resp, &request, NULL, &ignored);

	if (call == NULL)
		return false;
	call->reply_number = resp->session->writes.oldest_reply;
	call->system_writes = system_writes;
	call->consistency = script_gate_consistency(resp, true);
	call->runs_alone = true;
	enqueue(resp->tcp->scripts, call);
	return true;
}

void
script_client_reply(
    struct resp *resp, const struct write_result *result, struct buffer *out)
{
	static const struct resp_pending written = {.form = PENDING_OK};
	struct reply_cursor cursor = result->commands;

	if (script_unreadable_find(resp->scripts.notes))
		tally_unreadable_result(
		    &resp->tcp->front->tally, METRIC_PROTOCOL_RESP);
	if (result->group.result == GROUP_APPLIED)
		mem_release_move(out, resp->scripts.reply);
	else
		resp_pending_reply(&written, &result->group, &cursor, out);
}
