#include "frontend/kvctl/migration/stream_applier.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"
#include "frontend/kvctl/migration/node_writer.h"
#include "frontend/kvctl/migration/command_batch.h"
#include "frontend/kvctl/migration/import_mark.h"
#include "frontend/redis/protocol/resp_parser.h"

/* A batch is written when it has as much. */
#define BATCH_BYTES (1u << 20)
#define BATCH_COMMANDS 5000u

/* After this many skipped bytes the mark is written without commands. */
#define UNMARKED_BYTES (8u << 20)

/* The number of skipped commands that are reported by name. */
#define LEFT_OUT_MAX 16
#define NAME_BYTES_MAX 24
/* The limits of a node. */
#define ARGUMENT_BYTES_MAX (64u << 20)
#define REQUEST_BYTES_MAX (65u << 20)

struct left_out {
	char name[NAME_BYTES_MAX];
	uint64_t count;
};

struct stream_applier {
	struct stream_applier_options options;
	const struct import_mark *mark; /* the node's */
	/* Of the next one: */
	char id[REPLICATION_ID_BYTES + 1];
	uint64_t safe_ms;
	bool is_mark_due; /* though no command waits */
	uint64_t horizon_ms;
	struct command_batch batch;
	struct node_command made;
	struct resp_parser parser;
	uint64_t parsed; /* the position of the next bytes */
	bool is_in_command; /* of which only a part is parsed */
	uint64_t stop;
	/* The source, at this place of the stream. */
	uint64_t position;
	int database;
	bool is_in_multi;
	uint64_t multi_position; /* before it */
	int batch_database; /* selected after the batch */
	int known_database; /* the highest that the node is known to have */
	struct stream_counts counts;
	struct left_out left_out[LEFT_OUT_MAX];
};

struct stream_applier *
stream_applier_create(const struct stream_applier_options *options)
{
	static const struct import_mark none;
	const struct import_mark *mark =
	    options->writer != NULL ? &options->writer->mark : &none;
	struct stream_applier *applier = mem_new(sizeof(*applier));

	applier->options = *options;
	applier->mark = mark;
	applier->stop = UINT64_MAX;
	memcpy(applier->id, mark->id, sizeof(applier->id));
	applier->safe_ms = mark->horizon_ms;
	applier->horizon_ms = mark->horizon_ms;
	applier->position = applier->parsed = mark->position;
	resp_parser_init(
	    &applier->parser, ARGUMENT_BYTES_MAX, REQUEST_BYTES_MAX);
	applier->database = mark->database;
	applier->batch_database = mark->database;
	applier->batch.start = (struct batch_cut){
	    .position = mark->position,
	    .database = mark->database,
	    .selected = mark->database,
	};
	return applier;
}

void
stream_applier_close(struct stream_applier *applier)
{
	if (applier == NULL)
		return;
	command_batch_deinit(&applier->batch);
	node_command_deinit(&applier->made);
	resp_parser_deinit(&applier->parser);
	mem_free(applier);
}

void
stream_applier_set_horizon(
    struct stream_applier *applier, uint64_t horizon_ms, uint64_t safe_ms)
{
	applier->horizon_ms = horizon_ms;
	applier->safe_ms = safe_ms;
	applier->is_mark_due = true;
}

void
stream_applier_set_id(struct stream_applier *applier, const char *id)
{
	snprintf(applier->id, sizeof(applier->id), "%s", id);
}

bool
stream_applier_set_stop(struct stream_applier *applier, uint64_t offset)
{
	applier->stop = offset;
	return applier->position <= offset;
}

static bool
is_at_stop(const struct stream_applier *applier)
{
	return !applier->is_in_multi && applier->position >= applier->stop;
}

struct stream_counts
stream_applier_count(const struct stream_applier *applier)
{
	struct stream_counts counts = applier->counts;

	counts.position = applier->batch.cut_count > 0 || applier->is_in_multi
	    ? applier->mark->position
	    : applier->position;
	counts.is_in_multi = applier->is_in_multi;
	counts.is_at_stop = is_at_stop(applier);
	return counts;
}

/* Ends a unit that may be written on its own, at this offset of the stream. */
static void
cut_at(struct stream_applier *applier, uint64_t position)
{
	const struct batch_cut place = {
	    .position = position,
	    .database = applier->database,
	    .selected = applier->batch_database,
	};

	command_batch_cut(&applier->batch, &place);
}

/* -- Writing -- */

