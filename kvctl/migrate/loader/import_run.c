#include "kvctl/migrate/loader/import_run.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "common/client/moment.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/formats/import_contents.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/cli/progress.h"
#include "kvctl/migrate/formats/import_dump.h"
#include "kvctl/migrate/formats/import_json.h"
#include "kvctl/migrate/loader/import_indexes.h"
#include "kvctl/migrate/loader/import_position.h"
#include "kvctl/migrate/loader/import_replace.h"
#include "kvctl/migrate/loader/import_targets.h"
#include "kvctl/shard/shard_selection.h"
#include "kvctl/migrate/target/function_libraries.h"
#include "kvctl/migrate/target/node_command.h"
#include "kvctl/migrate/target/target_set.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"

#define KEEP_MS 1000
#define ITEMS_PER_LOOK 1024 /* at the clock */
#define NO_DATABASE (-1)
#define PART 0 /* number of a write that has not all of an entry */

/* Of the entry whose replies a target is receiving. */
struct entry_result {
	struct import *import;
	struct error failure; /* the first of its writes; OK: none */
};

struct import {
	const struct import_options *options;
	struct import_counts *counts;
	int database; /* of all entries, as the file has it; or NO_DATABASE */

	struct import_reader *reader;
	struct import_offset place;
	uint64_t skipped_libraries;
	struct index_list indexes; /* created last, by every run */

	struct import_position position;
	uint64_t next_keep_ms;
	/* Of a value that takes several writes. */
	unsigned parts; /* so far */
	bool is_left_out; /* it is not written */
	bool has_refusal; /* by the node: the position stays before it */
	struct node_writer *writer; /* that gets it */
	struct entry_result *results; /* one for each target */
	uint64_t answered; /* the highest number of an entry with a result */
	struct progress progress;
};

