#include "workers/sharder/move_runner.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/ipc/damage_reporter.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/metrics/metrics.h"
#include "common/engine/move/move_driver.h"
#include "common/engine/move/move_round.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "common/engine/shard/shard_instance.h"
#include "common/worker/settings.h"
#include "common/client/moment.h"
#include "workers/sharder/move_sink.h"
#include "workers/sharder/move_target.h"
#include "workers/sharder/sharder_state.h"

/* A round reads each block once. */
#define CACHE_BYTES ((size_t)1 << 20)
/* While the sink has not answered, or after the store could not be read. */
#define CHECK_MS 100u
/* A shorter problem, such as an election, is not reported. */
#define GRACE_MS 5000u
/* A failed step is retried sooner, so after this its problem has ended. */
#define RECOVERED_MS 2000u
#define LOG_INTERVAL_MS 60000u

struct move_runner {
	pthread_t thread;
	atomic_bool has_ended;
	bool is_idle;
	struct sharder_state *state;
	const struct settings *settings;
	uint64_t instance_id;
	bool is_cluster;
	struct loop *loop;
	struct loop_timer *turn;
	struct view_reader *reader;
	struct move_driver *driver;
	struct move_sink *sink; /* NULL until there is work */
	struct move_target target;
	struct move_action action;
	bool awaits_sink;
	bool is_held;
	unsigned lapse_count; /* as the metric has it */
	uint64_t handed_over_ms; /* or when this runner started */
	uint64_t failing_since_ms; /* 0: the last step was applied */
	uint64_t failed_ms; /* the last time */
	struct move_stall stall; /* as published */
	struct damage_reporter *damage; /* NULL until a read has failed */
	struct log_limiter log_limiter;
};

static const char *const step_names[] = {[SLOTS_IMPORT] = "import",
    [SLOTS_RELEASE] = "release",
    [SLOTS_ACQUIRE] = "acquire",
    [SLOTS_DONE] = "done",
    [SLOTS_CANCEL] = "cancel",
    [SLOTS_DROP] = "drop"};

static void
publish_stall(struct move_runner *runner, const struct move_stall *stall)
{
	if (strcmp(stall->cause, runner->stall.cause) == 0)
		return;
	runner->stall = *stall;
	move_stall_publish(sharder_state_stall_file(runner->state), stall);
}

static void
note_stall(struct move_runner *runner, const char *cause, bool needs_repair)
{
	const struct move_stall stall =
	    move_stall_of(slice_of_string(cause), needs_repair);
	uint64_t suppressed;

	runner->failed_ms = moment_ms();
	if (runner->failing_since_ms == 0)
		runner->failing_since_ms = runner->failed_ms;
	if (runner->failed_ms < runner->failing_since_ms + GRACE_MS)
		return;
	publish_stall(runner, &stall);
	if (log_limiter_pass(
		&runner->log_limiter, runner->failed_ms, &suppressed))
		log_event(LOG_WARN, "move_not_advanced",
		    "target=%u reason=\"%s\"", runner->action.target, cause);
}

static void
end_stall(struct move_runner *runner)
{
	runner->failing_since_ms = 0;
	publish_stall(runner, &(struct move_stall){0});
}

/* The current action has failed, at this shard or at the target. */
static void
note_failure(struct move_runner *runner, const struct error *err)
{
	enum move_action_kind kind = runner->action.kind;
	struct error cause = *err;

	if (kind == MOVE_ASK || kind == MOVE_SEND)
		error_wrap(&cause, "target shard %u", runner->action.target);
	else
		error_wrap(&cause, "it cannot write the next step");
	note_stall(runner, cause.text, false);
}

/* Once the store knows of the damage, a cluster replaces the node's data. */
static void
note_damage(struct move_runner *runner, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, settings_string(runner->settings, CONFIG_RUNTIME_DIR),
	    "sink-0.sock");
	if (runner->damage == NULL)
		runner->damage = damage_reporter_create(runner->loop, path);
	if (!damage_reporter_is_busy(runner->damage))
		damage_reporter_send(
		    runner->damage, view_reader_take_damaged(runner->reader));
	error_wrap(err, "its store is damaged (%s)",
	    runner->is_cluster ? "see kvctl cluster status"
			       : "stop the node, and run kvctl db repair");
	note_stall(runner, err->text, !runner->is_cluster);
}

