#include "frontend/kvctl/import_aof.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "config/value.h"
#include "frontend/client/failover.h"
#include "frontend/client/moment.h"
#include "frontend/kvctl/aof_files.h"
#include "frontend/kvctl/arguments.h"
#include "frontend/kvctl/import_run.h"
#include "frontend/kvctl/node_client.h"
#include "frontend/kvctl/progress.h"
#include "frontend/migration/batch_writer.h"
#include "frontend/migration/deadline.h"
#include "frontend/migration/deadline_pass.h"
#include "frontend/migration/import_mark.h"
#include "frontend/migration/redis_client.h"
#include "frontend/migration/redis_server.h"
#include "frontend/migration/stream_applier.h"

#define READ_BYTES (256u << 10)

#define DATABASES_MAX 256

struct aof_import {
	const struct kvctl *kvctl;
	const struct aof_files *files;
	struct failover nodes;
	struct batch_writer *writer;
	const struct import_mark *mark; /* the writer's */
	struct stream_applier *applier;
	struct progress progress;
	bool is_waiting; /* for the node, and it was said */

	uint64_t keys; /* of the base */
	struct buffer bytes; /* that are read, and no whole command */
};

static bool
on_wait(void *context, const struct error *err)
{
	struct aof_import *import = context;

	if (!import->is_waiting)
		(void)kvctl_say(
		    EXIT_DONE, "waiting for the node, to go on: %s", err->text);
	import->is_waiting = true;
	return true;
}

/* -- The mark -- */

/* Which AOF it is: when it is written anew, it gets another first file. */
static void
name_copy(const struct aof_files *files, struct copy_name *out)
{
	char path[PATH_BYTES_MAX];
	struct stat info = {0};

	aof_files_path(files, &files->parts[0], path);
	(void)stat(files->base[0] != '\0' ? files->base : path, &info);
	*out = (struct copy_name){0};
	snprintf(out->id, sizeof(out->id), "%020" PRIu64 "%020" PRIu64,
	    (uint64_t)info.st_dev, (uint64_t)info.st_ino);
}

/* Finds the last database of the node that has keys; -1: none has any. */
static enum status
find_last(struct aof_import *import, int *out, struct error *err)
{
	struct redis_databases databases;
	struct redis_client *client;

	if (batch_writer_connection(import->writer, &client, err) !=
		STATUS_OK ||
	    redis_server_databases(client, &databases, err) != STATUS_OK)
		return err->code;
	*out = DATABASES_MAX - 1;
	while (*out >= 0 && !redis_databases_has(&databases, (unsigned)*out))
		--*out;
	return STATUS_OK;
}

/* Finds out where to go on, or that the node is free for it. */
static enum status
begin(struct aof_import *import, struct error *err)
{
	struct import_mark mark = {.phase = IMPORT_COPYING};
	int last = -1;

	name_copy(import->files, &mark.copy);
	if (batch_writer_take_mark(import->writer, err) != STATUS_OK)
		return err->code;
	if (copy_name_equal(&import->mark->copy, &mark.copy))
		return STATUS_OK;
	if (find_last(import, &last, err) != STATUS_OK)
		return err->code;
	if (last >= 0 &&
	    !arguments_has(import->kvctl->arguments, OPTION_REPLACE))
		return error_set(err, STATUS_INVALID,
		    "the node has keys, which the commands of the AOF would "
		    "change: --replace deletes them all");
	return batch_writer_mark(
	    import->writer, &mark, last >= 0 ? "FLUSHALL" : NULL, err);
}

/* -- The base -- */

static enum exit_code
write_base(struct aof_import *import)
{
	const char *errors_max =
	    import->kvctl->arguments->options[OPTION_MAX_ERRORS];
	struct import_options options = {
	    .kvctl = import->kvctl,
	    .path = import->files->base,
	    .is_base = true,
	    .later_ms = DEADLINE_HOLD_MS,
	    .keeps_expired = true,
	};
	struct import_mark mark = *import->mark;
	struct import_counts counts = {.is_whole = true};
	struct error err;

	if (errors_max != NULL &&
	    value_parse_count(errors_max, &options.errors_max, &err) !=
		STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "--max-errors %s", err.text);
	if (options.path[0] != '\0')
		(void)import_run(&options, &counts);
	if (!counts.is_whole)
		return kvctl_say(EXIT_REFUSED,
		    "the base of the AOF could not be written as a whole");
	import->keys = counts.written;
	mark.phase = IMPORT_FOLLOWING;
	mark.horizon_ms = DEADLINE_HORIZON_NONE;
	return batch_writer_mark(import->writer, &mark, NULL, &err) == STATUS_OK
	    ? EXIT_DONE
	    : kvctl_fail(&err);
}

/* -- The commands -- */

/* Does those of a file from `offset` on. */
static enum status
do_file(struct aof_import *import, const struct aof_file *file, uint64_t offset,
    struct error *err)
{
	char path[PATH_BYTES_MAX];
	ssize_t got = 1;
	int fd;

	aof_files_path(import->files, file, path);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || lseek(fd, (off_t)(file->start + offset), SEEK_SET) < 0)
		return error_set_errno(err, errno, "%s", path);
	err->code = STATUS_OK;
	while (err->code == STATUS_OK && got > 0) {
		got = read(
		    fd, buffer_reserve(&import->bytes, READ_BYTES), READ_BYTES);
		if (got < 0)
			(void)error_set_errno(err, errno, "cannot read");
		if (got <= 0)
			break;
		buffer_commit(&import->bytes, (size_t)got);
		import->progress.bytes += (uint64_t)got;
		import->progress.keys =
		    import->keys + stream_applier_count(import->applier).taken;
		progress_show(&import->progress);
		if (stream_applier_take(import->applier, &import->bytes,
			clock_wall_ms(&clock_system), err) != STATUS_OK)
			(void)error_wrap(err, "%s, byte %" PRIu64, path,
			    file->start + offset + import->progress.bytes);
	}
	(void)close(fd);
	return err->code;
}

