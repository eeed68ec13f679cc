#include "frontend/kvctl/live_import.h"

#include <string.h>

#include "common/os/clock.h"
#include "frontend/kvctl/arguments.h"
#include "frontend/kvctl/import_contents.h"
#include "frontend/kvctl/import_run.h"
#include "frontend/kvctl/live_compare.h"
#include "frontend/migration/batch_writer.h"
#include "frontend/migration/deadline.h"
#include "frontend/migration/deadline_pass.h"
#include "frontend/migration/replica_link.h"
#include "frontend/protocol/frame_reply.h"
#include "frontend/protocol/frame_request.h"

#define TURN_MS 200
/* Pieces of the stream between two steps over the keys. */
#define PIECES_PER_STEP 100

/* -- The mark -- */

/* Deletes the keys of the range, which can be done any number of times. */
static enum status
delete_range(void *context, struct error *err)
{
	struct live_import *live = context;

	for (unsigned i = live->first_database; i <= live->last_database; i++) {
		const struct frame_request request = {
		    .opcode = FRAME_OPCODE_DELETE_RANGE,
		    .database = (uint8_t)i,
		    .start = live->scope.keys.start,
		    .end = live->scope.keys.end,
		};
		struct frame_reply reply;

		while (failover_call(&live->nodes, &request, &reply, err) !=
		    STATUS_OK)
			if (!failover_is_passing(err->code))
				return err->code;
	}
	return STATUS_OK;
}

enum status
live_import_restart(
    struct live_import *live, const struct import_mark *mark, struct error *err)
{
	const struct import_mark none = {.phase = IMPORT_COPYING};

	if (key_range_is_all(&live->scope.keys))
		return batch_writer_mark(live->writer, mark,
		    live->scope.database < 0 ? "FLUSHALL" : "FLUSHDB", err);
	/* Nobody goes on with what is half deleted. */
	if (batch_writer_mark(live->writer, &none, NULL, err) != STATUS_OK ||
	    delete_range(live, err) != STATUS_OK)
		return err->code;
	return batch_writer_mark(live->writer, mark, NULL, err);
}

/* -- The copy -- */

static void
on_progress(void *context, const struct progress *progress)
{
	struct live_import *live = context;

	pace_keep(&live->pace, progress->bytes - live->applied.bytes);
	live->applied = *progress;
	live_import_show(live);
}

/* Writes all that the copy has, and the mark behind it. */
static enum status
write_copy(
    struct live_import *live, const struct copy_name *copy, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct import_contents contents = {0};
	struct import_options options = {
	    .kvctl = live->kvctl,
	    .path = path,
	    .goes_on = true,
	    .errors_max = live->errors_max,
	    .later_ms = DEADLINE_HOLD_MS,
	    .keeps_expired = true,
	    .has_database = live->scope.database >= 0,
	    .database = (uint8_t)live->scope.database,
	    .contents = &contents,
	    .context = live,
	    .on_progress = on_progress,
	};
	struct import_mark mark = *live->mark;
	struct import_counts counts;
	enum exit_code code;

	live->applied = (struct progress){0};
	spool_copy_path(live->spool, copy, path);
	code = import_run(&options, &counts);
	if (code != EXIT_DONE &&
	    (!counts.is_whole || counts.wrong > live->errors_max))
		return error_set(err, STATUS_INVALID,
		    "the copy could not be written as a whole; the same "
		    "command goes on with it");
	live_import_say("the copy is written: %llu keys in %.1f s",
	    (unsigned long long)counts.written, counts.seconds);
	mark.phase = IMPORT_FOLLOWING;
	memcpy(mark.id, copy->id, sizeof(mark.id));
	mark.position = copy->offset;
	mark.database = contents.stream_database;
	mark.horizon_ms = DEADLINE_HORIZON_NONE;
	if (batch_writer_mark(live->writer, &mark, NULL, err) != STATUS_OK)
		return err->code;
	return spool_drop_copy(live->spool, copy, err);
}

/* Takes the copy that is here, in place of an earlier one if there was one. */
static enum status
take_copy(struct live_import *live, const struct spool_extent *extent,
    struct error *err)
{
	const struct import_mark mark = {
	    .phase = IMPORT_COPYING, .copy = extent->copy};
	bool is_begun = live->mark->phase == IMPORT_COPYING &&
	    copy_name_equal(&live->mark->copy, &extent->copy);

