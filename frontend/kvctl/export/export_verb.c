/* kvctl export: from a node to a file of JSON lines. */
#include <errno.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/command/limits.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/types/json/value_json.h"
#include "frontend/client/moment.h"
#include "frontend/kvctl/cli/amount_text.h"
#include "frontend/kvctl/cli/arguments.h"
#include "frontend/kvctl/export/export_redis.h"
#include "frontend/kvctl/formats/import_json.h"
#include "frontend/kvctl/connect/node_client.h"
#include "frontend/kvctl/cli/output.h"
#include "frontend/kvctl/cli/progress.h"
#include "frontend/migration/node_libraries.h"
#include "frontend/migration/redis_address.h"
#include "frontend/protocol/frame_format.h"
#include "frontend/protocol/frame_reply.h"
#include "frontend/protocol/frame_request.h"

/* Entries whose time is left to the node, in a page of so many bytes. */
#define PAGE_BYTES (4u << 20)
#define PAGE_COUNT FRAME_SCAN_COUNT_MAX

/*
 * Lines go to FILE.part, which becomes FILE, on disk, when it is complete: so
 * nobody takes half of them for all. What is no regular file, such as a pipe,
 * is written as it is.
 */
struct target {
	struct file *file; /* FILE.part; NULL: stdout, or in its place */
	uint64_t size_bytes;
	char path[PATH_BYTES_MAX];
	char part[PATH_BYTES_MAX];
	/* Exists while FILE.part lacks a value, for a later --continue. */
	char gap_flag[PATH_BYTES_MAX];
};

/* Cuts what is behind the last whole line, and hands that out. */
static enum status
keep_lines(struct target *target, struct buffer *last_line, struct error *err)
{
	uint64_t size;
	void *mapping;
	const uint8_t *end;

	if (file_size(target->file, &size, err) != STATUS_OK)
		return err->code;
	if (size == 0)
		return STATUS_OK;
	if (file_map(target->file, size, false, &mapping, err) != STATUS_OK)
		return err->code;
	end = memrchr(mapping, '\n', size);
	if (end != NULL) {
		const uint8_t *first = mapping;
		const uint8_t *start =
		    memrchr(first, '\n', (size_t)(end - first));

		start = start == NULL ? first : start + 1;
		buffer_append(last_line, start, (size_t)(end - start) + 1);
		target->size_bytes = (uint64_t)(end - first) + 1;
	}
	file_unmap(mapping, size);
	return file_truncate(target->file, target->size_bytes, err);
}

static enum status
open_part(struct target *target, bool continues, struct buffer *last_line,
    struct error *err)
{
	struct file_system *fs = file_system_real();
	enum status status;

	/* Whoever writes there has locked it, and is not to be cut short. */
	status = file_open_writable(fs, target->part, &target->file, err);
	if (status == STATUS_NOT_FOUND)
		status = file_create(fs, target->part, &target->file, err);
	if (status == STATUS_NOT_FOUND)
		return error_set(err, STATUS_NOT_FOUND,
		    "the parent directory of %s does not exist", target->path);
	if (status == STATUS_OK)
		status = file_lock(target->file, err);
	if (status != STATUS_OK)
		return status;
	if (continues)
		return keep_lines(target, last_line, err);
	if (file_truncate(target->file, 0, err) != STATUS_OK)
		return err->code;
	(void)unlink(target->gap_flag);
	return STATUS_OK;
}

static enum status
open_target(struct target *target, const char *path, bool continues,
    struct buffer *last_line, struct error *err)
{
	struct stat info;
	char *real;

	if (strcmp(path, "-") == 0)
		return STATUS_OK;
	if (stat(path, &info) == 0 && !S_ISREG(info.st_mode))
		return freopen(path, "w", stdout) != NULL
		    ? STATUS_OK
		    : error_set_errno(err, errno, "cannot write to %s", path);
	/* Where the name leads to; a new file has only that. */
	real = realpath(path, NULL);
	snprintf(
	    target->path, PATH_BYTES_MAX, "%s", real != NULL ? real : path);
	free(real);
	if (strlen(path) >= PATH_BYTES_MAX ||
	    snprintf(target->part, PATH_BYTES_MAX, "%s.part", target->path) >=
		PATH_BYTES_MAX ||
	    snprintf(target->gap_flag, PATH_BYTES_MAX, "%s.part.gap",
		target->path) >= PATH_BYTES_MAX)
		return error_set(err, STATUS_INVALID, "the path is too long");
	return open_part(target, continues, last_line, err);
}

