#include "kvctl/migrate/import/import_aof.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/codec/checksum.h"
#include "common/os/clock.h"
#include "common/client/moment.h"
#include "kvctl/migrate/formats/aof_files.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/formats/import_contents.h"
#include "kvctl/migrate/loader/import_documents.h"
#include "kvctl/migrate/loader/import_indexes.h"
#include "kvctl/migrate/loader/import_replace.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/progress.h"
#include "kvctl/migrate/target/deadline.h"
#include "kvctl/migrate/target/deadline_pass.h"
#include "kvctl/migrate/stream/edited_documents.h"
#include "kvctl/migrate/target/import_mark.h"
#include "kvctl/migrate/target/target_fences.h"
#include "kvctl/migrate/target/target_marks.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"
#include "kvctl/migrate/stream/stream_applier.h"

/* Bytes at the start of the first file that identify an AOF. */
#define FINGERPRINT_BYTES 4096

#define MARK_KEY IMPORT_MARK_PREFIX "aof"

struct aof_import {
	const struct kvctl *kvctl;
	struct aof_files files;
	struct import_contents base; /* the RDB part, if any */
	uint64_t wrong; /* keys of the base that cannot be imported */
	bool is_truncated; /* the last file ends inside a command or a MULTI */
	uint64_t errors_max;
	uint64_t losses_left; /* keys and commands that may still be left out */
	struct target_set targets;
	struct stream_applier *applier;
	struct edited_documents *edited;
	struct doubtful_documents doubtful;
	struct progress progress;

	uint64_t keys; /* of the base */
	struct buffer bytes; /* that are read, and no whole command */
};

static enum status
check_commands(void *applier, struct buffer *bytes, struct error *err)
{
	return stream_applier_take(applier, bytes, 0, err);
}

static enum status
check_part(
    struct aof_import *import, const struct aof_file *part, struct error *err)
{
	struct buffer bytes = {0};
	const struct aof_reader reader = {&bytes, check_commands,
	    stream_applier_create(
		&(struct stream_applier_options){.is_aof = true})};
	enum status status =
	    aof_files_read(&import->files, part, 0, &reader, err);

	import->is_truncated = buffer_size(&bytes) > 0 ||
	    stream_applier_count(reader.context).is_in_multi;
	stream_applier_close(reader.context);
	buffer_deinit(&bytes);
	return status;
}

/*
 * Reads all files to their ends, and adds the commands after the base's RDB
 * part to them. Only the last file may be truncated.
 */
static enum status
check_files(struct aof_import *import, struct error *err)
{
	struct aof_files *files = &import->files;
	const struct import_options options = {.kvctl = import->kvctl,
	    .path = files->base,
	    .errors_max = import->errors_max,
	    .is_dry_run = true,
	    .holds_deadlines = true,
	    .contents = &import->base};
	struct import_counts counts = {.is_whole = true};

	if (files->base[0] != '\0')
		(void)import_run(&options, &counts);
	import->wrong = counts.wrong;
	if (!counts.is_whole)
		return error_set(err, STATUS_CORRUPT,
		    "the RDB part of the AOF cannot be read to its end");
	if (import->base.has_commands &&
	    aof_files_add_base_commands(files, import->base.size, err) !=
		STATUS_OK)
		return err->code;
	for (unsigned i = 0; i < files->count; i++) {
		if (check_part(import, &files->parts[i], err) != STATUS_OK)
			return err->code;
		if (import->is_truncated && i + 1 < files->count)
			return error_set(err, STATUS_CORRUPT,
			    "%.100s ends in the middle of a command or a MULTI",
			    files->parts[i].name);
	}
	return STATUS_OK;
}

/* -- The mark -- */

/*
 * Identifies the AOF by its first file, which a rewrite replaces. The contents
 * count as well, because another file can get the same inode.
 */
static void
name_copy(const struct aof_files *files, struct copy_name *out)
{
	char path[PATH_BYTES_MAX];
	uint8_t bytes[FINGERPRINT_BYTES];
	struct stat info = {0};
	size_t size = 0;
	FILE *file;

	aof_files_path(files, &files->parts[0], path);
	file = fopen(files->base[0] != '\0' ? files->base : path, "re");
	if (file != NULL) {
		(void)fstat(fileno(file), &info);
		size = fread(bytes, 1, sizeof(bytes), file);
		fclose(file);
	}
	*out =
	    (struct copy_name){.offset = checksum64(slice_of(bytes, size), 0)};
	snprintf(out->id, sizeof(out->id), "%020" PRIu64 "%020" PRIu64,
	    (uint64_t)info.st_dev, (uint64_t)info.st_ino);
}

