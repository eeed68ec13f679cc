/*
 * archiver - copies the journal, or a cluster's log, to an archive.
 *
 * Job         Copies new records every few seconds, so that `kvctl backup
 *             restore --until` can apply them to a backup.
 * Peers       The supervisor, over descriptor 3; in a cluster the replicator,
 *             for read barriers. The archiver reads the journal's files. Their
 *             writer never waits, and retains uncopied segments up to a limit
 *             (journal_kept.h).
 * Privileges  Those of storaged, and write access to the archive's parent
 *             directory (common/worker/sandbox.h).
 * Files       DATA/shard-0/journal or DATA/log/journal; the archive;
 *             DATA/archived and DATA/archive-gap (common/os/archive_state.h).
 * Signals     SIGTERM requests a restart; SIGINT and SIGHUP are ignored.
 * Exit codes  sysexits: 0 after STOP.
 */
#include <inttypes.h>
#include <sys/stat.h>

#include "common/executor/executor.h"
#include "common/engine/journal/journal_copy.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/loop/loop_executor.h"
#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "common/os/time_note.h"
#include "common/store/store_layout.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "storaged/archive/archive_barrier.h"
#include "storaged/archive/spool_limit.h"
#include "storaged/archive/timeline.h"
#include "storaged/archive/timeline_gaps.h"
#include "storaged/archive/timeline_stop.h"
#include "storaged/backup/backup_folder.h"

#define NICE 15

/*
 * How long a timeline is watched for another writer: two of its rounds,
 * assuming they are as long as ours, plus a margin, up to a limit.
 */
#define PATIENCE_MS 2000
#define PATIENCE_MS_MAX 60000
#define WATCH_MS 1000

/*
 * So often it is seen whether a whole segment waits: those that are copied when
 * the journal gives them up need not be kept, and are used again.
 */
#define LOOK_MS 100

/* A member's round follows its read barrier, but waits only this long. */
#define BARRIER_WAIT_MS 1000

struct archiver {
	struct worker *worker;
	const char *journal;
	const char *archive;
	const char *data_directory;
	uint64_t interval_ms;
	uint64_t backlog_bytes;
	struct executor *executor; /* a disk that hangs holds up its thread */
	struct loop_watch *watch;
	struct loop_timer *timer;
	struct archive_barrier *barrier; /* NULL: the node is standalone */
	uint64_t next_ms; /* of the next round, at the latest */
	struct executor_job job;
	struct executor_job withdrawal;
	bool is_running;
	bool is_stopping;
	bool is_node_stopping; /* STOP comes after storaged has ended */
	bool is_last; /* the round that is under way began after STOP */
	enum status trouble; /* of the last round */
	/*
	 * The folder around the archive, in which this process may write: it is
	 * another one once a disk is mounted there. Zeroes: there was none.
	 */
	struct stat around;
	/* The job's, while it runs. */
	struct stat around_now;
	struct journal_copy *copy; /* owned; NULL: not begun */
	struct timeline timeline;
	uint64_t gap_s; /* which the timeline has */
	uint64_t begun_ms;
	uint64_t complete_ms; /* the journal has every write up to it; or 0 */
	uint64_t copied_bytes;
	uint64_t missing_before;
	uint64_t missing_count; /* of segments; UINT64_MAX: not counted yet */
	bool has_lost_segment;
	size_t dropped_count; /* of segments that waited for a bucket */
	struct error error;
};

/* The folder around the archive; zeroes where there is none. */
static struct stat
look_around(const struct archiver *archiver)
{
	char path[PATH_BYTES_MAX];
	struct stat info;

	path_around(path, archiver->archive);
	return stat(path, &info) == 0 ? info : (struct stat){0};
}

/* Records that earlier backups cannot be rolled forward, for the operator. */
static enum status
note_gap(const struct archiver *archiver, uint64_t time_s, struct error *err)
{
	return time_note_replace(file_system_real(), archiver->data_directory,
	    ARCHIVE_GAP_NAME, time_s, err);
}

static void
log_new_timeline(const struct timeline *timeline)
{
	if (timeline->reason[0] == '\0')
		log_event(LOG_INFO, "archive_begun",
		    "timeline=\"%s\" text=\"create a backup as the base for "
		    "restores\"",
		    timeline->path);
	else
		log_event(LOG_ERROR, "archive_begun_anew",
		    "timeline=\"%s\" former=\"%s\" reason=\"%s\" text=\"create "
		    "a backup: older backups cannot be rolled forward in this "
		    "timeline\"",
		    timeline->path, timeline->former, timeline->reason);
}