static enum status
write_lines(struct target *target, struct slice lines, struct error *err)
{
	if (lines.size == 0)
		return STATUS_OK;
	if (target->file == NULL)
		return fwrite(lines.data, 1, lines.size, stdout) == lines.size
		    ? STATUS_OK
		    : error_set_errno(err, errno, "cannot write");
	if (file_write_at(target->file, target->size_bytes, lines, err) !=
	    STATUS_OK)
		return err->code;
	target->size_bytes += lines.size;
	return STATUS_OK;
}

/* All is written: it gets its name. */
static enum status
complete_target(struct target *target, struct error *err)
{
	struct file_system *fs = file_system_real();
	char folder[PATH_BYTES_MAX];

	if (target->file == NULL)
		return STATUS_OK;
	path_around(folder, target->path);
	if (file_sync(target->file, err) != STATUS_OK ||
	    path_rename(fs, target->part, target->path, err) != STATUS_OK ||
	    directory_sync(fs, folder, err) != STATUS_OK)
		return err->code;
	return STATUS_OK;
}

struct export
{
	const struct kvctl *kvctl;
	const char *path; /* "-": stdout */
	struct target target;
	struct node_scan scan;
	struct buffer lines;
	struct progress progress;
	bool has_answered;
	bool is_unwritable; /* it is the file that fails, and not the node */
	uint64_t left_out; /* values that no reply has room for */
	unsigned forbidden_count; /* databases that this user cannot read */
	struct error forbidden;
};

/* The line of kvctl db dump, without what is true of that store alone. */
static void
append_line(struct buffer *out, unsigned database,
    const struct frame_entry *entry, uint64_t deadline_ms)
{
	buffer_append_byte(out, '{');
	if (database != 0)
		buffer_printf(out, "\"db\":%u,", database);
	value_json_append_text(out, "key", entry->key);
	buffer_append_byte(out, ',');
	value_json_append(out, (enum value_type)entry->type, entry->value);
	if (deadline_ms == 0)
		buffer_append(out, ",\"deadline_ms\":null}\n", 21);
	else
		buffer_printf(
		    out, ",\"deadline_ms\":%" PRIu64 "}\n", deadline_ms);
}

static enum status
write_page(struct export *export, struct frame_reply *reply, struct error *err)
{
	const struct frame_request *scan = &export->scan.request;
	uint64_t ahead_ms = scan->flags & FRAME_WITH_DEADLINES
	    ? 0
	    : clock_wall_ms(&clock_system);
	struct frame_entry entry;

	buffer_clear(&export->lines, SIZE_MAX);
	while (frame_reply_next_entry(&reply->list, &entry))
		append_line(&export->lines, scan->database, &entry,
		    entry.ttl_ms == 0 ? 0 : entry.ttl_ms + ahead_ms);
	if (write_lines(&export->target, buffer_slice(&export->lines), err) !=
	    STATUS_OK) {
		export->is_unwritable = true;
		return err->code;
	}
	export->progress.keys += reply->count;
	export->progress.bytes += buffer_size(&export->lines);
	progress_show(&export->progress);
	return STATUS_OK;
}

static enum status
record_left_out(struct export *export, struct error *err)
{
	export->left_out++;
	if (export->target.file == NULL ||
	    file_replace(file_system_real(), export->target.gap_flag,
		SLICE_EMPTY, err) == STATUS_OK)
		return STATUS_OK;
	export->is_unwritable = true;
	return err->code;
}

