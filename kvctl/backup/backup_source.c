#include "kvctl/backup/backup_source.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/file_tree.h"
#include "common/os/owner.h"
#include "common/store/store_mark.h"
#include "kvctl/backup/bucket/provenance_query.h"
#include "kvctl/connect/control.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/sink.h"
#include "kvctl/db/unfinished_import.h"
#include "storaged/backup/backup_folder.h"

#define NOTE_NAME "backup"
#define CHECKPOINT_NAME "backup.checkpoint"

enum status
backup_source_find_data(
    const struct kvctl *kvctl, char out[PATH_BYTES_MAX], struct error *err)
{
	json_t *node;

	if (control_ask(kvctl, "status", &node, err) != STATUS_OK)
		return err->code;
	snprintf(out, PATH_BYTES_MAX, "%s", field_text(node, "data_dir"));
	json_decref(node);
	return strlen(out) <= BACKUP_FOLDER_BYTES_MAX
	    ? STATUS_OK
	    : error_set(
		  err, STATUS_INVALID, "%.100s...: the path is too long", out);
}

/* If root creates the note, it is given to the node's user. */
static enum status
open_note(const char *data, int *out, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct stat info;
	int fd;

	path_join(path, data, NOTE_NAME);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);
	if (fd < 0)
		return error_set_errno(err, errno, "%s", path);
	if (geteuid() == 0 &&
	    (stat(data, &info) != 0 ||
		fchown(fd, info.st_uid, info.st_gid) != 0))
		error_set_errno(err, errno, "chown %s", path);
	else if (flock(fd, LOCK_EX | LOCK_NB) != 0)
		error_set(err, STATUS_BUSY,
		    "another backup of this node is in progress");
	else
		err->code = STATUS_OK;
	if (err->code == STATUS_OK)
		*out = fd;
	else
		close(fd);
	return err->code;
}

static enum status
mark_stale(const struct backup_source *source, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, source->checkpoint, BACKUP_STALE_NAME);
	if (store_mark_set(file_system_real(), source->checkpoint,
		BACKUP_STALE_NAME, err) != STATUS_OK)
		return err->code;
	return owner_give(path, NULL, err);
}

static enum status
make_checkpoint(
    const struct kvctl *kvctl, struct backup_source *source, struct error *err)
{
	struct error reason;
	json_t *made;
	bool is_empty;

	source->made_ms = clock_wall_ms(&clock_system);
	source->staleness = (struct error){0};
	if (sink_pass_read_barrier(kvctl, &reason) != STATUS_OK)
		error_set(&source->staleness, STATUS_NOT_LEADER,
		    "it is stale, and may lack acknowledged writes: %.150s",
		    reason.text);
	if (backup_source_is_stale(source) && source->refuses_stale)
		return error_copy(err, &source->staleness);
	if (file_tree_remove(source->checkpoint, err) != STATUS_OK ||
	    sink_ask(kvctl, source->checkpoint_timeout_ms, IPC_CHECKPOINT,
		slice_of_string(source->checkpoint), &made, err) != STATUS_OK)
		return err->code;
	is_empty = field_number(made, "sequence") == 0;
	json_decref(made);
	if (!backup_source_is_stale(source))
		return STATUS_OK;
	/* Joining replaces such a store, and its backup would stay a rival. */
	if (is_empty)
		error_set(err, STATUS_NOT_LEADER,
		    "the node has received nothing from its cluster yet: "
		    "%.150s",
		    reason.text);
	else if (mark_stale(source, err) == STATUS_OK)
		return STATUS_OK;
	(void)!file_tree_remove(source->checkpoint, &reason);
	return err->code;
}

enum status
backup_source_open(
    const struct kvctl *kvctl, struct backup_source *source, struct error *err)
{
	if (open_note(source->data_directory, &source->note, err) != STATUS_OK)
		return err->code;
	path_join(source->checkpoint, source->data_directory, CHECKPOINT_NAME);
	if (make_checkpoint(kvctl, source, err) != STATUS_OK) {
		close(source->note);
		return err->code;
	}
	unfinished_import_warn_of_checkpoint(source->checkpoint);
	provenance_query_checkpoint(kvctl, source->data_directory,
	    source->checkpoint, &source->provenance);
	return STATUS_OK;
}

enum status
backup_source_note(const struct backup_source *source, struct error *err)
{
	char text[16];
	/* Always as long, so that it is written over in one piece. */
	int size = snprintf(
	    text, sizeof(text), "%012" PRIu64 "\n", source->made_ms / 1000);

	if (backup_source_is_stale(source)) {
		kvctl_shortfall(
		    "the backup was made, but %s", source->staleness.text);
		return STATUS_OK;
	}
	if (pwrite(source->note, text, (size_t)size, 0) != size ||
	    fdatasync(source->note) != 0)
		return error_set_errno(err, errno,
		    "the backup was created, but its time could not be "
		    "recorded");
	return STATUS_OK;
}

void
backup_source_close(struct backup_source *source)
{
	struct error err;

	if (file_tree_remove(source->checkpoint, &err) != STATUS_OK)
		kvctl_note("%s", err.text);
	provenance_deinit(&source->provenance);
	close(source->note);
}
