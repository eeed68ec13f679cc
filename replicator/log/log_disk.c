#include "replicator/log/log_disk.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <time.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/metrics/metrics.h"
#include "common/os/clock.h"
#include "common/executor/executor.h"
#include "replicator/log/snapshot_file.h"

/* So much is gathered for one write; more waits for the next sync. */
#define GROUP_BYTES_MAX ((size_t)16 << 20)

/* How long until a full disk is asked again whether it has room. */
#define FULL_MS 250

/*
 * Between two pieces of a spare segment the disk is left to commits, until the
 * log has filled that share of its current one.
 */
#define SPARE_REST_NS 20000000
#define SPARE_HURRY_SHARE 4

STAILQ_HEAD(log_job_list, log_job);

/*
 * A segment that is written ahead: that makes syncs cheaper, and takes far
 * longer than a sync may wait.
 */
struct spare_job {
	struct executor_job job; /* first: a job is cast back */
	struct log_disk *disk;
	struct journal_spare *prepared; /* owned; NULL: it could not be */
	uint64_t segment; /* the one that was written to when it began */
	bool is_under_way;
	atomic_bool hurries;
};

struct log_disk {
	struct log_disk_options options;
	/* The thread's alone: */
	struct journal *journal; /* owned */
	struct executor *executor; /* owned; for this: */
	struct spare_job spare;
	pthread_t thread;
	atomic_bool is_paused;
	pthread_mutex_t mutex; /* guards what follows */
	pthread_cond_t arrived;
	pthread_cond_t finished;
	struct log_job_list waiting;
	struct log_job_list done;
	bool is_busy; /* a group is being written */
	bool is_full; /* the first that waits was refused for want of space */
	bool is_held; /* and is not tried again until: */
	struct timespec retry;
	bool is_ending;
	struct error failure; /* STATUS_OK while the disk can be trusted */
};

/* Jobs */

struct log_job *
log_job_create(enum log_job_kind kind)
{
	struct log_job *job = mem_new(sizeof(*job));

	job->kind = kind;
	return job;
}

struct log_job *
log_job_create_append(uint64_t first_sequence, size_t count)
{
	struct log_job *job = log_job_create(LOG_JOB_APPEND);

	job->first_sequence = first_sequence;
	job->count = count;
	job->blocks = mem_new_array(count, sizeof(struct log_block *));
	job->positions = mem_new_array(count, sizeof(*job->positions));
	return job;
}

void
log_job_close(struct log_job *job)
{
	if (job == NULL)
		return;
	for (size_t i = 0; i < job->count; i++)
		log_block_drop(job->blocks[i]);
	mem_free(job->blocks);
	mem_free(job->positions);
	buffer_deinit(&job->bytes);
	mem_free(job);
}

static void
close_jobs(struct log_job_list *list)
{
	while (!STAILQ_EMPTY(list)) {
		struct log_job *job = STAILQ_FIRST(list);

		STAILQ_REMOVE_HEAD(list, link);
		log_job_close(job);
	}
}

/* The thread */

static size_t
job_bytes(const struct log_job *job)
{
	size_t size = 0;

	for (size_t i = 0; i < job->count; i++)
		size += job->blocks[i]->size_bytes;
	return size;
}

/*
 * Whether it may go before appends for which there is no space: it needs none,
 * or leads to old records being given up. A mark relies on what it stands for,
 * which must be on disk.
 */
static bool
may_overtake(const struct log_disk *disk, const struct log_job *job)
{
	switch (job->kind) {
	case LOG_JOB_VOTE:
	case LOG_JOB_RELEASE:
		return true;
	case LOG_JOB_MARK:
		return !job->is_refused &&
		    job->reached_sequence <=
		    journal_last_sequence(disk->journal);
	case LOG_JOB_APPEND:
	case LOG_JOB_INSTALL:
		break;
	}
	return false;
}

static struct log_job *
find_overtaker(const struct log_disk *disk)
{
	struct log_job *job;

	STAILQ_FOREACH(job, &disk->waiting, link) {
		if (may_overtake(disk, job))
			return job;
		/* Behind it there is another log. */
		if (job->kind == LOG_JOB_INSTALL)
			break;
	}
	return NULL;
}

