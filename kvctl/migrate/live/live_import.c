#include "kvctl/migrate/live/live_import.h"

#include "common/os/clock.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/target/deadline.h"
#include "kvctl/migrate/target/deadline_pass.h"
#include "kvctl/migrate/stream/document_reader.h"
#include "kvctl/migrate/stream/stream_preview.h"
#include "kvctl/migrate/source/replica_link.h"

#define TURN_MS 200
#define IDLE_MS 20
/* Pieces of the stream between two steps over the keys. */
#define PIECES_PER_STEP 100

/* -- The stream -- */

static enum status
enter_stream(struct live_import *live, struct error *err)
{
	struct stream_applier_options options = {
	    .targets = &live->targets,
	    .skipped = live->kvctl->arguments->options[OPTION_SKIP],
	    .skips_libraries = !live_import_takes_libraries(live),
	    .skips_indexes = live != live->group->imports ||
		kvctl_has_key_range(live->kvctl),
	    .losses_left = &live->losses_left,
	};
	const struct import_mark mark = live_import_mark(live);

	if (live_documents_open(live, err) != STATUS_OK)
		return err->code;
	options.edited = live->documents.edited;
	options.reader = live->documents.reader;
	live->applier = stream_applier_create(&options);
	live->received_ms = clock_wall_ms(&clock_system);
	live->dropped = mark.position;
	spool_reader_init(
	    &live->reader, live->spool, &mark.copy, mark.position);
	return STATUS_OK;
}

void
live_import_leave_stream(struct live_import *live)
{
	char left_out[200];

	live_import_end_preview(live);
	live_documents_close(live);
	if (live->applier == NULL)
		return;
	stream_applier_describe_left_out(
	    live->applier, left_out, sizeof(left_out));
	if (left_out[0] != '\0')
		import_print("commands left out: %s", left_out);
	import_report_split(stream_applier_count(live->applier).split);
	stream_applier_close(live->applier);
	live->applier = NULL;
	spool_reader_deinit(&live->reader);
	buffer_deinit(&live->bytes);
}

