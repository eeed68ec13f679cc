#include "kvctl/migrate/loader/command_file.h"

#include <inttypes.h>
#include <sys/stat.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/client/moment.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/progress.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/migrate/formats/import_commands.h"
#include "kvctl/migrate/formats/import_input.h"
#include "kvctl/migrate/indexes/index_changes.h"
#include "kvctl/migrate/loader/command_targets.h"
#include "kvctl/shard/shard_selection.h"

#define COMMANDS_PER_LOOK 1024 /* at the clock */
#define NAME_SHOWN_BYTES 32
#define NO_DATABASE (-1)

struct command_file {
	const struct import_options *options;
	struct import_counts *counts;
	struct target_set *targets;
	struct import_reader *reader;
	struct progress progress;
	struct command_targets out;

	uint64_t line;
	uint8_t database; /* that the file has selected */
	int source_database; /* the file's only one, for --db; or NO_DATABASE */
	bool is_known[UINT8_MAX + 1]; /* the node has this database */
	uint64_t left_out; /* commands without keys, and those of --skip */

	/* The current command or MULTI: */
	struct {
		bool is_multi;
		bool is_doomed; /* it has an invalid command */
		uint8_t database; /* at its start */
		const struct import_target *target; /* of its first command */
		bool is_split;
		uint64_t count;
	} unit;
	uint64_t split_count;
};

static void
report_error(void *context, uint64_t line, const struct error *err)
{
	struct command_file *file = context;

	if (file->counts->wrong++ <= file->options->errors_max)
		import_print("%s, line %" PRIu64 ": %s",
		    import_shown_path(file->options), line, err->text);
}

/* For an error that reading alone finds, as a first pass may have. */
static void
report_unreadable(struct command_file *file, const struct error *err)
{
	if (file->options->is_known)
		file->counts->wrong++;
	else
		report_error(file, file->line, err);
	file->unit.is_doomed = file->unit.is_multi;
}

static bool
has_option(const struct command_file *file, enum option option)
{
	return arguments_has(file->options->kvctl->arguments, option);
}

/* -- Units -- */

static void
discard_unit(struct command_file *file)
{
	FOR_EACH_WRITER(writer, &file->out)
		command_writer_discard_unit(writer);
	if (file->unit.is_multi)
		file->database = file->unit.database;
	memset(&file->unit, 0, sizeof(file->unit));
}

/* If the node refused such a MULTI, its SELECT would not count. */
static enum status
end_selecting_unit(struct command_file *file, struct error *err)
{
	uint64_t aborted = file->out.job.aborted;

	if (command_targets_flush(&file->out, err) != STATUS_OK)
		return err->code;
	if (file->out.job.aborted == aborted)
		return STATUS_OK;
	file->out.is_resumable = false;
	return error_set(err, STATUS_INVALID,
	    "the node has refused commands up to the EXEC in line %" PRIu64
	    ", so the database of the later ones is unclear",
	    file->line);
}

static enum status
end_unit(struct command_file *file, struct error *err)
{
	bool selects =
	    file->unit.is_multi && file->unit.database != file->database;
	bool is_full = false;

	FOR_EACH_WRITER(writer, &file->out)
		is_full |= command_writer_end_unit(writer);
	file->split_count += file->unit.is_split;
	file->progress.keys += file->unit.count;
	memset(&file->unit, 0, sizeof(file->unit));
	if (selects)
		return end_selecting_unit(file, err);
	return is_full ? command_targets_flush(&file->out, err) : STATUS_OK;
}

/* -- Commands -- */

static bool
is_done(const struct command_file *file, const struct import_target *target)
{
	return file->out.writers != NULL &&
	    file->line <=
	    file->out.writers[target - file->targets->targets].record.done;
}

static void
add(struct command_file *file, const struct import_target *target,
    struct file_command *command)
{
	bool counts = !command->is_copy;

	if (is_done(file, target)) {
		file->counts->skipped += counts;
	} else {
		file->unit.count += counts;
		if (file->out.writers != NULL)
			command_writer_add(
			    &file->out.writers[target - file->targets->targets],
			    command);
	}
	command->is_copy = true;
}