	if (!is_begun && live->mark->copy.id[0] != '\0')
		live_import_say(
		    "the source had to begin anew: the copy of before goes");
	if (!is_begun && live_import_restart(live, &mark, err) != STATUS_OK)
		return err->code;
	return write_copy(live, &extent->copy, err);
}

/* -- The stream -- */

static bool
on_refusal(void *context, const struct error *err)
{
	struct live_import *live = context;

	if (live->refused >= live->errors_max) {
		live_import_say(
		    "--max-errors says how many single commands may be left "
		    "out");
		return false;
	}
	live->refused++;
	live_import_say("left out: %s", err->text);
	return true;
}

static void
enter_stream(struct live_import *live)
{
	const struct stream_applier_options options = {
	    .writer = live->writer,
	    .scope = live->scope,
	    .skipped = live->kvctl->arguments->options[OPTION_SKIP],
	    .damage = "the stream of the source",
	    .channel = LIVE_COMPARE_CHANNEL,
	    .on_message = live_compare_on_message,
	    .on_refusal = on_refusal,
	    .on_clear = delete_range,
	    .context = live,
	};

	live->applier = stream_applier_create(&options);
	live->received_ms = clock_wall_ms(&clock_system);
	live->dropped = live->mark->position;
	spool_reader_init(&live->reader, live->spool, &live->mark->copy,
	    live->mark->position);
}

void
live_import_leave_stream(struct live_import *live)
{
	char left_out[200];

	if (live->applier == NULL)
		return;
	stream_applier_describe_left_out(
	    live->applier, left_out, sizeof(left_out));
	if (left_out[0] != '\0')
		live_import_say("commands left out: %s", left_out);
	stream_applier_close(live->applier);
	live->applier = NULL;
	spool_reader_deinit(&live->reader);
	buffer_deinit(&live->bytes);
}

/* Waits for the copy, and has the node follow behind it. */
static enum status
settle(struct live_import *live, struct error *err)
{
	for (;;) {
		struct replica_state state;
		struct spool_extent extent;
		enum status status = STATUS_OK;

		replica_link_look(live->link, &state);
		if (state.phase == REPLICA_FAILED)
			return error_copy(err, &state.failure);
		extent = spool_look(live->spool);
		if (live->mark->phase == IMPORT_FOLLOWING &&
		    extent.id[0] != '\0' &&
		    copy_name_equal(&live->mark->copy, &extent.copy)) {
			enter_stream(live);
			return STATUS_OK;
		}
		if (extent.has_copy)
			status = take_copy(live, &extent, err);
		else
			spool_await(
			    live->spool, &extent.copy, extent.end, TURN_MS);
		/* The source may have begun anew once more meanwhile. */
		if (status != STATUS_OK && status != STATUS_CONFLICT)
			return status;
		live_import_show(live);
	}
}

/* Nothing more is here: writes what waits, and removes what is done with. */
static enum status
catch_up(struct live_import *live, uint64_t timeout_ms, struct error *err)
{
	struct replica_state state;
	struct spool_extent extent;

	/* What is not here yet comes later than now. */
	live->received_ms = clock_wall_ms(&clock_system);
	extent = spool_look(live->spool);
	stream_applier_set_id(live->applier, extent.id);
	if (stream_applier_flush(live->applier, err) != STATUS_OK)
		return err->code;
	if (live->mark->position - live->dropped >= SPOOL_SEGMENT_BYTES) {
		live->dropped = live->mark->position;
		if (spool_drop_until(live->spool, &live->reader.copy,
			live->mark->position, err) != STATUS_OK)
			return err->code;
	}
	replica_link_look(live->link, &state);
	if (state.phase == REPLICA_FAILED)
		return error_copy(err, &state.failure);
	spool_await(
	    live->spool, &live->reader.copy, live->reader.position, timeout_ms);
	return STATUS_OK;
}

static enum status
step(struct live_import *live, uint64_t timeout_ms, struct error *err)
{
	size_t before = buffer_size(&live->bytes);

	if (spool_reader_next(&live->reader, &live->bytes, &live->received_ms,
		err) != STATUS_OK)
		return err->code;
	if (buffer_size(&live->bytes) > before) {
		/* Not while clients wait for the rest. */
		if (live->gate.closed_ms == 0)
			pace_keep(
			    &live->pace, buffer_size(&live->bytes) - before);
		return stream_applier_take(
		    live->applier, &live->bytes, live->received_ms, err);
	}
	return catch_up(live, timeout_ms, err);
}

