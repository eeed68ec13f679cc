#include "kvctl/migrate/stream/stream_applier.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"
#include "common/base/limits.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/migrate/stream/document_reader.h"
#include "kvctl/migrate/stream/edit_commands.h"
#include "kvctl/migrate/indexes/index_changes.h"
#include "kvctl/migrate/stream/json_edit.h"
#include "common/client/redis/redis_client.h"
#include "kvctl/migrate/target/target_marks.h"
#include "kvctl/migrate/target/target_stream.h"
#include "common/protocols/resp/resp_parser.h"

/* The number of skipped commands that are reported by name. */
#define LEFT_OUT_MAX 16
#define NAME_BYTES_MAX 24
#define KEY_BYTES_SHOWN 100
/* All script calls of a transaction share one scripts.timeout. */
#define SCRIPTED_EDITS_MAX 2000
/* The limits of a node. */
#define ARGUMENT_BYTES_MAX (64u << 20)
#define REQUEST_BYTES_MAX (65u << 20)

struct left_out {
	char name[NAME_BYTES_MAX];
	uint64_t count;
};

struct stream_applier {
	struct stream_applier_options options;
	struct stream_state state;
	struct target_stream *streams; /* one for each target */
	unsigned count;
	uint64_t horizon_ms;
	struct node_command made;
	enum edit_support edit_support;
	bool has_warned; /* of more than SCRIPTED_EDITS_MAX */
	struct resp_parser parser;
	uint64_t parsed; /* the position of the next bytes */
	bool is_in_command; /* of which only a part is parsed */
	uint64_t stop;
	/* The source, after the last command: */
	uint64_t position;
	int database;
	/* Of the current command or MULTI: */
	struct target_stream *first_written; /* or NULL */
	bool is_split; /* it writes keys of another target too */
	size_t edit_count;
	struct index_changes index_changes;
	bool has_flush;
	uint64_t taken;
	struct left_out left_out[LEFT_OUT_MAX];
};

struct stream_applier *
stream_applier_create(const struct stream_applier_options *options)
{
	struct stream_applier *applier = mem_new(sizeof(*applier));
	const struct target_set *set = options->targets;
	struct import_mark mark;

	applier->options = *options;
	applier->stop = UINT64_MAX;
	resp_parser_init(
	    &applier->parser, ARGUMENT_BYTES_MAX, REQUEST_BYTES_MAX);
	if (set == NULL)
		return applier;
	mark = target_marks_common(set);
	applier->state = (struct stream_state){.position = mark.position,
	    .database = mark.database,
	    .losses_left = options->losses_left,
	    .safe_ms = mark.horizon_ms};
	memcpy(applier->state.id, mark.id, sizeof(mark.id));
	edit_script_digest(applier->state.script_digest);
	applier->horizon_ms = mark.horizon_ms;
	applier->position = applier->parsed = mark.position;
	applier->database = mark.database;
	applier->count = set->count;
	applier->streams = mem_new_array(set->count, sizeof(*applier->streams));
	for (unsigned i = 0; i < set->count; i++)
		target_stream_init(&applier->streams[i], &applier->state,
		    &set->targets[i],
		    import_scope_target(&set->scope, mark.database));
	return applier;
}

void
stream_applier_close(struct stream_applier *applier)
{
	if (applier == NULL)
		return;
	for (unsigned i = 0; i < applier->count; i++)
		target_stream_deinit(&applier->streams[i]);
	mem_free(applier->streams);
	index_changes_deinit(&applier->index_changes);
	node_command_deinit(&applier->made);
	resp_parser_deinit(&applier->parser);
	mem_free(applier);
}

void
stream_applier_set_horizon(
    struct stream_applier *applier, uint64_t horizon_ms, uint64_t safe_ms)
{
	applier->horizon_ms = horizon_ms;
	applier->state.safe_ms = safe_ms;
	for (unsigned i = 0; i < applier->count; i++)
		applier->streams[i].is_mark_due = true;
}

void
stream_applier_set_id(struct stream_applier *applier, const char *id)
{
	snprintf(applier->state.id, sizeof(applier->state.id), "%s", id);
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
	return !applier->state.is_in_multi &&
	    applier->position >= applier->stop;
}

