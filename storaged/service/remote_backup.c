#include "storaged/service/remote_backup.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/executor/executor.h"
#include "common/protocols/workers/backup_request.h"
#include "common/ipc/ipc_server.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/loop/loop_executor.h"
#include "common/os/archive_state.h"
#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "common/os/time_note.h"
#include "common/store/store_layout.h"
#include "storaged/engine.h"

enum remote_state {
	REMOTE_RESERVED,
	REMOTE_MAKING,
	REMOTE_MADE
};

/* The disk's part of a request. */
struct disk_job {
	struct executor_job job; /* first: a job is cast back */
	char checkpoint[PATH_BYTES_MAX];
	char data_directory[PATH_BYTES_MAX];
	struct backup_request step;
	struct ipc_request *request; /* NULL: no client waits */
	struct buffer reply;
	struct error result;
};

struct remote_backup {
	struct loop *loop;
	struct executor *executor; /* NULL until the first job */
	struct loop_watch *watch;
	struct disk_job disk;
	uint64_t token; /* 0: there is no reservation */
	uint64_t lease_end_ms;
	enum remote_state state;
	struct error failure; /* of the checkpoint */
	uint64_t begun_batch_count;
	uint64_t begun_sequence;
	uint64_t sealed_sequence; /* no write lies between the two */
	uint64_t made_sequence;
};

/* On the disk's thread */

static enum status
list_file(void *context, const char *name, struct error *err)
{
	struct disk_job *disk = context;
	char path[PATH_BYTES_MAX];
	struct stat info;

	path_join(path, disk->checkpoint, name);
	if (stat(path, &info) != 0)
		return error_set_errno(err, errno, "%s", path);
	u64_append(&disk->reply, (uint64_t)info.st_size);
	sized_append(&disk->reply, slice_of_string(name));
	return STATUS_OK;
}

static enum status
read_part(struct disk_job *disk, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct file *file;
	enum status status;
	size_t size = 0;

	path_join(path, disk->checkpoint, disk->step.name);
	if (file_open(file_system_real(), path, &file, err) != STATUS_OK)
		return err->code;
	status = file_read_at(file, disk->step.number,
	    buffer_reserve(&disk->reply, BACKUP_READ_BYTES), BACKUP_READ_BYTES,
	    &size, err);
	buffer_commit(&disk->reply, size);
	file_close(file);
	return status;
}

static void
run_job(struct executor_job *job)
{
	struct disk_job *disk = (struct disk_job *)job;
	const struct file_tree_visitor lister = {
	    .on_file = list_file, .context = disk};
	struct error *err = &disk->result;

	buffer_append_byte(&disk->reply, BACKUP_DONE);
	if (disk->step.verb == BACKUP_LIST)
		err->code = file_tree_walk(disk->checkpoint, &lister, err);
	else if (disk->step.verb == BACKUP_READ)
		err->code = read_part(disk, err);
	else if (disk->step.verb == BACKUP_RECORD)
		err->code = time_note_write_synced(file_system_real(),
		    disk->data_directory, BACKUP_NOTE_NAME, disk->step.number,
		    err);
	else
		err->code = file_tree_remove(disk->checkpoint, err);
}

/* On the loop's thread */

static void
on_job_done(struct executor_job *job)
{
	struct disk_job *disk = (struct disk_job *)job;

	if (disk->request != NULL)
		ipc_request_reply(disk->request, disk->result.code,
		    disk->result.code == STATUS_OK
			? buffer_slice(&disk->reply)
			: slice_of_string(disk->result.text));
	buffer_deinit(&disk->reply);
}

static bool
is_busy(const struct remote_backup *backup)
{
	return backup->state == REMOTE_MAKING ||
	    (backup->executor != NULL && executor_is_busy(backup->executor));
}

static void
submit_job(struct remote_backup *backup, const struct backup_request *step,
    struct ipc_request *request)
{
	static const int nice = 0;

	if (backup->executor == NULL) {
		backup->executor = executor_create(&nice, 1);
		backup->watch =
		    loop_executor_start(backup->loop, backup->executor);
	}
	if (step->verb == BACKUP_RESERVE || step->verb == BACKUP_END) {
		backup->token = step->verb == BACKUP_RESERVE ? step->token : 0;
		backup->state = REMOTE_RESERVED;
		backup->failure.code = STATUS_OK;
	}
	backup->disk.step = *step;
	backup->disk.request = request;
	executor_submit(backup->executor, 0, &backup->disk.job);
}

struct remote_backup *
remote_backup_create(struct loop *loop, const char *data_directory)
{
	struct remote_backup *backup = mem_new(sizeof(*backup));
	struct disk_job *disk = &backup->disk;

	backup->loop = loop;
	disk->job = (struct executor_job){
	    .name = "backup", .run = run_job, .on_done = on_job_done};
	snprintf(disk->data_directory, PATH_BYTES_MAX, "%s", data_directory);
	path_join(disk->checkpoint, data_directory,
	    STORE_REMOTE_CHECKPOINT ".partial");
	store_remove(disk->checkpoint);
	path_join(disk->checkpoint, data_directory, STORE_REMOTE_CHECKPOINT);
	store_remove(disk->checkpoint);
	return backup;
}

