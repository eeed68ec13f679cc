#include "kvctl/migrate/loader/import_run.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/client/moment.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/formats/import_contents.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/cli/progress.h"
#include "kvctl/migrate/formats/import_json.h"
#include "kvctl/migrate/loader/import_indexes.h"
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
#define ENCODING_BYTES_MAX 48
#define PART 0 /* number of a write that has not all of an entry */

/* How far a file has been imported: the contents of FILE.position. */
struct position {
	uint64_t done; /* entries from the beginning on */
	uint64_t started_ms; /* from when times to live count */
	/* The file, as it was then. */
	uint64_t size_bytes;
	uint64_t time_ns;
	/* The second line, which releases before 0.6.0 omit. */
	struct node_identity store;
	/* The option --encoding, or "". If given, it ends the first line. */
	char encoding[ENCODING_BYTES_MAX];
};

#define FORM \
	"kvctl import 1: %" PRIu64 " done, %" PRIu64 " %" PRIu64 " %" PRIu64
#define SCAN_FORM \
	"kvctl import 1: %" SCNu64 " done, %" SCNu64 " %" SCNu64 " %" SCNu64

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
	struct import_indexes indexes; /* created last, by every run */

	struct position position;
	char position_path[PATH_BYTES_MAX]; /* "": too long for one */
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
	/* Control characters could move the cursor of a terminal. */
	for (uint8_t *at = (uint8_t *)text; *at != '\0'; at++)
		if (*at < ' ' || *at == 0x7f ||
		    (*at == 0xc2 && at[1] >= 0x80 && at[1] < 0xa0))
			*at = '?';
	(void)kvctl_say(EXIT_DONE, "%s", text);
}

static void
report_invalid(struct import *import, uint64_t line, const struct error *err)
{
	const char *path = import->options->path;

	import->counts->wrong++;
	/* A dry run keeps counting, but reports only this many. */
	if (import->counts->wrong - 1 > import->options->errors_max)
		return;
	import_print("%s, %s %" PRIu64 ": %s",
	    strcmp(path, "-") == 0 ? "standard input" : path,
	    import_reader_contents(import->reader) != NULL ? "byte" : "line",
	    line, err->text);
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

static bool
read_position(FILE *file, struct position *out)
{
	char line[2 * NODE_IDENTITY_LINE_BYTES];

	return fgets(line, sizeof(line), file) != NULL &&
	    sscanf(line, SCAN_FORM " %47[^\n]", &out->done, &out->started_ms,
		&out->size_bytes, &out->time_ns, out->encoding) >= 4 &&
	    (fgets(line, sizeof(line), file) == NULL ||
		node_identity_parse(line, &out->store));
}

/* Finds out where to begin. */
static enum status
take_position(struct import *import, struct error *err)
{
	const char *path = import->options->path;
	struct position *position = &import->position;
	struct position kept = {0};
	char shard[sizeof(".shard-4294967295")] = "";
	struct stat info;
	FILE *file;
	bool is_valid;

	position->started_ms = clock_wall_ms(&clock_system);
	if (import->options->encoding != NULL)
		snprintf(position->encoding, sizeof(position->encoding), "%s",
		    import->options->encoding);
	if (strcmp(path, "-") != 0 && stat(path, &info) == 0 &&
	    S_ISREG(info.st_mode)) {
		position->size_bytes = (uint64_t)info.st_size;
		position->time_ns = (uint64_t)info.st_mtim.tv_sec * 1000000000 +
		    (uint64_t)info.st_mtim.tv_nsec;
	}
	import->progress.bytes_all = position->size_bytes;
	import->progress.started_ms = moment_ms();
	if (import->options->shard != NULL)
		snprintf(shard, sizeof(shard), ".shard-%u",
		    import->options->shard->number);
	if (snprintf(import->position_path, PATH_BYTES_MAX, "%s%s.position",
		path, shard) >= PATH_BYTES_MAX)
		import->position_path[0] = '\0';
	file = import->options->goes_on ? fopen(import->position_path, "re")
					: NULL;
	if (file == NULL)
		return STATUS_OK;
	is_valid = read_position(file, &kept);
	fclose(file);
	if (!is_valid)
		return error_set(err, STATUS_INVALID,
		    "%s is not a valid import position; remove it",
		    import->position_path);
	if (kept.size_bytes != position->size_bytes ||
	    kept.time_ns != position->time_ns)
		return error_set(err, STATUS_INVALID,
		    "%s has changed since the interrupted run; import it "
		    "without --continue",
		    path);
	if (strcasecmp(kept.encoding, position->encoding) != 0)
		return error_set(err, STATUS_INVALID,
		    "the interrupted run had %s%s; resume it likewise, or "
		    "import all entries again without --continue",
		    kept.encoding[0] != '\0' ? "--encoding " : "no --encoding",
		    kept.encoding);
	*position = kept;
	import->counts->skipped = position->done;
	return STATUS_OK;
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
		    import->position_path);
	if (store.instance_id != 0 && !import->options->is_dry_run)
		import->position.store = store;
	return STATUS_OK;
}