static void
add_for_key(
    struct command_file *file, struct slice key, struct file_command *command)
{
	const struct selected_shard *shard = file->options->shard;
	const struct import_target *target =
	    target_set_find(file->targets, command->database, key);

	if (shard != NULL &&
	    !selected_shard_serves(shard, command->database, key)) {
		file->counts->foreign++;
		return;
	}
	if (file->unit.target == NULL)
		file->unit.target = target;
	file->unit.is_split |= target != file->unit.target;
	add(file, target, command);
}

static enum status
refuse(
    const struct file_command *command, const char *reason, struct error *err)
{
	return error_set(err, STATUS_INVALID, "%.*s %s",
	    TEXT_SHOWN(command->words[0], NAME_SHOWN_BYTES), reason);
}

static bool
is_named(const struct file_command *command, const char *names)
{
	return command_names_have(names, command->words[0]);
}

/* Adds a command with keys, or those parts of it that the options select. */
static enum status
add_keyed(struct command_file *file, struct file_command *command,
    struct resp_keys keys, struct error *err)
{
	const struct kvctl *kvctl = file->options->kvctl;
	const struct slice *words = command->words;
	struct slice key = words[resp_keys_next(&keys, 0)];
	bool is_one_slot = !file->targets->is_sharded ||
	    command->database != 0 ||
	    command_has_one_slot(words, command->count, &key);
	bool has_inside = false;
	bool has_outside = false;
	struct slice part[3] = {words[0]};

	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;)
		*(kvctl_has_key(kvctl, words[i]) ? &has_inside : &has_outside) =
		    true;
	if (has_inside && !has_outside && is_one_slot)
		add_for_key(file, key, command);
	if (!has_inside || (!has_outside && is_one_slot))
		return STATUS_OK;
	if (!is_named(command, "DEL UNLINK MSET"))
		return refuse(command,
		    has_outside
			? "also uses keys outside the key range"
			: "has keys in several hash slots, which shards "
			  "refuse; give those keys one {tag}",
		    err);
	if ((keys.end - keys.first) % keys.step != 0)
		return refuse(command,
		    "has the wrong number of arguments; quote a value that "
		    "contains spaces",
		    err);
	command->words = part;
	command->count = 1 + keys.step;
	for (uint32_t i = keys.first; i < keys.end; i += keys.step) {
		memcpy(part + 1, words + i, keys.step * sizeof(*words));
		if (kvctl_has_key(kvctl, words[i]))
			add_for_key(file, words[i], command);
	}
	command->words = words;
	return STATUS_OK;
}

/* Each shard gets it, after all earlier commands and before all later ones. */
static enum status
broadcast(
    struct command_file *file, struct file_command *command, struct error *err)
{
	bool is_flush = is_named(command, "FLUSHDB");

	if (command_targets_flush(&file->out, err) != STATUS_OK)
		return err->code;
	if (!is_flush)
		command->database = 0;
	FOR_EACH_TARGET(target, file->targets)
		if (import_target_has_database(target, command->database))
			add(file, target, command);
	return end_unit(file, err) == STATUS_OK
	    ? command_targets_settle(&file->out, file->line, err)
	    : err->code;
}

/* A node refuses these in a transaction, but they can be repeated at once. */
static enum status
change_index(struct command_file *file, const struct file_command *command,
    struct error *err)
{
	struct import_target *target =
	    target_set_find(file->targets, command->database, SLICE_EMPTY);
	const struct index_change change = {
	    command->database, command->words, command->count};

	if (file->out.writers == NULL || is_done(file, target)) {
		file->unit.count += file->out.writers == NULL;
		return STATUS_OK;
	}
	if (command_targets_flush(&file->out, err) != STATUS_OK)
		return err->code;
	if (index_change_run(change, &target->writer.link, err) == STATUS_OK) {
		file->out.job.succeeded++;
	} else if (failover_is_passing(err->code)) {
		return err->code;
	} else {
		file->out.writers[target - file->targets->targets]
		    .record.failed++;
		report_error(file, file->line, err);
	}
	return command_targets_settle(&file->out, file->line, err);
}

