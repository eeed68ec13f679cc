#include "kvctl/migrate/target/target_stream.h"

#include <inttypes.h>
#include <string.h>

#include "common/codec/decimal.h"

/* A batch of this size is full. */
#define BATCH_BYTES (1u << 20)
#define BATCH_COMMANDS 5000u

/* After this many skipped bytes the mark is written without commands. */
#define UNMARKED_BYTES (8u << 20)

void
target_stream_init(struct target_stream *stream,
    const struct stream_state *state, struct import_target *target,
    int database)
{
	if (!import_target_has_database(target, database))
		database = (int)target->first_database;
	*stream = (struct target_stream){.state = state,
	    .target = target,
	    .batch.start.selected = database,
	    .selected = database,
	    .split_count = target->writer.mark.split_count};
}

void
target_stream_deinit(struct target_stream *stream)
{
	command_batch_deinit(&stream->batch);
}

/* Lets the commands so far be committed without those that follow. */
static void
cut_batch(struct target_stream *stream)
{
	const struct import_mark *mark = &stream->target->writer.mark;
	bool is_ahead = target_stream_is_ahead(stream);
	const struct batch_cut place = {
	    .position = is_ahead ? mark->position : stream->state->position,
	    .database = is_ahead ? mark->database : stream->state->database,
	    .selected = stream->selected,
	    .split_count = stream->split_count,
	};

	command_batch_cut(&stream->batch, &place);
}

/* -- Writing -- */

/* Commits the commands up to a cut. */
static enum status
write_part(struct target_stream *stream, uint32_t cut, struct transaction *out,
    struct error *err)
{
	const struct batch_cut *end = &stream->batch.cuts[cut];
	struct import_mark mark = stream->target->writer.mark;
	enum status status;

	if (!target_stream_is_ahead(stream))
		memcpy(mark.id, stream->state->id, sizeof(mark.id));
	mark.horizon_ms = stream->state->safe_ms;
	mark.holds_fields |= stream->state->holds_fields;
	mark.position = end->position;
	mark.database = end->database;
	mark.split_count = end->split_count;
	*out = (struct transaction){
	    .commands =
		slice_of(buffer_slice(&stream->batch.bytes).data, end->bytes),
	    .count = end->commands,
	    .first_database = stream->batch.start.selected,
	    .last_database = end->selected,
	    .mark = &mark};
	/* An import without documents needs neither Lua nor its rights. */
	if (end->bytes > 0 &&
	    memmem(out->commands.data, end->bytes, stream->state->script_digest,
		EDIT_SCRIPT_DIGEST_BYTES) != NULL)
		out->script = edit_script;
	status = node_writer_commit(&stream->target->writer, out, err);
	out->mark = NULL;
	if (out->is_committed) {
		stream->is_mark_due = false;
		stream->written += end->commands;
	}
	return status;
}

/* Puts the failed command before the node's error. */
static void
describe_refusal(
    const struct transaction *failed, const char *command, struct error *err)
{
	if (!failed->is_committed)
		error_wrap(err,
		    "the node refuses \"%s\" (--skip %.*s continues without "
		    "it)",
		    command, (int)strcspn(command, " "), command);
	else if (failed->failed_count == 1)
		error_wrap(err, "the node refuses \"%s\"", command);
	else
		error_wrap(err,
		    "the node refuses \"%s\" and %" PRIu32 " later commands",
		    command, failed->failed_count - 1);
}

bool
target_stream_accepts_loss(
    const struct target_stream *stream, uint32_t count, const struct error *err)
{
	const struct node_link *link = &stream->target->writer.link;

	if (count > *stream->state->losses_left) {
		link->report(
		    "raise --max-errors to continue without such commands");
		return false;
	}
	*stream->state->losses_left -= count;
	link->report("left out: %s", err->text);
	return true;
}

/* The node has committed the other commands, and recorded these in the mark. */
static enum status
review_failures(struct target_stream *stream, const struct transaction *failed,
    struct error *err)
{
	struct import_mark mark = stream->target->writer.mark;

	describe_refusal(failed, mark.failed_command, err);
	if (!target_stream_accepts_loss(stream, failed->failed_count, err))
		return err->code;
	mark.failed_count = 0;
	return node_writer_mark(&stream->target->writer, &mark, NULL, err);
}

