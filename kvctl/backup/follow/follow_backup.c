#include "kvctl/backup/follow/follow_backup.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/archive_state.h"
#include "common/os/time_note.h"
#include "kvctl/backup/backup_bucket.h"
#include "kvctl/backup/backup_source.h"
#include "kvctl/backup/backup_tracking.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/backup/restore/place_bucket.h"
#include "kvctl/backup/restore/prune_verb.h"
#include "kvctl/backup/restore/survey_read.h"
#include "kvctl/shard/local_shard.h"
#include "kvctl/backup/s3/s3_client.h"

#define CHECKPOINT_TIMEOUT_MS ((uint64_t)3600 * 1000)
/* A timeline that was uploaded this recently has a running node. */
#define ACTIVE_S 300

/* The parent records a failure, but a success must not wait for it. */
static void
create_backup(const struct follow_backup *job, struct follow_outcome *out)
{
	struct backup_source source = {
	    .data_directory = job->data_directory,
	    .checkpoint_timeout_ms = CHECKPOINT_TIMEOUT_MS,
	    .refuses_stale = job->refuses_stale,
	};
	struct backup_target_file *file;
	struct error err;

	if (backup_source_open(job->kvctl, &source, &out->backup) != STATUS_OK)
		return;
	local_shard_note_backup(job->kvctl);
	if (backup_bucket_create(job->kvctl, &source, job->bytes_per_s,
		&out->backup) == STATUS_OK) {
		file =
		    backup_tracking_open(job->data_directory, job->target, 0);
		backup_tracking_record_backup(file, &source);
		backup_target_file_close(file);
		out->backup = backup_source_note(&source, &err) == STATUS_OK
		    ? source.staleness
		    : err;
		out->is_made = true;
		out->current_s =
		    backup_source_is_stale(&source) ? 0 : source.named_s;
	}
	backup_source_close(&source);
}

/*
 * A restored copy has its source's store id. If both follow into one prefix,
 * each would count and delete the other's backups.
 */
static bool
has_other_node(const struct follow_backup *job, const struct survey *survey)
{
	uint64_t since_s = survey->now_ms / 1000 - ACTIVE_S;
	size_t own_count = time_note_read(job->data_directory,
			       ARCHIVE_UPLOADED_NAME) > since_s;
	size_t active_count = 0;

	for (size_t i = 0; i < survey->branches.count; i++)
		active_count +=
		    survey->branches.branches[i]->archived_ms / 1000 > since_s;
	return active_count > own_count;
}

static enum status
prune_backups(const struct follow_backup *job, struct error *err)
{
	const struct kvctl *kvctl = job->kvctl;
	struct s3_client *client;
	struct survey survey;
	enum status status;

	if (!follow_backup_prunes(job))
		return STATUS_OK;
	if (s3_client_open(kvctl->words[0], kvctl->timeout_ms, &client, err) !=
	    STATUS_OK)
		return err->code;
	/* A signal may end the process here: it has nothing to clean up. */
	(void)signal(SIGTERM, SIG_DFL);
	survey_begin(&survey);
	status = place_bucket_add(&survey, client, job->store_id, NULL, err);
	if (status == STATUS_OK && has_other_node(job, &survey))
		kvctl_note(
		    "not pruning, because another copy of this store "
		    "has recently uploaded to %s; give each running node its "
		    "own prefix",
		    survey.places[0]->url);
	else if (status == STATUS_OK && survey.place_count > 0)
		status = prune_verb_bucket(
		    kvctl, &survey, survey.places[0], &job->retention, err);
	survey_close(&survey);
	s3_client_close(client);
	return status;
}

static _Noreturn void
run_child(
    const struct follow_backup *job, pid_t parent, struct follow_outcome *out)
{
	struct error err;

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
		_exit(EXIT_REFUSED);
	/* The locks and the bucket's connections are the parent's. */
	closefrom(STDERR_FILENO + 1);
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	create_backup(job, out);
	if (out->is_made && prune_backups(job, &err) != STATUS_OK)
		out->prune = err;
	_exit(EXIT_DONE);
}

enum status
follow_backup_start(const struct follow_backup *job, struct follow_child *child,
    struct error *err)
{
	struct follow_outcome *outcome = mmap(NULL, sizeof(*outcome),
	    PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	pid_t parent = getpid();
	pid_t pid;

	if (outcome == MAP_FAILED)
		return error_set_errno(err, errno, "mmap");
	(void)fflush(stdout);
	pid = fork();
	if (pid == 0)
		run_child(job, parent, outcome);
	if (pid < 0) {
		error_set_errno(err, errno, "fork");
		(void)munmap(outcome, sizeof(*outcome));
		return err->code;
	}
	*child = (struct follow_child){pid, outcome};
	return STATUS_OK;
}

bool
follow_backup_reap(struct follow_child *child, struct follow_outcome *out)
{
	int result = 0;

	if (child->pid == 0 || waitpid(child->pid, &result, WNOHANG) == 0)
		return false;
	*out = *child->outcome;
	(void)munmap(child->outcome, sizeof(*out));
	*child = (struct follow_child){0};
	if (result != 0)
		error_set(out->is_made ? &out->prune : &out->backup,
		    STATUS_UNKNOWN, "its process ended with %s %d",
		    WIFEXITED(result) ? "exit code" : "signal",
		    WIFEXITED(result) ? WEXITSTATUS(result) : WTERMSIG(result));
	return true;
}