static void
note_applied(struct move_runner *runner)
{
	const struct command *command = &runner->action.command;

	end_stall(runner);
	if (runner->action.kind == MOVE_HOLD) {
		runner->is_held = true;
		runner->lapse_count =
		    move_driver_holds(runner->driver).lapse_count;
		metrics_add(METRIC_MOVE_HOLDS, 0, 0, 1);
		return;
	}
	metrics_add(METRIC_MOVE_STEPS, 0, 0, 1);
	if (command->delta == SLOTS_PIECE)
		metrics_add(METRIC_MOVE_BYTES, 0, 0, command->value.size);
	if (command->delta == SLOTS_DONE)
		runner->handed_over_ms = moment_ms();
	if (step_names[command->delta] != NULL)
		log_event(LOG_INFO, "move_step", "step=%s target=%u",
		    step_names[command->delta], runner->action.target);
}

static void
on_outcome(void *context, enum move_outcome outcome, const struct error *err)
{
	struct move_runner *runner = context;

	if (outcome == MOVE_APPLIED)
		note_applied(runner);
	else if (outcome == MOVE_RETRY || runner->action.kind != MOVE_SEND)
		note_failure(runner, err);
	else
		log_event(LOG_WARN, "move_refused", "target=%u reason=\"%s\"",
		    runner->action.target, err->text);
	move_driver_on_outcome(runner->driver, outcome);
	runner->awaits_sink = false;
	loop_timer_start(runner->turn, 0);
}

static void
end_hold(struct move_runner *runner)
{
	struct move_holds holds = move_driver_holds(runner->driver);
	bool has_lapsed = holds.lapse_count > runner->lapse_count;

	runner->is_held = false;
	move_sink_end_hold(runner->sink);
	metrics_add(METRIC_MOVE_HOLD_MS, 0, 0, holds.last_ms);
	metrics_add(METRIC_MOVE_HOLD_LAPSES, 0, 0, has_lapsed);
	log_event(LOG_INFO, "move_hold", "ms=%" PRIu64 " lapsed=%s",
	    holds.last_ms, has_lapsed ? "yes" : "no");
}

/*
 * The last PURGE removes the successor from the slot table, by which all shards
 * redirect until their maps have the new owner. So it waits until this shard's
 * map has that, and until the others have polled once.
 */
static bool
would_lose_owner(const struct move_runner *runner)
{
	const struct slot_table *table = view_reader_slots(runner->reader);
	struct shard_map map = {0};
	bool is_known = true;
	struct move_step step;

	if (runner->action.command.delta != SLOTS_PURGE ||
	    table->successor == 0 ||
	    !move_step_decode(&runner->action.command, &step) ||
	    step.after.is_in_round)
		return false;
	if (moment_ms() < runner->handed_over_ms + SHARDER_POLL_MS)
		return true;
	sharder_state_copy_map(runner->state, &map);
	for (size_t i = 0; is_known && i < table->range_count; i++) {
		const struct slot_range *range = &table->ranges[i];

		is_known = range->state != SLOTS_PURGING ||
		    shard_map_run(&map, range->first).epoch > range->epoch;
	}
	shard_map_deinit(&map);
	return !is_known;
}

static void
ask_target(struct move_runner *runner)
{
	struct slice status;
	struct error err;

	if (move_target_ask(&runner->target, &runner->action, &status, &err) !=
	    STATUS_OK)
		note_failure(runner, &err);
	else
		move_driver_set_piece_bytes(
		    runner->driver, runner->target.piece_bytes);
	move_driver_on_status(runner->driver, status);
	loop_timer_start(runner->turn, 0);
}

static void
perform(struct move_runner *runner)
{
	const struct move_action *action = &runner->action;
	struct error err;

	if (action->kind == MOVE_WAIT) {
		if (action->obstacle != NULL)
			note_stall(runner, action->obstacle, false);
		loop_timer_start(runner->turn, action->duration_ms);
	} else if (action->kind == MOVE_ASK) {
		ask_target(runner);
	} else if (action->kind == MOVE_SEND) {
		move_target_note_sequence(&runner->target, action,
		    view_reader_slots(runner->reader)->shard,
		    view_reader_sequence(runner->reader));
		on_outcome(runner,
		    move_target_send(&runner->target, action, &err), &err);
	} else if (action->kind == MOVE_HOLD || !would_lose_owner(runner)) {
		runner->awaits_sink = true;
		move_sink_perform(runner->sink, action);
	} else {
		note_stall(runner,
		    "its map does not show the new owner of the slots yet",
		    false);
	}
}

