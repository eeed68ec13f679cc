#include "common/engine/move/move_driver.h"

#include "common/base/arithmetic.h"
#include "common/base/backoff.h"
#include "common/base/mem.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/move/move_round.h"
#include "common/engine/shard/slot_table.h"

/* R18: a hold follows a short round, or several that were no smaller. */
#define SHORT_ROUND_MS 200u
#define STALLED_ROUNDS_MAX 3u

/* Between the rounds that wait for the next hold. */
#define ROUND_PAUSE_MS 20u

/*
 * R15: readings in a row, about 4 s, before differing clocks cancel. The clock
 * of a cluster stands still during an election, and catches up afterwards.
 */
#define SKEWED_READINGS_MAX 24u

#define RETRY_MS_MIN 2u
#define RETRY_MS_MAX 250u

/* Under a rate limit, a piece has at most the bytes of this time. */
#define PIECE_MS 100u

/* The timing of one move. Zeroed for the next. */
struct pace {
	struct move_id id;
	enum move_cause cause; /* for a CANCEL that is due */
	unsigned skewed_count; /* readings of the clocks in a row */
	uint64_t next_piece_us; /* by the rate limit */
	/* The round that this driver has begun, until it has ended: */
	uint64_t round_start;
	uint64_t round_began_ms;
	uint64_t bytes_before_round;
	uint64_t least_round_bytes; /* 0: no round has ended */
	unsigned stalled_count;
	uint64_t
	    final_start; /* of the round that has every write; 0: not known */
	bool is_round_short;
	bool is_held;
	uint64_t hold_began_ms;
	uint64_t next_hold_ms;
	struct move_holds holds;
};

struct move_driver {
	size_t piece_bytes;
	struct pace pace;
	struct move_status own;
	struct buffer own_bytes;
	bool has_target;
	struct move_status target;
	struct buffer target_bytes;
	uint64_t asked_ms;
	enum move_phase asked_phase; /* of this shard, at that time */
	uint64_t retry_ms; /* the last delay; 0 after a success */
	uint64_t delay_ms; /* before the next action */
	/* The current action: */
	uint64_t now_ms;
	enum move_action_kind kind;
	const char *obstacle;
	struct move_step step;
	struct move_round round;
	struct buffer command_bytes;
};

struct move_driver *
move_driver_create(size_t piece_bytes)
{
	struct move_driver *driver = mem_new(sizeof(*driver));

	driver->piece_bytes = piece_bytes;
	return driver;
}

void
move_driver_close(struct move_driver *driver)
{
	if (driver == NULL)
		return;
	buffer_deinit(&driver->own_bytes);
	buffer_deinit(&driver->target_bytes);
	buffer_deinit(&driver->command_bytes);
	move_round_deinit(&driver->round);
	mem_free(driver);
}

void
move_driver_set_piece_bytes(struct move_driver *driver, size_t bytes)
{
	driver->piece_bytes = bytes;
}

/* The functions below choose an action, and fill in the step if it has one. */

static enum status
choose(struct move_driver *driver, enum move_action_kind kind,
    enum command_slots_step step)
{
	driver->kind = kind;
	driver->step.kind = step;
	return STATUS_OK;
}

static enum status
wait_for(struct move_driver *driver, uint64_t delay_ms)
{
	driver->kind = MOVE_WAIT;
	driver->delay_ms = delay_ms;
	return STATUS_OK;
}

/* Waits, longer each time, and then asks the target again. */
static enum status
back_off(struct move_driver *driver)
{
	driver->has_target = false;
	driver->retry_ms =
	    backoff_next(driver->retry_ms, RETRY_MS_MIN, RETRY_MS_MAX);
	return wait_for(driver, driver->retry_ms);
}

static enum status
wait_at(struct move_driver *driver, const char *obstacle)
{
	driver->obstacle = obstacle;
	return back_off(driver);
}

static enum status
cancel(struct move_driver *driver, enum move_cause cause)
{
	driver->step.cause = cause;
	return choose(driver, MOVE_SUBMIT, SLOTS_CANCEL);
}

static enum status
purge(struct move_driver *driver, struct view_reader *reader, struct error *err)
{
	struct move_step *step = &driver->step;

	step->id = (struct move_id){.sequence = driver->own.table_sequence};
	step->before = driver->own.cursor;
	slot_table_collect(
	    view_reader_slots(reader), SLOTS_PURGING, &step->slots);
	(void)choose(driver, MOVE_SUBMIT, SLOTS_PURGE);
	return move_round_read(
	    &driver->round, reader, driver->piece_bytes, step, err);
}

