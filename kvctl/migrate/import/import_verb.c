/* kvctl import: its options, and its final report. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/status.h"

#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/temporary_file.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/migrate/import/import_aof.h"
#include "kvctl/migrate/import/import_finish.h"
#include "kvctl/migrate/formats/import_contents.h"
#include "kvctl/migrate/formats/import_input.h"
#include "kvctl/migrate/formats/import_rdb.h"
#include "kvctl/migrate/import/import_redis.h"
#include "kvctl/migrate/loader/command_file.h"
#include "kvctl/migrate/loader/import_indexes.h"
#include "kvctl/migrate/loader/import_position.h"
#include "kvctl/migrate/loader/import_replace.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/migrate/import/import_scan.h"
#include "kvctl/migrate/import/import_sources.h"
#include "kvctl/cli/output.h"
#include "kvctl/shard/shard_selection.h"
#include "kvctl/migrate/target/target_set.h"
#include "common/client/redis/redis_address.h"

#define ERRORS_MAX_DEFAULT 10

static enum exit_code
take_options(const struct arguments *arguments, struct import_options *import)
{
	const char *const *options = arguments->options;
	struct error err;

	/* A key that --replace deletes must come back. */
	import->errors_max =
	    arguments_has(arguments, OPTION_REPLACE) ? 0 : ERRORS_MAX_DEFAULT;
	if (arguments_number(arguments, OPTION_MAX_ERRORS, &import->errors_max,
		&err) != STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "%s", err.text);
	/* Of an AOF only the RDB part gets here, for --check. */
	if (options[OPTION_FORMAT] != NULL &&
	    strcmp(options[OPTION_FORMAT], "aof") != 0 &&
	    !import_form_parse(options[OPTION_FORMAT], &import->form))
		return kvctl_say(EXIT_MISUSED,
		    "--format takes " IMPORT_FORM_WORDS ", not %s",
		    options[OPTION_FORMAT]);
	import->encoding = options[OPTION_ENCODING];
	import->csv = (struct import_csv_options){options[OPTION_COLUMNS],
	    options[OPTION_KEY_COLUMN], options[OPTION_VALUE_COLUMN],
	    arguments_has(arguments, OPTION_AS_HASH)};
	if (import->form == IMPORT_FORM_UNKNOWN &&
	    (import->csv.columns != NULL || import->csv.key_column != NULL ||
		import->csv.value_column != NULL || import->csv.is_hash))
		import->form = IMPORT_FORM_CSV;
	import->is_dry_run = import_is_check(import->kvctl);
	import->only_absent = arguments_has(arguments, OPTION_IF_ABSENT);
	import->goes_on = arguments_has(arguments, OPTION_CONTINUE);
	if (import->goes_on && strcmp(import->path, "-") == 0)
		return kvctl_say(EXIT_MISUSED,
		    "--continue needs a file; import standard input again from "
		    "its start");
	return EXIT_DONE;
}

static void
print_summary(
    const struct import_options *options, const struct import_counts *counts)
{
	const struct import_contents *contents = options->contents;
	bool has_contents = options->is_dry_run && contents->version > 0;
	json_t *json;

	if (options->kvctl->is_json) {
		json = json_pack("{s:I, s:I, s:I, s:I}",
		    options->is_dry_run ? "would_write" : "written",
		    (json_int_t)counts->written, "present",
		    (json_int_t)counts->present, "expired",
		    (json_int_t)counts->expired, "wrong",
		    (json_int_t)counts->wrong);
		if (counts->libraries > 0)
			output_set_number(
			    json, "function_libraries", counts->libraries);
		if (counts->indexes > 0)
			output_set_number(
			    json, "search_indexes", counts->indexes);
		if (options->shard != NULL)
			output_set_number(
			    json, "other_shards", counts->foreign);
		if (has_contents)
			json_object_set_new(
			    json, "file", import_contents_json(contents));
		output_json(json);
		return;
	}
	if (has_contents)
		import_contents_print(contents);
	printf("%" PRIu64 " %s", counts->written,
	    options->is_dry_run ? "would be written" : "written");
	if (options->is_dry_run && options->only_absent)
		printf(" unless they exist");
	if (counts->libraries > 0)
		printf(
		    ", and %" PRIu64 " function libraries", counts->libraries);
	if (counts->indexes > 0)
		printf(", and %" PRIu64 " search indexes", counts->indexes);
	if (counts->skipped > 0)
		printf(", %" PRIu64 " written earlier", counts->skipped);
	if (counts->present > 0)
		printf(", %" PRIu64 " left as they are", counts->present);
	if (counts->expired > 0)
		printf(", %" PRIu64 " have expired", counts->expired);
	if (counts->foreign > 0)
		printf(", %" PRIu64 " belong to other shards", counts->foreign);
	if (counts->wrong > 0)
		printf(", %" PRIu64 " wrong", counts->wrong);
	printf(" (%.1f s)\n", counts->seconds);
}