/* Waits for the full copy, and then has the node follow the stream. */
static enum status
settle(struct live_import *live, struct error *err)
{
	for (;;) {
		const struct import_mark mark = live_import_mark(live);
		struct replica_state state;
		struct spool_extent extent;
		enum status status = STATUS_OK;

		replica_link_look(live->link, &state);
		if (state.phase == REPLICA_FAILED)
			return error_copy(err, &state.failure);
		extent = spool_look(live->spool);
		if (mark.phase == IMPORT_FOLLOWING && !live->needs_snapshot &&
		    extent.id[0] != '\0' &&
		    copy_name_equal(&mark.copy, &extent.copy))
			return enter_stream(live, err);
		if (extent.has_copy)
			status =
			    live_import_load_snapshot(live, &extent.copy, err);
		else
			spool_await(
			    live->spool, &extent.copy, extent.end, TURN_MS);
		/* The source may have started another full resync meanwhile. */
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
	bool has_worked;

	/* Data that has not arrived yet is received after this time. */
	live->received_ms = clock_wall_ms(&clock_system);
	extent = spool_look(live->spool);
	stream_applier_set_id(live->applier, extent.id);
	if (stream_applier_flush(live->applier, err) != STATUS_OK)
		return err->code;
	if (live_import_mark(live).position - live->dropped >=
	    SPOOL_SEGMENT_BYTES) {
		live->dropped = live_import_mark(live).position;
		if (spool_drop_until(live->spool, &live->reader.copy,
			live->dropped, err) != STATUS_OK)
			return err->code;
	}
	replica_link_look(live->link, &state);
	if (state.phase == REPLICA_FAILED)
		return error_copy(err, &state.failure);
	if (live_documents_step(live, &has_worked, err) != STATUS_OK)
		return err->code;
	if (!has_worked)
		spool_await(live->spool, &live->reader.copy,
		    live->reader.position, timeout_ms);
	return STATUS_OK;
}

static enum status
step(struct live_import *live, uint64_t timeout_ms, struct error *err)
{
	size_t before;

	/* A stop may have left commands in the buffer. */
	if (stream_applier_take(live->applier, &live->bytes, live->received_ms,
		err) != STATUS_OK)
		return err->code;
	if (stream_applier_count(live->applier).is_at_stop)
		return STATUS_OK;
	before = buffer_size(&live->bytes);
	if (spool_reader_next(&live->reader, &live->bytes, &live->received_ms,
		err) != STATUS_OK)
		return err->code;
	if (live->documents.reader != NULL) {
		const struct spool_extent extent = spool_look(live->spool);

		document_reader_set_id(live->documents.reader, extent.id);
	}
	if (buffer_size(&live->bytes) == before)
		return catch_up(live, timeout_ms, err);
	/* --rate does not apply while clients wait. */
	if (live->gate.closed_ms == 0)
		pace_keep(&live->pace, buffer_size(&live->bytes) - before);
	return stream_applier_take(
	    live->applier, &live->bytes, live->received_ms, err);
}

void
live_import_begin_preview(struct live_import *live)
{
	/* Before Redis 7.0, min-replicas-to-write does not stop scripts. */
	live->preview = stream_preview_create(&live->reader,
	    stream_applier_count(live->applier).position,
	    live->facts.major < 7);
}

void
live_import_end_preview(struct live_import *live)
{
	stream_preview_close(live->preview);
	live->preview = NULL;
}

uint64_t
live_import_position(const struct live_import *live)
{
	return live->preview != NULL
	    ? stream_preview_position(live->preview)
	    : stream_applier_count(live->applier).position;
}

static enum status
step_preview(struct live_import *live, uint64_t timeout_ms, struct error *err)
{
	struct replica_state state;
	bool has_write;

	if (stream_preview_step(live->preview, timeout_ms, &has_write, err) !=
	    STATUS_OK)
		return err->code;
	/* That write may depend on the deletions before it. */
	if (has_write)
		live_import_end_preview(live);
	replica_link_look(live->link, &state);
	return state.phase == REPLICA_FAILED ? error_copy(err, &state.failure)
					     : STATUS_OK;
}

enum status
live_import_step(
    struct live_import *live, uint64_t timeout_ms, struct error *err)
{
	enum status status = live->preview != NULL
	    ? step_preview(live, timeout_ms, err)
	    : step(live, timeout_ms, err);

	live_import_show(live);
	if (status != STATUS_CONFLICT)
		return status;
	live_import_leave_stream(live);
	/* Clients may write to the node by now; a new copy would erase that. */
	if (live->gate.closed_ms != 0)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the source started a full resync during the cutover; it "
		    "may have restarted or failed over");
	return settle(live, err);
}

enum status
live_import_step_all(struct live_group *group, struct error *err)
{
	bool is_idle = true;

	FOR_EACH_IMPORT(live, group) {
		uint64_t before = live->reader.position;
		bool is_last = live == &group->imports[group->count - 1];

		if (live_import_step(live, is_idle && is_last ? IDLE_MS : 0,
			err) != STATUS_OK)
			return err->code;
		is_idle &= live->reader.position == before;
	}
	return STATUS_OK;
}

/* -- Deadlines -- */

/* Applies more of the stream. Returns CONFLICT after a full resync. */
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
	    : error_set(
		  err, STATUS_CONFLICT, "the source started a full resync");
}