static enum status
do_files(struct aof_import *import, struct error *err)
{
	const struct stream_applier_options options = {.writer = import->writer,
	    .scope = {.database = -1},
	    .damage = "the file is damaged",
	    .has_remarks = true,
	    .skipped = import->kvctl->arguments->options[OPTION_SKIP]};
	uint64_t done = import->mark->position;

	import->applier = stream_applier_create(&options);
	import->progress.bytes_all = aof_files_size(import->files) - done;
	for (unsigned i = 0; i < import->files->count; i++) {
		const struct aof_file *file = &import->files->parts[i];

		if (done >= file->size) {
			done -= file->size;
			continue;
		}
		if (stream_applier_count(import->applier).is_in_command ||
		    buffer_size(&import->bytes) > 0)
			return error_set(err, STATUS_CORRUPT,
			    "%s ends in the middle of a command",
			    import->files->parts[i - 1].name);
		if (do_file(import, file, done, err) != STATUS_OK)
			return err->code;
		done = 0;
	}
	return stream_applier_flush(import->applier, err);
}

/* -- The end -- */

/* Has keys end at their own time, and removes the mark. */
static enum status
finish(struct aof_import *import, struct error *err)
{
	struct deadline_pass pass = {
	    .nodes = &import->nodes, .writer = import->writer};
	const struct redis_reply *reply;
	struct redis_client *client;
	int last = -1;

	if (find_last(import, &last, err) != STATUS_OK)
		return err->code;
	pass.last_database = (uint8_t)(last < 0 ? 0 : last);
	if (deadline_pass_run(&pass, err) != STATUS_OK ||
	    batch_writer_connection(import->writer, &client, err) != STATUS_OK)
		return err->code;
	redis_client_send_line(client, "DEL " IMPORT_MARK_PREFIX "aof");
	return redis_client_receive(client, &reply, err);
}

static void
print_summary(const struct aof_import *import)
{
	uint64_t cut = buffer_size(&import->bytes);
	char left_out[200];

	stream_applier_describe_left_out(
	    import->applier, left_out, sizeof(left_out));
	printf("%" PRIu64 " keys and %" PRIu64 " commands written (%.1f s)\n",
	    import->keys, stream_applier_count(import->applier).commands,
	    progress_seconds(&import->progress));
	if (left_out[0] != '\0')
		printf("left out: %s\n", left_out);
	if (cut > 0)
		printf("the last command is cut off, as by a crash: %" PRIu64
		       " bytes were left out\n",
		    cut);
}

static enum exit_code
run(struct aof_import *import)
{
	enum exit_code code = EXIT_DONE;
	enum status status;
	struct error err;

	if (begin(import, &err) != STATUS_OK)
		return kvctl_fail(&err);
	if (import->mark->phase == IMPORT_COPYING)
		code = write_base(import);
	if (code != EXIT_DONE)
		return code;
	status = do_files(import, &err);
	if (status == STATUS_OK)
		status = finish(import, &err);
	progress_clear();
	if (status == STATUS_OK) {
		print_summary(import);
		return EXIT_DONE;
	}
	(void)kvctl_say(
	    EXIT_DONE, "the import is not complete; the same command goes on");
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
import_aof_base(const char *path, char out[PATH_BYTES_MAX], struct error *err)
{
	struct aof_files files = {0};

	if (aof_files_is(path) &&
	    aof_files_find(path, &files, err) != STATUS_OK)
		return err->code;
	if (files.base[0] == '\0')
		return error_set(err, STATUS_INVALID,
		    "this AOF has commands alone: what a node does not take is "
		    "told when it comes to them");
	memcpy(out, files.base, sizeof(files.base));
	return STATUS_OK;
}

enum exit_code
import_aof(const struct kvctl *kvctl, const char *path, uint64_t rdb_bytes)
{
	struct aof_files files = {0};
	struct aof_import import = {.kvctl = kvctl,
	    .files = &files,
	    .progress.started_ms = moment_ms()};
	const struct batch_writer_options options = {.nodes = &import.nodes,
	    .mark_key = IMPORT_MARK_PREFIX "aof",
	    .on_wait = on_wait,
	    .context = &import};
	/* What says which entries are written does not hold for commands. */
	static const enum option others[] = {OPTION_PREFIX, OPTION_START,
	    OPTION_END, OPTION_CONTINUE, OPTION_IF_ABSENT, OPTION_DB,
	    OPTION_COUNT};
	enum exit_code code = kvctl_exclude(kvctl, others,
	    "does not go with an AOF, whose commands are done from the first "
	    "to the last one");
	struct error err;

	if (code == EXIT_DONE &&
	    (aof_files_is(path) ? aof_files_find(path, &files, &err)
				: aof_files_take(path, rdb_bytes, &files,
				      &err)) != STATUS_OK)
		code = kvctl_refuse(&err);
	if (code == EXIT_DONE)
		code = node_client_open(kvctl);
	if (code != EXIT_DONE)
		return code;
	failover_init_like(&import.nodes, node_client_nodes(kvctl));
	import.writer = batch_writer_create(&options);
	import.mark = batch_writer_last(import.writer);
	code = run(&import);
	stream_applier_close(import.applier);
	buffer_deinit(&import.bytes);
	batch_writer_close(import.writer);
	failover_deinit(&import.nodes);
	return code;
}
