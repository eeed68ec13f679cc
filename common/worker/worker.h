/*
 * worker - the skeleton of every process that the supervisor starts.
 *
 * worker_main() takes the settings from the supervisor, opens the log, starts
 * to count into the worker's metrics segment, and runs the loop; what the
 * worker does is in its job's callbacks. It sends heartbeats, answers STATUS,
 * and on STOP lets the job finish within the time that the settings give. The
 * supervisor alone decides when that is: SIGTERM asks it for a restart, the
 * terminal's SIGINT and SIGHUP are ignored. If it dies, so does the worker, at
 * once.
 *
 * A worker that clients connect to may start while its former process still
 * serves its last ones. Two cannot count in one segment, so the new one keeps
 * its counts to itself until the other has ended.
 *
 * Threads  All callbacks are on the loop's thread.
 */
#ifndef COMMON_WORKER_WORKER_H
#define COMMON_WORKER_WORKER_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

struct connection_counts;
struct handover_end;
struct health_page;
struct loop;
struct settings;
struct worker;

struct worker_job {
	/*
	 * Builds what the worker needs, on worker_loop(). It calls
	 * worker_ready(), then or later. A failure is logged and ends the
	 * process; on_close follows it too.
	 */
	enum status (*on_start)(
	    void *context, struct worker *worker, struct error *err);
	/*
	 * Finish what is at hand, then call worker_stopped(). NULL: on_close
	 * does all that there is to do.
	 */
	void (*on_stop)(void *context, struct worker *worker);
	/*
	 * The whole node is about to stop: call worker_delay_stop() several
	 * times a second from now on. NULL: the worker never delays a stop.
	 */
	void (*on_stop_soon)(void *context, bool has_successor);
	/*
	 * Follows READY if worker_awaits_handover(). Takes ownership of `end`,
	 * which is closed if the predecessor passes nothing. May be NULL.
	 */
	void (*on_adopt)(void *context, struct handover_end end);
	/*
	 * A reload has changed settings that need no restart. They stay valid
	 * until the worker exits, as do the previous ones. A failure must
	 * change nothing. NULL: only those of every worker can change.
	 */
	enum status (*on_settings)(
	    void *context, const struct settings *settings, struct error *err);
	/* Appends a JSON object that tells how it is. NULL: nobody asks. */
	void (*on_status)(void *context, struct buffer *json);
	/* Fills in a zeroed struct. NULL: it has no clients to report. */
	void (*on_count)(void *context, struct connection_counts *out);
	/* Takes down what on_start built, also half of it. */
	void (*on_close)(void *context);
	/* The answer to worker_ask_node(); NULL: it never asks. */
	void (*on_node)(void *context, struct slice json);
	/* All clients wait for its large requests: see mem_prefault(). */
	bool prefaults;
};

/* The whole of a worker's main(); returns its exit code (sysexits). */
int worker_main(const struct worker_job *job, void *context);

struct loop *worker_loop(struct worker *worker);
const struct settings *worker_settings(struct worker *worker);

/* Borrowed; may be NULL. The worker notes its heartbeats in it. */
struct health_page *worker_health_page(struct worker *worker);

/* Returns true if the previous process may pass its connections on. */
bool worker_awaits_handover(const struct worker *worker);

/*
 * The channel to the next process. It is open from STOP until after on_close,
 * if there is a successor. The job may close it earlier.
 */
struct handover_end *worker_successor(struct worker *worker);

/* Tells the supervisor that the worker serves. Once. */
void worker_ready(struct worker *worker);

/* Asks the supervisor to stop this worker, and to start it anew. */
void worker_restart(struct worker *worker);

/*
 * Asks the supervisor to start all of the node's workers anew, this one too.
 * It does so for a replicator.
 */
void worker_restart_node(struct worker *worker);

/*
 * Asks the supervisor how the node is, and what a reload would do; on_node()
 * gets the answer.
 */
void worker_ask_node(struct worker *worker);

/*
 * Tells the supervisor whether a client needs the node to keep serving. Does
 * nothing before on_stop_soon().
 */
void worker_delay_stop(struct worker *worker, bool delays);

/* The job has finished: the loop ends. */
void worker_stopped(struct worker *worker);

/* Something is broken for good: logs it and ends with a failure. */
void worker_fail(struct worker *worker, const struct error *err);

/*
 * Keeps large buffers beyond the worker's budget in a temporary file in the
 * data directory (common/base/spill.h). Call it before worker_ready().
 */
void worker_spill_buffers(const struct settings *settings);

#endif