/* Writes what is left of a database. */
static enum status
export_database(
    struct export *export, struct frame_reply *reply, struct error *err)
{
	do {
		enum status status =
		    node_scan_next(&export->scan, export->kvctl, reply, err);
		bool is_older = !export->has_answered &&
		    reply->failure.status == FRAME_STATUS_INVALID;

		export->has_answered = true;
		if (is_older) {
			/* It does not tell deadlines, but what is left. */
			export->scan.request.flags &=
			    (uint8_t)~FRAME_WITH_DEADLINES;
			reply->more = true;
			continue;
		}
		if (status != STATUS_OK &&
		    node_scan_leave_out(&export->scan, export->kvctl, reply)) {
			if (record_left_out(export, err) != STATUS_OK)
				return err->code;
			continue;
		}
		if (status != STATUS_OK ||
		    write_page(export, reply, err) != STATUS_OK)
			return err->code;
	} while (reply->more);
	return STATUS_OK;
}

/*
 * Writes the databases from the scan's on, or that one alone. Which ones there
 * are is only known by their being refused.
 */
static enum status
export_databases(struct export *export, struct error *err)
{
	bool is_one = arguments_has(export->kvctl->arguments, OPTION_DB);
	unsigned database = export->scan.request.database;

	for (; database <= DATABASE_MAX; database++) {
		struct frame_reply reply = {0};
		enum status status;

		export->scan.request.database = (uint8_t)database;
		status = export_database(export, &reply, err);
		if (is_one)
			return status;
		node_scan_init(&export->scan, export->kvctl);
		if (reply.failure.status == FRAME_STATUS_FORBIDDEN) {
			export->forbidden_count++;
			error_copy(&export->forbidden, err);
		} else if (status != STATUS_OK) {
			if (database == 0 ||
			    reply.failure.status != FRAME_STATUS_INVALID)
				return status;
			break;
		}
	}
	return export->forbidden_count < database
	    ? STATUS_OK
	    : error_copy(err, &export->forbidden);
}

/* The function libraries precede the keys. A range of keys has none. */
static enum status
export_libraries(struct export *export, struct error *err)
{
	const struct kvctl *kvctl = export->kvctl;
	struct node_libraries node = {.nodes = node_client_nodes(kvctl),
	    .consistency = kvctl->consistency};
	struct function_libraries list = {0};
	struct buffer *lines = &export->lines;
	struct function_library library;
	enum status status;
	struct slice rest;

	if (kvctl_has_key_range(kvctl) || export->target.size_bytes > 0)
		return STATUS_OK;
	status = node_libraries_read(&node, &list, err);
	if (list.is_hidden)
		export_note_hidden_libraries();
	rest = buffer_slice(&list.bytes);
	while (function_library_next(&rest, &library)) {
		buffer_append_byte(lines, '{');
		value_json_append_text(
		    lines, IMPORT_JSON_LIBRARY, library.name);
		buffer_append_byte(lines, ',');
		value_json_append_text(lines, "value", library.code);
		buffer_append(lines, "}\n", 2);
	}
	function_libraries_deinit(&list);
	node_libraries_deinit(&node);
	if (status != STATUS_OK)
		return status;
	export->progress.bytes += buffer_size(lines);
	status = write_lines(&export->target, buffer_slice(lines), err);
	export->is_unwritable = status != STATUS_OK;
	return status;
}

/* Goes on behind the key of the last line that is in the file. */
static enum status
take_up(struct export *export, struct slice line, struct error *err)
{
	const struct kvctl *kvctl = export->kvctl;
	struct import_text text = {.rest = line, .is_whole = true};
	struct import_json json = {0};
	struct frame_request last = {0};
	bool is_in_range;

	if (line.size == 0)
		return STATUS_OK;
	/* The file has no key yet, and may lack libraries. */
	if (slice_starts_with(
		line, slice_of_string("{\"" IMPORT_JSON_LIBRARY))) {
		export->target.size_bytes = 0;
		return file_truncate(export->target.file, 0, err);
	}
	is_in_range =
	    import_json_next(&json, &text, &last, err) == IMPORT_ITEM &&
	    kvctl_has_key(kvctl, last.key) &&
	    (!arguments_has(kvctl->arguments, OPTION_DB) ||
		last.database == kvctl->database);
	if (is_in_range) {
		export->scan.request.database = last.database;
		buffer_clear(&export->scan.next, SIZE_MAX);
		buffer_append_slice(&export->scan.next, last.key);
		buffer_append_byte(&export->scan.next, 0);
	}
	import_json_deinit(&json);
	return is_in_range ? STATUS_OK
			   : error_set(err, STATUS_INVALID,
				 "%s.part belongs to an export with other "
				 "options; omit --continue to start over",
				 export->path);
}

