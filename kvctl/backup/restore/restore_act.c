#include "kvctl/backup/restore/restore_act.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/os/file_tree.h"
#include "common/os/owner.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "kvctl/backup/backup_bucket.h"
#include "kvctl/backup/backup_report.h"
#include "kvctl/shard/restore_record.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/temporary_file.h"
#include "kvctl/db/db_verbs.h"
#include "kvctl/db/unfinished_import.h"
#include "kvctl/backup/restore/place_bucket.h"
#include "kvctl/backup/restore/place_local.h"
#include "kvctl/backup/restore/restore_store.h"
#include "storaged/backup/backup_damage.h"
#include "storaged/backup/backup_order.h"

const char *
restore_act_moment(
    const struct restore_plan *plan, char memory[TIME_TEXT_BYTES])
{
	if (plan->set != NULL)
		return plan->set->name;
	time_text_format(plan->until_ms, memory);
	return memory;
}

void
restore_act_advise(const struct restore_act *act)
{
	if (act->is_default && act->plan->has_moment &&
	    act->survey->place_count > 0)
		kvctl_note("to use a backup without the archive, append its "
			   "name from kvctl backup list");
}

/* Refuses a default restore that would omit an archive which is elsewhere. */
static enum status
check_archive_is_present(const struct restore_act *act,
    const struct restore_source *source, struct error *err)
{
	if (!act->is_default || !restore_plan_omits_archive(act->plan, source))
		return STATUS_OK;
	return error_set(err, STATUS_NOT_FOUND,
	    "the node's archive is not beside its backups; add --archive DIR, "
	    "or do without the later writes by restoring %.110s/%s",
	    source->backup->place->url, source->backup->entry.name);
}

/* A later write in the archive proves that it has all before the moment. */
static bool
is_unreached(
    const struct restore_act *act, const struct archive_restore *rolled)
{
	return act->plan->last_ms > 0 && rolled->next_ms == 0;
}

static void
print_rolled(const struct restore_act *act, const char *backup,
    const struct archive_restore *rolled)
{
	char last[TIME_TEXT_BYTES] = "";
	char next[TIME_TEXT_BYTES] = "";

	if (rolled->last_ms > 0)
		time_text_format(rolled->last_ms, last);
	if (rolled->next_ms > 0)
		time_text_format(rolled->next_ms, next);
	if (act->kvctl->is_json) {
		output_json(json_pack("{s:s, s:I, s:s, s:s}", "backup", backup,
		    "batches", (json_int_t)rolled->batch_count, "last_write",
		    last, "next_write", next));
		return;
	}
	printf("backup %s, and %" PRIu64 " batches of writes after it\n",
	    backup, rolled->batch_count);
	if (last[0] != '\0')
		printf("last write restored  %s\n", last);
	if (next[0] != '\0')
		printf("first write omitted  %s\n", next);
	else
		printf(
		    "no write was omitted: the archive has no later write\n");
}

/* A node copies its journal every few seconds, and may be down. */
static void
note_end(const struct restore_act *act, const struct restore_source *source,
    const struct archive_restore *rolled)
{
	char end[TIME_TEXT_BYTES];

	if (rolled->next_ms > 0 || source->end_ms >= rolled->until_ms ||
	    arguments_has(act->kvctl->arguments, OPTION_DATA_DIR))
		return;
	time_text_format(source->end_ms, end);
	kvctl_note(
	    "the archive is complete up to %s: later writes may be missing",
	    end);
}

static enum status
roll_forward(const struct restore_act *act, const struct restore_source *source,
    const struct restore_store *store, struct error *err)
{
	struct archive_restore rolled;
	char last[TIME_TEXT_BYTES];

	if (restore_store_roll(store, act->plan->until_ms, &rolled, err) !=
	    STATUS_OK) {
		if (err->code == STATUS_CORRUPT ||
		    err->code == STATUS_VERSION || err->code == STATUS_INVALID)
			restore_act_advise(act);
		return err->code;
	}
	if (!is_unreached(act, &rolled)) {
		print_rolled(act, source->backup->entry.name, &rolled);
		note_end(act, source, &rolled);
		if (source->backup->entry.is_stale && rolled.batch_count == 0)
			backup_report_stale();
		return STATUS_OK;
	}
	/* The same command would fail again, so nothing is kept for it. */
	if (restore_target_sweep(store->target, NULL, NULL, err) != STATUS_OK)
		return err->code;
	time_text_format(act->plan->last_ms, last);
	return error_set(err, STATUS_NOT_FOUND,
	    "the archive has not reached the requested time, so the node may "
	    "have writes that it lacks; the last possible moment is --until %s",
	    last);
}

