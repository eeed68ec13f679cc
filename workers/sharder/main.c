/*
 * sharder - keeps the map of shards, moves slots, and forwards messages.
 *
 * Job         On the leader, it polls the other shards, stores their rows, and
 *             performs moves. On every node it sends the clients' messages to
 *             the other shards.
 * Peers       The TCP workers, on RUNTIME/sharder.bus and RUNTIME/tcp-0.sock.
 *             During a move, the write sink on RUNTIME/sink-0.sock.
 *             The TCP ports of the other shards, as an ordinary user.
 * Privileges  It may connect to other hosts (common/worker/sandbox.h).
 * Files       It reads a password, a CA and the store. It writes its metrics,
 *             RUNTIME/sharder.stall and RUNTIME/start-gate.
 * Signals     SIGTERM requests a restart; SIGINT and SIGHUP are ignored.
 * Exit codes  sysexits: 0 after STOP. It first forwards the queued messages,
 *             for up to STOP_MS.
 */
#include <stdlib.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/ipc/start_gate.h"
#include "common/loop/loop.h"
#include "common/engine/move/move_stall.h"
#include "common/os/file.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "workers/sharder/inbox.h"
#include "workers/sharder/map_keeper.h"
#include "workers/sharder/shard_credentials.h"
#include "workers/sharder/sharder_state.h"

#define STOP_MS 1000u
#define STOP_INTERVAL_MS 5u

struct sharder {
	struct worker *worker;
	struct sharder_state *state;
	struct file *gate; /* NULL: it was open at the start */
	struct inbox *inbox;
	struct shard_credentials *credentials;
	struct map_keeper *keeper;
	struct loop_timer *stop_timer;
	uint64_t stop_deadline_ms;
};

static void
on_stop_timer(void *context)
{
	struct sharder *sharder = context;

	/* The inbox has had one interval to read what the workers sent last. */
	inbox_close(sharder->inbox);
	sharder->inbox = NULL;
	sharder_state_stop(sharder->state);
	if (map_keeper_has_ended(sharder->keeper) ||
	    loop_now_ms(worker_loop(sharder->worker)) >=
		sharder->stop_deadline_ms)
		worker_stopped(sharder->worker);
	else
		loop_timer_start(sharder->stop_timer, STOP_INTERVAL_MS);
}

static void
on_stop(void *context, struct worker *worker)
{
	struct sharder *sharder = context;

	sharder->stop_deadline_ms = loop_now_ms(worker_loop(worker)) +
	    u64_min(STOP_MS,
		settings_u64(worker_settings(worker), DERIVED_STOP_MS) / 2);
	loop_timer_start(sharder->stop_timer, STOP_INTERVAL_MS);
}

static enum status
on_start(void *context, struct worker *worker, struct error *err)
{
	const struct settings *settings = worker_settings(worker);
	struct loop *loop = worker_loop(worker);
	struct sharder *sharder = context;

	sharder->worker = worker;
	sharder->state = sharder_state_create();
	sharder->stop_timer = loop_timer_create(loop, on_stop_timer, sharder);
	if (inbox_create(loop, settings_string(settings, CONFIG_RUNTIME_DIR),
		sharder->state, &sharder->inbox, err) != STATUS_OK ||
	    start_gate_take(settings_string(settings, CONFIG_RUNTIME_DIR),
		&sharder->gate, err) != STATUS_OK)
		return err->code;
	sharder_state_set_stall_file(sharder->state,
	    move_stall_create_file(
		settings_string(settings, CONFIG_RUNTIME_DIR)));
	sharder->credentials = shard_credentials_watch(loop, settings);
	/* This enters the sandbox, which only later threads inherit. */
	worker_ready(worker);
	sharder->keeper =
	    map_keeper_start(sharder->state, settings, sharder->gate);
	return STATUS_OK;
}

#ifdef __SANITIZE_THREAD__
const char *__tsan_default_options(void);

/* on_close() may exit without joining the threads. */
const char *
__tsan_default_options(void)
{
	return "report_thread_leaks=0";
}
#endif

static void
on_close(void *context)
{
	struct sharder *sharder = context;

	if (sharder->state == NULL)
		return;
	/* A thread that waits for a silent host cannot be interrupted. */
	if (sharder->keeper != NULL && !map_keeper_has_ended(sharder->keeper))
		_exit(sharder->stop_deadline_ms != 0 ? EXIT_SUCCESS
						     : EXIT_FAILURE);
	if (sharder->keeper != NULL)
		map_keeper_close(sharder->keeper);
	inbox_close(sharder->inbox);
	shard_credentials_close(sharder->credentials);
	file_close(sharder->gate);
	loop_timer_close(sharder->stop_timer);
	sharder_state_close(sharder->state);
}

int
main(void)
{
	static const struct worker_job job = {
	    .on_start = on_start,
	    .on_stop = on_stop,
	    .on_close = on_close,
	};
	struct sharder sharder = {0};

	return worker_main(&job, &sharder);
}
