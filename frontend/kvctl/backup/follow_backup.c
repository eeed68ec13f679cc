#include "frontend/kvctl/backup/follow_backup.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/time_note.h"
#include "frontend/kvctl/backup/backup_bucket.h"
#include "frontend/kvctl/backup/backup_source.h"
#include "frontend/kvctl/bucket/bucket_prune.h"
#include "frontend/kvctl/bucket/bucket_timelines.h"
#include "frontend/kvctl/cli/kvctl.h"
#include "frontend/kvctl/shard/local_shard.h"
#include "frontend/s3/s3_client.h"

#define CHECKPOINT_TIMEOUT_MS ((uint64_t)3600 * 1000)
/* A timeline that was uploaded this recently has a running node. */
#define ACTIVE_S 300

static enum status
create_backup(const struct follow_backup *job, struct error *err)
{
	struct kvctl patient = *job->kvctl;
	struct backup_source source;
	enum status status;

	patient.timeout_ms = CHECKPOINT_TIMEOUT_MS;
	if (backup_source_open(&patient, &source, err) != STATUS_OK)
		return err->code;
	local_shard_note_backup(&patient);
	status =
	    backup_bucket_create(job->kvctl, &source, job->bytes_per_s, err);
	if (status == STATUS_OK)
		status = backup_source_note(&source, err);
	backup_source_close(&source);
	return status;
}

/*
 * A restored copy has its source's store id. If both follow into one prefix,
 * each would count and delete the other's backups.
 */
static enum status
find_other_node(const struct follow_backup *job, struct s3_client *client,
    bool *is_found, struct error *err)
{
	uint64_t since_s = clock_wall_ms(&clock_system) / 1000 - ACTIVE_S;
	size_t own_count = time_note_read(job->data_directory,
			       ARCHIVE_UPLOADED_NAME) > since_s;
	size_t active_count = 0;
	struct bucket_timelines list;

	if (bucket_timelines_read(client, job->store_id, &list, err) !=
	    STATUS_OK)
		return err->code;
	for (size_t i = 0; i < list.count; i++)
		active_count += list.timelines[i].head.archived_s > since_s;
	bucket_timelines_deinit(&list);
	*is_found = active_count > own_count;
	return STATUS_OK;
}

static enum status
prune_backups(const struct follow_backup *job, struct error *err)
{
	const struct kvctl *kvctl = job->kvctl;
	struct s3_client *client;
	bool is_shared = false;
	enum status status;

	if (job->retention.count == 0 && job->retention.period_s == 0)
		return STATUS_OK;
	if (s3_client_open(kvctl->words[0], kvctl->timeout_ms, &client, err) !=
	    STATUS_OK)
		return err->code;
	/* A signal may end the process here: it has nothing to clean up. */
	(void)signal(SIGTERM, SIG_DFL);
	status = find_other_node(job, client, &is_shared, err);
	if (is_shared)
		(void)kvctl_say(EXIT_DONE,
		    "note: not pruning, because another copy of this store "
		    "has recently uploaded to %s; give each running node its "
		    "own prefix",
		    s3_client_url(client));
	else if (status == STATUS_OK)
		status = bucket_prune_store(client, job->store_id,
		    &job->retention, kvctl->is_json, err);
	s3_client_close(client);
	return status;
}

enum status
follow_backup_start(
    const struct follow_backup *job, pid_t *out, struct error *err)
{
	pid_t parent = getpid();
	pid_t child;

	(void)fflush(stdout);
	child = fork();
	if (child < 0)
		return error_set_errno(err, errno, "fork");
	*out = child;
	if (child > 0)
		return STATUS_OK;
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
		_exit(EXIT_REFUSED);
	/* The spool's lock and the bucket's connections are the parent's. */
	closefrom(STDERR_FILENO + 1);
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	if (create_backup(job, err) == STATUS_OK &&
	    prune_backups(job, err) == STATUS_OK)
		_exit(EXIT_DONE);
	_exit(kvctl_refuse(err));
}