/*
 * Moves from the cut of a refused attempt to the last one before the refused
 * command, or halfway back if that is unknown. Returns false if there is none.
 */
static bool
cut_before(const struct command_batch *batch, uint32_t index, uint32_t *cut)
{
	uint32_t at = index == UINT32_MAX ? (*cut + 1) / 2 : *cut;

	while (at > 0 && batch->cuts[at - 1].commands > index)
		at--;
	*cut = at - 1;
	return at > 0;
}

/* Writes as much of the batch as goes together, and drops that. */
static enum status
write_some(struct target_stream *stream, struct error *err)
{
	struct command_batch *batch = &stream->batch;
	uint32_t cut = batch->cut_count - 1;
	char command[IMPORT_COMMAND_NAME_BYTES];
	struct transaction result;
	enum status status = write_part(stream, cut, &result, err);

	/* Some commands are refused only together with others. */
	while (status == STATUS_INVALID && result.failed_count > 0 &&
	    !result.is_committed &&
	    cut_before(batch, result.failed_index, &cut))
		status = write_part(stream, cut, &result, err);
	if (result.is_committed)
		command_batch_drop(batch, cut);
	if (status != STATUS_INVALID || result.failed_count == 0)
		return status;
	if (result.is_committed)
		return review_failures(stream, &result, err);
	command_batch_name(batch,
	    result.failed_index == UINT32_MAX ? 0 : result.failed_index,
	    command);
	describe_refusal(&result, command, err);
	if (!target_stream_accepts_loss(stream, result.failed_count, err))
		return status;
	command_batch_drop(batch, 0);
	stream->is_mark_due = true;
	return STATUS_OK;
}

/* Returns true if the current unit has commands for this target. */
static bool
has_open_unit(const struct command_batch *batch)
{
	return batch->commands >
	    (batch->cut_count > 0 ? batch->cuts[batch->cut_count - 1].commands
				  : 0);
}

enum status
target_stream_flush(struct target_stream *stream, struct error *err)
{
	const struct stream_state *state = stream->state;
	struct command_batch *batch = &stream->batch;

	if (!state->is_in_multi && batch->cut_count == 0 &&
	    !has_open_unit(batch) &&
	    (stream->is_mark_due ||
		state->position >
		    stream->target->writer.mark.position + UNMARKED_BYTES))
		cut_batch(stream);
	while (batch->cut_count > 0)
		if (write_some(stream, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* -- Adding commands -- */

/*
 * Fails if the node lacks the database. A SELECT that fails in a transaction
 * would leave the commands after it in the wrong database.
 */
static enum status
check_database(struct target_stream *stream, int database, struct error *err)
{
	if (database <= stream->known_database)
		return STATUS_OK;
	if (target_stream_flush(stream, err) != STATUS_OK)
		return err->code;
	if (node_link_request(&stream->target->writer.link, (unsigned)database,
		NULL, 0, NULL, err) != STATUS_OK)
		return error_wrap(err,
		    "the source writes to database %d, which the node cannot "
		    "select (see limits.databases)",
		    database);
	stream->known_database = database;
	return STATUS_OK;
}

enum status
target_stream_select(
    struct target_stream *stream, int database, struct error *err)
{
	bool is_first = !has_open_unit(&stream->batch);
	char number[DECIMAL_BYTES_MAX];
	const struct slice words[] = {slice_of_string("SELECT"),
	    slice_of(number, decimal_format(database, number))};

	if (check_database(stream, database, err) != STATUS_OK)
		return err->code;
	if (database == stream->selected || target_stream_is_ahead(stream))
		return STATUS_OK;
	command_batch_add(&stream->batch, words, 2);
	stream->selected = database;
	/* Some commands cannot share a transaction with SELECT. */
	if (is_first)
		cut_batch(stream);
	return STATUS_OK;
}

void
target_stream_add(
    struct target_stream *stream, const struct slice *words, size_t count)
{
	if (!target_stream_is_ahead(stream))
		command_batch_add(&stream->batch, words, count);
}

bool
target_stream_end_unit(struct target_stream *stream)
{
	const struct command_batch *batch = &stream->batch;

	if (has_open_unit(batch))
		cut_batch(stream);
	return buffer_size(&batch->bytes) >= BATCH_BYTES ||
	    batch->commands >= BATCH_COMMANDS;
}