void
import_print(const char *format, ...)
{
	char text[PATH_BYTES_MAX + ERROR_TEXT_BYTES_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	/* A key must not begin a line that looks like another message. */
	for (char *at = text; (at = strpbrk(at, "\n\t")) != NULL;)
		*at = '?';
	(void)kvctl_say(EXIT_DONE, "%s", text);
}

static void
report_invalid(struct import *import, uint64_t line, const struct error *err)
{
	import->counts->wrong++;
	/* A dry run keeps counting, but reports only this many. */
	if (import->counts->wrong - 1 > import->options->errors_max)
		return;
	import_print("%s, %s %" PRIu64 ": %s",
	    import_shown_path(import->options),
	    import_reader_contents(import->reader) != NULL ? "byte" : "line",
	    line, err->text);
}

/* For an error that reading alone finds, as a first pass may have. */
static void
report_unreadable(struct import *import, const struct error *err)
{
	if (import->options->is_known)
		import->counts->wrong++;
	else
		report_invalid(import, import->place.line, err);
}

/* After a refusal, --continue would skip that entry and report success. */
static void
advance_position(struct import *import)
{
	if (!import->has_refusal)
		import->position.done =
		    u64_max(import->position.done, import->answered);
}

static void
on_answer(
    void *context, uint64_t number, uint64_t line, const struct error *err)
{
	struct entry_result *result = context;
	struct import *import = result->import;

	if (result->failure.code == STATUS_OK)
		result->failure = *err;
	if (number == PART)
		return;
	if (result->failure.code == STATUS_OK) {
		import->counts->written++;
	} else if (result->failure.code == STATUS_CONFLICT) {
		import->counts->present++;
	} else {
		report_invalid(import, line, &result->failure);
		import->has_refusal = true;
	}
	result->failure.code = STATUS_OK;
	import->answered = u64_max(import->answered, number);
	/* Shards answer in any order: see look_around(). */
	if (!import->options->targets->is_sharded)
		advance_position(import);
}

/* The entries before the position are only in the store that it names. */
static enum status
bind_position(struct import *import, struct error *err)
{
	const struct node_identity store =
	    target_set_identity(import->options->targets);

	if (!node_identity_has_same_data(&import->position.store, &store))
		return error_set(err, STATUS_INVALID,
		    "the interrupted import wrote to another store, or this "
		    "one was restored or recovered since; resume it with an "
		    "--endpoint of that store, or remove %s to import all "
		    "entries here",
		    import->position.path);
	if (store.instance_id != 0 && !import->options->is_dry_run)
		import->position.store = store;
	return STATUS_OK;
}

bool
import_is_check(const struct kvctl *kvctl)
{
	return arguments_has(kvctl->arguments, OPTION_DRY_RUN) ||
	    arguments_has(kvctl->arguments, OPTION_CHECK);
}

enum exit_code
import_open_targets(const struct kvctl *kvctl, struct target_set *set)
{
	enum exit_code code = EXIT_DONE;
	struct error err;

	if (set->count > 0)
		return code;
	set->pattern.report = import_print;
	if (!import_is_check(kvctl)) {
		code = node_client_log_in(kvctl);
	} else if (node_client_probe(kvctl, &err) != STATUS_OK) {
		kvctl_note(
		    "the node's size limits are not checked: %s", err.text);
		target_set_add_store(set, NULL);
		return code;
	}
	return code == EXIT_DONE ? import_targets_find(kvctl, set) : code;
}

/* With --db all goes there, and then it must come from one. */
static enum status
set_database(
    struct import *import, struct frame_request *request, struct error *err)
{
	const struct kvctl *kvctl = import->options->kvctl;

	if (!arguments_has(kvctl->arguments, OPTION_DB))
		return STATUS_OK;
	if (import->database == NO_DATABASE)
		import->database = request->database;
	if (import->database != request->database)
		return error_set(err, STATUS_INVALID,
		    "this entry is in database %u, but earlier ones are in %d; "
		    "--db needs a single source database",
		    request->database, import->database);
	request->database = kvctl->database;
	return STATUS_OK;
}

static bool
has_expired(const struct import_options *options, uint64_t deadline_ms)
{
	return !options->holds_deadlines && deadline_ms != 0 &&
	    deadline_ms <= clock_wall_ms(&clock_system);
}

static bool
is_selected(
    const struct import_options *options, uint64_t database, struct slice key)
{
	const struct import_scope *scope = options->scope;

	if (scope == NULL)
		return kvctl_has_key(options->kvctl, key);
	return key_range_has(&scope->keys, key) &&
	    (scope->database < 0 || database == (uint64_t)scope->database);
}

/* Returns true if the import should write this key of an RDB file. */
static bool
has_key(const void *options, uint64_t database, struct slice key,
    uint64_t deadline_ms)
{
	return is_selected(options, database, key) &&
	    !has_expired(options, deadline_ms);
}

/* Whether the entry that begins with this write is to be written. */
static bool
is_wanted(struct import *import, struct frame_request *request, uint64_t number)
{
	const struct import_options *options = import->options;
	bool is_done = number <= import->counts->skipped;
	struct error err;

	if (!is_selected(options, request->database, request->key))
		return false;
	if (set_database(import, request, &err) != STATUS_OK) {
		report_unreadable(import, &err);
		return false;
	}
	if (options->only_absent)
		request->flags |= FRAME_IF_ABSENT;
	if (options->shard != NULL &&
	    !selected_shard_serves(
		options->shard, request->database, request->key)) {
		import->counts->foreign++;
		return false;
	}
	if (has_expired(options, request->ttl_ms)) {
		import->counts->expired += !is_done;
		return false;
	}
	if (request->database > import->counts->last_database)
		import->counts->last_database = request->database;
	import->progress.keys += !is_done;
	return !is_done;
}

/* Sends a write, which may have only a part of its entry. */
static enum status
send_item(struct import *import, const struct frame_request *request,
    uint64_t number, struct error *err)
{
	struct node_writer *writer = import->writer;
	struct entry_result *result = writer->context;
	uint64_t line = import->place.line;

	if (import->place.has_more)
		number = PART;
	/* Behind the first one it is known whether there may be others. */
	if (++import->parts == 2 && node_writer_flush(writer, err) != STATUS_OK)
		return err->code;
	if (import->parts == 1 || result->failure.code == STATUS_OK)
		return node_writer_put(writer, request, number, line, err);
	on_answer(result, number, line, &result->failure);
	return STATUS_OK;
}

static enum status
take_item(struct import *import, struct frame_request *request, uint64_t number,
    struct error *err)
{
	if (import_json_is_index(request)) {
		index_list_add_script(
		    &import->indexes, request->database, request->value);
		return STATUS_OK;
	}
	if (!import->place.goes_on) {
		import->parts = 0;
		import->is_left_out = !is_wanted(import, request, number);
	} else if (!import->is_left_out &&
	    set_database(import, request, err) != STATUS_OK) {
		return err->code;
	}
	if (import->is_left_out)
		return STATUS_OK;
	if (import->options->targets != NULL) {
		struct import_target *target = target_set_find(
		    import->options->targets, request->database, request->key);

		import->writer = &target->writer;
		if (node_writer_add_targets(import->writer, request->database,
			request->database, err) != STATUS_OK)
			return err->code;
	}
	if (import->options->holds_deadlines &&
	    (request->flags & FRAME_TTL_IS_DEADLINE) != 0)
		request->ttl_ms =
		    deadline_of(request->ttl_ms, DEADLINE_HORIZON_NONE);
	if (!import->options->is_dry_run)
		return send_item(import, request, number, err);
	import->counts->written += !import->place.has_more;
	return STATUS_OK;
}

/* Returns CONFLICT if every shard has kept a library of that name. */
static enum status
load_library(
    const struct import_options *options, struct slice code, struct error *err)
{
	struct library_load load = {code, !options->only_absent};
	enum status result = STATUS_CONFLICT;

	FOR_EACH_TARGET(target, options->targets) {
		if (!target->takes_libraries)
			continue;
		if (node_link_run(&target->writer.link, function_library_load,
			&load, err) == STATUS_OK)
			result = STATUS_OK;
		else if (err->code != STATUS_CONFLICT)
			return err->code;
	}
	return result;
}

/* Libraries have no number in the position, so every run loads them. */
static enum status
take_library(struct import *import, struct slice code, struct error *err)
{
	const struct import_options *options = import->options;
	enum status status = STATUS_OK;

	if (options->has_only_keys)
		return STATUS_OK;
	if (!import_takes_libraries(options->kvctl)) {
		import->skipped_libraries++;
		return STATUS_OK;
	}
	if (!options->is_dry_run) {
		if (target_set_flush(options->targets, err) != STATUS_OK)
			return err->code;
		status = load_library(options, code, err);
	}
	import->counts->libraries += status == STATUS_OK;
	import->counts->present += status == STATUS_CONFLICT;
	if (status != STATUS_INVALID)
		return status == STATUS_CONFLICT ? STATUS_OK : status;
	error_wrap(err,
	    "the node refuses a function library (--skip FUNCTION imports "
	    "none)");
	report_invalid(import, import->place.line, err);
	return STATUS_OK;
}

/* Now and then. */
static enum status
look_around(struct import *import, struct error *err)
{
	const struct import_options *options = import->options;
	uint64_t now_ms = moment_ms();

	import->progress.bytes = import->place.read_bytes;
	if (options->on_progress != NULL)
		options->on_progress(options->context, &import->progress);
	else
		progress_show(&import->progress);
	if (import->answered == 0 || import->position.size_bytes == 0 ||
	    now_ms < import->next_keep_ms)
		return STATUS_OK;
	import->next_keep_ms = now_ms + KEEP_MS;
	if (options->targets->is_sharded &&
	    target_set_flush(options->targets, err) != STATUS_OK)
		return err->code;
	advance_position(import);
	if (import->position.done > 0)
		import_position_store(&import->position);
	return STATUS_OK;
}

/* Takes all that the file has; err has why that ended too early. */
static enum status
take_all(struct import *import, struct error *err)
{
	const struct import_contents *contents;
	struct import_counts *counts = import->counts;
	enum import_found found = IMPORT_ITEM;
	uint64_t number = 0;

	for (uint64_t items = 1;; items++) {
		struct frame_request request;

		found = import_reader_next(import->reader, &request, err);
		if (found == IMPORT_NOTHING)
			break;
		import->place = import_reader_place(import->reader);
		number += !import->place.goes_on && !import->place.is_library;
		counts->is_refused =
		    found == IMPORT_BROKEN && err->code == STATUS_CONFLICT;
		if (found != IMPORT_ITEM)
			report_unreadable(import, err);
		else if ((import->place.is_library
				 ? take_library(import, request.value, err)
				 : take_item(import, &request, number, err)) !=
		    STATUS_OK)
			return err->code;
		if (found == IMPORT_BROKEN ||
		    (counts->wrong > import->options->errors_max &&
			!import->options->is_dry_run))
			break;
		if (items % ITEMS_PER_LOOK == 0 &&
		    look_around(import, err) != STATUS_OK)
			return err->code;
	}
	if (import->options->targets != NULL &&
	    (target_set_flush(import->options->targets, err) != STATUS_OK ||
		target_set_check_shards(import->options->targets, err) !=
		    STATUS_OK))
		return err->code;
	if (found == IMPORT_NOTHING &&
	    import_indexes_write(import->options, &import->indexes,
		import->database, counts, err) != STATUS_OK)
		return err->code;
	counts->is_read = true;
	counts->is_whole = found == IMPORT_NOTHING;
	contents = import_reader_contents(import->reader);
	if (counts->is_whole && contents != NULL && contents->has_commands &&
	    !import->options->is_base && !import->options->is_dry_run)
		return error_set(err, STATUS_INVALID,
		    "the file is an AOF, and its commands were not applied; "
		    "import the file by its name");
	if (counts->is_whole)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    found == IMPORT_BROKEN
		? "the rest of the file was not read"
		: "more entries are invalid than --max-errors allows, so the "
		  "rest was not read");
}

