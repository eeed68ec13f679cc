/* kvctl export: writes a node's data as JSON lines or as an RDB file. */
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/engine/shard/slot_table.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/amount_text.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/privacy.h"
#include "kvctl/cli/temporary_file.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/migrate/export/export_redis.h"
#include "kvctl/migrate/export/export_source.h"
#include "kvctl/migrate/export/export_volume.h"
#include "kvctl/migrate/export/export_writer.h"
#include "kvctl/migrate/formats/import_json.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/shard/shard_selection.h"
#include "kvctl/migrate/target/key_range.h"
#include "common/client/redis/redis_address.h"
#include "common/protocols/rdb/type_rdb.h"

/* The default of Redis's setting `databases`. */
#define REDIS_DATABASES 16u

struct export
{
	const struct kvctl *kvctl;
	const char *path; /* "-": stdout */
	struct shard_selection shards;
	struct export_source source;
	struct export_writer writer;
};

static enum status
refuse_part(const struct export *export, struct error *err)
{
	return error_set(err, STATUS_INVALID,
	    "%s.part belongs to an export with other options%s; omit "
	    "--continue to start over",
	    export->path,
	    export->shards.shards[0].number != 0 ? ", or of other shards" : "");
}

/* Resumes after the key on the file's last line. */
static enum status
take_up(struct export *export, struct buffer *line, struct error *err)
{
	const struct kvctl *kvctl = export->kvctl;
	struct import_text text = {.is_whole = true};
	struct import_json json = {0};
	struct frame_request last = {0};
	bool is_in_range;
	bool is_item;

	if (buffer_size(line) == 0)
		return STATUS_OK;
	/* The file has no key yet, and may lack libraries. */
	if (slice_starts_with(
		buffer_slice(line), slice_of_string("{\"" IMPORT_JSON_LIBRARY)))
		return export_target_truncate(&export->writer.target, 0, err);
	export_json_shorten_line(line);
	text.rest = buffer_slice(line);
	is_item = import_json_next(&json, &text, &last, err) == IMPORT_ITEM;
	/* Likewise for search indexes, and for the filler. */
	if (is_item &&
	    (slice_starts_with(
		 last.key, slice_of_string(IMPORT_JSON_INDEX_PREFIX)) ||
		slice_equal(
		    last.key, slice_of_string(IMPORT_JSON_FILLER_KEY)))) {
		import_json_deinit(&json);
		return export_target_truncate(&export->writer.target, 0, err);
	}
	is_in_range = is_item && kvctl_has_key(kvctl, last.key) &&
	    (!arguments_has(kvctl->arguments, OPTION_DB) ||
		last.database == kvctl->database);
	if (is_in_range) {
		export->source.database = last.database;
		buffer_replace(&export->source.resume_key, last.key);
		buffer_append_byte(&export->source.resume_key, 0);
	}
	import_json_deinit(&json);
	return is_in_range ? STATUS_OK : refuse_part(export, err);
}

/*
 * A resumed export takes the keys before the last line for written. That holds
 * only for the same range, and for the same slots on the same shards.
 */
static enum status
bind_scope(struct export *export, struct error *err)
{
	const struct kvctl *kvctl = export->kvctl;
	const struct shard_selection *selection = &export->shards;
	bool has_shards = selection->shards[0].number != 0;
	struct buffer scope = {0};
	enum status status;

	buffer_append_byte(&scope, arguments_has(kvctl->arguments, OPTION_DB));
	buffer_append_byte(&scope, (uint8_t)kvctl->database);
	buffer_append_byte(&scope, import_takes_libraries(kvctl));
	sized_append(&scope, buffer_slice(&kvctl->keys.start));
	sized_append(&scope, buffer_slice(&kvctl->keys.end));
	for (size_t i = 0; has_shards && i < selection->count; i++)
		slot_table_encode(selection->shards[i].table, &scope);
	status = export_target_bind(
	    &export->writer.target, buffer_slice(&scope), err);
	buffer_deinit(&scope);
	if (export->writer.target.size_bytes == 0) {
		export->writer.is_unwritable = status != STATUS_OK;
		return status;
	}
	/* Releases before 0.5.0 record no scope, and have no shards. */
	if (status == STATUS_NOT_FOUND && !has_shards)
		return STATUS_OK;
	return status == STATUS_NOT_FOUND || status == STATUS_CONFLICT
	    ? refuse_part(export, err)
	    : status;
}

/* The rest of the keys must come from the same store as the file's lines. */
static enum status
bind_store(struct export *export, struct error *err)
{
	const struct selected_shard *shard = &export->shards.shards[0];
	struct export_target *target = &export->writer.target;
	const struct node_identity *found =
	    &node_client_nodes(&shard->kvctl)->expected;
	struct node_identity known = *found;
	bool is_same;

	/* The slot tables in the scope identify several shards. */
	if (target->file == NULL || export->shards.count > 1)
		return STATUS_OK;
	if (export_target_bind_store(target, &known, err) != STATUS_OK) {
		export->writer.is_unwritable = target->size_bytes == 0;
		return err->code;
	}
	/* An export that follows redirects may begin at any shard. */
	is_same = shard->number != 0
	    ? node_identity_has_same_data(&known, found)
	    : target->size_bytes == 0 ||
		node_identity_check(&known, found,
		    (struct identity_rule){.needs_same_store = true},
		    err) == STATUS_OK;
	if (is_same)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "%s.part is from another store, or this one was restored or "
	    "recovered since; resume with an --endpoint of that store, or omit "
	    "--continue to start over",
	    export->path);
}