static bool
has_option(const struct import_options *options, enum option option)
{
	return arguments_has(options->kvctl->arguments, option);
}

/* `first` has the counts of the first pass, or is NULL. */
static enum exit_code
run_pass(const struct import_options *options,
    const struct import_counts *first, struct import_counts *out)
{
	return options->form == IMPORT_FORM_COMMANDS
	    ? command_file_run(options, first, out)
	    : import_run(options, out);
}

/* Decides from a first pass over the file whether anything may be written. */
static enum exit_code
judge_first_pass(
    const struct import_options *options, const struct import_counts *counts)
{
	uint64_t wrong = counts->wrong - !counts->is_whole;
	bool has_part =
	    !counts->is_refused && counts->written + counts->skipped > 0;
	struct error err;

	if (!counts->is_whole &&
	    (!has_part || !has_option(options, OPTION_PARTIAL)))
		return kvctl_say(EXIT_REFUSED, "nothing was written%s",
		    has_part ? "; --partial imports what precedes the error"
			     : "");
	if (wrong > options->errors_max)
		return kvctl_say(EXIT_REFUSED,
		    "nothing was written: %" PRIu64
		    " entries cannot be imported, more than --max-errors "
		    "allows",
		    wrong);
	if (has_option(options, OPTION_REPLACE) &&
	    import_contents_check_losses(options->contents,
		options->kvctl->arguments->options[OPTION_SKIP],
		&err) != STATUS_OK)
		return kvctl_say(
		    EXIT_REFUSED, "nothing was written: %s", err.text);
	return EXIT_DONE;
}

/*
 * Reads the whole file before anything is written, so that damage, or data that
 * cannot be imported, is not discovered halfway through.
 */
static enum exit_code
read_first(struct import_options *options, struct import_counts *out)
{
	struct import_options first = *options;
	enum exit_code code;

	first.is_dry_run = first.is_first_pass = true;
	code = run_pass(&first, NULL, out);
	if (!out->is_read)
		return code;
	/* An AOF is checked, and reported, once more. */
	if (options->contents->has_commands)
		return EXIT_DONE;
	import_contents_print_losses(options->contents, stderr);
	options->is_known = true;
	if (options->input != NULL)
		import_input_rewind(options->input);
	return judge_first_pass(options, out);
}

/* Sets what --replace deletes, after a pass over the file. */
static enum exit_code
plan_replacement(const struct import_options *options,
    const struct import_counts *counts, struct import_replacement *replacement)
{
	struct error err;

	if (!has_option(options, OPTION_REPLACE))
		return EXIT_DONE;
	if (counts->written + counts->skipped + counts->expired == 0 &&
	    !counts->has_whole_store && !has_option(options, OPTION_PARTIAL))
		return kvctl_say(EXIT_REFUSED,
		    "%s has no key to import, so --replace would only delete; "
		    "if nothing is missing, --partial accepts that",
		    import_shown_path(options));
	if (has_option(options, OPTION_DB))
		replacement->database = options->kvctl->database;
	replacement->last_database = counts->last_database;
	replacement->is_whole_store = counts->has_whole_store;
	return import_replace_check(options->kvctl, replacement, &err) ==
		STATUS_OK
	    ? EXIT_DONE
	    : kvctl_refuse(&err);
}