static bool
is_search(const struct file_command *command)
{
	struct slice name = command->words[0];

	return index_change_is(command->words, command->count) ||
	    (name.size > 3 && slice_is_word(slice_of(name.data, 3), "FT."));
}

static bool
is_for_all_shards(
    const struct command_file *file, const struct file_command *command)
{
	return file->targets->is_sharded &&
	    is_named(command, "FLUSHALL FLUSHDB FUNCTION SCRIPT CONFIG ACL");
}

static bool
is_left_out(const struct command_file *file, const struct file_command *command)
{
	const struct kvctl *kvctl = file->options->kvctl;

	return is_named(command, kvctl->arguments->options[OPTION_SKIP]) ||
	    (is_named(command, "FUNCTION") && !import_takes_libraries(kvctl)) ||
	    (is_search(command) && !import_takes_indexes(kvctl));
}

static bool
leaves_database(const struct file_command *command)
{
	for (size_t i = 3; i < command->count && is_named(command, "COPY"); i++)
		if (slice_is_word(command->words[i], "DB"))
			return true;
	return is_named(command, "MOVE FLUSHALL");
}

/* Applies --db, and returns INVALID for what the options do not allow. */
static enum status
check_command(struct command_file *file, struct file_command *command,
    bool has_keys, struct error *err)
{
	const struct kvctl *kvctl = file->options->kvctl;

	if (!has_keys && kvctl_has_key_range(kvctl) &&
	    !is_named(command, "SCRIPT"))
		return refuse(command,
		    "names no key, so it cannot be limited to the key range",
		    err);
	if (command->is_in_multi &&
	    (command->is_alone || is_for_all_shards(file, command)))
		return refuse(command, "is not allowed in MULTI", err);
	if (!has_option(file, OPTION_DB))
		return STATUS_OK;
	if (leaves_database(command))
		return refuse(
		    command, "affects another database than that of --db", err);
	if (file->source_database == NO_DATABASE)
		file->source_database = command->database;
	if (file->source_database != command->database)
		return error_set(err, STATUS_INVALID,
		    "this command is in database %u, but earlier ones are in "
		    "%d; --db needs a single source database",
		    command->database, file->source_database);
	command->database = kvctl->database;
	return STATUS_OK;
}

/* A failed SELECT in a batch would leave its commands in another database. */
static enum status
check_database(struct command_file *file, uint8_t database, struct error *err)
{
	if (file->is_known[database])
		return STATUS_OK;
	if (database > file->counts->last_database)
		file->counts->last_database = database;
	FOR_EACH_TARGET(target, file->targets) {
		if (!import_target_has_database(target, database))
			continue;
		if (node_writer_add_targets(
			&target->writer, database, database, err) != STATUS_OK)
			return err->code;
		if (file->out.writers != NULL &&
		    node_link_request(&target->writer.link, database, NULL, 0,
			NULL, err) != STATUS_OK)
			return error_wrap(
			    err, "cannot select database %u", database);
	}
	file->is_known[database] = true;
	return STATUS_OK;
}

static enum status
take_command(struct command_file *file, const struct import_command *found,
    struct error *err)
{
	struct file_command command = {.words = found->words,
	    .count = found->count,
	    .line = file->line,
	    .database = file->database,
	    .is_repeatable = found->is_repeatable,
	    .is_in_multi = file->unit.is_multi};
	bool has_keys = resp_keys_next(&found->keys, 0) != 0;