/* Returns true if the node's mark is that of an import of this AOF. */
static bool
is_resumable(const struct aof_import *import, struct copy_name copy)
{
	const struct import_mark mark = target_marks_common(&import->targets);
	const struct aof_files *files = &import->files;

	/*
	 * Release 0.3.0 wrote no checksum. Its position did not count commands
	 * in the base of a directory.
	 */
	if (mark.copy.offset == 0 &&
	    (files->count == 1 || !import->base.has_commands))
		copy.offset = 0;
	return copy_name_equal(&mark.copy, &copy) &&
	    target_marks_furthest(&import->targets) <= aof_files_size(files);
}

static enum status
read_databases(void *out, struct redis_client *client, struct error *err)
{
	return redis_server_databases(client, out, err);
}

static enum status
find_keys(struct target_set *set, bool *has_keys, struct error *err)
{
	FOR_EACH_TARGET(target, set) {
		struct redis_databases used;

		if (node_link_run(&target->writer.link, read_databases, &used,
			err) != STATUS_OK)
			return err->code;
		*has_keys |= used.last >= 0;
	}
	return STATUS_OK;
}

/* Finds where to resume, or checks that the node is free for the import. */
static enum status
begin(struct aof_import *import, struct error *err)
{
	const struct arguments *arguments = import->kvctl->arguments;
	struct import_mark mark = {.phase = IMPORT_COPYING};
	bool replaces = arguments_has(arguments, OPTION_REPLACE);
	bool needs_partial =
	    import->is_truncated && !arguments_has(arguments, OPTION_PARTIAL);
	struct target_set *set = &import->targets;
	bool has_keys = false;
	bool has_writes = false;

	name_copy(&import->files, &mark.copy);
	/* For a single store, the user needs no right to CONFIG. */
	if ((set->is_sharded &&
		target_set_count_databases(set, err) != STATUS_OK) ||
	    target_marks_load(set, MARK_KEY, err) != STATUS_OK ||
	    target_set_declare(set, err) != STATUS_OK ||
	    target_set_check_shards(set, err) != STATUS_OK)
		return err->code;
	if (is_resumable(import, mark.copy)) {
		if (target_fences_raise(set, false, err) != STATUS_OK)
			return err->code;
		if (!replaces)
			return target_fences_check_resume(set, err);
		if (target_fences_find_writes(set, &has_writes, err) !=
		    STATUS_OK)
			return err->code;
		if (!has_writes)
			return STATUS_OK;
	}
	/* A store in use is not fenced. Writes may arrive until it is. */
	if (find_keys(set, &has_keys, err) != STATUS_OK ||
	    ((!has_keys || (replaces && !needs_partial)) &&
		(target_fences_raise(set, false, err) != STATUS_OK ||
		    find_keys(set, &has_keys, err) != STATUS_OK)))
		return err->code;
	if (has_keys && !replaces)
		return error_set(err, STATUS_INVALID,
		    "the node has keys, which the commands of the AOF would "
		    "change: --replace deletes them all");
	if (has_keys && needs_partial)
		return error_set(err, STATUS_INVALID,
		    "the AOF ends in the middle of a command or a MULTI, so "
		    "nothing was deleted; add --partial to replace the node's "
		    "keys with the complete commands");
	if (import_takes_libraries(import->kvctl) &&
	    target_set_require_no_libraries(
		set, replaces && !needs_partial, err) != STATUS_OK)
		return needs_partial
		    ? error_wrap(err,
			  "the AOF is truncated, so --replace needs --partial")
		    : err->code;
	if ((has_keys ? import_replace_restart(set, &mark,
			    import_takes_indexes(import->kvctl), err)
		      : target_marks_write(set, &mark, err)) != STATUS_OK)
		return err->code;
	return target_fences_raise(set, true, err);
}

/* -- The base -- */

