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
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/time_note.h"
#include "config/value.h"
#include "frontend/kvctl/backup/backup_options.h"
#include "frontend/kvctl/backup/follow_backup.h"
#include "frontend/kvctl/bucket/archive_spool.h"
#include "frontend/kvctl/bucket/bucket_catalog.h"
#include "frontend/kvctl/cli/field.h"
#include "frontend/kvctl/cli/kvctl.h"
#include "frontend/kvctl/connect/control.h"
#include "frontend/s3/s3_client.h"

#define EVERY_MS_DEFAULT ((uint64_t)24 * 3600 * 1000)
#define EVERY_MS_MIN 1000
#define POLL_MS 500
#define NODE_TIMEOUT_MS 2000
#define RETRY_MS_MIN 1000
#define UPLOAD_RETRY_MS_MAX 8000
#define BACKUP_RETRY_MS_MAX ((uint64_t)3600 * 1000)
#define REPEAT_MESSAGE_MS ((uint64_t)300 * 1000)
/* How long the last upload may take after SIGTERM. */
#define STOP_MS 10000
/* A backup that is dated further ahead was made with a wrong clock. */
#define FUTURE_S_MAX 60

/* An activity that is retried, and whose failure is reported only at times. */
struct activity {
	const char *name;
	enum status status; /* of the last attempt */
	uint64_t reported_ms;
	uint64_t delay_ms;
	uint64_t retry_ms; /* no attempt before then */
};

struct follower {
	const struct kvctl *kvctl;
	struct s3_client *client; /* NULL: there are no credentials yet */
	uint64_t every_ms;
	uint64_t linger_ms;
	struct follow_backup job;
	char data_directory[PATH_BYTES_MAX]; /* empty: not known yet */
	struct archive_spool *spool; /* NULL: not open yet */
	bool knows_newest;
	uint64_t newest_s; /* of the store's backups in the bucket; 0: none */
	pid_t child; /* 0: no backup is in progress */
	_Atomic uint64_t stop_ms; /* when to cancel requests; 0: not stopping */
	struct activity node, opening, upload, backup;
};

static uint64_t
now_ms(void)
{
	return clock_monotonic_ms(&clock_system);
}

/* Returns true if the activity has recovered from a failure. */
static bool
record_result(
    struct activity *activity, enum status status, const struct error *err)
{
	bool has_recovered =
	    status == STATUS_OK && activity->status != STATUS_OK;

	if (has_recovered)
		(void)kvctl_say(EXIT_DONE, "%s works again", activity->name);
	if (status != STATUS_OK &&
	    (status != activity->status ||
		now_ms() >= activity->reported_ms + REPEAT_MESSAGE_MS)) {
		(void)kvctl_say(EXIT_DONE, "%s failed, and will be retried: %s",
		    activity->name, err->text);
		activity->reported_ms = now_ms();
	}
	activity->status = status;
	if (status == STATUS_OK)
		activity->delay_ms = 0;
	return has_recovered;
}

static void
back_off(struct activity *activity, uint64_t delay_ms_max)
{
	activity->delay_ms =
	    activity->delay_ms == 0 ? RETRY_MS_MIN : 2 * activity->delay_ms;
	if (activity->delay_ms > delay_ms_max)
		activity->delay_ms = delay_ms_max;
	activity->retry_ms = now_ms() + activity->delay_ms;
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
	if (control_ask(&brief, "status", &node, err) != STATUS_OK)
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
	follower->knows_newest = false;
	return archive_spool_open(
	    follower->data_directory, &follower->spool, err);
}

static enum status
open_client(struct follower *follower, struct error *err)
{
	const struct kvctl *kvctl = follower->kvctl;

	if (follower->client != NULL)
		return STATUS_OK;
	if (s3_client_open(kvctl->words[0], kvctl->timeout_ms,
		&follower->client, err) != STATUS_OK)
		return err->code;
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
	enum status status = archive_spool_scan(follower->spool, &err);

	if (status == STATUS_OK)
		status = open_client(follower, &err);
	if (status == STATUS_OK)
		status = archive_spool_upload(
		    follower->spool, follower->client, &has_more, &err);
	if (record_result(&follower->upload, status, &err))
		follower->backup.retry_ms = follower->backup.delay_ms = 0;
	if (status != STATUS_OK)
		back_off(&follower->upload, UPLOAD_RETRY_MS_MAX);
	return status == STATUS_OK && has_more;
}

static enum status
start_backup(struct follower *follower, struct error *err)
{
	follower->job.data_directory = follower->data_directory;
	follower->job.store_id = archive_spool_store_id(follower->spool);
	return follow_backup_start(&follower->job, &follower->child, err);
}

static void
reap_backup(struct follower *follower)
{
	struct error err;
	int result = 0;

	if (follower->child == 0 ||
	    waitpid(follower->child, &result, WNOHANG) == 0)
		return;
	follower->child = 0;
	follower->knows_newest = false;
	if (result == 0) {
		(void)record_result(&follower->backup, STATUS_OK, NULL);
		return;
	}
	(void)record_result(&follower->backup,
	    error_set(&err, STATUS_UNKNOWN, "its process ended with %s %d",
		WIFEXITED(result) ? "exit code" : "signal",
		WIFEXITED(result) ? WEXITSTATUS(result) : WTERMSIG(result)),
	    &err);
	back_off(&follower->backup, BACKUP_RETRY_MS_MAX);
}