void
remote_backup_close(struct remote_backup *backup)
{
	loop_watch_close(backup->watch);
	executor_close(backup->executor);
	buffer_deinit(&backup->disk.reply);
	mem_free(backup);
}

/* Fails unless the sender has the reservation, or may take it. */
static enum status
check_token(struct remote_backup *backup, const struct backup_request *step,
    struct error *err)
{
	if (step->verb == BACKUP_RECORD)
		return STATUS_OK;
	if (step->token != backup->token && step->verb != BACKUP_RESERVE)
		return error_set(err, STATUS_CONFLICT,
		    "the node has dropped the checkpoint, because it has "
		    "restarted, or had no request for %u s",
		    BACKUP_LEASE_MS / 1000);
	if (step->token != backup->token && backup->token != 0)
		return error_set(err, STATUS_CONFLICT,
		    "another kvctl shard backup is running; one that was "
		    "killed counts for %u s",
		    BACKUP_LEASE_MS / 1000);
	backup->lease_end_ms = loop_now_ms(backup->loop) + BACKUP_LEASE_MS;
	return step->verb == BACKUP_RESERVE || step->verb == BACKUP_END
	    ? STATUS_OK
	    : error_copy(err, &backup->failure);
}

/* A failure is reported with the next request. */
static enum backup_verdict
begin_checkpoint(struct remote_backup *backup, struct engine *engine)
{
	struct engine_status status;
	struct error err;

	if (backup->state != REMOTE_RESERVED || is_busy(backup))
		return BACKUP_MISSED;
	if (engine_checkpoint_begin(engine, backup->disk.checkpoint, &err) !=
	    STATUS_OK) {
		/* The engine makes one checkpoint at a time. */
		if (err.code == STATUS_BUSY)
			return BACKUP_MISSED;
		backup->failure = err;
		return BACKUP_DONE;
	}
	engine_status(engine, &status);
	backup->state = REMOTE_MAKING;
	backup->begun_batch_count = status.batch_count;
	backup->begun_sequence = status.sequence;
	backup->sealed_sequence = 0;
	return BACKUP_DONE;
}

/* Until the memtable is frozen, a new write would go into the checkpoint. */
static enum backup_verdict
seal_checkpoint(struct remote_backup *backup, struct engine *engine)
{
	struct engine_status status;

	engine_status(engine, &status);
	if (backup->state == REMOTE_RESERVED ||
	    status.batch_count != backup->begun_batch_count)
		return BACKUP_MISSED;
	if (status.frozen_sequence < backup->begun_sequence)
		return BACKUP_PENDING;
	backup->sealed_sequence = status.sequence;
	return BACKUP_DONE;
}

void
remote_backup_answer(struct remote_backup *backup, struct engine *engine,
    struct ipc_request *request, struct slice payload)
{
	struct backup_request step;
	struct error err;
	uint8_t verdict;

	error_set(&err, STATUS_INVALID, "the backup request is malformed");
	if (!backup_request_decode(payload, &step) ||
	    step.verb == BACKUP_HOLD ||
	    check_token(backup, &step, &err) != STATUS_OK) {
		ipc_request_reply(request, err.code, slice_of_string(err.text));
		return;
	}
	if (step.verb == BACKUP_RENEW) {
		verdict = BACKUP_DONE;
	} else if (step.verb == BACKUP_BEGIN) {
		verdict = (uint8_t)begin_checkpoint(backup, engine);
	} else if (step.verb == BACKUP_SEAL) {
		verdict = (uint8_t)seal_checkpoint(backup, engine);
	} else if (is_busy(backup)) {
		verdict = BACKUP_PENDING;
	} else if (step.verb == BACKUP_LIST &&
	    backup->made_sequence > backup->sealed_sequence) {
		/* The flush has taken a later memtable too. */
		verdict = BACKUP_MISSED;
	} else {
		submit_job(backup, &step, request);
		return;
	}
	ipc_request_reply(request, STATUS_OK, slice_of(&verdict, 1));
}

void
remote_backup_poll(struct remote_backup *backup, struct engine *engine)
{
	struct engine_checkpoint made;

	if (backup->token == 0)
		return;
	if (backup->state == REMOTE_MAKING &&
	    engine_checkpoint_take(engine, &made, &backup->failure)) {
		backup->state = REMOTE_MADE;
		backup->made_sequence = made.sequence;
		if (backup->failure.code == STATUS_OK)
			log_event(LOG_INFO, "remote_backup_begun",
			    "sequence=%" PRIu64, made.sequence);
	}
	if (is_busy(backup) || loop_now_ms(backup->loop) < backup->lease_end_ms)
		return;
	log_event(
	    LOG_WARN, "remote_backup_abandoned", "idle_ms=%u", BACKUP_LEASE_MS);
	submit_job(backup, &(struct backup_request){.verb = BACKUP_END}, NULL);
}

void
remote_backup_abort(struct remote_backup *backup, const struct error *reason)
{
	backup->state = REMOTE_RESERVED;
	backup->failure = *reason;
}