/* Commits the commands up to a cut. */
static enum status
write_part(struct stream_applier *applier, uint32_t cut,
    struct transaction *out, struct error *err)
{
	const struct batch_cut *end = &applier->batch.cuts[cut];
	struct import_mark mark = *applier->mark;
	enum status status;

	memcpy(mark.id, applier->id, sizeof(mark.id));
	mark.horizon_ms = applier->safe_ms;
	mark.holds_fields |= applier->made.timed.holds_fields;
	mark.position = end->position;
	mark.database = end->database;
	*out = (struct transaction){
	    .commands =
		slice_of(buffer_slice(&applier->batch.bytes).data, end->bytes),
	    .count = end->commands,
	    .first_database = import_scope_target(
		&applier->options.scope, applier->batch.start.selected),
	    .last_database =
		import_scope_target(&applier->options.scope, end->selected),
	    .mark = &mark};
	status = node_writer_commit(applier->options.writer, out, err);
	out->mark = NULL;
	if (out->is_committed) {
		applier->is_mark_due = false;
		applier->counts.commands += end->commands;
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

/* Returns true if --max-errors allows the loss of `count` commands. */
static bool
accepts_loss(const struct stream_applier *applier, uint32_t count,
    const struct error *err)
{
	const struct node_link *link = &applier->options.writer->link;

	if (count > *applier->options.losses_left) {
		link->report(
		    "raise --max-errors to continue without such commands");
		return false;
	}
	*applier->options.losses_left -= count;
	link->report("left out: %s", err->text);
	return true;
}

/*
 * The mark is already past these commands, so it must say that they failed.
 * Keeps the refusal in `err`, unless the mark cannot be written.
 */
static enum status
record_failures(struct stream_applier *applier, uint32_t count,
    const char *command, struct error *err)
{
	struct import_mark mark = *applier->mark;
	struct error mark_err;

	if (mark.failed_count == 0)
		snprintf(mark.failed_command, sizeof(mark.failed_command), "%s",
		    command);
	mark.failed_count += count;
	if (node_writer_mark(applier->options.writer, &mark, NULL, &mark_err) !=
	    STATUS_OK)
		return error_wrap(err,
		    "the next start will not know of this failure (%.60s)",
		    mark_err.text);
	return err->code;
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
write_some(struct stream_applier *applier, struct error *err)
{
	struct command_batch *batch = &applier->batch;
	uint32_t cut = batch->cut_count - 1;
	char command[IMPORT_MARK_COMMAND_BYTES];
	struct transaction result;
	enum status status = write_part(applier, cut, &result, err);

	/* Some commands are refused only together with others. */
	while (status == STATUS_INVALID && result.failed_count > 0 &&
	    !result.is_committed &&
	    cut_before(batch, result.failed_index, &cut))
		status = write_part(applier, cut, &result, err);
	if (status == STATUS_OK)
		command_batch_drop(batch, cut);
	if (status != STATUS_INVALID || result.failed_count == 0)
		return status;
	command_batch_name(batch,
	    result.failed_index == UINT32_MAX ? 0 : result.failed_index,
	    command, sizeof(command));
	describe_refusal(&result, command, err);
	if (result.is_committed)
		command_batch_drop(batch, cut);
	if (!accepts_loss(applier, result.failed_count, err))
		return result.is_committed
		    ? record_failures(
			  applier, result.failed_count, command, err)
		    : status;
	if (!result.is_committed)
		command_batch_drop(batch, 0);
	applier->is_mark_due = true;
	return STATUS_OK;
}

enum status
stream_applier_flush(struct stream_applier *applier, struct error *err)
{
	struct command_batch *batch = &applier->batch;

	if (!applier->is_in_multi && batch->cut_count == 0 &&
	    (applier->is_mark_due ||
		applier->position - applier->mark->position > UNMARKED_BYTES))
		cut_at(applier, applier->position);
	while (batch->cut_count > 0)
		if (write_some(applier, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* -- Taking commands -- */

static void
leave_out(struct stream_applier *applier, struct slice name)
{
	for (size_t i = 0; i < LEFT_OUT_MAX; i++) {
		struct left_out *row = &applier->left_out[i];

		if (row->count == 0)
			for (size_t at = 0;
			     at < name.size && at + 1 < NAME_BYTES_MAX; at++)
				row->name[at] = (char)toupper(name.data[at]);
		if (row->count == 0 || slice_is_word(name, row->name)) {
			row->count++;
			break;
		}
	}
}

void
stream_applier_describe_left_out(
    const struct stream_applier *applier, char *out, size_t size)
{
	size_t used = 0;

	out[0] = '\0';
	for (size_t i = 0; i < LEFT_OUT_MAX && used < size; i++) {
		const struct left_out *row = &applier->left_out[i];

		if (row->count > 0)
			used += (size_t)snprintf(out + used, size - used,
			    "%s%s %" PRIu64, i > 0 ? ", " : "", row->name,
			    row->count);
	}
}

/*
 * Release 0.3.0 needed --skip HPEXPIREAT. That has no effect now: a field would
 * keep the deadline of the snapshot, and expire after the source extended it.
 */
static bool
is_skipped(const struct stream_applier *applier, struct slice name)
{
	return !slice_is_word(name, "HPEXPIREAT") &&
	    command_names_have(applier->options.skipped, name);
}

enum status
stream_applier_review_failures(
    struct stream_applier *applier, struct error *err)
{
	struct import_mark mark = *applier->mark;
	struct slice name =
	    slice_of(mark.failed_command, strcspn(mark.failed_command, " "));

	if (mark.failed_count == 0)
		return STATUS_OK;
	error_set(err, STATUS_INVALID,
	    "the node lacks %" PRIu32 " command%s that failed in an earlier "
	    "run, starting with \"%s\"",
	    mark.failed_count, mark.failed_count == 1 ? "" : "s",
	    mark.failed_command);
	if (mark.failed_count == 1 && is_skipped(applier, name))
		leave_out(applier, name);
	else if (!accepts_loss(applier, mark.failed_count, err))
		return err->code;
	mark.failed_count = 0;
	return node_writer_mark(applier->options.writer, &mark, NULL, err);
}

/* How many commands may be parted from what follows. */
static uint32_t
cut_commands(const struct command_batch *batch)
{
	return batch->cut_count > 0 ? batch->cuts[batch->cut_count - 1].commands
				    : 0;
}

/*
 * Adds a SELECT. If it is the first command of a source's MULTI, it is cut off
 * before that, because some commands cannot share a transaction with SELECT.
 */
static void
select_database(struct stream_applier *applier)
{
	struct command_batch *batch = &applier->batch;
	bool is_first = batch->commands == cut_commands(batch);
	char number[DECIMAL_BYTES_MAX];
	const struct slice words[] = {slice_of_string("SELECT"),
	    slice_of(number,
		decimal_format(import_scope_target(
				   &applier->options.scope, applier->database),
		    number))};

	command_batch_add(batch, words, 2);
	applier->batch_database = applier->database;
	if (!applier->is_in_multi)
		cut_at(applier, applier->position);
	else if (is_first)
		cut_at(applier, applier->multi_position);
}

/*
 * Fails if the node lacks the database of the next command. A SELECT that fails
 * in a transaction would leave the commands after it in the wrong database.
 */
static enum status
check_database(struct stream_applier *applier, struct error *err)
{
	int database =
	    import_scope_target(&applier->options.scope, applier->database);

	if (database <= applier->known_database)
		return STATUS_OK;
	if (stream_applier_flush(applier, err) != STATUS_OK)
		return err->code;
	if (node_link_request(&applier->options.writer->link,
		(unsigned)database, NULL, 0, NULL, err) != STATUS_OK)
		return error_wrap(err,
		    "the source writes to database %d, which the node cannot "
		    "select (see limits.databases)",
		    database);
	applier->known_database = database;
	return STATUS_OK;
}

/* Adds one that changes data, as the node is to get it. */
static enum status
add_change(struct stream_applier *applier, const struct stream_command *command,
    struct error *err)
{
	struct node_command *made = &applier->made;
	struct slice name = command->words[0];
	enum command_use use = node_command_make(made, &applier->options.scope,
	    applier->database, applier->horizon_ms, command);

	if (use == COMMAND_OUTSIDE)
		return STATUS_OK;
	if (use != COMMAND_WRITTEN &&
	    stream_applier_flush(applier, err) != STATUS_OK)
		return err->code;
	/* Repeating the deletion after a restart is harmless. */
	if (use == COMMAND_CLEARS && !applier->is_in_multi)
		return applier->options.on_clear(applier->options.context, err);
	if (use != COMMAND_WRITTEN)
		return error_set(err, STATUS_INVALID,
		    "the source has sent a %.*s that also affects keys outside "
		    "the import (--skip %.*s continues without it)",
		    TEXT_SHOWN(name, NAME_BYTES_MAX),
		    TEXT_SHOWN(name, NAME_BYTES_MAX));
	if (!slice_is_word(name, "FUNCTION")) {
		if (check_database(applier, err) != STATUS_OK)
			return err->code;
		if (applier->batch_database != applier->database)
			select_database(applier);
	}
	command_batch_add(&applier->batch, made->words, made->count);
	if (made->next_count > 0)
		command_batch_add(
		    &applier->batch, made->next, made->next_count);
	return STATUS_OK;
}

static enum status
take_select(struct stream_applier *applier,
    const struct stream_command *command, struct error *err)
{
	int64_t number;

	if (command->count != 2 || !decimal_parse(command->words[1], &number) ||
	    number < 0 || number > INT32_MAX)
		return error_set(err, STATUS_CORRUPT,
		    "the stream has a SELECT without a valid database");
	applier->database = (int)number;
	return STATUS_OK;
}

static enum status
take(struct stream_applier *applier, const struct stream_command *command,
    struct error *err)
{
	struct slice name = command->words[0];

	if (slice_is_word(name, "MULTI"))
		applier->multi_position = applier->position;
	if (slice_is_word(name, "MULTI") || slice_is_word(name, "EXEC")) {
		applier->is_in_multi = slice_is_word(name, "MULTI");
		return STATUS_OK;
	}
	if (slice_is_word(name, "PING") || slice_is_word(name, "REPLCONF") ||
	    applier->options.writer == NULL)
		return STATUS_OK;
	if (slice_is_word(name, "SELECT"))
		return take_select(applier, command, err);
	if (slice_is_word(name, "PUBLISH") || slice_is_word(name, "SPUBLISH") ||
	    slice_is_word(name, "SCRIPT") || is_skipped(applier, name) ||
	    (slice_is_word(name, "FUNCTION") &&
		applier->options.skips_libraries)) {
		leave_out(applier, name);
		return STATUS_OK;
	}
	return add_change(applier, command, err);
}

static enum status
add(struct stream_applier *applier, const struct stream_command *command,
    struct error *err)
{
	struct command_batch *batch = &applier->batch;

	if (take(applier, command, err) != STATUS_OK)
		return err->code;
	applier->position = command->position;
	if (applier->is_in_multi)
		return STATUS_OK;
	if (batch->commands > cut_commands(batch))
		cut_at(applier, applier->position);
	if (buffer_size(&batch->bytes) >= BATCH_BYTES ||
	    batch->commands >= BATCH_COMMANDS)
		return stream_applier_flush(applier, err);
	return STATUS_OK;
}

enum status
stream_applier_take(struct stream_applier *applier, struct buffer *bytes,
    uint64_t received_ms, struct error *err)
{
	struct resp_parser *parser = &applier->parser;
	bool is_aof = applier->options.is_aof;

	while (buffer_size(bytes) > 0 && !is_at_stop(applier)) {
		struct slice rest = buffer_slice(bytes);
		struct slice remark;
		enum status status = STATUS_OK;
		enum resp_parsed parsed;
		size_t consumed;
		size_t wanted;

		/* The parser would accept other text as an inline command. */
		if (is_aof && !applier->is_in_command && rest.data[0] != '*') {
			if (rest.data[0] != '#')
				return error_set(err, STATUS_CORRUPT,
				    "the file is damaged: a command must start "
				    "with *");
			if (!text_cut(&rest, '\n', &remark))
				break;
			applier->parsed += remark.size + 1;
			buffer_consume(bytes, remark.size + 1);
			continue;
		}
		parsed = resp_parser_next(
		    parser, rest.data, rest.size, &consumed, &wanted, err);
		if (parsed == RESP_PARSED_ERROR)
			return error_wrap(err, "%s",
			    is_aof ? "the file is damaged"
				   : "the source's replication stream");
		applier->is_in_command = parsed == RESP_PARSED_MORE;
		if (!applier->is_in_command)
			status = add(applier,
			    &(struct stream_command){parser->arguments,
				parser->count, applier->parsed + consumed,
				received_ms},
			    err);
		/* After a failure, keep a command that is not in the batch. */
		if (status == STATUS_OK ||
		    applier->position == applier->parsed + consumed) {
			applier->parsed += consumed;
			buffer_consume(bytes, consumed);
		}
		if (status != STATUS_OK)
			return status;
		if (applier->is_in_command)
			break;
		applier->counts.taken++;
	}
	return STATUS_OK;
}