enum status
live_import_pass(
    struct live_import *live, uint64_t horizon_ms, struct error *err)
{
	FOR_EACH_TARGET(target, &live->targets) {
		struct deadline_pass pass = {.link = &target->writer.link,
		    .first_database = (uint8_t)target->first_database,
		    .last_database = (uint8_t)target->last_database,
		    .range = live->scope.keys,
		    .horizon_ms = horizon_ms,
		    .releases_fields =
			horizon_ms == 0 && target->writer.mark.holds_fields,
		    .on_page = live->applier != NULL ? take_pieces : NULL,
		    .context = live};

		if (deadline_pass_run(&pass, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

enum status
live_import_set_horizon(
    struct live_import *live, uint64_t horizon_ms, struct error *err)
{
	enum status status;

	do {
		uint64_t before_ms = live_import_mark(live).horizon_ms;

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

/* Returns true if the spool has the stream from the first mark to the last. */
static bool
spool_covers_marks(const struct live_import *live)
{
	const struct import_mark mark = live_import_mark(live);
	struct spool_extent extent = spool_look(live->spool);

	return extent.id[0] != '\0' &&
	    copy_name_equal(&mark.copy, &extent.copy) &&
	    mark.position >= extent.begin &&
	    target_marks_furthest(&live->targets) <= extent.end;
}

/* Keeps only what continues the node's mark in the spool. */
static enum status
fit_spool(struct live_import *live, struct error *err)
{
	const struct import_mark mark = live_import_mark(live);
	struct spool_extent extent = spool_look(live->spool);
	bool is_same =
	    extent.id[0] != '\0' && copy_name_equal(&mark.copy, &extent.copy);

	if (live->needs_snapshot)
		return spool_clear(live->spool, err);
	if (mark.phase != IMPORT_FOLLOWING)
		return is_same && extent.has_copy
		    ? STATUS_OK
		    : spool_clear(live->spool, err);
	if (spool_covers_marks(live))
		return STATUS_OK;
	return spool_resume(
	    live->spool, &mark.copy, mark.id, mark.position, err);
}

/* Returns true if the node's copy must be replaced by a full resync. */
static bool
needs_snapshot(const struct live_import *live)
{
	const struct import_mark mark = live_import_mark(live);

	if (mark.phase != IMPORT_FOLLOWING)
		return false;
	/*
	 * After a failover, the source may continue from the first mark with
	 * other writes than those that the other shards already have.
	 */
	if (mark.position != target_marks_furthest(&live->targets) &&
	    !spool_covers_marks(live)) {
		import_print("the shards are at different offsets, and %s "
			     "lacks the writes between them; copying all keys "
			     "again",
		    live->folder);
		return true;
	}
	if (mark.failed_count > 0 &&
	    arguments_has(live->kvctl->arguments, OPTION_REPLACE)) {
		import_print("\"%s\" failed in an earlier run; copying all "
			     "keys again",
		    mark.failed_command);
		return true;
	}
	/* Keys may have expired here whose TTL the source has extended. */
	if (clock_wall_ms(&clock_system) < mark.horizon_ms)
		return false;
	import_print("the interrupted cutover is too old to resume; copying "
		     "all keys again");
	return true;
}

enum status
live_import_begin(struct live_import *live, struct error *err)
{
	live->needs_snapshot = live->needs_snapshot || needs_snapshot(live);
	live->accepts_restart =
	    arguments_has(live->kvctl->arguments, OPTION_REPLACE) &&
	    strcmp(live_import_mark(live).id, live->facts.replication.id) != 0;
	if (fit_spool(live, err) != STATUS_OK)
		return err->code;
	live->link = replica_link_start(&live->address, live->spool);
	if (settle(live, err) != STATUS_OK)
		return err->code;
	if (stream_applier_review_failures(live->applier, err) != STATUS_OK)
		return error_wrap(
		    err, "cannot resume (--replace copies all keys again)");
	return live_import_mark(live).horizon_ms == DEADLINE_HORIZON_NONE
	    ? STATUS_OK
	    : live_import_set_horizon(live, DEADLINE_HORIZON_NONE, err);
}

enum status
live_import_drain(struct live_import *live, struct error *err)
{
	struct spool_extent extent;

	if (fit_spool(live, err) != STATUS_OK)
		return err->code;
	extent = spool_look(live->spool);
	if (live_import_mark(live).phase == IMPORT_COPYING && extent.has_copy &&
	    live_import_load_snapshot(live, &extent.copy, err) != STATUS_OK)
		return err->code;
	if (live_import_mark(live).phase != IMPORT_FOLLOWING)
		return STATUS_OK;
	if (enter_stream(live, err) != STATUS_OK ||
	    stream_applier_review_failures(live->applier, err) != STATUS_OK)
		return err->code;
	while (live->reader.position < extent.end)
		if (step(live, 0, err) != STATUS_OK)
			return err->code;
	return stream_applier_flush(live->applier, err);
}