static enum exit_code
verify_moment(
    const struct restore_act *act, const struct restore_source *source)
{
	char target[PATH_BYTES_MAX];
	const struct restore_store store = {.backup = source->backup,
	    .branch = source->branch,
	    .target = target};
	struct error err, failure;
	enum status status;

	/* Nothing must stay in the temporary directory. */
	kvctl_catch_signals();
	if (temporary_directory_create(target, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	status = roll_forward(act, source, &store, &err);
	if (file_tree_remove(target, &failure) != STATUS_OK)
		kvctl_note("%s", failure.text);
	return status == STATUS_OK ? EXIT_DONE : kvctl_refuse(&err);
}

static enum exit_code
verify_backup(const struct restore_act *act, const struct survey_backup *backup)
{
	char path[PATH_BYTES_MAX];
	enum exit_code code;
	struct error err;

	if (backup->entry.is_closed)
		return kvctl_refuse(&backup->problem);
	if (backup->place->bucket != NULL)
		return backup_bucket_verify(act->kvctl,
		    backup->place->bucket->client, place_bucket_index(backup),
		    &backup->problem,
		    act->is_default || !act->plan->has_moment);
	place_local_path(backup, path);
	if (store_has(path, BACKUP_STALE_NAME))
		backup_report_stale();
	code = db_verbs_check(act->kvctl, path, DB_CHECK_WHOLE);
	if ((code == EXIT_DONE || code == EXIT_DAMAGED) && !act->is_unpacked &&
	    backup_damage_record(path, code == EXIT_DAMAGED, &err) != STATUS_OK)
		kvctl_warn("cannot record the finding: %s", err.text);
	return code;
}

/*
 * By default the newest backup is verified first, even if a restore would skip
 * it, so that damage has its own exit code and is recorded.
 */
enum exit_code
restore_act_verify(
    const struct restore_act *act, const struct restore_source *source)
{
	enum exit_code code;
	struct error err;

	/* The backup itself is verified all the same. */
	if (check_archive_is_present(act, source, &err) != STATUS_OK)
		kvctl_warn("%s", err.text);
	if (!act->plan->has_moment || source->backup->entry.is_closed)
		return verify_backup(act, source->backup);
	if (!act->is_default) {
		code = verify_moment(act, source);
		return code == EXIT_DONE ? verify_backup(act, source->backup)
					 : code;
	}
	code = verify_backup(
	    act, source->skipped != NULL ? source->skipped : source->backup);
	return code == EXIT_DONE ? verify_moment(act, source) : code;
}

/* With a moment, the archive decides which writes are restored. */
static enum status
remove_marks(
    const struct restore_act *act, const char *target, struct error *err)
{
	struct file_system *fs = file_system_real();

	if (store_has(target, BACKUP_STALE_NAME) && !act->plan->has_moment)
		backup_report_stale();
	if (backup_order_forget(target, err) != STATUS_OK ||
	    provenance_forget(target, err) != STATUS_OK ||
	    store_mark_remove(fs, target, BACKUP_STALE_NAME, err) != STATUS_OK)
		return err->code;
	return store_mark_remove(fs, target, BACKUP_DAMAGED_NAME, err);
}

enum status
restore_act_fill(const struct restore_act *act,
    const struct restore_source *source, const char *target, struct error *err)
{
	const struct place *place = source->backup->place;
	const struct restore_store store = {.backup = source->backup,
	    .branch = source->branch,
	    .target = target,
	    .pace.bytes_per_s = act->bytes_per_s,
	    .links_tables = act->is_unpacked};
	bool has_owner = !act->is_unpacked && !s3_is_url(place->url);
	char moment[TIME_TEXT_BYTES];

	if (source->backup->entry.is_closed)
		return error_copy(err, &source->backup->problem);
	if (check_archive_is_present(act, source, err) != STATUS_OK ||
	    owner_give(target, has_owner ? place->url : NULL, err) !=
		STATUS_OK ||
	    (!survey_url_is_in(place->url, target) &&
		restore_store_sweep(&store, err) != STATUS_OK) ||
	    (act->plan->has_moment &&
		roll_forward(act, source, &store, err) != STATUS_OK) ||
	    restore_store_copy(&store, err) != STATUS_OK ||
	    remove_marks(act, target, err) != STATUS_OK)
		return err->code;
	return act->plan->is_deployment
	    ? restore_record_write(
		  target, restore_act_moment(act->plan, moment), err)
	    : STATUS_OK;
}

/* A server runs as the owner of its data. */
static void
note_root(const char *target)
{
	struct stat info;

	if (geteuid() == 0 && stat(target, &info) == 0 && info.st_uid == 0)
		kvctl_note(
		    "%s is owned by root, so a server started on it runs "
		    "as root; to run it as another user: chown -R USER: %s",
		    target, target);
}

enum exit_code
restore_act_finish(const struct kvctl *kvctl, struct restore_target *target,
    const struct error *failure)
{
	enum exit_code code;
	struct error err;

	if (failure == NULL && restore_target_finish(target, &err) != STATUS_OK)
		failure = &err;
	if (failure != NULL) {
		if (restore_target_abandon(target))
			(void)kvctl_say(EXIT_REFUSED,
			    "%s contains an incomplete restore; %s",
			    target->path,
			    failure->code == STATUS_CORRUPT
				? "restore an older backup or an earlier "
				  "moment into it"
				: "run the command again to complete it");
		return kvctl_refuse(failure);
	}
	note_root(target->path);
	unfinished_import_warn_of_restored(target->path);
	code = db_verbs_check(kvctl, target->path, DB_CHECK_BOUNDED_REPLAY);
	if (code == EXIT_DONE || code == EXIT_DAMAGED)
		return code;
	return kvctl_say(code,
	    "%s was restored, but not verified; run kvctl db check on it",
	    target->path);
}