static enum status
read_newest(struct follower *follower, struct error *err)
{
	const uint8_t *store_id = archive_spool_store_id(follower->spool);
	struct bucket_catalog catalog;
	const struct backup *newest;

	if (bucket_catalog_read(follower->client, store_id, &catalog, err) !=
	    STATUS_OK)
		return err->code;
	newest = backup_list_newest(&catalog.list, store_id);
	follower->newest_s = newest != NULL ? newest->made_s : 0;
	follower->knows_newest = true;
	bucket_catalog_deinit(&catalog);
	return STATUS_OK;
}

/* A gap is dated a second ahead, and a backup closes it only from then on. */
static bool
is_backup_due(const struct follower *follower)
{
	uint64_t now_s = clock_wall_ms(&clock_system) / 1000;
	uint64_t newest_s = follower->newest_s;
	uint64_t gap_s =
	    time_note_read(follower->data_directory, ARCHIVE_GAP_NAME);

	if (gap_s > newest_s && gap_s <= now_s + 1)
		return gap_s <= now_s;
	return now_s >= newest_s + follower->every_ms / 1000 ||
	    newest_s > now_s + FUTURE_S_MAX;
}

static void
schedule_backup(struct follower *follower)
{
	struct error err;

	if (follower->child != 0 || follower->client == NULL ||
	    follower->node.status != STATUS_OK ||
	    now_ms() < follower->backup.retry_ms)
		return;
	if ((!follower->knows_newest &&
		read_newest(follower, &err) != STATUS_OK) ||
	    (is_backup_due(follower) &&
		start_backup(follower, &err) != STATUS_OK)) {
		(void)record_result(&follower->backup, err.code, &err);
		back_off(&follower->backup, UPLOAD_RETRY_MS_MAX);
	}
}

/* Fails only if another process follows the node. */
static enum status
run_round(struct follower *follower, bool *has_more, struct error *err)
{
	enum status status;

	*has_more = false;
	reap_backup(follower);
	if (record_result(&follower->node, query_node(follower, err), err))
		follower->backup.retry_ms = follower->backup.delay_ms = 0;
	if (follower->data_directory[0] == '\0')
		return STATUS_OK;
	status = open_spool(follower, err);
	if (status == STATUS_CONFLICT)
		return status;
	if (follower->node.status == STATUS_OK)
		(void)record_result(&follower->opening, status, err);
	if (status != STATUS_OK)
		return STATUS_OK;
	if (now_ms() >= follower->upload.retry_ms)
		*has_more = upload_archive(follower);
	schedule_backup(follower);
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
	struct error ignored;

	if (follower->stop_ms == 0)
		follower->stop_ms = now_ms() + follower->linger_ms + STOP_MS;
	if (follower->child != 0)
		(void)kill(follower->child, SIGTERM);
	while (can_upload(follower) && now_ms() + STOP_MS < follower->stop_ms &&
	    query_node(follower, &ignored) == STATUS_OK)
		if (!upload_archive(follower))
			(void)usleep(POLL_MS * 1000);
	while (can_upload(follower) && upload_archive(follower))
		continue;
	/* The child removes its checkpoint. It dies with this process. */
	while (follower->child != 0 && is_in_time(follower, 0) &&
	    waitpid(follower->child, NULL, WNOHANG) == 0)
		(void)usleep(POLL_MS * 1000);
}

static enum exit_code
parse_options(const struct kvctl *kvctl, struct follower *out)
{
	const char *every = kvctl->arguments->options[OPTION_EVERY];
	const char *linger = kvctl->arguments->options[OPTION_LINGER];
	struct error err;

	if (!s3_is_url(kvctl->words[0]))
		return kvctl_misuse(
		    kvctl, "%.100s is not s3://BUCKET/PREFIX", kvctl->words[0]);
	if (every != NULL &&
	    (value_parse_duration(every, &out->every_ms, &err) != STATUS_OK ||
		out->every_ms < EVERY_MS_MIN))
		return kvctl_misuse(kvctl,
		    "--every takes a duration of at least 1s, such as 24h, not "
		    "%.60s",
		    every);
	if (linger != NULL &&
	    value_parse_duration(linger, &out->linger_ms, &err) != STATUS_OK)
		return kvctl_misuse(kvctl,
		    "--linger takes a duration, such as 30s, not %.60s",
		    linger);
	if (backup_options_retention(
		kvctl->arguments, &out->job.retention, &err) != STATUS_OK ||
	    backup_options_part_size(kvctl->arguments, &(uint64_t){0}, &err) !=
		STATUS_OK ||
	    arguments_number(kvctl->arguments, OPTION_RATE,
		&out->job.bytes_per_s, &err) != STATUS_OK)
		return kvctl_misuse(kvctl, "%s", err.text);
	backup_retention_schedule(&out->job.retention, out->every_ms / 1000);
	return EXIT_DONE;
}

enum exit_code
kvctl_backup_follow(const struct kvctl *kvctl)
{
	struct follower follower = {
	    .kvctl = kvctl,
	    .job.kvctl = kvctl,
	    .every_ms = EVERY_MS_DEFAULT,
	    .node.name = "contacting the node",
	    .opening.name = "opening the data directory",
	    .upload.name = "uploading the archive",
	    .backup.name = "the backup",
	};
	enum exit_code code = parse_options(kvctl, &follower);
	enum status status = STATUS_OK;
	struct error err;

	if (code != EXIT_DONE)
		return code;
	/* A credentials file may be corrected later; a URL cannot. */
	if (open_client(&follower, &err) != STATUS_OK)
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
			(void)usleep(POLL_MS * 1000);
	}
	finish(&follower);
	archive_spool_close(follower.spool);
	s3_client_close(follower.client);
	return status == STATUS_OK ? EXIT_DONE : kvctl_refuse(&err);
}