static enum status
send_piece(
    struct move_driver *driver, struct view_reader *reader, struct error *err)
{
	struct pace *pace = &driver->pace;
	struct move_step *step = &driver->step;
	/* Clients wait during a hold or a handover, so no limit applies. */
	uint64_t rate =
	    pace->is_held || driver->own.state.phase == MOVE_RELEASED
	    ? 0
	    : driver->own.state.bytes_per_s;
	uint64_t now_us = driver->now_ms * 1000;
	size_t bytes_max = driver->piece_bytes;

	if (rate > 0 && pace->next_piece_us / 1000 > driver->now_ms)
		return wait_for(driver,
		    u64_min(pace->next_piece_us / 1000 - driver->now_ms,
			RETRY_MS_MAX));
	if (rate > 0)
		bytes_max = u64_min(bytes_max, rate / (1000 / PIECE_MS) + 1);
	step->before = driver->target.cursor;
	(void)choose(driver, MOVE_SEND, SLOTS_PIECE);
	if (move_round_read(&driver->round, reader, bytes_max, step, err) !=
	    STATUS_OK)
		return err->code;
	if (rate > 0)
		pace->next_piece_us = u64_max(pace->next_piece_us, now_us) +
		    step->entries.size * 1000000 / rate;
	if (!step->before.is_in_round) {
		pace->round_start = step->after.start;
		pace->round_began_ms = driver->now_ms;
		pace->bytes_before_round = step->before.bytes;
	}
	return STATUS_OK;
}

/* Returns false unless this driver's round has just ended. */
static bool
measure_round(struct move_driver *driver)
{
	struct pace *pace = &driver->pace;
	uint64_t least = pace->least_round_bytes;
	uint64_t bytes =
	    u64_excess(driver->target.cursor.bytes, pace->bytes_before_round);

	if (pace->round_start != driver->target.cursor.start)
		return false;
	pace->round_start = 0;
	pace->is_round_short =
	    driver->now_ms - pace->round_began_ms < SHORT_ROUND_MS;
	if (least > 0 && bytes >= least - least / 8)
		pace->stalled_count++;
	else
		pace->least_round_bytes = bytes + 1;
	return true;
}

static enum status
follow_round(
    struct move_driver *driver, struct view_reader *reader, struct error *err)
{
	struct pace *pace = &driver->pace;
	bool has_just_ended = measure_round(driver);

	/* R4: another round begins only if this RELEASE can never apply. */
	driver->step.start = driver->target.cursor.start;
	if (driver->own.written_sequence <= driver->step.start)
		return choose(driver, MOVE_SUBMIT, SLOTS_RELEASE);
	if (pace->is_held ||
	    (!pace->is_round_short && pace->stalled_count < STALLED_ROUNDS_MAX))
		return send_piece(driver, reader, err);
	if (driver->now_ms >= pace->next_hold_ms) {
		driver->kind = MOVE_HOLD;
		return STATUS_OK;
	}
	return has_just_ended ? wait_for(driver, ROUND_PAUSE_MS)
			      : send_piece(driver, reader, err);
}

/* The target has read its clock at some time since it was asked. */
static bool
clocks_differ(const struct move_driver *driver)
{
	uint64_t own_ms = driver->own.clock_ms;
	uint64_t target_ms = driver->target.clock_ms;

	return target_ms > own_ms + MOVE_CLOCK_SKEW_MS_MAX ||
	    target_ms + (driver->now_ms - driver->asked_ms) +
		MOVE_CLOCK_SKEW_MS_MAX <
	    own_ms;
}

static bool
is_closed_at_target(const struct move_driver *driver)
{
	return driver->target.closed.sequence >= driver->own.state.id.sequence;
}

static enum status
open_import(struct move_driver *driver)
{
	enum move_phase phase = driver->target.state.phase;

	/* Two shards that export to each other must not wait for each other. */
	if (phase == MOVE_EXPORTING || phase == MOVE_IMPORTING)
		return cancel(driver, MOVE_CAUSE_TARGET_BUSY);
	if (phase != MOVE_NONE || driver->target.purging_count > 0)
		return wait_at(
		    driver, "the target has not finished its previous move");
	return choose(driver, MOVE_SEND, SLOTS_IMPORT);
}

static enum status
copy(struct move_driver *driver, struct view_reader *reader, struct error *err)
{
	const struct move_status *target = &driver->target;

	if (is_closed_at_target(driver))
		return cancel(driver, MOVE_CAUSE_ABANDONED);
	if (clocks_differ(driver))
		return ++driver->pace.skewed_count < SKEWED_READINGS_MAX
		    ? back_off(driver)
		    : cancel(driver, MOVE_CAUSE_CLOCKS);
	driver->pace.skewed_count = 0;
	if (target->state.phase != MOVE_IMPORTING ||
	    !move_id_equal(&target->state.id, &driver->own.state.id))
		return open_import(driver);
	/* R9. */
	if (view_reader_sequence(reader) < target->cursor.start)
		return wait_at(driver,
		    "this node lacks writes that the target has already "
		    "received from this shard");
	return move_cursor_is_complete(&target->cursor)
	    ? follow_round(driver, reader, err)
	    : send_piece(driver, reader, err);
}