/* Moves one that needs not wait to `group`; or waits with the others. */
static void
pick_overtaker(struct log_disk *disk, struct log_job_list *group)
{
	struct log_job *job = find_overtaker(disk);

	if (job != NULL) {
		STAILQ_REMOVE(&disk->waiting, job, log_job, link);
		STAILQ_INSERT_TAIL(group, job, link);
	} else if (pthread_cond_timedwait(&disk->arrived, &disk->mutex,
		       &disk->retry) == ETIMEDOUT) {
		disk->is_held = false;
	}
}

/* At least one job, and no more behind it than one write should hold. */
static void
pick_in_order(struct log_disk *disk, struct log_job_list *group)
{
	size_t size = 0;

	while (!STAILQ_EMPTY(&disk->waiting) && size < GROUP_BYTES_MAX) {
		struct log_job *job = STAILQ_FIRST(&disk->waiting);

		/* A vote is told of before the entries behind it are synced. */
		if (!STAILQ_EMPTY(group) &&
		    STAILQ_FIRST(group)->kind == LOG_JOB_VOTE)
			break;
		size += job_bytes(job);
		STAILQ_REMOVE_HEAD(&disk->waiting, link);
		STAILQ_INSERT_TAIL(group, job, link);
	}
}

/* Moves what is written together to `group`. False at the end. */
static bool
next_group(struct log_disk *disk, struct log_job_list *group)
{
	pthread_mutex_lock(&disk->mutex);
	while (STAILQ_EMPTY(group) && !disk->is_ending) {
		if (STAILQ_EMPTY(&disk->waiting))
			pthread_cond_wait(&disk->arrived, &disk->mutex);
		else if (disk->is_held)
			pick_overtaker(disk, group);
		else
			pick_in_order(disk, group);
	}
	disk->is_busy = !STAILQ_EMPTY(group);
	pthread_mutex_unlock(&disk->mutex);
	return !STAILQ_EMPTY(group);
}

static void
rest(void *context)
{
	struct spare_job *spare = context;
	const struct timespec time = {.tv_nsec = SPARE_REST_NS};

	if (!atomic_load(&spare->hurries))
		(void)nanosleep(&time, NULL);
}

static void
prepare_spare(struct executor_job *job)
{
	struct spare_job *spare = (struct spare_job *)job;
	const struct journal_pace pace = {rest, spare};
	struct error ignored;

	/* Else the journal makes one itself, and says why it cannot. */
	(void)!journal_spare_prepare(spare->disk->options.journal_options,
	    &pace, &spare->prepared, &ignored);
}

static void
give_spare(struct executor_job *job)
{
	struct spare_job *spare = (struct spare_job *)job;

	spare->is_under_way = false;
	if (spare->prepared != NULL)
		journal_spare_give(spare->disk->journal, spare->prepared);
	spare->prepared = NULL;
}

/* Sees to it that the journal has a segment to go to. */
static void
tend_spare(struct log_disk *disk, struct journal_position last)
{
	struct spare_job *spare = &disk->spare;

	if (executor_has_ended(disk->executor))
		(void)executor_poll(disk->executor);
	atomic_store(&spare->hurries,
	    (spare->is_under_way && spare->segment != last.segment) ||
		last.offset > disk->options.journal_options->segment_bytes /
			SPARE_HURRY_SHARE);
	/* Once for each: on a full disk it would be tried for ever. */
	if (!journal_wants_spare(disk->journal) || spare->is_under_way ||
	    spare->segment == last.segment)
		return;
	spare->segment = last.segment;
	spare->is_under_way = true;
	executor_submit(disk->executor, 0, &spare->job);
}

static enum status
append_job(struct log_disk *disk, struct log_job *job, struct error *err)
{
	if (disk->is_paused)
		return error_set(err, STATUS_NO_SPACE, "the log is paused");
	for (; job->appended < job->count; job->appended++) {
		size_t i = job->appended;

		if (journal_append(disk->journal, job->first_sequence + i, 1,
			log_block_payload(job->blocks[i]), err) != STATUS_OK)
			return err->code;
		job->positions[i] = journal_last_position(disk->journal);
	}
	tend_spare(disk, job->positions[job->count - 1]);
	return STATUS_OK;
}

static enum status
sync_journal(struct log_disk *disk, struct error *err)
{
	uint64_t begun_ns = clock_monotonic_ns(&clock_system);
	enum status status = journal_commit(disk->journal, true, err);

	metrics_observe(METRIC_LOG_SYNC_SECONDS, 0, 0,
	    clock_monotonic_ns(&clock_system) - begun_ns);
	return status;
}