/* The file has begun like an RDB file, but commands follow. */
static enum exit_code
take_as_aof(const struct import_options *options)
{
	enum exit_code code = import_sources_check(options->kvctl, FROM_AOF);
	char base[PATH_BYTES_MAX];
	struct error err;

	if (code != EXIT_DONE)
		return code;
	if (!import_rdb_detect(options->path))
		return kvctl_say(EXIT_REFUSED,
		    "the input is an AOF; import the file by its name");
	if (!options->is_dry_run)
		return import_aof(options->kvctl, options->path);
	return import_aof_base(options->kvctl, options->path, base, &err) ==
		STATUS_OK
	    ? EXIT_DONE
	    : kvctl_refuse(&err);
}

/* EXIT_UNREACHABLE would claim that nothing has changed. */
static enum exit_code
report_partial_write(const struct import_counts *counts, enum exit_code code)
{
	return kvctl_say(code == EXIT_UNREACHABLE ? EXIT_OUTCOME_UNKNOWN : code,
	    "at least %" PRIu64 " entries were written before the error",
	    counts->written);
}

/*
 * Writes the entries of the file, and reports the result. `scan` has made the
 * file, or is NULL.
 */
static enum exit_code
write_file(struct import_options options, struct import_scan *scan,
    struct import_counts *counts)
{
	struct import_replacement replacement = {
	    .database = scan != NULL ? scan->address.database : -1};
	const struct kvctl *kvctl = options.kvctl;
	struct import_counts first;
	enum exit_code code = EXIT_DONE;
	struct error err;

	if (!options.is_dry_run &&
	    (options.input == NULL || options.input->is_file)) {
		code = read_first(&options, &first);
		if (code == EXIT_DONE && options.contents->has_commands)
			return take_as_aof(&options);
		if (code == EXIT_DONE)
			code = plan_replacement(&options, &first, &replacement);
		if (code != EXIT_DONE)
			return code;
		if (scan != NULL &&
		    import_scan_fence_copy(scan, options.contents, &err) !=
			STATUS_OK)
			return kvctl_fail(&err);
		if (has_option(&options, OPTION_REPLACE))
			options.replacement = &replacement;
	}
	code = run_pass(&options, options.is_known ? &first : NULL, counts);
	if (!options.is_dry_run && !options.is_known)
		import_contents_print_losses(options.contents, stderr);
	if (counts->is_read)
		print_summary(&options, counts);
	else if (!options.is_dry_run && counts->written > 0)
		code = report_partial_write(counts, code);
	if (code == EXIT_DONE && options.is_dry_run)
		code = options.contents->has_commands && options.input != NULL
		    ? take_as_aof(&options)
		    : plan_replacement(&options, counts, &replacement);
	if (counts->is_whole &&
	    import_report_losses(kvctl, options.contents) != EXIT_DONE)
		return EXIT_REFUSED;
	return import_indexes_check(counts, &err) == STATUS_OK
	    ? code
	    : kvctl_refuse(&err);
}

/*
 * Without its fence, the keys before the position may be gone. The position is
 * removed first, so that a new fence does not make it valid again.
 */
static void
choose_scan_start(struct import_options *options, struct import_scan *scan)
{
	struct import_position position;

	if (options->is_dry_run)
		return;
	options->goes_on = import_scan_is_fenced(scan);
	if (options->goes_on)
		return;
	import_position_init(&position, options);
	import_position_remove(&position);
}