	if (is_left_out(file, &command)) {
		file->left_out++;
		return STATUS_OK;
	}
	command.is_alone = !has_keys &&
	    (is_search(&command) || is_named(&command, "ACL SAVE KV.STATUS"));
	if (check_command(file, &command, has_keys, err) != STATUS_OK) {
		report_unreadable(file, err);
		return STATUS_OK;
	}
	file->counts->has_unrepeatable |= !command.is_repeatable;
	if (check_database(file, command.database, err) != STATUS_OK) {
		if (err->code != STATUS_INVALID)
			return err->code;
		report_error(file, file->line, err);
		file->unit.is_doomed = file->unit.is_multi;
	} else if (has_keys) {
		if (add_keyed(file, &command, found->keys, err) != STATUS_OK)
			report_unreadable(file, err);
	} else if (is_for_all_shards(file, &command)) {
		return broadcast(file, &command, err);
	} else if (index_change_is(command.words, command.count)) {
		return change_index(file, &command, err);
	} else {
		add_for_key(file, SLICE_EMPTY, &command);
	}
	return STATUS_OK;
}

/* Takes MULTI, EXEC or DISCARD. Their misuse does not abort a transaction. */
static void
take_delimiter(struct command_file *file, enum import_command_kind kind)
{
	bool is_doomed = file->unit.is_doomed;
	struct error err;

	if ((kind == IMPORT_COMMAND_MULTI) == file->unit.is_multi) {
		error_set(&err, STATUS_INVALID, "%s",
		    file->unit.is_multi ? "MULTI cannot be nested"
					: "EXEC or DISCARD without MULTI");
		report_unreadable(file, &err);
		file->unit.is_doomed = is_doomed;
	} else if (kind == IMPORT_COMMAND_MULTI) {
		file->unit.is_multi = true;
		file->unit.database = file->database;
	} else if (kind == IMPORT_COMMAND_DISCARD || is_doomed) {
		if (is_doomed && !file->options->is_known)
			import_print("none of the MULTI that ends in line "
				     "%" PRIu64 " is run",
			    file->line);
		discard_unit(file);
	}
}

static enum status
take(struct command_file *file, const struct import_command *command,
    struct error *err)
{
	if (command->kind == IMPORT_COMMAND_SELECT)
		file->database = command->database;
	else if (command->kind != IMPORT_COMMAND_OTHER)
		take_delimiter(file, command->kind);
	else if (take_command(file, command, err) != STATUS_OK)
		return err->code;
	return file->unit.is_multi && command->kind != IMPORT_COMMAND_EXEC
	    ? STATUS_OK
	    : end_unit(file, err);
}

/* A slow pipe's commands run as they come, and do not wait for a full batch. */
static enum status
look_around(struct command_file *file, uint64_t count, struct error *err)
{
	if (count % COMMANDS_PER_LOOK == 0) {
		file->progress.bytes =
		    import_reader_place(file->reader).read_bytes;
		progress_show(&file->progress);
	}
	return !file->unit.is_multi && import_reader_would_wait(file->reader)
	    ? command_targets_flush(&file->out, err)
	    : STATUS_OK;
}

/* Takes all commands, or those before too many errors. */
static enum status
take_all(struct command_file *file, struct error *err)
{
	const struct import_options *options = file->options;
	enum import_found found = IMPORT_ITEM;

	for (uint64_t count = 1; found != IMPORT_BROKEN &&
	     (file->counts->wrong <= options->errors_max ||
		 options->is_dry_run);
	     count++) {
		struct import_command command;

		found = import_reader_next_command(file->reader, &command, err);
		if (found == IMPORT_NOTHING)
			break;
		file->line = import_reader_place(file->reader).line;
		if (found != IMPORT_ITEM)
			report_unreadable(file, err);
		else if (take(file, &command, err) != STATUS_OK)
			return err->code;
		if (look_around(file, count, err) != STATUS_OK)
			return err->code;
	}
	if (found == IMPORT_NOTHING && file->unit.is_multi) {
		error_set(err, STATUS_INVALID,
		    "the file ends before the EXEC of a MULTI; it is "
		    "truncated");
		report_unreadable(file, err);
		found = IMPORT_BROKEN;
	}
	discard_unit(file);
	if (command_targets_flush(&file->out, err) != STATUS_OK ||
	    target_set_flush(file->targets, err) != STATUS_OK ||
	    target_set_check_shards(file->targets, err) != STATUS_OK)
		return err->code;
	file->counts->is_read = true;
	file->counts->is_whole = found == IMPORT_NOTHING;
	file->counts->can_resume =
	    found == IMPORT_ITEM || found == IMPORT_WRONG;
	return STATUS_OK;
}