/* A mark says where the log begins: all before it must be on disk first. */
static enum status
mark_job(struct log_disk *disk, const struct log_job *job, struct error *err)
{
	if (journal_commit(disk->journal, true, err) != STATUS_OK)
		return err->code;
	return snapshot_file_save(disk->options.journal_options->fs,
	    disk->options.directory, buffer_slice(&job->bytes), err);
}

static enum status
do_job(struct log_disk *disk, struct log_job *job, struct error *err)
{
	switch (job->kind) {
	case LOG_JOB_VOTE:
		return vote_file_save(disk->options.vote_file, &job->vote, err);
	case LOG_JOB_APPEND:
		return append_job(disk, job, err);
	case LOG_JOB_MARK:
	case LOG_JOB_INSTALL:
		return mark_job(disk, job, err);
	case LOG_JOB_RELEASE:
		return journal_release(disk->journal, job->sequence, err);
	}
	return STATUS_OK;
}

/*
 * Moves what is done from `group` to `done`. What stays there, without a
 * failure, has no space.
 */
static enum status
do_group(struct log_disk *disk, struct log_job_list *group,
    struct log_job_list *done, struct error *err)
{
	bool is_vote = STAILQ_FIRST(group)->kind == LOG_JOB_VOTE;
	struct log_job *job;

	while ((job = STAILQ_FIRST(group)) != NULL) {
		enum status status = do_job(disk, job, err);

		job->is_refused = status == STATUS_NO_SPACE;
		if (job->is_refused)
			break;
		if (status != STATUS_OK)
			return status;
		STAILQ_REMOVE_HEAD(group, link);
		STAILQ_INSERT_TAIL(done, job, link);
	}
	return is_vote ? STATUS_OK : sync_journal(disk, err);
}

/* What was not done goes back to the front, in its order. */
static void
put_back(struct log_disk *disk, struct log_job_list *group)
{
	STAILQ_CONCAT(group, &disk->waiting);
	STAILQ_CONCAT(&disk->waiting, group);
}

static void
note_full(struct log_disk *disk)
{
	disk->is_full = true;
	disk->is_held = true;
	CHECK(clock_gettime(CLOCK_MONOTONIC, &disk->retry) == 0);
	disk->retry.tv_nsec += FULL_MS * 1000000L;
	disk->retry.tv_sec += disk->retry.tv_nsec / 1000000000L;
	disk->retry.tv_nsec %= 1000000000L;
}

static void
finish_group(struct log_disk *disk, struct log_job_list *group,
    struct log_job_list *done, enum status status, const struct error *err)
{
	bool is_told;

	pthread_mutex_lock(&disk->mutex);
	if (status != STATUS_OK) {
		(void)error_copy(&disk->failure, err);
		/* Their blocks are not this thread's to drop. */
		STAILQ_CONCAT(done, group);
		put_back(disk, done);
	} else if (!STAILQ_EMPTY(group)) {
		note_full(disk);
		put_back(disk, group);
	} else if (!disk->is_held) {
		disk->is_full = false;
	} else if (STAILQ_FIRST(done)->kind == LOG_JOB_RELEASE) {
		/* There may be room now. */
		disk->is_held = false;
	}
	is_told = status != STATUS_OK || !STAILQ_EMPTY(done);
	STAILQ_CONCAT(&disk->done, done);
	disk->is_busy = false;
	pthread_cond_broadcast(&disk->finished);
	pthread_mutex_unlock(&disk->mutex);
	if (is_told && disk->options.on_done != NULL)
		disk->options.on_done(disk->options.context);
}

static void *
disk_main(void *argument)
{
	struct log_disk *disk = argument;
	enum status status = STATUS_OK;

	while (status == STATUS_OK) {
		struct log_job_list group = STAILQ_HEAD_INITIALIZER(group);
		struct log_job_list done = STAILQ_HEAD_INITIALIZER(done);
		struct error err = {.code = STATUS_OK};

		if (!next_group(disk, &group))
			break;
		status = do_group(disk, &group, &done, &err);
		finish_group(disk, &group, &done, status, &err);
	}
	return NULL;
}

/* Outside */

