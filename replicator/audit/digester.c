#include "replicator/audit/digester.h"

#include <inttypes.h>
#include <stdatomic.h>

#include "common/base/mem.h"
#include "common/executor/executor.h"
#include "common/loop/loop.h"
#include "common/loop/loop_executor.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"

#define CACHE_BYTES ((size_t)1 << 20)

/*
 * An idle reader follows the store, or files that it has replaced would take
 * up space; after so many seconds it is closed.
 */
#define IDLE_SECONDS_MAX 60
#define IDLE_MS 1000

/* One job at a time is under way, but for a last idle one before pinning. */
struct digester {
	struct digester_options options;
	struct executor *executor;
	struct loop_watch *watch; /* of its descriptor */
	struct loop_timer *idle;
	bool is_busy; /* it was asked, and has not answered */
	atomic_bool is_held; /* the store stays where it is */
	struct executor_job pin_job;
	struct executor_job read_job;
	struct executor_job idle_job;
	/* The jobs' while one is under way, else the loop's: */
	struct buffer start;
	uint64_t bytes_aim;
	struct digester_answer answer;
	struct view_reader *reader; /* NULL: closed */
	unsigned idle_seconds;
};

static struct view_reader *
open_reader(const struct digester *digester)
{
	struct view_reader_options options = {
	    .runtime_directory = digester->options.runtime_directory,
	    .data_directory = digester->options.data_directory,
	    .clock = &clock_system,
	    .cache_bytes = CACHE_BYTES,
	    .goes_by_store_clock = true,
	};

	return view_reader_create(&options);
}

/* Nothing was applied while the store was held, so the state is that one. */
static void
run_pin(struct executor_job *job)
{
	struct digester *digester = job->context;
	struct error *err = &digester->answer.error;
	uint64_t index;

	if (digester->reader == NULL)
		digester->reader = open_reader(digester);
	if (view_reader_refresh(digester->reader, err) != STATUS_OK)
		return;
	index = view_reader_applied_index(digester->reader);
	if (atomic_load(&digester->is_held) && index == digester->answer.index)
		*err = (struct error){0};
	else
		error_set(err, STATUS_UNAVAILABLE,
		    "the store is not at the audited entry: it is at entry "
		    "%" PRIu64,
		    index);
}

static void
on_pinned(struct executor_job *job)
{
	struct digester *digester = job->context;

	executor_submit(digester->executor, 0, &digester->read_job);
	digester->options.on_pinned(digester->options.context);
}

static void
run_read(struct executor_job *job)
{
	struct digester *digester = job->context;
	struct digester_answer *answer = &digester->answer;

	if (answer->error.code == STATUS_OK &&
	    range_digest_read(digester->reader, buffer_slice(&digester->start),
		digester->bytes_aim, executor_stop(digester->executor),
		&answer->range, &answer->error) == STATUS_OK)
		answer->error = (struct error){0};
	view_reader_rest(digester->reader);
	digester->idle_seconds = 0;
}

static void
on_read(struct executor_job *job)
{
	struct digester *digester = job->context;

	digester->options.on_answer(
	    digester->options.context, &digester->answer);
	digester->is_busy = false;
	loop_timer_start(digester->idle, IDLE_MS);
}

static void
on_second(void *context)
{
	struct digester *digester = context;

	executor_submit(digester->executor, 0, &digester->idle_job);
}

static void
run_idle(struct executor_job *job)
{
	struct digester *digester = job->context;
	struct error err;

	if (++digester->idle_seconds > IDLE_SECONDS_MAX) {
		view_reader_close(digester->reader);
		digester->reader = NULL;
		return;
	}
	/* The next answer says if it still fails then. */
	(void)!view_reader_idle_refresh(digester->reader, &err);
	view_reader_rest(digester->reader);
}

static void
on_idle(struct executor_job *job)
{
	struct digester *digester = job->context;

	if (!digester->is_busy && digester->reader != NULL)
		loop_timer_start(digester->idle, IDLE_MS);
}

struct digester *
digester_create(struct loop *loop, const struct digester_options *options)
{
	struct digester *digester = mem_new(sizeof(*digester));

	digester->options = *options;
	digester->pin_job = (struct executor_job){.name = "pin view",
	    .run = run_pin,
	    .on_done = on_pinned,
	    .context = digester};
	digester->read_job = (struct executor_job){.name = "digest range",
	    .run = run_read,
	    .on_done = on_read,
	    .context = digester};
	digester->idle_job = (struct executor_job){.name = "follow views",
	    .run = run_idle,
	    .on_done = on_idle,
	    .context = digester};
	digester->idle = loop_timer_create(loop, on_second, digester);
	digester->executor = executor_create((int[]){0}, 1);
	digester->watch = loop_executor_start(loop, digester->executor);
	return digester;
}

bool
digester_ask(struct digester *digester, uint64_t index, struct slice start,
    uint64_t bytes_aim)
{
	if (digester->is_busy)
		return false;
	loop_timer_stop(digester->idle);
	buffer_replace(&digester->start, start);
	digester->bytes_aim = bytes_aim;
	range_digest_deinit(&digester->answer.range);
	digester->answer = (struct digester_answer){.index = index};
	atomic_store(&digester->is_held, true);
	digester->is_busy = true;
	executor_submit(digester->executor, 0, &digester->pin_job);
	return true;
}

void
digester_release(struct digester *digester)
{
	atomic_store(&digester->is_held, false);
}

void
digester_close(struct digester *digester)
{
	if (digester == NULL)
		return;
	loop_watch_close(digester->watch);
	loop_timer_close(digester->idle);
	executor_close(digester->executor);
	view_reader_close(digester->reader);
	range_digest_deinit(&digester->answer.range);
	buffer_deinit(&digester->start);
	mem_free(digester);
}