/* Keeps the current copy if its timeline is unchanged, or opens a new one. */
static enum status
open_copy(struct archiver *archiver, struct error *err)
{
	struct timeline *timeline = &archiver->timeline;
	enum status status = STATUS_CONFLICT;

	if (archiver->copy != NULL)
		status = timeline_keep(timeline, err);
	if (status != STATUS_CONFLICT)
		return status;
	journal_copy_close(archiver->copy);
	archiver->copy = NULL;
	if (timeline_open(timeline, err) != STATUS_OK)
		return err->code;
	if (timeline->reason != NULL) {
		/* Show in the status what the log reports. */
		status = note_gap(archiver, archiver->begun_ms / 1000, err);
		log_new_timeline(timeline);
		if (status != STATUS_OK)
			return status;
	}
	if (timeline->reason != NULL)
		archiver->missing_count = UINT64_MAX;
	archiver->copy = journal_copy_create(
	    file_system_real(), archiver->journal, timeline->path);
	return STATUS_OK;
}

/*
 * Records the gap in the timeline too, before the timeline receives the writes
 * of that time. Older backups cannot be rolled forward past it. The replicator
 * may have noted the gap.
 */
static enum status
carry_gap(struct archiver *archiver, struct error *err)
{
	uint64_t gap_s =
	    time_note_read(archiver->data_directory, ARCHIVE_GAP_NAME);

	if (gap_s == archiver->gap_s)
		return STATUS_OK;
	if (timeline_gaps_add(file_system_real(), archiver->timeline.path,
		gap_s, err) != STATUS_OK)
		return err->code;
	archiver->gap_s = gap_s;
	return STATUS_OK;
}

static enum status
copy_step(
    struct archiver *archiver, struct journal_copied *copied, struct error *err)
{
	if (open_copy(archiver, err) != STATUS_OK ||
	    carry_gap(archiver, err) != STATUS_OK ||
	    journal_copy_step(archiver->copy, copied, err) != STATUS_OK)
		return err->code;
	archiver->copied_bytes += copied->bytes;
	if (copied->missing_before == 0)
		return STATUS_OK;
	archiver->missing_before = copied->missing_before;
	/* A backup of this second may be older than the gap. */
	return note_gap(archiver, archiver->begun_ms / 1000 + 1, err);
}

/* A segment that someone has removed is a gap too. */
static enum status
find_lost_segment(struct archiver *archiver, struct error *err)
{
	uint64_t count = timeline_gaps_count_missing(archiver->timeline.path);

	if (count > archiver->missing_count && archiver->missing_before == 0) {
		if (note_gap(archiver, clock_wall_ms(&clock_system) / 1000 + 1,
			err) != STATUS_OK)
			return err->code;
		archiver->has_lost_segment = true;
	}
	archiver->missing_count = count;
	return STATUS_OK;
}

/*
 * Precedes the first round, which may have to wait for the timeline. The node
 * may have been standalone until now. After a failure the record lapses when
 * the timeline is opened.
 */
static void
withdraw_stop(struct executor_job *job)
{
	const struct archiver *archiver = job->context;
	char journal[PATH_BYTES_MAX];
	char timeline[PATH_BYTES_MAX];
	struct error ignored;

	store_path(
	    journal, archiver->data_directory, STORE_ONLY_SHARD, STORE_JOURNAL);
	journal_copy_target(file_system_real(), journal, timeline);
	if (timeline[0] != '\0')
		(void)!timeline_stop_withdraw(timeline, &ignored);
}

/* The other members of a cluster may keep writing without this one. */
static bool
ends_with_stop(const struct archiver *archiver)
{
	return archiver->is_last && archiver->is_node_stopping &&
	    archiver->barrier == NULL;
}

/* Copies what there is, or until the node stops. */
static void
run(struct executor_job *job)
{
	struct archiver *archiver = job->context;
	const atomic_bool *stop = executor_stop(archiver->executor);
	struct error *err = &archiver->error;
	struct journal_copied copied = {.has_more = true};
	enum status status = STATUS_OK;

	archiver->around_now = look_around(archiver);
	while (status == STATUS_OK && copied.has_more && !atomic_load(stop)) {
		status = copy_step(archiver, &copied, err);
		archiver->dropped_count += spool_limit_enforce(
		    &archiver->timeline.options, archiver->backlog_bytes);
	}
	if (status == STATUS_OK)
		status = find_lost_segment(archiver, err);
	if (status == STATUS_OK && !copied.has_more &&
	    archiver->complete_ms > 0)
		status = timeline_mark_archived(
		    &archiver->timeline, archiver->complete_ms / 1000, err);
	if (status == STATUS_OK && !copied.has_more && ends_with_stop(archiver))
		status = timeline_stop_record(
		    archiver->timeline.path, &archiver->timeline.writer, err);
	err->code = status;
}

