/* kvctl import: its options, and its final report. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/status.h"

#include "kvctl/cli/arguments.h"
#include "kvctl/cli/temporary_file.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/migrate/import/import_aof.h"
#include "kvctl/migrate/import/import_finish.h"
#include "kvctl/migrate/formats/import_contents.h"
#include "kvctl/migrate/formats/import_rdb.h"
#include "kvctl/migrate/import/import_redis.h"
#include "kvctl/migrate/loader/import_indexes.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/migrate/import/import_scan.h"
#include "kvctl/cli/output.h"
#include "kvctl/shard/shard_selection.h"
#include "kvctl/migrate/target/target_set.h"
#include "common/client/redis/redis_address.h"

#define ERRORS_MAX_DEFAULT 10

static const enum option csv_options[] = {OPTION_COLUMNS, OPTION_KEY_COLUMN,
    OPTION_VALUE_COLUMN, OPTION_AS_HASH, OPTION_COUNT};
static const enum option text_options[] = {OPTION_ENCODING, OPTION_COUNT};

static enum exit_code
take_options(const struct arguments *arguments, struct import_options *import)
{
	const char *const *options = arguments->options;
	struct error err;

	import->errors_max = ERRORS_MAX_DEFAULT;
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
	if (import->csv.is_hash && import->csv.value_column != NULL)
		return kvctl_say(EXIT_MISUSED,
		    "--as-hash stores all columns; omit --value-column");
	if (import->form != IMPORT_FORM_UNKNOWN &&
	    import->form != IMPORT_FORM_CSV &&
	    kvctl_exclude(import->kvctl, csv_options, "is for a CSV file") !=
		EXIT_DONE)
		return EXIT_MISUSED;
	for (size_t i = 0; csv_options[i] != OPTION_COUNT; i++)
		if (arguments_has(arguments, csv_options[i]))
			import->form = IMPORT_FORM_CSV;
	import->is_dry_run = import_is_check(import->kvctl);
	import->only_absent = arguments_has(arguments, OPTION_IF_ABSENT);
	import->goes_on = arguments_has(arguments, OPTION_CONTINUE);
	if (import->goes_on && strcmp(import->path, "-") == 0)
		return kvctl_say(EXIT_MISUSED,
		    "--continue needs a file; import standard input again from "
		    "its start, which gives the same result");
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

/*
 * Reads a whole RDB file before writing anything, so that corruption, or data
 * that cannot be imported, is not discovered halfway through.
 */
static enum exit_code
read_first(struct import_options *options, bool *is_aof)
{
	struct import_contents contents = {0};
	struct import_options dry_run = *options;
	struct import_counts counts;
	enum exit_code code;

	dry_run.is_dry_run = true;
	dry_run.contents = &contents;
	code = import_run(&dry_run, &counts);
	if (!counts.is_read)
		return code;
	if (!counts.is_whole)
		return kvctl_say(code,
		    "nothing was written; --partial imports the keys before "
		    "the error");
	if (counts.wrong > options->errors_max)
		return kvctl_say(code,
		    "nothing was written: %" PRIu64
		    " keys cannot be imported, more than --max-errors allows",
		    counts.wrong);
	*is_aof = contents.has_commands;
	if (!*is_aof)
		import_contents_print_losses(&contents, stderr);
	options->is_known = true;
	return EXIT_DONE;
}

/* Writes what the file has, which may be an AOF, too, and says that. */
static enum exit_code
write_file(struct import_options *options, struct import_counts *counts)
{
	const struct kvctl *kvctl = options->kvctl;
	enum exit_code code = EXIT_DONE;
	bool is_aof = false;
	struct error err;

	if (!options->is_dry_run && !options->goes_on &&
	    !arguments_has(kvctl->arguments, OPTION_PARTIAL) &&
	    import_rdb_detect(options->path))
		code = read_first(options, &is_aof);
	if (code != EXIT_DONE)
		return code;
	if (is_aof)
		return import_aof(kvctl, options->path);
	if (arguments_has(kvctl->arguments, OPTION_REPLACE))
		import_print(
		    "note: --replace applies only to an AOF and to a live "
		    "import; the node's other keys stay");
	code = import_run(options, counts);
	if (!options->is_dry_run && !options->is_known)
		import_contents_print_losses(options->contents, stderr);
	if (counts->is_read)
		print_summary(options, counts);
	if (counts->is_whole &&
	    import_report_losses(kvctl, options->contents) != EXIT_DONE)
		return EXIT_REFUSED;
	return import_indexes_check(counts, &err) == STATUS_OK
	    ? code
	    : kvctl_refuse(&err);
}

/* Finds a shard that is down before the whole source is read. */
static enum exit_code
check_scan_target(const struct import_options *options)
{
	const struct kvctl *kvctl = options->kvctl;
	struct error ignored;

	if (arguments_has(kvctl->arguments, OPTION_SHARD))
		return kvctl_misuse(kvctl, "--shard is for files");
	return node_client_probe(kvctl, &ignored) == STATUS_OK
	    ? import_open_targets(kvctl, options->targets)
	    : EXIT_DONE;
}