/*
 * The position lags by at most a second, and repeated writes give the same
 * result. Failing to store it is therefore not an error.
 */
static void
keep_position(const struct import *import)
{
	const struct position *position = &import->position;
	struct buffer text = {0};
	struct error ignored;

	buffer_printf(&text, FORM "%s%s\n", position->done,
	    position->started_ms, position->size_bytes, position->time_ns,
	    position->encoding[0] != '\0' ? " " : "", position->encoding);
	if (position->store.is_known)
		node_identity_format(&position->store, &text);
	if (import->position_path[0] != '\0')
		(void)!file_put(file_system_real(), import->position_path,
		    buffer_slice(&text), &ignored);
	buffer_deinit(&text);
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
		import_print("note: the node's size limits are not checked: %s",
		    err.text);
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

/* With --if-absent nothing that is there may change. */
static enum status
set_condition(const struct import *import, struct frame_request *request,
    struct error *err)
{
	if (!import->options->only_absent)
		return STATUS_OK;
	if ((request->opcode != FRAME_OPCODE_PUT &&
		request->opcode != FRAME_OPCODE_ELEMENTS) ||
	    (request->flags & (FRAME_IF_PRESENT | FRAME_KEEP_TTL)) != 0)
		return error_set(err, STATUS_INVALID,
		    "this command changes an existing key, which --if-absent "
		    "does not allow");
	request->flags |= FRAME_IF_ABSENT;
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
	if (set_database(import, request, &err) != STATUS_OK ||
	    set_condition(import, request, &err) != STATUS_OK) {
		report_invalid(import, import->place.line, &err);
		return false;
	}
	if (options->shard != NULL &&
	    !selected_shard_serves(
		options->shard, request->database, request->key)) {
		import->counts->foreign++;
		return false;
	}
	/* A command with a deadline in the past deletes its key. */
	if (!import->place.is_command &&
	    has_expired(options, request->ttl_ms)) {
		import->counts->expired += !is_done;
		return false;
	}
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
	if (import->place.is_index_change) {
		buffer_append_slice(
		    &import->indexes.changes.queued, request->value);
		return STATUS_OK;
	}
	if (import_json_is_index(request)) {
		index_list_add_script(
		    &import->indexes.list, request->database, request->value);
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

bool
import_takes_libraries(const struct kvctl *kvctl)
{
	return !kvctl_has_key_range(kvctl) &&
	    !command_names_have(kvctl->arguments->options[OPTION_SKIP],
		slice_of_string("FUNCTION"));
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
		keep_position(import);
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
		if (found != IMPORT_ITEM && import->options->is_known)
			import->counts->wrong++;
		else if (found != IMPORT_ITEM)
			report_invalid(import, import->place.line, err);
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
		    "import the file by its name, without --continue and "
		    "--partial");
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
		import_print("warning: %" PRIu64 " transactions or commands "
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
	return import_is_check(kvctl)
	    ? kvctl_say(EXIT_DONE, "note: %s", err.text)
	    : kvctl_say(EXIT_REFUSED, "the import is incomplete: %s", err.text);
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
	if (import->skipped_libraries > 0 && !import->options->is_dry_run)
		import_print("note: %" PRIu64
			     " function libraries are not imported, "
			     "because of the key range or --skip",
		    import->skipped_libraries);
	if (counts->is_whole && import_reader_total_line(import->reader) > 0)
		import_print("warning: the row in line %" PRIu64
			     " looks like a total, and is imported like any "
			     "other row; if it is one, remove the row, and its "
			     "key from the node",
		    import_reader_total_line(import->reader));
	counts->seconds = progress_seconds(&import->progress);
	/* A resumed import would skip the keys that were evicted. */
	counts->can_resume = !counts->is_read && has_position &&
	    !target_set_has_eviction(import->options->targets);
	if (counts->can_resume)
		keep_position(import);
	else if (has_position)
		(void)unlink(import->position_path);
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

static enum exit_code
run(struct import *import)
{
	const struct import_options *options = import->options;
	struct import_reader_options reading = {options->form, options->csv,
	    {.is_at_once = options->only_absent,
		.has_key = has_key,
		.context = options,
		.indexes = &import->indexes.list,
		.is_keys_only = kvctl_has_key_range(options->kvctl)},
	    options->encoding};
	enum exit_code code = EXIT_DONE;
	enum status status;
	struct error err;

	if (take_position(import, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	/* No field of a hash has expired at time 0. */
	if (!options->holds_deadlines)
		reading.rdb.now_ms = import->position.started_ms;
	if (import_reader_open(
		options->path, &reading, &import->reader, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (options->targets != NULL)
		code = attach_targets(import);
	if (code != EXIT_DONE)
		return code;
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
	index_list_deinit(&import.indexes.list);
	index_changes_deinit(&import.indexes.changes);
	mem_free(import.results);
	return code;
}