static void
print_summary(const struct export *export)
{
	const struct progress *progress = &export->writer.progress;
	char size[AMOUNT_TEXT_BYTES];

	if (export->kvctl->is_json) {
		output_json(
		    json_pack("{s:I, s:I}", "keys", (json_int_t)progress->keys,
			"bytes", (json_int_t)progress->bytes));
		return;
	}
	amount_text_size(progress->bytes, size);
	printf("%" PRIu64 " keys, %s, written to %s (%.1f s)\n", progress->keys,
	    size, export->path, progress_seconds(progress));
}

static bool
names_other_format(const char *path)
{
	static const char *const others[] = {".csv", ".tsv", ".gz", ".zst"};

	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		if (path_ends_with(path, others[i]))
			return true;
	return false;
}

/* Names what Redis needs in order to load the file. */
static void
note_requirements(const struct export_writer *writer)
{
	const struct export_rdb *rdb = &writer->rdb;

	if (rdb->database >= REDIS_DATABASES)
		kvctl_warn("the file has keys in database %u, so "
			   "Redis loads it only with 'databases %u' or more",
		    rdb->database, rdb->database + 1);
	if (rdb->version > RDB_VERSION_7_0 && rdb->dialect != RDB_FOR_VALKEY)
		kvctl_note("the file needs Redis %s",
		    rdb->version == RDB_VERSION_7_2
			? "7.2 or later, for its consumer groups"
			: "7.4 or later, for the deadlines of hash fields");
	if (writer->has_indexes)
		kvctl_note("Redis and Valkey ignore the file's search "
			   "indexes; %s creates them",
		    ADVICE("export redis://HOST"));
	if (writer->has_documents)
		kvctl_note("the file needs the JSON module, for its documents");
}

/* Ends an export whose failure was reported with that exit code. */
static enum exit_code
abandon(const struct export *export, enum exit_code code)
{
	if (export->writer.is_rdb)
		export_target_discard(&export->writer.target);
	else if (export->writer.target.file != NULL &&
	    export->writer.progress.keys > 0)
		import_print(
		    "the export is not complete; --continue resumes it");
	return export->writer.is_unwritable ? EXIT_NO_OUTPUT : code;
}

static enum exit_code
finish(struct export *export, enum status status, struct error *err)
{
	progress_clear();
	if (status != STATUS_OK)
		return abandon(export, kvctl_fail(err));
	if (export->source.forbidden_count > 0)
		kvctl_shortfall("%u databases are left out: %s",
		    export->source.forbidden_count,
		    export->source.forbidden.text);
	if (export->writer.is_rdb)
		note_requirements(&export->writer);
	if (export->writer.target.file != NULL) {
		print_summary(export);
		if (export->writer.is_rdb)
			export_volume_hand_over(export->writer.target.path);
	}
	return EXIT_DONE;
}

static bool
is_whole_store(const struct export *export)
{
	const struct arguments *arguments = export->kvctl->arguments;

	return !kvctl_has_key_range(export->kvctl) &&
	    !arguments_has(arguments, OPTION_DB) &&
	    !arguments_has(arguments, OPTION_SHARD) &&
	    !arguments_has(arguments, OPTION_SKIP) &&
	    export->source.forbidden_count == 0;
}

static enum exit_code
run(struct export *export)
{
	const struct kvctl *kvctl = export->kvctl;
	bool continues = arguments_has(kvctl->arguments, OPTION_CONTINUE);
	struct buffer last_line = {0};
	enum exit_code code = node_client_log_in(kvctl);
	enum status status;
	struct error err;

	if (code == EXIT_DONE)
		code = shard_selection_open(kvctl,
		    !arguments_has(kvctl->arguments, OPTION_DB),
		    &export->shards);
	if (code != EXIT_DONE)
		return code;
	if (failover_identify(
		node_client_nodes(&export->shards.shards[0].kvctl), &err) !=
	    STATUS_OK)
		return kvctl_fail(&err);
	if (strcmp(export->path, "-") == 0)
		privacy_protect_output();
	status = export_target_open(&export->writer.target, export->path,
	    continues ? &last_line : NULL, &err);
	if (status == STATUS_OK)
		status = take_up(export, &last_line, &err);
	if (status == STATUS_OK && !export->writer.is_rdb)
		status = bind_scope(export, &err);
	if (status == STATUS_OK && !export->writer.is_rdb)
		status = bind_store(export, &err);
	buffer_deinit(&last_line);
	if (status != STATUS_OK)
		return export->writer.is_unwritable
		    ? kvctl_say(EXIT_NO_OUTPUT, "%s", err.text)
		    : kvctl_refuse(&err);
	if (export->writer.target.size_bytes > 0)
		kvctl_note("the rest of the export is from a later "
			   "snapshot than its beginning");
	export_note_skipped_indexes(&export->shards.shards[0].kvctl,
	    arguments_has(kvctl->arguments, OPTION_DB) ? kvctl->database : -1);
	export->writer.progress.started_ms = moment_ms();
	status = export_source_read(&export->source, &err);
	if (status == STATUS_OK)
		code = shard_selection_confirm(&export->shards);
	if (code == EXIT_UNREACHABLE)
		return abandon(export, code);
	if (code != EXIT_DONE) {
		export_target_discard(&export->writer.target);
		return kvctl_say(
		    code, "the export may lack keys; run it again");
	}
	export->writer.is_whole_store = is_whole_store(export);
	if (status == STATUS_OK)
		status = export_writer_finish(&export->writer, &err);
	return finish(export, status, &err);
}