static enum exit_code
write_scan(struct import_options *options, struct import_scan *scan)
{
	struct import_counts counts = {0};
	enum exit_code code;

	if (scan->is_part && has_option(options, OPTION_REPLACE))
		return kvctl_say(EXIT_REFUSED,
		    "--replace would also delete the keys of the Redis "
		    "Cluster's other masters; empty the node first instead");
	options->path = scan->path;
	choose_scan_start(options, scan);
	code = write_file(*options, scan, &counts);
	scan->has_written = counts.written > 0 || counts.can_resume;
	if (code == EXIT_DONE && !options->is_dry_run)
		import_scan_copy_setup(options->kvctl, scan, options->targets);
	if (counts.can_resume)
		import_print(
		    "the import is not complete; run it again to resume");
	else if (options->is_dry_run ? !scan->was_there : counts.is_read)
		import_scan_end(scan);
	if (code == EXIT_DONE && scan->is_part && !options->is_dry_run &&
	    !has_option(options, OPTION_PARTIAL))
		return kvctl_say(EXIT_REFUSED,
		    "the import is incomplete: it has copied only one master "
		    "of a Redis Cluster. Import each master with --scan "
		    "--partial");
	return code;
}

static enum exit_code
import_by_scan(struct import_options *options)
{
	const struct kvctl *kvctl = options->kvctl;
	struct import_scan scan = {0};
	enum exit_code code = EXIT_DONE;
	bool needs_fences = import_scan_needs_fences(kvctl);
	struct error ignored;

	options->targets->passes_fences = needs_fences;
	options->targets->pattern.name =
	    needs_fences ? IMPORT_CLIENT_NAME : NULL;
	/* Finds a shard that is down before the whole source is read. */
	if (needs_fences || node_client_probe(kvctl, &ignored) == STATUS_OK)
		code = import_open_targets(kvctl, options->targets);
	if (code == EXIT_DONE)
		code = import_scan_copy(
		    kvctl, options->path, options->targets, &scan);
	if (code == EXIT_DONE)
		code = write_scan(options, &scan);
	import_scan_deinit(&scan);
	return code;
}

static enum exit_code
read_file(struct import_options *options)
{
	struct import_counts counts = {0};
	enum exit_code code = write_file(*options, NULL, &counts);

	if (counts.can_resume)
		import_print("the import is not complete; the same command "
			     "with --continue resumes it");
	return code;
}

static enum exit_code
read_for_shard(struct import_options *options)
{
	struct import_options of_shard = *options;
	struct shard_selection shards;
	enum exit_code code =
	    shard_selection_open(options->kvctl, true, &shards);

	if (code == EXIT_DONE) {
		of_shard.kvctl = &shards.shards[0].kvctl;
		of_shard.shard = &shards.shards[0];
		code = read_file(&of_shard);
	}
	shard_selection_deinit(&shards);
	return code;
}

static enum status
detect_form(const struct import_options *options, enum import_form *out,
    struct error *err)
{
	const struct import_reader_options reading = import_reading(options);
	struct import_reader *reader;
	enum status status =
	    import_reader_open(options->path, &reading, &reader, err);

	if (status == STATUS_OK)
		status = import_reader_detect(reader, out, err);
	import_reader_close(reader);
	import_input_rewind(options->input);
	return status;
}

