#include "kvctl/backup/follow/follow_schedule.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/time_note.h"
#include "kvctl/backup/backup_tracking.h"
#include "kvctl/cli/kvctl.h"

#define INDEX_CHECK_MS_MAX 10000
#define BACKUP_RETRY_MS_MAX ((uint64_t)3600 * 1000)
/* A backup that is dated further ahead was made with a wrong clock. */
#define FUTURE_S_MAX 60

static struct backup_target *
begin_record(struct follow_schedule *schedule)
{
	struct backup_target *target = schedule->file != NULL
	    ? backup_target_file_begin(schedule->file)
	    : &schedule->unstored;

	/* Each time, because a corrupt record is replaced by an empty one. */
	target->is_followed = true;
	target->every_s = schedule->every_ms / 1000;
	return target;
}

/* If the record cannot be written, it ages, which raises an alert. */
static void
commit_record(struct follow_schedule *schedule)
{
	struct error ignored;

	if (schedule->file != NULL)
		(void)!backup_target_file_commit(schedule->file, &ignored);
}

static void
record_step(struct follow_schedule *schedule, enum backup_step step,
    const struct error *result)
{
	backup_target_set_result(begin_record(schedule), step,
	    result->code != STATUS_OK ? result : NULL);
	commit_record(schedule);
}

void
follow_schedule_init(struct follow_schedule *schedule)
{
	*schedule = (struct follow_schedule){
	    .checking.name = "checking the bucket",
	    .backup.name = "the backup",
	    .prune.name = "pruning",
	};
}

void
follow_schedule_deinit(struct follow_schedule *schedule)
{
	backup_target_file_close(schedule->file);
	follow_check_deinit(&schedule->check);
}

static void
open_record(struct follow_schedule *schedule)
{
	schedule->file = backup_tracking_follow(
	    schedule->job.data_directory, schedule->job.target);
	(void)begin_record(schedule);
	commit_record(schedule);
	/* The operator may have turned off a prune that the key cannot do. */
	if (!follow_backup_prunes(&schedule->job))
		record_step(schedule, BACKUP_STEP_PRUNE, &(struct error){0});
}

void
follow_schedule_attach(
    struct follow_schedule *schedule, const uint8_t *store_id)
{
	follow_schedule_deinit(schedule);
	memcpy(schedule->job.store_id, store_id, STORE_ID_BYTES);
	schedule->unstored = (struct backup_target){0};
	schedule->checking.retry_ms = 0;
	open_record(schedule);
}

static void
record_backup(struct follow_schedule *schedule, const struct error *result)
{
	record_step(schedule, BACKUP_STEP_BACKUP, result);
	(void)follow_activity_record(&schedule->backup, result->code, result);
	/* Without a leader, an attempt is only a read barrier. */
	if (result->code != STATUS_OK)
		follow_activity_back_off(&schedule->backup,
		    result->code == STATUS_NOT_LEADER
			? FOLLOW_QUICK_RETRY_MS_MAX
			: BACKUP_RETRY_MS_MAX);
}

/*
 * The child cannot reach a record that is unstored, or was deleted. A record
 * that has changed has the child's backup, or a later one of backup create.
 */
static void
record_backup_time(struct follow_schedule *schedule, uint64_t made_s)
{
	struct backup_target *target = begin_record(schedule);

	if (target->made_s == 0 || target->made_s == schedule->made_before_s)
		target->made_s = made_s;
	commit_record(schedule);
}

void
follow_schedule_reap(struct follow_schedule *schedule)
{
	struct follow_outcome outcome;

	if (!follow_backup_reap(&schedule->child, &outcome))
		return;
	if (outcome.current_s > 0)
		record_backup_time(schedule, outcome.current_s);
	record_backup(schedule, &outcome.backup);
	/* A failed upload may have stored its index too. */
	if (outcome.is_made || outcome.backup.code != STATUS_NOT_LEADER) {
		schedule->check.is_scanned = false;
		schedule->checking.retry_ms = 0;
	}
	if (outcome.is_made) {
		schedule->is_repairing = schedule->rivals.is_settled = false;
		record_step(schedule, BACKUP_STEP_PRUNE, &outcome.prune);
		(void)follow_activity_record(
		    &schedule->prune, outcome.prune.code, &outcome.prune);
	}
	/* A full disk may have kept the record from being created. */
	if (outcome.is_made && schedule->file == NULL)
		open_record(schedule);
}

static enum status
run_check(struct follow_schedule *schedule, struct s3_client *client,
    struct error *err)
{
	uint64_t now_ms = clock_monotonic_ms(&clock_system);
	struct follow_check *check = &schedule->check;
	bool is_full = now_ms >= schedule->full_check_ms;