static enum status
ask_target(struct move_driver *driver)
{
	driver->kind = MOVE_ASK;
	driver->asked_ms = driver->now_ms;
	driver->asked_phase = driver->own.state.phase;
	return STATUS_OK;
}

/* Reads the round that would follow the target's, up to its first entry. */
static enum status
find_unsent(struct move_driver *driver, struct view_reader *reader,
    bool *has_unsent, struct error *err)
{
	struct move_step step = driver->step;
	struct buffer key = {0};
	enum status status;

	step.kind = SLOTS_PIECE;
	step.before = driver->target.cursor;
	do {
		status = move_round_read(
		    &driver->round, reader, driver->piece_bytes, &step, err);
		buffer_replace(&key, step.after.key);
		step.before = step.after;
		step.before.key = buffer_slice(&key);
		*has_unsent = step.entries.size > 0;
	} while (status == STATUS_OK && !*has_unsent && step.after.is_in_round);
	buffer_deinit(&key);
	return status;
}

/*
 * R23: a target whose volume was rolled back gets the rounds that it has lost.
 * If it has lost the import, the keys stay here for `kvctl shard rejoin`.
 */
static enum status
acquire_if_complete(
    struct move_driver *driver, struct view_reader *reader, struct error *err)
{
	const struct move_status *target = &driver->target;
	bool is_importing = target->state.phase == MOVE_IMPORTING &&
	    move_id_equal(&target->state.id, &driver->own.state.id);
	bool has_unsent = !move_cursor_is_complete(&target->cursor);

	if (is_importing && !has_unsent &&
	    target->cursor.start == driver->pace.final_start)
		return choose(driver, MOVE_SEND, SLOTS_ACQUIRE);
	/* Another leader may have sent more since the target was asked. */
	if (driver->asked_phase != MOVE_RELEASED)
		return ask_target(driver);
	if (!is_importing)
		return choose(driver, MOVE_SEND, SLOTS_DROP);
	if (!has_unsent &&
	    find_unsent(driver, reader, &has_unsent, err) != STATUS_OK)
		return err->code;
	if (has_unsent)
		return send_piece(driver, reader, err);
	driver->pace.final_start = target->cursor.start;
	return choose(driver, MOVE_SEND, SLOTS_ACQUIRE);
}

/* If a rejoin has closed the import instead, only this shard has the keys. */
static enum status
hand_over(
    struct move_driver *driver, struct view_reader *reader, struct error *err)
{
	if (!is_closed_at_target(driver))
		return acquire_if_complete(driver, reader, err);
	return driver->target.closed.is_acquired
	    ? choose(driver, MOVE_SUBMIT, SLOTS_DONE)
	    : wait_at(driver,
		  "the target has ended the import without taking the slots: "
		  "run kvctl shard rejoin on the source");
}

static enum status
decide(
    struct move_driver *driver, struct view_reader *reader, struct error *err)
{
	const struct move_state *state = &driver->own.state;

	driver->step =
	    (struct move_step){.features = view_reader_features(reader),
		.id = state->id,
		.source = state->source,
		.target = state->target,
		.epoch = state->epoch,
		.released_ms = state->released_ms,
		.slots = state->slots};
	if (driver->delay_ms > 0)
		return wait_for(driver, driver->delay_ms);
	if (state->phase == MOVE_NONE || state->phase == MOVE_IMPORTING) {
		driver->kind = MOVE_IDLE;
		return driver->own.purging_count > 0
		    ? purge(driver, reader, err)
		    : STATUS_OK;
	}
	if (state->phase == MOVE_EXPORTING &&
	    driver->pace.cause != MOVE_CAUSE_NONE)
		return cancel(driver, driver->pace.cause);
	if (!driver->has_target)
		return ask_target(driver);
	if (state->phase == MOVE_RELEASED)
		return hand_over(driver, reader, err);
	if (state->phase == MOVE_EXPORTING)
		return copy(driver, reader, err);
	return is_closed_at_target(driver)
	    ? choose(driver, MOVE_SUBMIT, SLOTS_DONE)
	    : choose(driver, MOVE_SEND, SLOTS_DROP);
}