static enum exit_code
import_by_scan(struct import_options *options)
{
	struct import_counts counts = {0};
	struct import_scan scan = {0};
	enum exit_code code = check_scan_target(options);

	if (code == EXIT_DONE)
		code = import_scan_copy(
		    options->kvctl, options->path, options->targets, &scan);
	if (code != EXIT_DONE) {
		import_scan_deinit(&scan);
		return code;
	}
	options->path = scan.path;
	options->goes_on = scan.was_there;
	code = write_file(options, &counts);
	if (code == EXIT_DONE && !options->is_dry_run)
		import_scan_copy_setup(options->kvctl, &scan, options->targets);
	import_scan_deinit(&scan);
	if (counts.can_resume)
		import_print(
		    "the import is not complete; run it again to resume");
	else if (counts.is_read || options->is_dry_run)
		import_scan_end(&scan);
	if (code == EXIT_DONE && scan.is_part && !options->is_dry_run &&
	    !arguments_has(options->kvctl->arguments, OPTION_PARTIAL))
		return kvctl_say(EXIT_REFUSED,
		    "the import is incomplete: it has copied only one master "
		    "of a Redis Cluster. Import each master with --scan "
		    "--partial");
	return code;
}

static enum exit_code
read_file(struct import_options *options)
{
	const char *shard = options->kvctl->arguments->options[OPTION_SHARD];
	const char *encoding = options->encoding;
	struct import_counts counts = {0};
	enum exit_code code;

	if (strcmp(options->path, "-") == 0 && isatty(STDIN_FILENO))
		import_print("type entries, such as SET a 1, then Ctrl-D (or "
			     "give a file: kvctl import FILE)");
	code = write_file(options, &counts);
	if (counts.can_resume)
		import_print("the import is not complete; kvctl import %s "
			     "--continue%s%s%s%s resumes it",
		    options->path, shard != NULL ? " --shard " : "",
		    shard != NULL ? shard : "",
		    encoding != NULL ? " --encoding " : "",
		    encoding != NULL ? encoding : "");
	return code;
}

static enum exit_code
import_file(struct import_options *options)
{
	struct import_options of_shard = *options;
	struct shard_selection shards;
	enum exit_code code;

	if (!arguments_has(options->kvctl->arguments, OPTION_SHARD))
		return read_file(options);
	code = shard_selection_open(options->kvctl, true, &shards);
	if (code == EXIT_DONE) {
		of_shard.kvctl = &shards.shards[0].kvctl;
		of_shard.shard = &shards.shards[0];
		code = read_file(&of_shard);
	}
	shard_selection_deinit(&shards);
	return code;
}

enum exit_code
kvctl_import(const struct kvctl *kvctl)
{
	/* A file has no clients, and does not change. */
	static const enum option live[] = {OPTION_SWITCH, OPTION_COMPARE,
	    OPTION_EXEC, OPTION_RATE, OPTION_FINISH, OPTION_COUNT};
	struct import_contents contents = {0};
	struct target_set targets = {.scope.database = -1};
	struct import_options options = {.kvctl = kvctl,
	    .path = "-",
	    .targets = &targets,
	    .contents = &contents};
	char base[PATH_BYTES_MAX];
	struct error err;
	enum exit_code code;
	bool is_url;

	if (kvctl->word_count > 0)
		options.path = kvctl->words[0];
	else if (arguments_has(kvctl->arguments, OPTION_FINISH))
		return import_finish_run(kvctl);
	/* A stream's consumer groups are converted as a whole. */
	temporary_files_enable_spill();
	is_url = redis_address_is_url(options.path);
	if ((is_url || import_aof_is(kvctl, options.path) ||
		import_rdb_detect(options.path)) &&
	    (kvctl_exclude(kvctl, csv_options, "is for a CSV file") !=
		    EXIT_DONE ||
		kvctl_exclude(kvctl, text_options, "is for a text file") !=
		    EXIT_DONE))
		return EXIT_MISUSED;
	if (is_url && !arguments_has(kvctl->arguments, OPTION_SCAN))
		return kvctl_import_redis(kvctl, options.path);
	code = kvctl_exclude(kvctl, live,
	    "is for a live import from a running Redis: redis://HOST");
	if (code != EXIT_DONE)
		return code;
	if (!is_url && import_aof_is(kvctl, options.path)) {
		if (!import_is_check(kvctl))
			return import_aof(kvctl, options.path);
		code = arguments_has(kvctl->arguments, OPTION_SHARD)
		    ? kvctl_misuse(kvctl, "--shard cannot be used with an AOF")
		    : import_open_targets(kvctl, &targets);
		if (code == EXIT_DONE &&
		    (target_set_declare(&targets, &err) != STATUS_OK ||
			import_aof_base(kvctl, options.path, base, &err) !=
			    STATUS_OK))
			code = kvctl_refuse(&err);
		options.path = base;
	}
	if (code == EXIT_DONE)
		code = take_options(kvctl->arguments, &options);
	if (code == EXIT_DONE)
		code =
		    is_url ? import_by_scan(&options) : import_file(&options);
	target_set_deinit(&targets);
	return code;
}