struct log_disk *
log_disk_create(const struct log_disk_options *options, struct journal *journal)
{
	struct log_disk *disk = mem_new(sizeof(*disk));
	pthread_condattr_t monotonic;

	disk->options = *options;
	disk->journal = journal;
	disk->spare = (struct spare_job){
	    .job = {.name = "make segment",
		.run = prepare_spare,
		.on_done = give_spare},
	    .disk = disk,
	};
	disk->executor = executor_create((int[]){0}, 1);
	executor_start(disk->executor);
	STAILQ_INIT(&disk->waiting);
	STAILQ_INIT(&disk->done);
	CHECK(pthread_mutex_init(&disk->mutex, NULL) == 0);
	CHECK(pthread_condattr_init(&monotonic) == 0);
	CHECK(pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC) == 0);
	CHECK(pthread_cond_init(&disk->arrived, &monotonic) == 0);
	pthread_condattr_destroy(&monotonic);
	CHECK(pthread_cond_init(&disk->finished, NULL) == 0);
	CHECK(pthread_create(&disk->thread, NULL, disk_main, disk) == 0);
	return disk;
}

static enum status
check_locked(struct log_disk *disk, struct error *err)
{
	if (disk->failure.code == STATUS_OK)
		return STATUS_OK;
	return error_copy(err, &disk->failure);
}

enum status
log_disk_check(struct log_disk *disk, struct error *err)
{
	enum status status;

	pthread_mutex_lock(&disk->mutex);
	status = check_locked(disk, err);
	pthread_mutex_unlock(&disk->mutex);
	return status;
}

/* Behind the votes that were not begun, and before all else. */
static void
insert_vote(struct log_disk *disk, struct log_job *vote)
{
	struct log_job *last = NULL;
	struct log_job *job;

	STAILQ_FOREACH(job, &disk->waiting, link) {
		if (job->kind != LOG_JOB_VOTE)
			break;
		last = job;
	}
	if (last == NULL)
		STAILQ_INSERT_HEAD(&disk->waiting, vote, link);
	else
		STAILQ_INSERT_AFTER(&disk->waiting, last, vote, link);
}

enum status
log_disk_put(struct log_disk *disk, struct log_job *job, struct error *err)
{
	enum status status;

	pthread_mutex_lock(&disk->mutex);
	status = check_locked(disk, err);
	if (status == STATUS_OK) {
		if (job->kind == LOG_JOB_VOTE)
			insert_vote(disk, job);
		else
			STAILQ_INSERT_TAIL(&disk->waiting, job, link);
		pthread_cond_signal(&disk->arrived);
	}
	pthread_mutex_unlock(&disk->mutex);
	if (status != STATUS_OK)
		log_job_close(job);
	return status;
}

enum status
log_disk_take(struct log_disk *disk, struct log_job **out, struct error *err)
{
	enum status status;

	*out = NULL;
	pthread_mutex_lock(&disk->mutex);
	status = check_locked(disk, err);
	if (status == STATUS_OK && !STAILQ_EMPTY(&disk->done)) {
		*out = STAILQ_FIRST(&disk->done);
		STAILQ_REMOVE_HEAD(&disk->done, link);
	}
	pthread_mutex_unlock(&disk->mutex);
	return status;
}

void
log_disk_pause(struct log_disk *disk, bool is_paused)
{
	disk->is_paused = is_paused;
}

bool
log_disk_is_full(struct log_disk *disk)
{
	bool is_full;

	pthread_mutex_lock(&disk->mutex);
	is_full = disk->is_full;
	pthread_mutex_unlock(&disk->mutex);
	return is_full;
}

void
log_disk_wait(struct log_disk *disk)
{
	pthread_mutex_lock(&disk->mutex);
	while (disk->failure.code == STATUS_OK &&
	    (disk->is_busy || !STAILQ_EMPTY(&disk->waiting)))
		pthread_cond_wait(&disk->finished, &disk->mutex);
	pthread_mutex_unlock(&disk->mutex);
}

void
log_disk_close(struct log_disk *disk)
{
	if (disk == NULL)
		return;
	pthread_mutex_lock(&disk->mutex);
	disk->is_ending = true;
	pthread_cond_signal(&disk->arrived);
	pthread_mutex_unlock(&disk->mutex);
	CHECK(pthread_join(disk->thread, NULL) == 0);
	atomic_store(&disk->spare.hurries, true);
	executor_close(disk->executor);
	journal_spare_close(disk->spare.prepared);
	journal_close(disk->journal);
	close_jobs(&disk->waiting);
	close_jobs(&disk->done);
	pthread_cond_destroy(&disk->arrived);
	pthread_cond_destroy(&disk->finished);
	pthread_mutex_destroy(&disk->mutex);
	mem_free(disk);
}