/* R18. A hold also covers the time from RELEASE to DONE. */
static void
follow_hold(struct pace *pace, enum move_phase phase, uint64_t now_ms)
{
	uint64_t held_ms = now_ms - pace->hold_began_ms;

	if (!pace->is_held ||
	    (held_ms < MOVE_HOLD_MS &&
		(phase == MOVE_EXPORTING || phase == MOVE_RELEASED)))
		return;
	pace->is_held = false;
	pace->holds.last_ms = u64_min(held_ms, MOVE_HOLD_MS);
	pace->next_hold_ms = now_ms + MOVE_HOLD_MS;
	if (phase == MOVE_EXPORTING &&
	    ++pace->holds.lapse_count >= MOVE_LAPSES_MAX)
		pace->cause = MOVE_CAUSE_LAPSES;
}

static enum status
read_own_status(
    struct move_driver *driver, struct view_reader *reader, struct error *err)
{
	const struct move_state *state = &driver->own.state;

	buffer_clear(&driver->own_bytes, SIZE_MAX);
	if (move_status_read(reader, 0, &driver->own_bytes, err) != STATUS_OK)
		return err->code;
	if (!move_status_decode(buffer_slice(&driver->own_bytes), &driver->own))
		return error_set(err, STATUS_CORRUPT,
		    "the entries under \"" MOVE_KEY_PREFIX "\" are malformed");
	if (!move_id_equal(&driver->pace.id, &state->id)) {
		driver->pace = (struct pace){.id = state->id};
		driver->has_target = false;
	}
	return STATUS_OK;
}

enum status
move_driver_next(struct move_driver *driver, struct view_reader *reader,
    uint64_t now_ms, struct move_action *out, struct error *err)
{
	const struct move_state *state = &driver->own.state;

	driver->now_ms = now_ms;
	driver->obstacle = NULL;
	buffer_clear(&driver->command_bytes, 4 * MOVE_PIECE_BYTES);
	if (read_own_status(driver, reader, err) != STATUS_OK)
		return err->code;
	follow_hold(&driver->pace, state->phase, now_ms);
	if (decide(driver, reader, err) != STATUS_OK)
		return err->code;
	*out = (struct move_action){.kind = driver->kind,
	    .is_held = driver->pace.is_held,
	    .obstacle = driver->obstacle,
	    .target = state->target,
	    .instance_id = state->id.instance_id,
	    .duration_ms =
		driver->kind == MOVE_HOLD ? MOVE_HOLD_MS : driver->delay_ms};
	driver->delay_ms = 0;
	if (driver->kind == MOVE_SUBMIT || driver->kind == MOVE_SEND)
		out->command =
		    move_step_encode(&driver->step, &driver->command_bytes);
	if (driver->kind == MOVE_IDLE)
		move_round_deinit(&driver->round);
	return STATUS_OK;
}

void
move_driver_on_status(struct move_driver *driver, struct slice bytes)
{
	buffer_replace(&driver->target_bytes, bytes);
	driver->has_target = move_status_decode(
	    buffer_slice(&driver->target_bytes), &driver->target);
	if (!driver->has_target)
		(void)back_off(driver);
}

/* Saves asking the target after each piece, and while clients wait. */
static void
predict_target(struct move_driver *driver)
{
	const struct move_step *step = &driver->step;
	struct move_status *target = &driver->target;

	if (step->kind == SLOTS_PIECE) {
		buffer_replace(&driver->target_bytes, step->after.key);
		target->cursor = step->after;
		target->cursor.key = buffer_slice(&driver->target_bytes);
	} else if (step->kind == SLOTS_ACQUIRE) {
		target->closed = (struct move_closed){step->id.sequence, true};
	} else {
		driver->has_target = false;
	}
}

void
move_driver_on_outcome(struct move_driver *driver, enum move_outcome outcome)
{
	struct pace *pace = &driver->pace;
	bool is_import = driver->kind == MOVE_SEND &&
	    (driver->step.kind == SLOTS_IMPORT ||
		driver->step.kind == SLOTS_PIECE);

	if (outcome != MOVE_APPLIED) {
		if (is_import && outcome != MOVE_RETRY)
			pace->cause = outcome == MOVE_FULL
			    ? MOVE_CAUSE_TARGET_FULL
			    : MOVE_CAUSE_REFUSED;
		(void)back_off(driver);
		return;
	}
	driver->retry_ms = 0;
	if (driver->kind == MOVE_SEND)
		predict_target(driver);
	if (driver->kind == MOVE_SUBMIT && driver->step.kind == SLOTS_RELEASE)
		pace->final_start = driver->step.start;
	if (driver->kind == MOVE_HOLD) {
		pace->is_held = true;
		pace->hold_began_ms = driver->now_ms;
		pace->holds.count++;
	}
}

struct move_holds
move_driver_holds(const struct move_driver *driver)
{
	return driver->pace.holds;
}