void
import_report_split(uint64_t count)
{
	if (count > 0)
		kvctl_warn("%" PRIu64 " transactions or commands "
			   "of the source spanned shards, and were applied "
			   "by slot. The shards refuse such requests from "
			   "clients with CROSSSLOT",
		    count);
}

enum exit_code
import_report_losses(
    const struct kvctl *kvctl, const struct import_contents *contents)
{
	struct error err;

	if (import_contents_check_losses(contents,
		kvctl->arguments->options[OPTION_SKIP], &err) == STATUS_OK)
		return EXIT_DONE;
	return kvctl_say(EXIT_REFUSED, "the import %s incomplete: %s",
	    import_is_check(kvctl) ? "would be" : "is", err.text);
}

/* Names what the options have left out, and what the file may not mean. */
static void
report_remarks(const struct import *import)
{
	const struct import_dump *dump = import_reader_dump(import->reader);
	unsigned title_rows = import_reader_title_rows(import->reader);
	uint64_t total_line = import_reader_total_line(import->reader);

	if (import->skipped_libraries > 0)
		kvctl_note("%" PRIu64 " function libraries are not imported, "
			   "because of the key range or --skip",
		    import->skipped_libraries);
	if (dump->leased > 0)
		kvctl_note(
		    "%" PRIu64 " leased keys are left out", dump->leased);
	if (dump->flagged > 0)
		kvctl_note("%" PRIu64 " keys lose their flags", dump->flagged);
	if (title_rows > 0)
		kvctl_note("%u rows above the header count as a title, and are "
			   "not imported",
		    title_rows);
	if (import->counts->is_whole && total_line > 0)
		kvctl_warn("the row in line %" PRIu64
			   " looks like a total, and is imported like any "
			   "other row; if it is one, remove the row, and its "
			   "key from the node",
		    total_line);
}