static void
print_summary(const struct export *export)
{
	const struct progress *progress = &export->progress;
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

/* A name that stands for another form is not followed. */
static void
note_form(const char *path)
{
	static const char *const others[] = {".csv", ".tsv", ".gz", ".zst"};
	const char *ending = strrchr(path, '.');

	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		if (ending != NULL && strcmp(ending, others[i]) == 0)
			fprintf(stderr,
			    "kvctl: note: %s contains uncompressed JSON lines, "
			    "regardless of its name\n",
			    path);
}

/* Says why it is not complete. */
static enum exit_code
fail(const struct export *export, const struct error *err)
{
	enum exit_code code = kvctl_fail(err);

	if (export->target.file != NULL && export->progress.keys > 0)
		fprintf(stderr,
		    "kvctl: the export is not complete; --continue resumes "
		    "it\n");
	return export->is_unwritable ? EXIT_NO_OUTPUT : code;
}

static enum exit_code
finish(struct export *export, enum status status, struct error *err)
{
	bool has_gap;

	progress_clear();
	if (status != STATUS_OK)
		return fail(export, err);
	if (complete_target(&export->target, err) != STATUS_OK) {
		export->is_unwritable = true;
		return fail(export, err);
	}
	if (export->forbidden_count > 0)
		fprintf(stderr, "kvctl: note: %u databases are left out: %s\n",
		    export->forbidden_count, export->forbidden.text);
	if (export->target.file != NULL) {
		print_summary(export);
		note_form(export->path);
	}
	has_gap =
	    export->target.file != NULL && unlink(export->target.gap_flag) == 0;
	if (export->left_out == 0 && has_gap)
		return kvctl_say(EXIT_REFUSED,
		    "the run before --continue left out values that are too "
		    "large");
	if (export->left_out == 0)
		return EXIT_DONE;
	return kvctl_say(EXIT_REFUSED,
	    "%" PRIu64 " hashes and sets were too large and were left out; "
	    "read them with HSCAN and SSCAN",
	    export->left_out);
}

static enum exit_code
run(struct export *export)
{
	const struct kvctl *kvctl = export->kvctl;
	struct buffer last_line = {0};
	enum exit_code code = node_client_log_in(kvctl);
	enum status status;
	struct error err;

	if (code != EXIT_DONE)
		return code;
	node_scan_init(&export->scan, kvctl);
	status = open_target(&export->target, export->path,
	    arguments_has(kvctl->arguments, OPTION_CONTINUE), &last_line, &err);
	if (status == STATUS_OK)
		status = take_up(export, buffer_slice(&last_line), &err);
	buffer_deinit(&last_line);
	if (status != STATUS_OK)
		return kvctl_refuse(&err);
	export->progress.started_ms = moment_ms();
	status = export_libraries(export, &err);
	if (status == STATUS_OK)
		status = export_databases(export, &err);
	return finish(export, status, &err);
}

enum exit_code
kvctl_export(const struct kvctl *kvctl)
{
	struct export export = {.kvctl = kvctl,
	    .path = kvctl->word_count > 0 ? kvctl->words[0] : "-",
	    .scan = {.request = {.flags = FRAME_WITH_DEADLINES,
			 .database = kvctl->database,
			 .count_max = PAGE_COUNT,
			 .bytes_max = PAGE_BYTES},
		.is_patient = true}};
	enum exit_code code;

	if (redis_address_is_url(export.path))
		return export_redis_run(kvctl);
	if (arguments_has(kvctl->arguments, OPTION_FOLLOW) ||
	    arguments_has(kvctl->arguments, OPTION_FROM_NOW) ||
	    arguments_has(kvctl->arguments, OPTION_REPLACE) ||
	    arguments_has(kvctl->arguments, OPTION_RATE) ||
	    arguments_has(kvctl->arguments, OPTION_SWITCH))
		return kvctl_misuse(kvctl,
		    "--follow, --from-now, --replace, --rate and --switch are "
		    "for redis://HOST");
	code = run(&export);
	file_close(export.target.file);
	node_scan_deinit(&export.scan);
	buffer_deinit(&export.lines);
	return code;
}
