#include "kvctl/backup/backup_create.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/owner.h"
#include "kvctl/backup/backup_bucket.h"
#include "kvctl/backup/backup_report.h"
#include "kvctl/cli/privacy.h"
#include "kvctl/backup/s3/s3_client.h"
#include "storaged/backup/backup_check.h"
#include "storaged/backup/backup_copy.h"
#include "storaged/backup/backup_folder.h"
#include "storaged/backup/backup_order.h"
#include "kvctl/backup/backup_stream.h"

/* Copies the checkpoint into a draft, which is to have the name. */
static enum status
fill_draft(struct backup_copy *copy, const char *folder, const char *name,
    struct error *err)
{
	struct backup_list list;
	const struct backup *newest;
	uint8_t store_id[STORE_ID_BYTES];
	char base[PATH_BYTES_MAX];
	enum status status;

	if (store_identity_read(copy->from, store_id, err) != STATUS_OK ||
	    backup_list_read(folder, &list, err) != STATUS_OK)
		return err->code;
	newest = backup_list_newest(&list, store_id);
	if (newest != NULL) {
		path_join(base, folder, newest->name);
		copy->base = base;
	}
	status = backup_order_note(copy->from, name, &list, err);
	if (status == STATUS_OK)
		status = backup_copy_run(copy, err);
	copy->base = NULL;
	backup_list_deinit(&list);
	return status == STATUS_OK
	    ? backup_check(copy->to, BACKUP_CHECK_COPIED, err)
	    : status;
}

/* Two within a second: the later one is called by the next. */
static enum status
begin_draft(const struct backup_source *source, const char *folder,
    struct backup_draft *draft, struct error *err)
{
	char name[BACKUP_NAME_BYTES];
	uint64_t time_ms = source->made_ms;
	enum status status;

	do {
		backup_name(time_ms, name);
		status = backup_draft_begin(draft, folder, name, err);
		time_ms += 1000;
	} while (status == STATUS_CONFLICT);
	return status;
}

/* One that root makes is for the node's user. */
static enum status
prepare_folder(
    const char *folder, const struct backup_source *source, struct error *err)
{
	if (mkdir(folder, 0750) == 0)
		return owner_give(folder, source->checkpoint, err);
	if (errno != EEXIST)
		return error_set_errno(err, errno, "%s", folder);
	return backup_folder_give(folder, err) == STATUS_OK
	    ? backup_drafts_clear(folder, err)
	    : err->code;
}

static enum status
create_in_folder(const struct kvctl *kvctl, struct backup_source *source,
    const struct pace *pace, struct error *err)
{
	const char *folder = kvctl->words[0];
	struct backup_copy copy = {.from = source->checkpoint,
	    .supply = source->supply,
	    .pace = *pace,
	    .check_table = backup_check_table};
	struct backup_draft draft;

	if (prepare_folder(folder, source, err) != STATUS_OK ||
	    begin_draft(source, folder, &draft, err) != STATUS_OK)
		return err->code;
	copy.to = draft.path;
	if (fill_draft(&copy, folder, strrchr(draft.target, '/') + 1, err) !=
	    STATUS_OK) {
		backup_draft_drop(&draft);
		return err->code;
	}
	if (backup_draft_finish(&draft, err) != STATUS_OK)
		return err->code;
	memcpy(source->stored, draft.target, sizeof(source->stored));
	backup_report_created(kvctl, source, draft.target, copy.table_count,
	    copy.bytes, copy.copied_bytes);
	return STATUS_OK;
}

static enum status
create_as_stream(const struct backup_source *source, const struct pace *pace,
    struct error *err)
{
	char name[BACKUP_NAME_BYTES];
	struct backup_stream stream = {.from = source->checkpoint,
	    .name = name,
	    .time_s = source->made_ms / 1000,
	    .fd = STDOUT_FILENO,
	    .pace = *pace,
	    .check_table = backup_check_table};

	privacy_protect_output();
	backup_name(source->made_ms, name);
	if (backup_check(stream.from, BACKUP_CHECK_MANIFEST, err) !=
		STATUS_OK ||
	    backup_stream_run(&stream, err) != STATUS_OK)
		return error_wrap(err, "the archive is incomplete");
	return STATUS_OK;
}

enum status
backup_create_from(const struct kvctl *kvctl, struct backup_source *source,
    uint64_t bytes_per_s, struct error *err)
{
	const struct pace pace = {.bytes_per_s = bytes_per_s};

	if (s3_is_url(kvctl->words[0]))
		return backup_bucket_create(kvctl, source, bytes_per_s, err);
	/* A node whose disk is full needs its backup all the more. */
	if (source->provenance.is_recorded &&
	    provenance_write(source->checkpoint, &source->provenance, err) !=
		STATUS_OK)
		kvctl_warn("the backup will not record its node and shard: %s",
		    err->text);
	if (strcmp(kvctl->words[0], "-") == 0)
		return create_as_stream(source, &pace, err);
	return create_in_folder(kvctl, source, &pace, err);
}