/* Ends an import that has begun. */
static enum exit_code
finish(struct import *import, enum status status, const struct error *err)
{
	const struct import_contents *contents =
	    import_reader_contents(import->reader);
	struct import_counts *counts = import->counts;
	bool has_position = !import->options->is_dry_run &&
	    import->position.done > 0 && import->position.size_bytes > 0;

	if (contents != NULL && import->options->contents != NULL)
		*import->options->contents = *contents;
	progress_clear();
	if (!import->options->is_dry_run ||
	    import_is_check(import->options->kvctl))
		report_remarks(import);
	counts->has_whole_store =
	    counts->is_whole && import_reader_has_whole_store(import->reader);
	counts->seconds = progress_seconds(&import->progress);
	/* A resumed import would skip the keys that were evicted. */
	counts->can_resume = !counts->is_read && has_position &&
	    !target_set_has_eviction(import->options->targets);
	if (counts->can_resume)
		import_position_store(&import->position);
	else if (has_position)
		import_position_remove(&import->position);
	/* The caller of a first pass says what follows from the errors. */
	if (status != STATUS_OK && import->options->is_first_pass &&
	    counts->is_read)
		return EXIT_REFUSED;
	if (status != STATUS_OK)
		return kvctl_fail(err);
	return counts->wrong == 0 ? EXIT_DONE : EXIT_REFUSED;
}