static bool
can_skip(struct slice names)
{
	struct slice name;
	bool has_more;

	do {
		has_more = text_cut(&names, ',', &name);
		if (!command_names_have("FUNCTION MODULE", name))
			return false;
	} while (has_more);
	return true;
}

static enum exit_code
choose_format(struct export *export)
{
	const struct kvctl *kvctl = export->kvctl;
	const char *format = kvctl->arguments->options[OPTION_FORMAT];
	const char *server = kvctl->arguments->options[OPTION_FOR];
	const char *skip = kvctl->arguments->options[OPTION_SKIP];

	export->writer.is_rdb = format != NULL
	    ? strcmp(format, "rdb") == 0
	    : path_ends_with(export->path, ".rdb");
	if (format != NULL && !export->writer.is_rdb &&
	    strcmp(format, "json") != 0)
		return kvctl_misuse(kvctl, "--format takes json or rdb");
	if (format == NULL && names_other_format(export->path))
		return kvctl_misuse(kvctl,
		    "an export has uncompressed JSON lines, which %s does not "
		    "suggest; choose another name, add --format json, or "
		    "compress it: kvctl export | gzip",
		    export->path);
	if (skip != NULL && !can_skip(slice_of_string(skip)))
		return kvctl_misuse(kvctl, "--skip takes FUNCTION and MODULE");
	if (arguments_has(kvctl->arguments, OPTION_CONTINUE) &&
	    (export->writer.is_rdb || strcmp(export->path, "-") == 0))
		return kvctl_misuse(kvctl,
		    "--continue resumes only a FILE of JSON lines; omit it to "
		    "start over");
	if (server == NULL)
		return EXIT_DONE;
	if (strcmp(server, "redis") == 0)
		export->writer.rdb.dialect = RDB_FOR_REDIS;
	else if (strcmp(server, "valkey") == 0)
		export->writer.rdb.dialect = RDB_FOR_VALKEY;
	if (!export->writer.is_rdb ||
	    export->writer.rdb.dialect == RDB_FOR_BOTH)
		return kvctl_misuse(kvctl,
		    "--for takes redis or valkey, and is for an RDB file");
	return EXIT_DONE;
}

enum exit_code
kvctl_export(const struct kvctl *kvctl)
{
	struct export export = {.kvctl = kvctl,
	    .path = kvctl->word_count > 0 ? kvctl->words[0] : "-",
	    .source = {.kvctl = kvctl,
		.shards = &export.shards,
		.writer = &export.writer,
		.database = kvctl->database}};
	static const enum option of_files[] = {OPTION_FORMAT, OPTION_FOR,
	    OPTION_SHARD, OPTION_CONSISTENCY, OPTION_COUNT};
	static const enum option of_servers[] = {OPTION_FOLLOW, OPTION_FROM_NOW,
	    OPTION_REPLACE, OPTION_FORCE, OPTION_RATE, OPTION_SWITCH,
	    OPTION_EXEC, OPTION_YES, OPTION_REDIS_PASSWORD_FILE,
	    OPTION_REDIS_AUTHORITY, OPTION_REDIS_CERTIFICATE, OPTION_REDIS_KEY,
	    OPTION_COUNT};
	enum exit_code code;

	if (redis_address_is_url(export.path)) {
		code = kvctl_exclude(kvctl, of_files, "is for a file");
		return code == EXIT_DONE ? export_redis_run(kvctl) : code;
	}
	code = kvctl_exclude(kvctl, of_servers, "is for redis://HOST");
	if (code != EXIT_DONE)
		return code;
	/* A stream's consumer groups are converted as a whole. */
	temporary_files_enable_spill();
	code = choose_format(&export);
	if (code == EXIT_DONE)
		code = run(&export);
	shard_selection_deinit(&export.shards);
	export_writer_deinit(&export.writer);
	buffer_deinit(&export.source.resume_key);
	return code;
}