struct stream_counts
stream_applier_count(const struct stream_applier *applier)
{
	struct stream_counts counts = {.position = applier->state.position,
	    .taken = applier->taken,
	    .is_at_stop = is_at_stop(applier),
	    .is_in_multi = applier->state.is_in_multi};

	for (unsigned i = 0; i < applier->count; i++) {
		const struct target_stream *stream = &applier->streams[i];
		const struct import_mark *mark = &stream->target->writer.mark;

		if (stream->batch.cut_count > 0 &&
		    mark->position < counts.position)
			counts.position = mark->position;
		counts.commands += stream->written;
		counts.split += mark->split_count;
	}
	return counts;
}

enum status
stream_applier_flush(struct stream_applier *applier, struct error *err)
{
	for (unsigned i = 0; i < applier->count; i++)
		if (target_stream_flush(&applier->streams[i], err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* -- Documents that were read again -- */

static void
add_document(struct target_stream *stream, const struct document_read *read,
    uint64_t horizon_ms)
{
	char digits[DECIMAL_BYTES_MAX];
	struct slice deadline = slice_of(digits,
	    decimal_format(
		(int64_t)deadline_of(read->deadline_ms, horizon_ms), digits));

	if (buffer_size(&read->text) > 0)
		target_stream_add(stream,
		    WORDS(slice_of_string("JSON.SET"), read->key,
			slice_of_string("$"), buffer_slice(&read->text)));
	if (!read->exists)
		target_stream_add(
		    stream, WORDS(slice_of_string("DEL"), read->key));
	else if (read->deadline_ms == 0)
		target_stream_add(
		    stream, WORDS(slice_of_string("PERSIST"), read->key));
	else
		target_stream_add(stream,
		    WORDS(slice_of_string("PEXPIREAT"), read->key, deadline));
}

static enum status
store_document(struct stream_applier *applier, const struct document_read *read,
    struct error *err)
{
	const struct target_set *set = applier->options.targets;
	const struct import_target *target =
	    target_set_find(set, read->database, read->key);
	struct target_stream *stream = &applier->streams[target - set->targets];

	if (target_stream_select(stream, (int)read->database, err) != STATUS_OK)
		return err->code;
	if (buffer_size(&read->text) < VALUE_BYTES_MAX) {
		add_document(stream, read, applier->horizon_ms);
	} else {
		error_set(err, STATUS_INVALID,
		    "the document %.*s has grown to %zu bytes; the limit is %u",
		    TEXT_SHOWN(read->key, KEY_BYTES_SHOWN),
		    buffer_size(&read->text), VALUE_BYTES_MAX - 1);
		if (!target_stream_accepts_loss(stream, 1, err))
			return err->code;
	}
	/* If --max-errors drops this unit, the key still leaves the record. */
	(void)target_stream_end_unit(stream);
	target_stream_add(stream,
	    WORDS(slice_of_string("HDEL"), slice_of_string(target->edits_key),
		read->key));
	return target_stream_end_unit(stream) ? target_stream_flush(stream, err)
					      : STATUS_OK;
}

enum status
stream_applier_store_documents(
    struct stream_applier *applier, struct error *err)
{
	struct document_reader *reader = applier->options.reader;
	const struct document_read *read;

	while (reader != NULL &&
	    (read = document_reader_next(reader, applier->position)) != NULL)
		if (store_document(applier, read, err) != STATUS_OK)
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

/* The writes of Redis's arrays, whose keys --skip TYPE omits. */
#define ARRAY_COMMANDS "ARSET,ARMSET,ARINSERT,ARRING,ARSEEK,ARDEL,ARDELRANGE"

/*
 * --skip HPEXPIREAT has no effect. Otherwise a field would keep the deadline of
 * the snapshot, and expire after the source has extended it.
 */
static bool
is_skipped(const struct stream_applier *applier, struct slice name)
{
	const char *skipped = applier->options.skipped;

	if (command_names_have(skipped, slice_of_string("TYPE")) &&
	    command_names_have(ARRAY_COMMANDS, name))
		return true;
	return !slice_is_word(name, "HPEXPIREAT") &&
	    command_names_have(skipped, name);
}

static enum status
review_failures(struct stream_applier *applier,
    const struct target_stream *stream, struct error *err)
{
	struct import_mark mark = stream->target->writer.mark;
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
	else if (!target_stream_accepts_loss(stream, mark.failed_count, err))
		return err->code;
	mark.failed_count = 0;
	return node_writer_mark(&stream->target->writer, &mark, NULL, err);
}

enum status
stream_applier_review_failures(
    struct stream_applier *applier, struct error *err)
{
	for (unsigned i = 0; i < applier->count; i++)
		if (review_failures(applier, &applier->streams[i], err) !=
		    STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* Returns the node's number for the source's selected database. */
static int
node_database(const struct stream_applier *applier)
{
	return import_scope_target(
	    &applier->options.targets->scope, applier->database);
}

/* Commits the earlier commands, and stops at this one. */
static enum status
refuse_command(struct stream_applier *applier, struct slice name,
    const char *reason, struct error *err)
{
	if (stream_applier_flush(applier, err) != STATUS_OK)
		return err->code;
	return error_set(err, STATUS_INVALID,
	    "the source has sent a %.*s that %s (--skip %.*s continues without "
	    "it)",
	    TEXT_SHOWN(name, NAME_BYTES_MAX), reason,
	    TEXT_SHOWN(name, NAME_BYTES_MAX));
}

/* Adds a command for the target that has the key. */
static enum status
add_in_database(void *context, unsigned database, struct slice key,
    const struct slice *words, size_t count, struct error *err)
{
	struct stream_applier *applier = context;
	const struct target_set *set = applier->options.targets;
	const struct import_target *target =
	    target_set_find(set, database, key);
	struct target_stream *stream = &applier->streams[target - set->targets];

	if (target_stream_select(stream, (int)database, err) != STATUS_OK)
		return err->code;
	target_stream_add(stream, words, count);
	if (applier->first_written == NULL)
		applier->first_written = stream;
	applier->is_split |= stream != applier->first_written;
	return STATUS_OK;
}

static enum status
add_for_key(struct stream_applier *applier, struct slice key,
    const struct slice *words, size_t count, struct error *err)
{
	return add_in_database(
	    applier, (unsigned)node_database(applier), key, words, count, err);
}

/* Adds a command whose keys are in several slots, as one for each key. */
static enum status
add_by_key(struct stream_applier *applier, struct slice name, struct error *err)
{
	struct command_split split;

	if (!command_split_init(&split, &applier->made))
		return refuse_command(applier, name,
		    "has keys in several hash slots, which shards refuse; give "
		    "those keys one {tag}",
		    err);
	while (command_split_next(&split))
		if (add_for_key(applier, split.key, split.words, split.count,
			err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

static struct edit_output
edit_output_of(struct stream_applier *applier)
{
	const struct stream_applier_options *options = &applier->options;

	return (struct edit_output){.edited = options->edited,
	    .targets = options->targets,
	    .database = (unsigned)node_database(applier),
	    .mode = options->reader != NULL
		? document_reader_mode(options->reader)
		: EDIT_MODE_REPLAY,
	    .script_digest = applier->state.script_digest,
	    .support = applier->edit_support,
	    .add = add_in_database,
	    .context = applier};
}

static enum status
add_json_edit(struct stream_applier *applier, struct error *err)
{
	const struct node_command *made = &applier->made;
	struct edit_output output;

	if (applier->options.reader != NULL)
		document_reader_probe(applier->options.reader,
		    (unsigned)node_database(applier), made->words[1]);
	if (applier->edit_support == EDIT_SUPPORT_NONE &&
	    edit_support_check_unrecorded(applier->options.targets, made->words,
		made->count,
		command_names_have(
		    applier->options.skipped, slice_of_string("JSON")),
		err) != STATUS_OK)
		return err->code;
	output = edit_output_of(applier);
	applier->edit_count +=
	    slice_is_word(made->words[0], "JSON.MSET") ? made->count / 3 : 1;
	if (output.support == EDIT_SUPPORT_SCRIPT &&
	    applier->edit_count > SCRIPTED_EDITS_MAX) {
		output.support = EDIT_SUPPORT_HASH;
		if (!applier->has_warned)
			kvctl_warn(
			    "a transaction has over %d JSON edits. If "
			    "its documents cannot be read again, only some "
			    "ambiguous edits will be named",
			    SCRIPTED_EDITS_MAX);
		applier->has_warned = true;
	}
	return edit_commands_replay(&output, made->words, made->count, err);
}

static enum status
add_write(struct stream_applier *applier, const struct stream_command *command,
    struct error *err)
{
	const struct node_command *made = &applier->made;
	const struct edit_output output = edit_output_of(applier);
	struct slice key = SLICE_EMPTY;

	if (edit_commands_prepare(
		&output, command->words, command->count, err) != STATUS_OK)
		return err->code;
	if (applier->options.targets->is_sharded &&
	    node_database(applier) == 0 &&
	    !command_has_one_slot(command->words, command->count, &key))
		return add_by_key(applier, command->words[0], err);
	if (add_for_key(applier, key, made->words, made->count, err) !=
	    STATUS_OK)
		return err->code;
	return made->next_count > 0
	    ? add_for_key(applier, key, made->next, made->next_count, err)
	    : STATUS_OK;
}

/* On shard 1, FLUSHALL would also empty the shard's other target. */
static enum status
add_flush(struct target_stream *stream, int database, struct error *err)
{
	const struct slice flush = slice_of_string("FLUSHDB");

	for (int i = (int)stream->target->last_database;
	     i >= (int)stream->target->first_database; i--) {
		if (database >= 0 && database != i)
			continue;
		if (target_stream_select(stream, i, err) != STATUS_OK)
			return err->code;
		target_stream_add(stream, &flush, 1);
	}
	return STATUS_OK;
}

/* Repeating a deletion by keys after a restart is harmless. */
static enum status
flush_databases(
    struct stream_applier *applier, bool is_by_keys, struct error *err)
{
	int database = slice_is_word(applier->made.words[0], "FLUSHALL")
	    ? -1
	    : node_database(applier);
	enum status status = stream_applier_flush(applier, err);

	for (unsigned i = 0; status == STATUS_OK && i < applier->count; i++) {
		struct target_stream *stream = &applier->streams[i];

		if (!is_by_keys)
			status = add_flush(stream, database, err);
		else if (!target_stream_is_ahead(stream))
			status = target_marks_clear(applier->options.targets,
			    stream->target, database, err);
	}
	return status;
}

/* Adds a command that changes data, as the node is to get it. */
static enum status
add_change(struct stream_applier *applier, const struct stream_command *command,
    struct error *err)
{
	const struct target_set *set = applier->options.targets;
	struct node_command *made = &applier->made;
	struct slice name = command->words[0];
	enum command_use use = node_command_make(
	    made, &set->scope, applier->database, applier->horizon_ms, command);
	bool is_flush;
	bool is_edit;

	applier->state.holds_fields = made->timed.holds_fields;
	if (use == COMMAND_OUTSIDE)
		return STATUS_OK;
	if (applier->options.reader != NULL)
		document_reader_see(applier->options.reader,
		    (unsigned)node_database(applier), command);
	if (use == COMMAND_CLEARS && !applier->state.is_in_multi)
		return flush_databases(applier, true, err);
	if (use != COMMAND_WRITTEN)
		return refuse_command(
		    applier, name, "also affects keys outside the import", err);
	is_flush = command_names_have("FLUSHALL FLUSHDB", name);
	applier->has_flush |= is_flush;
	if (set->is_sharded && is_flush)
		return flush_databases(applier, false, err);
	is_edit = json_command_edits(made->words, made->count);
	/* An import without documents causes no refusals in the node's log. */
	if (applier->edit_support == EDIT_SUPPORT_UNKNOWN &&
	    (is_edit || edited_documents_count(applier->options.edited) > 0) &&
	    edit_support_probe(applier->options.targets, &applier->edit_support,
		err) != STATUS_OK)
		return err->code;
	if (is_edit)
		return add_json_edit(applier, err);
	if (!slice_is_word(name, "FUNCTION"))
		return add_write(applier, command, err);
	for (unsigned i = 0; i < applier->count; i++)
		if (set->targets[i].takes_libraries)
			target_stream_add(
			    &applier->streams[i], made->words, made->count);
	return STATUS_OK;
}

static enum status
take_index_change(struct stream_applier *applier,
    const struct stream_command *command, struct error *err)
{
	int only = applier->options.targets->scope.database;

	if (only >= 0 && only != applier->database)
		return STATUS_OK;
	if (applier->options.skips_indexes) {
		leave_out(applier, command->words[0]);
		return STATUS_OK;
	}
	if (node_database(applier) > (int)DATABASE_MAX)
		return refuse_command(applier, command->words[0],
		    "is for a database that the node lacks", err);
	/* The flush is committed later, and would delete the index. */
	if (applier->has_flush)
		return refuse_command(applier, command->words[0],
		    "follows a flush in its transaction", err);
	index_changes_add(&applier->index_changes,
	    (struct index_change){(uint8_t)node_database(applier),
		command->words, command->count});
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

/* KeyDB's PEXPIREMEMBERAT key member time. It fails unless that is a hash. */
static enum status
add_member_deadline(struct stream_applier *applier,
    struct stream_command command, struct error *err)
{
	const struct slice words[] = {slice_of_string("HPEXPIREAT"),
	    command.words[1], command.words[3], slice_of_string("FIELDS"),
	    slice_of_string("1"), command.words[2]};

	command.words = words;
	command.count = sizeof(words) / sizeof(words[0]);
	return add_change(applier, &command, err);
}

static enum status
take(struct stream_applier *applier, const struct stream_command *command,
    struct error *err)
{
	struct slice name = command->words[0];

	if (slice_is_word(name, "MULTI") || slice_is_word(name, "EXEC")) {
		applier->state.is_in_multi = slice_is_word(name, "MULTI");
		return STATUS_OK;
	}
	if (slice_is_word(name, "PING") || slice_is_word(name, "REPLCONF") ||
	    applier->options.targets == NULL)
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
	if (slice_is_word(name, "PEXPIREMEMBERAT") && command->count == 4)
		return add_member_deadline(applier, *command, err);
	return index_change_is(command->words, command->count)
	    ? take_index_change(applier, command, err)
	    : add_change(applier, command, err);
}

static enum status
add(struct stream_applier *applier, const struct stream_command *command,
    struct error *err)
{
	bool changes_indexes;
	bool is_full;

	if (take(applier, command, err) != STATUS_OK)
		return err->code;
	changes_indexes = !applier->state.is_in_multi &&
	    buffer_size(&applier->index_changes.queued) > 0;
	if (changes_indexes &&
	    (stream_applier_flush(applier, err) != STATUS_OK ||
		index_changes_apply(&applier->index_changes,
		    applier->options.targets, applier->streams,
		    err) != STATUS_OK))
		return err->code;
	applier->position = command->position;
	if (applier->state.is_in_multi)
		return STATUS_OK;
	/* One mark counts it, so the sum is exact after a restart too. */
	if (applier->is_split &&
	    !target_stream_is_ahead(applier->first_written))
		applier->first_written->split_count++;
	applier->first_written = NULL;
	applier->is_split = false;
	applier->edit_count = 0;
	applier->has_flush = false;
	applier->state.position = applier->position;
	applier->state.database = applier->database;
	/* The mark must pass each change of indexes before the next one. */
	is_full = changes_indexes;
	for (unsigned i = 0; i < applier->count; i++) {
		applier->streams[i].is_mark_due |= changes_indexes;
		is_full |= target_stream_end_unit(&applier->streams[i]);
	}
	if (stream_applier_store_documents(applier, err) != STATUS_OK)
		return err->code;
	return is_full ? stream_applier_flush(applier, err) : STATUS_OK;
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
		applier->taken++;
	}
	return STATUS_OK;
}