static void
tell(struct archiver *archiver)
{
	enum status trouble = archiver->error.code;

	if (archiver->missing_before > 0)
		log_event(LOG_ERROR, "archive_gap",
		    "segment=%" PRIu64
		    " text=\"earlier journal segments were dropped before they "
		    "were archived: create a backup\"",
		    archiver->missing_before);
	if (archiver->has_lost_segment)
		log_event(LOG_ERROR, "archive_gap",
		    "timeline=\"%s\" text=\"a segment was removed from the "
		    "archive: create a backup\"",
		    archiver->timeline.path);
	if (archiver->dropped_count > 0)
		log_event(LOG_ERROR, "archive_spool_full",
		    "dropped=%zu text=\"the segments that wait for the bucket "
		    "exceed backup.archive_backlog: check kvctl backup "
		    "follow\"",
		    archiver->dropped_count);
	if (trouble == archiver->trouble)
		return;
	if (trouble == STATUS_BUSY)
		log_event(LOG_INFO, "archive_waits", "reason=\"%s\"",
		    archiver->error.text);
	else if (trouble != STATUS_OK)
		log_event(LOG_WARN, "archive_behind",
		    "reason=\"%s\" text=\"retrying; the journal is kept "
		    "meanwhile, up to backup.archive_backlog\"",
		    archiver->error.text);
	else
		log_event(LOG_INFO, "archive_caught_up", "bytes=%" PRIu64,
		    archiver->copied_bytes);
	archiver->trouble = trouble;
}

/* Only a new process may write to what is mounted there since. */
static void
follow_mount(struct archiver *archiver)
{
	const struct stat *now = &archiver->around_now;

	if (now->st_ino == 0 ||
	    (now->st_ino == archiver->around.st_ino &&
		now->st_dev == archiver->around.st_dev))
		return;
	archiver->around = *now;
	log_event(LOG_INFO, "archive_disk_changed", "%s", "");
	worker_restart(archiver->worker);
}

static void
begin(struct archiver *archiver)
{
	archiver->next_ms =
	    loop_now_ms(worker_loop(archiver->worker)) + archiver->interval_ms;
	archiver->is_running = true;
	archiver->is_last = archiver->is_stopping;
	archiver->begun_ms = clock_wall_ms(&clock_system);
	archiver->complete_ms = archiver->begun_ms;
	if (archiver->barrier != NULL) {
		archiver->complete_ms =
		    archive_barrier_passed_ms(archiver->barrier);
		archiver->next_ms += BARRIER_WAIT_MS;
	}
	archiver->copied_bytes = 0;
	archiver->missing_before = 0;
	archiver->has_lost_segment = false;
	archiver->dropped_count = 0;
	archiver->error = (struct error){0};
	/* A node that is in no cluster yet has no log. */
	if (path_exists(archiver->journal)) {
		executor_submit(archiver->executor, 0, &archiver->job);
		return;
	}
	archiver->is_running = false;
	if (archiver->is_stopping)
		worker_stopped(archiver->worker);
	else
		loop_timer_start(archiver->timer, LOOK_MS);
}

static void
on_look(void *context)
{
	struct archiver *archiver = context;

	if (loop_now_ms(worker_loop(archiver->worker)) >= archiver->next_ms ||
	    (archiver->barrier != NULL &&
		archive_barrier_passed_ms(archiver->barrier) !=
		    archiver->complete_ms) ||
	    (archiver->copy != NULL && journal_copy_is_due(archiver->copy)))
		begin(archiver);
	else
		loop_timer_start(archiver->timer, LOOK_MS);
}

static void
on_done(struct executor_job *job)
{
	struct archiver *archiver = job->context;

	archiver->is_running = false;
	tell(archiver);
	follow_mount(archiver);
	if (archiver->error.code == STATUS_BUSY)
		archiver->next_ms =
		    loop_now_ms(worker_loop(archiver->worker)) + WATCH_MS;
	if (archiver->error.code != STATUS_OK) {
		journal_copy_close(archiver->copy);
		archiver->copy = NULL;
	} else if (archiver->complete_ms > 0) {
		time_note_write(file_system_real(), archiver->data_directory,
		    ARCHIVED_NAME, archiver->complete_ms / 1000);
	}
	if (archiver->is_last)
		worker_stopped(archiver->worker);
	else if (archiver->is_stopping)
		begin(archiver);
	else
		loop_timer_start(archiver->timer, LOOK_MS);
}