static enum exit_code
write_base(struct aof_import *import)
{
	const struct import_options options = {
	    .kvctl = import->kvctl,
	    .targets = &import->targets,
	    .path = import->files.base,
	    .errors_max = import->errors_max,
	    .is_base = true,
	    .is_known = true,
	    .holds_deadlines = true,
	};
	struct import_mark mark = target_marks_common(&import->targets);
	struct import_counts counts = {.is_whole = true};
	struct error err;

	if (options.path[0] != '\0')
		(void)import_run(&options, &counts);
	if (!counts.is_whole || counts.wrong > import->errors_max)
		return kvctl_say(EXIT_REFUSED,
		    "the base of the AOF was not written completely");
	/* A resumed import would not read the base again. */
	if (import_indexes_check(&counts, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	import->losses_left -= counts.wrong;
	import->keys = counts.written;
	mark.phase = IMPORT_FOLLOWING;
	mark.horizon_ms = DEADLINE_HORIZON_NONE;
	mark.holds_fields = import->base.has_field_deadlines;
	return target_marks_write(&import->targets, &mark, &err) == STATUS_OK
	    ? EXIT_DONE
	    : kvctl_fail(&err);
}

/* -- The commands -- */

static enum status
on_bytes(void *context, struct buffer *bytes, struct error *err)
{
	struct aof_import *import = context;
	size_t size = buffer_size(bytes);
	enum status status = stream_applier_take(
	    import->applier, bytes, clock_wall_ms(&clock_system), err);

	import->progress.bytes += size - buffer_size(bytes);
	import->progress.keys =
	    import->keys + stream_applier_count(import->applier).taken;
	progress_show(&import->progress);
	return status;
}

static enum status
do_files(struct aof_import *import, struct error *err)
{
	const struct stream_applier_options options = {
	    .targets = &import->targets,
	    .edited = import->edited,
	    .is_aof = true,
	    .skips_indexes = !import_takes_indexes(import->kvctl),
	    .skipped = import->kvctl->arguments->options[OPTION_SKIP],
	    .losses_left = &import->losses_left};
	const struct aof_reader reader = {&import->bytes, on_bytes, import};
	const struct aof_files *files = &import->files;
	uint64_t done = target_marks_common(&import->targets).position;

	import->applier = stream_applier_create(&options);
	if (stream_applier_review_failures(import->applier, err) != STATUS_OK)
		return err->code;
	import->progress.bytes_all = aof_files_size(files) - done;
	for (unsigned i = 0; i < files->count; i++) {
		const struct aof_file *file = &files->parts[i];

		if (done >= file->size) {
			done -= file->size;
			continue;
		}
		if (aof_files_read(files, file, done, &reader, err) !=
		    STATUS_OK)
			return err->code;
		done = 0;
	}
	return stream_applier_flush(import->applier, err);
}

/* -- The end -- */

/* Has keys end at their own time, and removes the marks. */
static enum status
finish(struct aof_import *import, struct error *err)
{
	struct target_set *set = &import->targets;

	FOR_EACH_TARGET(target, set) {
		struct deadline_pass pass = {.link = &target->writer.link,
		    .first_database = (uint8_t)target->first_database,
		    .releases_fields = target->writer.mark.holds_fields};
		struct redis_databases used;

		/* The mark does not protect these writes from another store. */
		pass.link->nodes.is_bound = true;
		if (node_writer_flush(&target->writer, err) != STATUS_OK ||
		    node_link_run(pass.link, read_databases, &used, err) !=
			STATUS_OK)
			return err->code;
		if (used.last > 0 && target->last_database > 0)
			pass.last_database = (uint8_t)used.last;
		if (deadline_pass_run(&pass, err) != STATUS_OK)
			return err->code;
	}
	if (target_set_check_shards(set, err) != STATUS_OK ||
	    import_documents_name(import->edited, &import->doubtful, err) !=
		STATUS_OK ||
	    edited_documents_discard(import->edited, err) != STATUS_OK ||
	    target_fences_remove(set, err) != STATUS_OK)
		return err->code;
	return target_marks_delete(set, err);
}

static void
print_summary(const struct aof_import *import, const char *left_out)
{
	uint64_t commands = stream_applier_count(import->applier).commands;

	if (import->kvctl->is_json) {
		output_json(json_pack("{s:I, s:I, s:I}", "written",
		    (json_int_t)import->keys, "commands", (json_int_t)commands,
		    "wrong",
		    (json_int_t)(import->errors_max - import->losses_left)));
		if (left_out[0] != '\0')
			import_print("left out: %s", left_out);
		return;
	}
	printf("%" PRIu64 " keys and %" PRIu64 " commands written (%.1f s)\n",
	    import->keys, commands, progress_seconds(&import->progress));
	if (left_out[0] != '\0')
		printf("left out: %s\n", left_out);
}

/* Returns DONE if the node has all that the AOF has. */
static enum exit_code
report_result(const struct aof_import *import)
{
	enum exit_code code =
	    import_documents_report(import->kvctl, &import->doubtful);
	char left_out[200];

	stream_applier_describe_left_out(
	    import->applier, left_out, sizeof(left_out));
	print_summary(import, left_out);
	import_report_split(stream_applier_count(import->applier).split);
	if (buffer_size(&import->bytes) > 0 ||
	    stream_applier_count(import->applier).is_in_multi)
		return kvctl_say(EXIT_REFUSED,
		    "the AOF is truncated, by a crash or an incomplete copy: "
		    "its last command or MULTI is cut off and was left out. "
		    "All commands before it are imported");
	if (import->losses_left < import->errors_max)
		return kvctl_say(EXIT_REFUSED,
		    "%" PRIu64 " keys or commands were left out; the rest is "
		    "imported",
		    import->errors_max - import->losses_left);
	return import_report_losses(import->kvctl, &import->base) == EXIT_DONE
	    ? code
	    : EXIT_REFUSED;
}

/* Reads the whole AOF, before anything is written or deleted. */
static enum exit_code
verify(struct aof_import *import)
{
	struct error err;

	if (check_files(import, &err) != STATUS_OK)
		return kvctl_say(
		    EXIT_REFUSED, "%s; nothing was written", err.text);
	if (import->wrong > import->errors_max)
		return kvctl_say(EXIT_REFUSED,
		    "nothing was written: %" PRIu64
		    " keys cannot be imported, more than --max-errors allows",
		    import->wrong);
	import_contents_print_losses(&import->base, stderr);
	import->doubtful.is_of_redis_8 =
	    slice_starts_with(slice_of_string(import->base.writer),
		slice_of_string("redis-ver 8."));
	return EXIT_DONE;
}

static enum exit_code
run(struct aof_import *import)
{
	enum exit_code code = verify(import);
	enum status status;
	struct error err;

	if (code != EXIT_DONE)
		return code;
	if (begin(import, &err) != STATUS_OK)
		return kvctl_fail(&err);
	if (target_marks_common(&import->targets).phase == IMPORT_COPYING)
		code = write_base(import);
	if (code != EXIT_DONE)
		return code;
	status = edited_documents_open(&import->targets, &import->edited, &err);
	if (status == STATUS_OK)
		status = do_files(import, &err);
	if (status == STATUS_OK)
		status = finish(import, &err);
	progress_clear();
	if (status == STATUS_OK)
		return report_result(import);
	import_print("the import is not complete; run it again to resume");
	return kvctl_fail(&err);
}

bool
import_aof_is(const struct kvctl *kvctl, const char *path)
{
	const char *format = kvctl->arguments->options[OPTION_FORMAT];

	return (format != NULL && strcmp(format, "aof") == 0) ||
	    aof_files_is(path);
}

enum status
import_aof_base(const struct kvctl *kvctl, const char *path,
    char out[PATH_BYTES_MAX], struct error *err)
{
	struct aof_import import = {.kvctl = kvctl};

	if (aof_files_find(path, &import.files, err) != STATUS_OK ||
	    check_files(&import, err) != STATUS_OK)
		return err->code;
	if (import.is_truncated)
		return error_set(err, STATUS_CORRUPT,
		    "the AOF is truncated: it ends in the middle of a command "
		    "or a MULTI");
	if (import.files.base[0] == '\0')
		return error_set(err, STATUS_INVALID,
		    "this AOF has only commands; their syntax is valid, but "
		    "only the import shows whether the node supports them");
	memcpy(out, import.files.base, PATH_BYTES_MAX);
	return STATUS_OK;
}

enum exit_code
import_aof(const struct kvctl *kvctl, const char *path)
{
	struct aof_import import = {.kvctl = kvctl,
	    .targets = {.pattern = {.consistency = CONSISTENCY_QUORUM,
			    .is_patient = true},
		.scope.database = -1,
		.passes_fences = true,
		.owns_libraries = import_takes_libraries(kvctl)},
	    .progress.started_ms = moment_ms()};
	enum exit_code code = EXIT_DONE;
	struct error err;

	if (arguments_number(kvctl->arguments, OPTION_MAX_ERRORS,
		&import.errors_max, &err) != STATUS_OK)
		code = kvctl_say(EXIT_MISUSED, "%s", err.text);
	if (code == EXIT_DONE &&
	    aof_files_find(path, &import.files, &err) != STATUS_OK)
		code = kvctl_refuse(&err);
	if (code == EXIT_DONE)
		code = import_open_targets(kvctl, &import.targets);
	import.losses_left = import.errors_max;
	if (code == EXIT_DONE)
		code = run(&import);
	stream_applier_close(import.applier);
	edited_documents_close(import.edited);
	buffer_deinit(&import.bytes);
	target_fences_withdraw(&import.targets);
	target_marks_discard_evicted(&import.targets);
	target_set_deinit(&import.targets);
	return code;
}