enum status
live_import_step(
    struct live_import *live, uint64_t timeout_ms, struct error *err)
{
	enum status status = step(live, timeout_ms, err);

	live_import_show(live);
	if (status != STATUS_CONFLICT)
		return status;
	live_import_leave_stream(live);
	return settle(live, err);
}

/* -- Deadlines -- */

/* Goes on with the stream; CONFLICT: the source has begun anew. */
static enum status
take_pieces(void *context, struct error *err)
{
	struct live_import *live = context;
	struct copy_name copy = live->reader.copy;

	for (int i = 0; i < PIECES_PER_STEP; i++)
		if (live_import_step(live, 0, err) != STATUS_OK)
			return err->code;
	return copy_name_equal(&copy, &live->reader.copy)
	    ? STATUS_OK
	    : error_set(err, STATUS_CONFLICT, "there is another copy");
}

enum status
live_import_pass(
    struct live_import *live, uint64_t horizon_ms, struct error *err)
{
	const struct deadline_pass pass = {.nodes = &live->nodes,
	    .writer = live->writer,
	    .first_database = live->first_database,
	    .last_database = live->last_database,
	    .range = live->scope.keys,
	    .horizon_ms = horizon_ms,
	    .on_page = live->applier != NULL ? take_pieces : NULL,
	    .context = live};

	return deadline_pass_run(&pass, err);
}

enum status
live_import_set_horizon(
    struct live_import *live, uint64_t horizon_ms, struct error *err)
{
	enum status status;

	do {
		uint64_t before_ms = live->mark->horizon_ms;

		/* Until all keys are gone over, the sooner of both is true. */
		stream_applier_set_horizon(live->applier, horizon_ms,
		    before_ms < horizon_ms ? before_ms : horizon_ms);
		status = stream_applier_flush(live->applier, err);
		if (status != STATUS_OK)
			return status;
		status = live_import_pass(live, horizon_ms, err);
	} while (status == STATUS_CONFLICT);
	if (status != STATUS_OK)
		return status;
	stream_applier_set_horizon(live->applier, horizon_ms, horizon_ms);
	return stream_applier_flush(live->applier, err);
}

/* -- The beginning -- */

/* Has the spool go on where the node is. */
static enum status
fit_spool(struct live_import *live, struct error *err)
{
	const struct import_mark *mark = live->mark;
	struct spool_extent extent = spool_look(live->spool);

	if (mark->phase != IMPORT_FOLLOWING ||
	    (extent.id[0] != '\0' &&
		copy_name_equal(&mark->copy, &extent.copy) &&
		mark->position >= extent.begin && mark->position <= extent.end))
		return STATUS_OK;
	return spool_resume(
	    live->spool, &mark->copy, mark->id, mark->position, err);
}

/*
 * Some keys may have ended here that the source has prolonged since: who was to
 * be switched and was left alone for long needs a new copy.
 */
static enum status
check_horizon(struct live_import *live, struct error *err)
{
	const struct import_mark none = {.phase = IMPORT_COPYING};

	if (live->mark->phase != IMPORT_FOLLOWING ||
	    live->mark->horizon_ms == DEADLINE_HORIZON_NONE ||
	    clock_wall_ms(&clock_system) < live->mark->horizon_ms)
		return STATUS_OK;
	live_import_say(
	    "the switch that was begun is too long ago: everything is copied "
	    "anew");
	if (live_import_restart(live, &none, err) != STATUS_OK)
		return err->code;
	return spool_clear(live->spool, err);
}

enum status
live_import_begin(struct live_import *live, struct error *err)
{
	if (check_horizon(live, err) != STATUS_OK ||
	    fit_spool(live, err) != STATUS_OK)
		return err->code;
	live->link = replica_link_start(&live->address, live->spool);
	if (settle(live, err) != STATUS_OK)
		return err->code;
	return live->mark->horizon_ms == DEADLINE_HORIZON_NONE
	    ? STATUS_OK
	    : live_import_set_horizon(live, DEADLINE_HORIZON_NONE, err);
}