/* -- The run -- */

/* Says how far a run has come that cannot be resumed. */
static void
report_progress(const struct command_file *file)
{
	uint64_t done = UINT64_MAX;

	FOR_EACH_WRITER(writer, &file->out)
		if (writer->count > 0 && writer->record.done < done)
			done = writer->record.done;
	if (done != UINT64_MAX && !file->counts->can_resume)
		import_print("the import is not complete, and cannot be "
			     "resumed; the commands up to line %" PRIu64
			     " have run%s",
		    done,
		    file->targets->is_sharded ? ", and some later ones" : "");
}

static enum exit_code
finish(struct command_file *file, enum status status, struct error *err)
{
	const struct import_options *options = file->options;
	struct import_counts *counts = file->counts;

	progress_clear();
	counts->can_resume = command_targets_end(
	    &file->out, status, counts->can_resume || !counts->is_read);
	counts->written =
	    options->is_dry_run ? file->progress.keys : file->out.job.succeeded;
	counts->seconds = progress_seconds(&file->progress);
	if (options->is_first_pass)
		return status == STATUS_OK ? EXIT_DONE : kvctl_fail(err);
	if (file->left_out > 0)
		kvctl_note("%" PRIu64 " commands are left out, because of the "
			   "key range or --skip",
		    file->left_out);
	import_report_split(file->split_count);
	if (status != STATUS_OK) {
		report_progress(file);
		return kvctl_fail(err);
	}
	if (!counts->is_whole)
		return kvctl_say(EXIT_REFUSED,
		    "the commands after line %" PRIu64 " were not run%s",
		    file->line,
		    counts->wrong > options->errors_max
			? ": there are more errors than --max-errors allows"
			: "");
	if (file->out.earlier_failures > 0)
		return kvctl_say(EXIT_REFUSED,
		    "%" PRIu64 " commands have failed in an earlier run",
		    file->out.earlier_failures);
	return counts->wrong == 0 ? EXIT_DONE : EXIT_REFUSED;
}

/* With --shard, the targets need that shard's slots, for the record's key. */
static enum exit_code
open_targets(const struct import_options *options)
{
	const struct selected_shard *shard = options->shard;
	struct target_set *set = options->targets;

	if (shard == NULL || shard->table == NULL || set->count > 0)
		return import_open_targets(options->kvctl, set);
	set->pattern.report = import_print;
	target_set_add_shard(
	    set, node_client_nodes(options->kvctl), shard->table);
	return EXIT_DONE;
}

static enum exit_code
run(struct command_file *file, const struct import_counts *survey)
{
	const struct import_options *options = file->options;
	const struct import_reader_options reading = import_reading(options);
	enum exit_code code = open_targets(options);
	struct stat info;
	struct error err;

	if (code != EXIT_DONE)
		return code;
	if (fstat(options->input->fd, &info) == 0)
		file->progress.bytes_all = (uint64_t)info.st_size;
	if (import_reader_open(options->path, &reading, &file->reader, &err) !=
		STATUS_OK ||
	    (!options->is_dry_run &&
		command_targets_begin(&file->out, survey, &err) != STATUS_OK))
		return kvctl_fail(&err);
	return finish(file, take_all(file, &err), &err);
}

enum exit_code
command_file_run(const struct import_options *options,
    const struct import_counts *survey, struct import_counts *out)
{
	struct command_file file = {.options = options,
	    .counts = out,
	    .targets = options->targets,
	    .progress.started_ms = moment_ms(),
	    .out = {.options = options,
		.job = {.on_error = report_error, .context = &file}},
	    .source_database = NO_DATABASE};
	enum exit_code code;

	*out = (struct import_counts){0};
	code = run(&file, survey);
	import_reader_close(file.reader);
	command_targets_deinit(&file.out);
	return code;
}