/* Checks the options against the input's format, and prepares a first pass. */
static enum exit_code
examine_input(struct import_options *options)
{
	static const enum import_source sources[] = {
	    [IMPORT_FORM_UNKNOWN] = FROM_FILE,
	    [IMPORT_FORM_JSON] = FROM_JSON,
	    [IMPORT_FORM_CSV] = FROM_CSV,
	    [IMPORT_FORM_COMMANDS] = FROM_COMMANDS,
	    [IMPORT_FORM_ETCD] = FROM_ETCD,
	    [IMPORT_FORM_CONSUL] = FROM_CONSUL,
	    [IMPORT_FORM_RDB] = FROM_RDB,
	};
	const char *path = import_shown_path(options);
	enum import_form form = IMPORT_FORM_UNKNOWN;
	struct error err;

	if (detect_form(options, &form, &err) != STATUS_OK)
		return kvctl_say(EXIT_REFUSED, "%s: %s", path, err.text);
	if (form == IMPORT_FORM_UNKNOWN && !has_option(options, OPTION_PARTIAL))
		return kvctl_say(EXIT_REFUSED,
		    "%s is empty, as after a failed export; if nothing is "
		    "missing, --partial accepts it",
		    path);
	if (import_sources_check(options->kvctl, sources[form]) != EXIT_DONE)
		return EXIT_MISUSED;
	options->form = form;
	/* A dump shows only at its end whether it has all keys and values. */
	if (!options->input->is_file && !options->is_dry_run &&
	    (form == IMPORT_FORM_ETCD || form == IMPORT_FORM_CONSUL ||
		has_option(options, OPTION_REPLACE)) &&
	    import_input_save(options->input, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	return EXIT_DONE;
}

static enum exit_code
import_file(struct import_options options)
{
	struct import_input input;
	enum exit_code code;
	struct error err;

	if (import_input_open(&input, options.path, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (isatty(input.fd))
		import_print("type entries, such as SET a 1, then Ctrl-D (or "
			     "give a file: %s)",
		    ADVICE("import FILE"));
	options.input = &input;
	code = examine_input(&options);
	if (code == EXIT_DONE && options.goes_on && !input.is_file)
		code = kvctl_misuse(
		    options.kvctl, "--continue needs a file, not a pipe");
	if (code == EXIT_DONE)
		code = has_option(&options, OPTION_SHARD)
		    ? read_for_shard(&options)
		    : read_file(&options);
	import_input_close(&input);
	return code;
}

static enum exit_code
check_aof(struct import_options options)
{
	enum exit_code code =
	    import_open_targets(options.kvctl, options.targets);
	char base[PATH_BYTES_MAX];
	struct error err;

	if (code != EXIT_DONE)
		return code;
	if (target_set_declare(options.targets, &err) != STATUS_OK ||
	    import_aof_base(options.kvctl, options.path, base, &err) !=
		STATUS_OK)
		return kvctl_refuse(&err);
	options.path = base;
	return read_file(&options);
}

static enum import_source
find_source(const struct kvctl *kvctl, const char *path)
{
	bool finishes = arguments_has(kvctl->arguments, OPTION_FINISH);

	if (finishes && kvctl->word_count == 0)
		return FROM_NOTHING;
	if (!redis_address_is_url(path))
		return import_aof_is(kvctl, path) ? FROM_AOF : FROM_FILE;
	if (arguments_has(kvctl->arguments, OPTION_SCAN))
		return FROM_SCAN;
	return finishes ? FROM_LOST : FROM_LIVE;
}

enum exit_code
kvctl_import(const struct kvctl *kvctl)
{
	struct import_contents contents = {0};
	struct target_set targets = {.scope.database = -1};
	struct import_options options = {.kvctl = kvctl,
	    .path = kvctl->word_count > 0 ? kvctl->words[0] : "-",
	    .targets = &targets,
	    .contents = &contents};
	enum import_source source = find_source(kvctl, options.path);
	enum exit_code code = import_sources_check(kvctl, source);

	if (code != EXIT_DONE)
		return code;
	if (source == FROM_NOTHING)
		return kvctl_confirm(kvctl, import_finish_run(kvctl));
	/* A stream's consumer groups are converted as a whole. */
	temporary_files_enable_spill();
	if (source == FROM_LOST)
		return kvctl_confirm(
		    kvctl, kvctl_import_redis(kvctl, options.path));
	if (source == FROM_LIVE)
		return kvctl_import_redis(kvctl, options.path);
	if (source == FROM_AOF && !import_is_check(kvctl))
		return import_aof(kvctl, options.path);
	code = take_options(kvctl->arguments, &options);
	if (code == EXIT_DONE)
		code = source == FROM_SCAN ? import_by_scan(&options)
		    : source == FROM_AOF   ? check_aof(options)
					   : import_file(options);
	target_set_deinit(&targets);
	return code;
}