/* R19. The table changes when the shard is fenced. */
static bool
has_joined(const struct move_runner *runner)
{
	const struct slot_table *table = view_reader_slots(runner->reader);

	return shard_instance_has_joined(table, runner->instance_id);
}

static enum status
take_turn(struct move_runner *runner, struct error *err)
{
	if (view_reader_refresh(runner->reader, err) != STATUS_OK)
		return err->code;
	if (!has_joined(runner)) {
		loop_stop(runner->loop);
		return STATUS_OK;
	}
	if (move_driver_next(runner->driver, runner->reader, moment_ms(),
		&runner->action, err) != STATUS_OK)
		return err->code;
	if (runner->is_held && !runner->action.is_held)
		end_hold(runner);
	if (runner->action.kind == MOVE_IDLE) {
		runner->is_idle = true;
		loop_stop(runner->loop);
		return STATUS_OK;
	}
	if (runner->sink == NULL &&
	    move_sink_create(runner->loop,
		settings_string(runner->settings, CONFIG_RUNTIME_DIR),
		on_outcome, runner, &runner->sink, err) != STATUS_OK)
		return err->code;
	perform(runner);
	return STATUS_OK;
}

static void
on_turn(void *context)
{
	struct move_runner *runner = context;
	enum status status;
	struct error err;

	loop_timer_start(runner->turn, CHECK_MS);
	if (!sharder_state_leads(runner->state)) {
		loop_stop(runner->loop);
		return;
	}
	if (runner->awaits_sink)
		return;
	/* Under a rate limit, the next step may not be due for a long time. */
	if (moment_ms() >= runner->failed_ms + RECOVERED_MS)
		end_stall(runner);
	status = take_turn(runner, &err);
	view_reader_rest(runner->reader);
	if (status == STATUS_OK)
		return;
	if (err.code == STATUS_CORRUPT)
		note_damage(runner, &err);
	else
		note_stall(runner, err.text, false);
}

static void *
run_moves(void *context)
{
	struct move_runner *runner = context;
	const struct view_reader_options options = {
	    .runtime_directory =
		settings_string(runner->settings, CONFIG_RUNTIME_DIR),
	    .data_directory =
		settings_string(runner->settings, CONFIG_DATA_DIR),
	    .clock = &clock_system,
	    .goes_by_store_clock = runner->is_cluster,
	    .cache_bytes = CACHE_BYTES};

	runner->loop = loop_create();
	runner->turn = loop_timer_create(runner->loop, on_turn, runner);
	runner->reader = view_reader_create(&options);
	runner->driver = move_driver_create(MOVE_PIECE_BYTES);
	loop_timer_start(runner->turn, 0);
	loop_run(runner->loop);
	end_stall(runner);
	damage_reporter_close(runner->damage);
	move_target_disconnect(&runner->target);
	move_sink_close(runner->sink);
	move_driver_close(runner->driver);
	view_reader_close(runner->reader);
	loop_timer_close(runner->turn);
	loop_close(runner->loop);
	atomic_store(&runner->has_ended, true);
	return NULL;
}

struct move_runner *
move_runner_start(struct sharder_state *state, const struct settings *settings,
    const struct shard_report *own)
{
	struct move_runner *runner = mem_new(sizeof(*runner));

	runner->state = runner->target.state = state;
	runner->settings = runner->target.settings = settings;
	runner->instance_id = own->instance_id;
	runner->is_cluster = own->is_cluster;
	runner->handed_over_ms = moment_ms();
	runner->log_limiter.interval_ms = LOG_INTERVAL_MS;
	if (pthread_create(&runner->thread, NULL, run_moves, runner) == 0)
		return runner;
	mem_free(runner);
	return NULL;
}

bool
move_runner_has_ended(struct move_runner *runner)
{
	return atomic_load(&runner->has_ended);
}

bool
move_runner_close(struct move_runner *runner)
{
	bool is_idle;

	if (runner == NULL)
		return false;
	CHECK(pthread_join(runner->thread, NULL) == 0);
	is_idle = runner->is_idle;
	mem_free(runner);
	return is_idle;
}