static enum status
init_timeline(struct archiver *archiver, const struct settings *settings,
    struct error *err)
{
	uint64_t patience_ms = PATIENCE_MS + 2 * archiver->interval_ms;
	struct timeline_options *options = &archiver->timeline.options;

	*options = (struct timeline_options){
	    .fs = file_system_real(),
	    .clock = &clock_system,
	    .archive = archiver->archive,
	    .data_directory = archiver->data_directory,
	    .journal = archiver->journal,
	    .patience_ms =
		patience_ms < PATIENCE_MS_MAX ? patience_ms : PATIENCE_MS_MAX,
	    .node = settings_string(settings, CONFIG_NODE_ID),
	};
	return store_identity_read(
	    options->data_directory, options->store_id, err);
}

/* From now on it is known for how long no archive was written. */
static void
note_start(const char *data, uint64_t interval_s)
{
	struct file_system *fs = file_system_real();

	time_note_write(fs, data, ARCHIVE_INTERVAL_NAME, interval_s);
	if (time_note_read(data, ARCHIVED_NAME) == 0)
		time_note_write(fs, data, ARCHIVED_NAME,
		    clock_wall_ms(&clock_system) / 1000);
}

static enum status
on_start(void *context, struct worker *worker, struct error *err)
{
	static const int nice[] = {NICE};
	struct archiver *archiver = context;
	const struct settings *settings = worker_settings(worker);
	struct loop *loop = worker_loop(worker);

	archiver->worker = worker;
	archiver->journal = settings_string(settings, DERIVED_JOURNAL);
	archiver->archive = settings_string(settings, CONFIG_ARCHIVE);
	archiver->data_directory = settings_string(settings, CONFIG_DATA_DIR);
	archiver->interval_ms = settings_u64(settings, CONFIG_ARCHIVE_INTERVAL);
	archiver->backlog_bytes =
	    settings_u64(settings, CONFIG_ARCHIVE_BACKLOG);
	archiver->around = look_around(archiver);
	archiver->missing_count = UINT64_MAX;
	if (init_timeline(archiver, settings, err) != STATUS_OK)
		return err->code;
	if (path_ends_with(archiver->journal, "/" STORE_LOG_JOURNAL) &&
	    archive_barrier_create(loop,
		settings_string(settings, CONFIG_RUNTIME_DIR),
		archiver->interval_ms, &archiver->barrier, err) != STATUS_OK)
		return err->code;
	note_start(archiver->data_directory, archiver->interval_ms / 1000);
	archiver->job = (struct executor_job){.name = "archive",
	    .run = run,
	    .on_done = on_done,
	    .context = archiver};
	archiver->executor = executor_create(nice, 1);
	archiver->watch = loop_executor_start(loop, archiver->executor);
	archiver->timer = loop_timer_create(loop, on_look, archiver);
	archiver->withdrawal = (struct executor_job){
	    .name = "archive", .run = withdraw_stop, .context = archiver};
	executor_submit(archiver->executor, 0, &archiver->withdrawal);
	begin(archiver);
	worker_ready(worker);
	return STATUS_OK;
}

/* An archiver that is already being restarted may end before storaged. */
static void
on_stop_soon(void *context, bool has_successor)
{
	struct archiver *archiver = context;

	if (!archiver->is_stopping)
		archiver->is_node_stopping = !has_successor;
	worker_delay_stop(archiver->worker, false);
}

/* If the node stops, storaged and the replicator have ended by now. */
static void
on_stop(void *context, struct worker *worker)
{
	struct archiver *archiver = context;

	archiver->is_stopping = true;
	loop_timer_stop(archiver->timer);
	if (!archiver->is_running)
		begin(archiver);
}

static void
on_close(void *context)
{
	struct archiver *archiver = context;

	archive_barrier_close(archiver->barrier);
	loop_watch_close(archiver->watch);
	loop_timer_close(archiver->timer);
	executor_close(archiver->executor);
	journal_copy_close(archiver->copy);
}

int
main(void)
{
	static const struct worker_job job = {
	    .on_start = on_start,
	    .on_stop = on_stop,
	    .on_stop_soon = on_stop_soon,
	    .on_close = on_close,
	};
	struct archiver archiver = {0};

	return worker_main(&job, &archiver);
}
