#include "frontend/redis/commands/keys/count_thread.h"

#include "common/base/mem.h"
#include "common/base/sync_point.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "frontend/core/session/session.h"
#include "frontend/core/store/exact_counts.h"
#include "frontend/core/worker/periodic_job.h"
#include "frontend/redis/commands/keys/count_cache.h"

#define MAINTAIN_MS 1000

/* Clients wait for the thread, but it yields to those who do not. */
#define THREAD_NICE 5

/* Stands for the database of a round that only maintains the counts. */
#define NO_DATABASE SYSTEM_DATABASE

struct counted_database {
	bool is_requested; /* after the last round of it began */
	bool has_failed;
	uint64_t round; /* the last that has ended */
	uint64_t keys;
};

struct count_thread {
	struct periodic_job job;
	struct front *front;
	struct count_cache *cache;
	struct counted_database databases[SYSTEM_DATABASE];
	uint64_t round; /* the last that has begun */
	unsigned next_database; /* to consider for a round */
	bool is_running;
	uint64_t maintain_ms; /* when the next maintenance is due */
	/* While a round runs, these belong to the thread: */
	struct exact_counts *counts; /* NULL while the reader is closed */
	unsigned database;
	bool is_maintenance_due;
	bool has_counted;
	bool has_counts;
	struct key_count count;
};

static void
run_round(struct executor_job *round)
{
	struct count_thread *thread = round->context;
	struct error ignored;

	/* After a failure the counts find no view, and are dropped. */
	(void)!view_reader_idle_refresh(thread->job.keys.view, &ignored);
	/* Before the count, so that the others can still catch up after it. */
	if (thread->is_maintenance_due)
		thread->has_counts =
		    exact_counts_maintain(thread->counts, UINT64_MAX);
	if (thread->database == NO_DATABASE)
		return;
	sync_point("count-keys");
	thread->has_counted =
	    exact_counts_update(thread->counts, thread->database,
		executor_stop(thread->job.executor), &thread->count);
	thread->has_counts |= thread->has_counted;
}

/* Takes turns among the requested databases. */
static unsigned
pick_database(struct count_thread *thread)
{
	for (unsigned i = 0; i < SYSTEM_DATABASE; i++) {
		unsigned database =
		    (thread->next_database + i) % SYSTEM_DATABASE;

		if (thread->databases[database].is_requested) {
			thread->databases[database].is_requested = false;
			thread->next_database = database + 1;
			return database;
		}
	}
	return NO_DATABASE;
}

static void
close_counts(struct count_thread *thread)
{
	exact_counts_close(thread->counts);
	thread->counts = NULL;
	periodic_job_close_reader(&thread->job);
}

/* Begins a round if one is due. */
static void
on_timer(void *context)
{
	struct count_thread *thread = context;
	uint64_t now_ms = loop_now_ms(thread->front->loop);

	if (thread->is_running)
		return;
	thread->database = pick_database(thread);
	thread->is_maintenance_due =
	    thread->has_counts && now_ms >= thread->maintain_ms;
	if (thread->database == NO_DATABASE && !thread->is_maintenance_due) {
		if (thread->has_counts)
			loop_timer_start(
			    thread->job.timer, thread->maintain_ms - now_ms);
		else
			close_counts(thread);
		return;
	}
	if (now_ms >= thread->maintain_ms)
		thread->maintain_ms = now_ms + MAINTAIN_MS;
	periodic_job_open_reader(&thread->job);
	if (thread->counts == NULL)
		thread->counts = exact_counts_create(thread->job.keys.view);
	thread->round++;
	thread->is_running = true;
	periodic_job_run_round(&thread->job);
}

/* Passes the counts that the round has moved to the cache. */
static void
publish_counts(const struct count_thread *thread)
{
	const struct store_version version =
	    store_version_of(thread->job.keys.view);
	struct key_count count;
	uint64_t stale_ms;

	for (unsigned i = 0; i < SYSTEM_DATABASE; i++)
		if ((thread->is_maintenance_due || i == thread->database) &&
		    exact_counts_find(thread->counts, i, COUNT_DRIFT_DIVISOR,
			&count, &stale_ms))
			count_cache_add_exact(
			    thread->cache, i, &version, &count, stale_ms);
}

static void
on_round_done(struct executor_job *round)
{
	struct count_thread *thread = round->context;

	thread->is_running = false;
	publish_counts(thread);
	/* Later reads must not see an older state than these counts. */
	thread->front->is_fresh = false;
	if (thread->database != NO_DATABASE) {
		struct counted_database *counted =
		    &thread->databases[thread->database];

		counted->round = thread->round;
		counted->has_failed = !thread->has_counted;
		counted->keys = thread->count.keys;
		session_on_room(thread->front);
	}
	on_timer(thread);
}

struct count_thread *
count_thread_create(struct front *front, struct count_cache *cache)
{
	struct count_thread *thread = mem_new(sizeof(*thread));

	thread->front = front;
	thread->cache = cache;
	thread->job.round = (struct executor_job){.name = "count-keys",
	    .run = run_round,
	    .on_done = on_round_done,
	    .context = thread};
	thread->job.nice = THREAD_NICE;
	periodic_job_start(&thread->job, front, on_timer, MAINTAIN_MS);
	return thread;
}

void
count_thread_close(struct count_thread *thread)
{
	/* The counts must be closed after the thread, and before its reader. */
	periodic_job_stop(&thread->job);
	close_counts(thread);
	periodic_job_deinit(&thread->job);
	mem_free(thread);
}

/* The calls of one loop iteration share a round. */
uint64_t
count_thread_request(struct count_thread *thread, unsigned database)
{
	thread->databases[database].is_requested = true;
	loop_timer_start(thread->job.timer, 0);
	return thread->round + 1;
}

enum count_progress
count_thread_poll(struct count_thread *thread, unsigned database,
    uint64_t ticket, uint64_t *keys)
{
	const struct counted_database *counted = &thread->databases[database];

	if (counted->round < ticket) {
		thread->front->needs_room = true;
		return COUNT_PENDING;
	}
	*keys = counted->keys;
	return counted->has_failed ? COUNT_FAILED : COUNT_DONE;
}