	if (follow_check_run(check, client, schedule->job.store_id,
		is_full ? FOLLOW_CHECK_ALL : FOLLOW_CHECK_INDEX,
		err) != STATUS_OK)
		return err->code;
	if (is_full &&
	    follow_rivals_check(&schedule->rivals, client,
		schedule->job.store_id, err) != STATUS_OK)
		return err->code;
	if (is_full)
		schedule->full_check_ms = now_ms + schedule->check_every_ms;
	schedule->checking.retry_ms =
	    u64_min(now_ms + INDEX_CHECK_MS_MAX, schedule->full_check_ms);
	return STATUS_OK;
}

static void
record_check(struct follow_schedule *schedule, const struct error *failure)
{
	struct backup_target *target = begin_record(schedule);
	struct follow_check *check = &schedule->check;
	bool is_new_loss;

	/* A backup has finished meanwhile, and may have pruned the old one. */
	follow_check_load(check, target);
	is_new_loss = check->is_scanned && failure == NULL &&
	    check->loss.code != STATUS_OK &&
	    strcmp(target->failures[BACKUP_STEP_CHECK], check->loss.text) != 0;
	target->has_rivals = schedule->rivals.has_rivals;
	if (failure != NULL || check->is_scanned)
		follow_check_store(check, failure, target);
	else
		schedule->checking.retry_ms = 0;
	commit_record(schedule);
	if (is_new_loss)
		(void)kvctl_say(EXIT_DONE, "%s needs a new backup: %s",
		    schedule->job.target, check->loss.text);
}

void
follow_schedule_check(struct follow_schedule *schedule,
    struct s3_client *client, const struct error *client_error)
{
	enum status status;
	struct error err;

	if (!follow_activity_may_try(&schedule->checking))
		return;
	follow_check_load(&schedule->check, begin_record(schedule));
	commit_record(schedule);
	status = client != NULL ? run_check(schedule, client, &err)
				: error_copy(&err, client_error);
	if (status == STATUS_SHUTDOWN)
		return;
	record_check(schedule, status != STATUS_OK ? &err : NULL);
	if (follow_activity_record(&schedule->checking, status, &err))
		follow_schedule_retry(schedule);
	if (status != STATUS_OK)
		follow_activity_back_off(
		    &schedule->checking, FOLLOW_QUICK_RETRY_MS_MAX);
}

static bool
is_outdated(
    const struct follow_schedule *schedule, uint64_t made_s, uint64_t now_s)
{
	return now_s >= made_s + schedule->every_ms / 1000 ||
	    made_s > now_s + FUTURE_S_MAX;
}

/* A gap is dated a second ahead, and a backup closes it only from then on. */
static bool
is_backup_due(const struct follow_schedule *schedule, uint64_t now_s)
{
	const struct follow_check *check = &schedule->check;
	uint64_t gap_s =
	    time_note_read(schedule->job.data_directory, ARCHIVE_GAP_NAME);

	if (gap_s > check->backup_s && gap_s == now_s + 1)
		return false;
	if (check->loss.code != STATUS_OK)
		return follow_activity_may_try(&schedule->repair);
	/* A failed backup may have replaced the lost object, yet alerts. */
	if (schedule->is_repairing)
		return true;
	return (gap_s > check->backup_s && gap_s <= now_s) ||
	    is_outdated(schedule, check->backup_s, now_s);
}

/* A bucket that keeps losing objects must not get backups without pause. */
static void
delay_next_repair(struct follow_activity *repair)
{
	if (clock_monotonic_ms(&clock_system) >
	    repair->retry_ms + BACKUP_RETRY_MS_MAX)
		repair->delay_ms = 0;
	follow_activity_back_off(repair, BACKUP_RETRY_MS_MAX);
}

void
follow_schedule_back_up(struct follow_schedule *schedule)
{
	uint64_t now_s = clock_wall_ms(&clock_system) / 1000;
	const struct follow_check *check = &schedule->check;
	struct error err;

	if (schedule->child.pid != 0 || !check->is_scanned ||
	    !follow_activity_may_try(&schedule->backup) ||
	    !is_backup_due(schedule, now_s))
		return;
	/* A failed backup has its own delay. */
	if (check->loss.code != STATUS_OK &&
	    schedule->backup.status == STATUS_OK)
		delay_next_repair(&schedule->repair);
	/* While there is no leader, one stale backup per interval is enough. */
	schedule->job.refuses_stale =
	    check->stale_s > 0 && !is_outdated(schedule, check->stale_s, now_s);
	schedule->is_repairing |= check->loss.code != STATUS_OK;
	schedule->made_before_s = check->made_s;
	if (follow_backup_start(&schedule->job, &schedule->child, &err) !=
	    STATUS_OK)
		record_backup(schedule, &err);
}

void
follow_schedule_retry(struct follow_schedule *schedule)
{
	schedule->backup.retry_ms = schedule->backup.delay_ms = 0;
}