static enum exit_code
attach_targets(struct import *import)
{
	struct target_set *set = import->options->targets;
	enum exit_code code = import_open_targets(import->options->kvctl, set);
	struct error err;

	if (code != EXIT_DONE)
		return code;
	import->results = mem_new_array(set->count, sizeof(*import->results));
	for (unsigned i = 0; i < set->count; i++) {
		import->results[i].import = import;
		set->targets[i].writer.on_result = on_answer;
		set->targets[i].writer.context = &import->results[i];
	}
	return bind_position(import, &err) == STATUS_OK ? EXIT_DONE
							: kvctl_refuse(&err);
}

static enum status
open_reader(struct import *import, struct error *err)
{
	const struct import_options *options = import->options;
	struct import_reader_options reading = import_reading(options);

	reading.rdb = (struct import_rdb_options){
	    /* No field of a hash has expired at time 0. */
	    .now_ms =
		options->holds_deadlines ? 0 : import->position.started_ms,
	    .is_at_once = options->only_absent,
	    .has_key = has_key,
	    .context = options,
	    .indexes = &import->indexes,
	    .is_keys_only = kvctl_has_key_range(options->kvctl)};
	return import_reader_open(
	    options->path, &reading, &import->reader, err);
}

static enum exit_code
run(struct import *import)
{
	const struct import_options *options = import->options;
	enum exit_code code = EXIT_DONE;
	enum status status;
	struct error err;

	import_position_init(&import->position, options);
	if ((options->goes_on &&
		import_position_load(&import->position, options, &err) !=
		    STATUS_OK) ||
	    open_reader(import, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	import->counts->skipped = import->position.done;
	import->progress.bytes_all = import->position.size_bytes;
	import->progress.started_ms = moment_ms();
	if (options->targets != NULL)
		code = attach_targets(import);
	if (code != EXIT_DONE)
		return code;
	if (options->replacement != NULL && import->position.done == 0) {
		/* It counts entries that are about to be deleted. */
		import_position_remove(&import->position);
		if (import_replace_run(options->kvctl, options->targets,
			options->replacement, &err) != STATUS_OK)
			return kvctl_fail(&err);
	}
	status = take_all(import, &err);
	return finish(import, status, &err);
}

enum exit_code
import_run(const struct import_options *options, struct import_counts *out)
{
	struct import import = {
	    .options = options, .counts = out, .database = NO_DATABASE};
	enum exit_code code;

	*out = (struct import_counts){0};
	code = run(&import);
	import_reader_close(import.reader);
	index_list_deinit(&import.indexes);
	mem_free(import.results);
	return code;
}
