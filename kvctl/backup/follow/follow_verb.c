/*
 * kvctl backup follow: makes and prunes backups in a bucket on a schedule, and
 * uploads the node's archive.
 *
 * No failure of the bucket or the node ends the process, because a pod whose
 * sidecar has exited gets no traffic. Backups run in a child process, so that a
 * long one does not delay the archive.
 */
#include <signal.h>
#include <stdio.h>

#include "common/os/clock.h"
#include "common/os/sleep.h"
#include "config/value.h"
#include "kvctl/backup/backup_options.h"
#include "kvctl/backup/backup_tracking.h"
#include "kvctl/backup/follow/follow_schedule.h"
#include "kvctl/backup/bucket/archive_spool.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/control.h"
#include "kvctl/connect/store_rule.h"
#include "kvctl/backup/s3/s3_client.h"
#include "storaged/backup/backup_folder.h"

#define EVERY_MS_DEFAULT ((uint64_t)BACKUP_TARGET_EVERY_S_DEFAULT * 1000)
#define CHECK_EVERY_MS_DEFAULT 60000
#define CHECK_EVERY_MS_MIN 1000
#define CHECK_EVERY_MS_MAX ((uint64_t)24 * 3600 * 1000)
#define POLL_MS 500
#define NODE_TIMEOUT_MS 2000
/* How long the last upload may take after SIGTERM. */
#define STOP_MS 10000

struct follower {
	const struct kvctl *kvctl;
	struct s3_client *client; /* NULL: a setting is missing or invalid */
	uint64_t linger_ms;
	char data_directory[PATH_BYTES_MAX]; /* empty: not known yet */
	struct archive_spool *spool; /* NULL: not open yet */
	struct follow_schedule schedule;
	_Atomic uint64_t stop_ms; /* when to cancel requests; 0: not stopping */
	struct follow_activity node, opening, upload;
};

static uint64_t
now_ms(void)
{
	return clock_monotonic_ms(&clock_system);
}

static bool
is_in_time(void *context, uint64_t bytes)
{
	struct follower *follower = context;

	if (follower->stop_ms == 0 && kvctl_is_interrupted())
		follower->stop_ms = now_ms() + follower->linger_ms + STOP_MS;
	return follower->stop_ms == 0 || now_ms() < follower->stop_ms;
}

static enum status
query_node(struct follower *follower, struct error *err)
{
	struct kvctl brief = *follower->kvctl;
	json_t *node;

	brief.timeout_ms = NODE_TIMEOUT_MS;
	if (store_rule_confirm(&brief, err) != STATUS_OK ||
	    control_ask(&brief, "status", &node, err) != STATUS_OK)
		return err->code;
	snprintf(follower->data_directory, BACKUP_FOLDER_BYTES_MAX, "%s",
	    field_text(node, "data_dir"));
	json_decref(node);
	return STATUS_OK;
}

static enum status
open_spool(struct follower *follower, struct error *err)
{
	if (follower->spool != NULL && !archive_spool_is_stale(follower->spool))
		return STATUS_OK;
	archive_spool_close(follower->spool);
	follower->spool = NULL;
	if (archive_spool_open(
		follower->data_directory, &follower->spool, err) != STATUS_OK)
		return err->code;
	follow_schedule_attach(
	    &follower->schedule, archive_spool_store_id(follower->spool));
	return STATUS_OK;
}

/*
 * Each backup reads the key file and the profile again, so the archive and the
 * checks must too. An unchanged client keeps its connection and credentials.
 */
static enum status
open_client(struct follower *follower, struct error *err)
{
	const struct kvctl *kvctl = follower->kvctl;
	struct s3_client *current;
	enum status status =
	    s3_client_open(kvctl->words[0], kvctl->timeout_ms, &current, err);

	if (status == STATUS_OK && follower->client != NULL &&
	    s3_client_has_same_settings(follower->client, current)) {
		s3_client_close(current);
		return STATUS_OK;
	}
	s3_client_close(follower->client);
	follower->client = current;
	if (status != STATUS_OK)
		return status;
	/* Other keys may be unable to read the backup that was checked. */
	follower->schedule.check.is_scanned = false;
	s3_client_limit_retries(follower->client);
	(void)s3_client_observe(
	    follower->client, (struct s3_observer){is_in_time, follower});
	return STATUS_OK;
}

/* Returns true if more segments can be uploaded at once. */
static bool
upload_archive(struct follower *follower)
{
	bool has_more = false;
	struct error err;
	enum status status =
	    archive_spool_scan(follower->spool, follower->kvctl, &err);

	if (status == STATUS_OK)
		status = open_client(follower, &err);
	if (status == STATUS_OK)
		status = archive_spool_upload(
		    follower->spool, follower->client, &has_more, &err);
	if (follow_activity_record(&follower->upload, status, &err))
		follow_schedule_retry(&follower->schedule);
	if (status != STATUS_OK)
		follow_activity_back_off(
		    &follower->upload, FOLLOW_QUICK_RETRY_MS_MAX);
	return status == STATUS_OK && has_more;
}

static void
check_bucket(struct follower *follower)
{
	struct error err = {0};

	(void)open_client(follower, &err);
	follow_schedule_check(&follower->schedule, follower->client, &err);
}

/* Fails only if another process follows the node. */
static enum status
run_round(struct follower *follower, bool *has_more, struct error *err)
{
	enum status status;

	*has_more = false;
	follow_schedule_reap(&follower->schedule);
	if (follow_activity_record(
		&follower->node, query_node(follower, err), err))
		follow_schedule_retry(&follower->schedule);
	if (follower->data_directory[0] == '\0')
		return STATUS_OK;
	status = open_spool(follower, err);
	if (status == STATUS_CONFLICT)
		return status;
	if (follower->node.status == STATUS_OK)
		(void)follow_activity_record(&follower->opening, status, err);
	if (status != STATUS_OK)
		return STATUS_OK;
	if (follow_activity_may_try(&follower->upload))
		*has_more = upload_archive(follower);
	check_bucket(follower);
	if (follower->node.status == STATUS_OK)
		follow_schedule_back_up(&follower->schedule);
	return STATUS_OK;
}

static bool
can_upload(struct follower *follower)
{
	return follower->spool != NULL &&
	    !archive_spool_is_stale(follower->spool) && is_in_time(follower, 0);
}

/* Abandons a backup, and uploads what the node archived when it stopped. */
static void
finish(struct follower *follower)
{
	struct follow_child *child = &follower->schedule.child;
	struct follow_outcome abandoned;
	struct error ignored;

	if (follower->stop_ms == 0)
		follower->stop_ms = now_ms() + follower->linger_ms + STOP_MS;
	if (child->pid != 0)
		(void)kill(child->pid, SIGTERM);
	while (can_upload(follower) && now_ms() + STOP_MS < follower->stop_ms &&
	    query_node(follower, &ignored) == STATUS_OK)
		if (!upload_archive(follower))
			sleep_ms(POLL_MS);
	while (can_upload(follower) && upload_archive(follower))
		continue;
	/* The child removes its checkpoint. It dies with this process. */
	while (child->pid != 0 && is_in_time(follower, 0) &&
	    !follow_backup_reap(child, &abandoned))
		sleep_ms(POLL_MS);
}

static enum exit_code
parse_options(const struct kvctl *kvctl, struct follower *out)
{
	const char *check = kvctl->arguments->options[OPTION_CHECK_EVERY];
	const char *linger = kvctl->arguments->options[OPTION_LINGER];
	struct error err;

	if (!s3_is_url(kvctl->words[0]))
		return kvctl_misuse(
		    kvctl, "%.100s is not s3://BUCKET/PREFIX", kvctl->words[0]);
	if (backup_tracking_parse_every(kvctl, &out->schedule.every_ms, &err) !=
	    STATUS_OK)
		return kvctl_misuse(kvctl, "%s", err.text);
	if (check != NULL &&
	    (value_parse_duration(check, &out->schedule.check_every_ms, &err) !=
		    STATUS_OK ||
		out->schedule.check_every_ms < CHECK_EVERY_MS_MIN ||
		out->schedule.check_every_ms > CHECK_EVERY_MS_MAX))
		return kvctl_misuse(kvctl,
		    "--check-every takes a duration from 1s to 24h, not %.60s",
		    check);
	if (linger != NULL &&
	    value_parse_duration(linger, &out->linger_ms, &err) != STATUS_OK)
		return kvctl_misuse(kvctl,
		    "--linger takes a duration, such as 30s, not %.60s",
		    linger);
	if (backup_options_retention(kvctl->arguments,
		&out->schedule.job.retention, &err) != STATUS_OK ||
	    backup_options_part_size(kvctl->arguments, &(uint64_t){0}, &err) !=
		STATUS_OK ||
	    arguments_number(kvctl->arguments, OPTION_RATE,
		&out->schedule.job.bytes_per_s, &err) != STATUS_OK)
		return kvctl_misuse(kvctl, "%s", err.text);
	backup_retention_schedule(
	    &out->schedule.job.retention, out->schedule.every_ms / 1000);
	return EXIT_DONE;
}

enum exit_code
kvctl_backup_follow(const struct kvctl *kvctl)
{
	struct follower follower = {
	    .kvctl = kvctl,
	    .node.name = "contacting the node",
	    .opening.name = "opening the data directory",
	    .upload.name = "uploading the archive",
	};
	struct follow_schedule *schedule = &follower.schedule;
	enum status status = STATUS_OK;
	enum exit_code code;
	struct error err;

	follow_schedule_init(schedule);
	schedule->job.kvctl = kvctl;
	schedule->job.data_directory = follower.data_directory;
	schedule->every_ms = EVERY_MS_DEFAULT;
	schedule->check_every_ms = CHECK_EVERY_MS_DEFAULT;
	code = parse_options(kvctl, &follower);
	if (code != EXIT_DONE)
		return code;
	/* Any other wrong setting is retried, and shown in the status. */
	if (backup_tracking_name(kvctl->words[0], schedule->job.target, &err) !=
	    STATUS_OK)
		return kvctl_refuse(&err);
	/* The archive of a node that is down can be uploaded too. */
	if (kvctl->data_dir != NULL)
		snprintf(follower.data_directory, BACKUP_FOLDER_BYTES_MAX, "%s",
		    kvctl->data_dir);
	kvctl_catch_signals();
	while (status == STATUS_OK && !kvctl_is_interrupted()) {
		bool has_more;

		status = run_round(&follower, &has_more, &err);
		if (!has_more && !kvctl_is_interrupted())
			sleep_ms(POLL_MS);
	}
	finish(&follower);
	follow_schedule_deinit(schedule);
	archive_spool_close(follower.spool);
	s3_client_close(follower.client);
	return status == STATUS_OK ? EXIT_DONE : kvctl_refuse(&err);
}
