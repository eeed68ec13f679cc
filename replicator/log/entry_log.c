#include "replicator/log/entry_log.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/journal/journal_lookup.h"
#include "common/os/path.h"
#include "replicator/log/entry_record.h"
#include "replicator/log/log_disk.h"
#include "replicator/log/log_index.h"
#include "replicator/log/snapshot_file.h"

struct entry_log {
	struct entry_log_options options;
	char journal_path[PATH_BYTES_MAX];
	struct journal_options journal_options;
	struct vote_file *vote_file; /* owned */
	struct vote vote;
	struct snapshot_mark mark; /* as of opening */
	struct buffer mark_bytes; /* what it borrows from */
	struct log_index index;
	/* Of the newest durable mark: what may be given up. */
	uint64_t mark_first;
	uint64_t mark_sequence;
	uint64_t given_first; /* of the newest mark, durable or not */
	struct log_disk *disk; /* owned */
	struct journal_recovery recovery;
	struct journal_lookup *lookup; /* owned */
	struct buffer lent; /* struct log_block *, read back from the disk */
	size_t waiting_bytes;
	uint64_t given_count; /* things to the disk */
	uint64_t done_count;
};

/* Opening */

bool
entry_log_exists(const char *directory)
{
	static const char *const names[] = {
	    VOTE_FILE_NAME, SNAPSHOT_FILE_NAME, ENTRY_LOG_JOURNAL_FOLDER};
	char path[PATH_BYTES_MAX];

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		path_join(path, directory, names[i]);
		if (path_exists(path))
			return true;
	}
	return false;
}

/* The file must be there if anything else is: it is written first. */
static enum status
open_vote(struct entry_log *log, struct error *err)
{
	const struct entry_log_options *options = &log->options;

	if (!entry_log_exists(options->directory) &&
	    vote_file_create(options->fs, options->directory, options->owner,
		err) != STATUS_OK)
		return err->code;
	return vote_file_open(options->fs, options->directory, options->owner,
	    &log->vote_file, &log->vote, err);
}

static enum status
load_mark(struct entry_log *log, struct error *err)
{
	const struct entry_log_options *options = &log->options;
	enum status status;

	if (snapshot_file_load(options->fs, options->directory, options->owner,
		&log->mark_bytes, &log->mark, err) != STATUS_OK)
		return err->code;
	log->mark_first = log->mark.first_index;
	log->given_first = log->mark_first;
	log->mark_sequence = log->mark.after_sequence;
	log_index_init(&log->index, log->mark_first, log->mark_sequence + 1);
	if (log->mark.snapshot.index == 0)
		return STATUS_OK;
	/*
	 * Written afresh: after a failed sync a name may be seen that is not
	 * on disk, and the journal gives up what is before the mark.
	 */
	status = snapshot_file_save(options->fs, options->directory,
	    buffer_slice(&log->mark_bytes), err);
	/* On a full disk the file stays: it was synced before it was named. */
	return status == STATUS_NO_SPACE
	    ? directory_sync(options->fs, options->directory, err)
	    : status;
}

/* A record of the journal: an entry, which cuts off those it replaces. */
static enum status
on_record(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct entry_log *log = context;
	struct log_index *have = &log->index;
	struct log_entry entry;
	uint64_t index;

	if (entry_record_decode(payload, &index, &entry, err) != STATUS_OK)
		return err->code;
	if (count != 1 || first_sequence != have->next_sequence ||
	    index < have->first || index > have->last + 1)
		return error_set(err, STATUS_CORRUPT,
		    "entry %" PRIu64 ", in record %" PRIu64
		    ", is not contiguous with entries %" PRIu64 " to %" PRIu64,
		    index, first_sequence, have->first, have->last);
	if (entry.term > log->vote.term)
		return error_set(err, STATUS_CORRUPT,
		    "entry %" PRIu64 " has term %" PRIu64
		    ", but the stored vote has the older term %" PRIu64,
		    index, entry.term, log->vote.term);
	log_index_cut(have, index);
	log_index_push(
	    have, log_block_create(index, &entry), &log->recovery.position);
	log_index_trim(have, log->options.held_bytes_max);
	return STATUS_OK;
}

static enum status
open_journal(struct entry_log *log, struct error *err)
{
	const struct entry_log_options *options = &log->options;
	struct journal *journal;

	log->journal_options = (struct journal_options){
	    .fs = options->fs,
	    .directory = log->journal_path,
	    .store_id = options->owner,
	    .shard = options->shard,
	    .segment_bytes = options->segment_bytes,
	    .spares_max = options->spares_max,
	    .kept_bytes_max = options->kept_bytes_max,
	};
	if (directory_create(options->fs, log->journal_path, 0750, err) !=
		STATUS_OK ||
	    directory_sync(options->fs, options->directory, err) != STATUS_OK ||
	    journal_open(&log->journal_options, log->mark_sequence, on_record,
		log, &log->recovery, &journal, err) != STATUS_OK)
		return err->code;
	log->disk = log_disk_create(
	    &(struct log_disk_options){
		.journal_options = &log->journal_options,
		.directory = options->directory,
		.vote_file = log->vote_file,
		.on_done = options->on_done,
		.context = options->context,
	    },
	    journal);
	log->lookup = journal_lookup_create(&log->journal_options);
	return STATUS_OK;
}

/* The log reaches the snapshot and, where it holds that entry, agrees. */
static enum status
check_snapshot(struct entry_log *log, struct error *err)
{
	const struct snapshot *snapshot = &log->mark.snapshot;
	struct log_entry entry;

	if (log->index.last < snapshot->index ||
	    snapshot->term > log->vote.term)
		return error_set(err, STATUS_CORRUPT,
		    "%s: the log up to entry %" PRIu64 " in term %" PRIu64
		    " does not reach the snapshot at %" PRIu64
		    " of term %" PRIu64,
		    log->options.directory, log->index.last, log->vote.term,
		    snapshot->index, snapshot->term);
	if (snapshot->index < log->index.first)
		return STATUS_OK;
	if (entry_log_entry(log, snapshot->index, &entry, err) != STATUS_OK)
		return err->code;
	if (entry.term != snapshot->term)
		return error_set(err, STATUS_CORRUPT,
		    "%s: entry %" PRIu64 " has term %" PRIu64
		    ", but the snapshot records term %" PRIu64,
		    log->options.directory, snapshot->index, entry.term,
		    snapshot->term);
	return STATUS_OK;
}

enum status
entry_log_open(const struct entry_log_options *options, struct entry_log **out,
    struct error *err)
{
	struct entry_log *log = mem_new(sizeof(*log));

	*out = NULL;
	log->options = *options;
	path_join(
	    log->journal_path, options->directory, ENTRY_LOG_JOURNAL_FOLDER);
	log_index_init(&log->index, 1, 1);
	if (open_vote(log, err) != STATUS_OK ||
	    load_mark(log, err) != STATUS_OK ||
	    open_journal(log, err) != STATUS_OK ||
	    check_snapshot(log, err) != STATUS_OK) {
		entry_log_close(log);
		return error_wrap(err, "replicated log");
	}
	*out = log;
	return STATUS_OK;
}

void
entry_log_give_back(struct entry_log *log)
{
	while (buffer_size(&log->lent) > 0) {
		struct log_block *block;

		memcpy(&block, log->lent.data + log->lent.start, sizeof(block));
		buffer_consume(&log->lent, sizeof(block));
		log_block_drop(block);
	}
}

void
entry_log_set_held_bytes(struct entry_log *log, size_t bytes_max)
{
	log->options.held_bytes_max = bytes_max;
}

void
entry_log_close(struct entry_log *log)
{
	if (log == NULL)
		return;
	entry_log_give_back(log);
	log_disk_close(log->disk);
	journal_lookup_close(log->lookup);
	vote_file_close(log->vote_file);
	log_index_deinit(&log->index);
	buffer_deinit(&log->mark_bytes);
	buffer_deinit(&log->lent);
	mem_free(log);
}

/* What there is */

struct vote
entry_log_vote(const struct entry_log *log)
{
	return log->vote;
}

const struct snapshot *
entry_log_snapshot(const struct entry_log *log)
{
	return &log->mark.snapshot;
}

uint64_t
entry_log_first_index(const struct entry_log *log)
{
	return log->index.first;
}

uint64_t
entry_log_last_index(const struct entry_log *log)
{
	return log->index.last;
}

size_t
entry_log_waiting_bytes(const struct entry_log *log)
{
	return log->waiting_bytes;
}

uint64_t
entry_log_pending(const struct entry_log *log)
{
	return log->done_count < log->given_count ? log->done_count + 1 : 0;
}

/* Of a written entry, as if all segments were full. */
static uint64_t
place_of(const struct entry_log *log, uint64_t index)
{
	const struct journal_position *at =
	    log_index_position(&log->index, index);

	return at->segment * log->options.segment_bytes + at->offset;
}

uint64_t
entry_log_bytes_behind(const struct entry_log *log, uint64_t index)
{
	const struct log_index *have = &log->index;
	uint64_t first = index < have->first ? have->first : index + 1;
	uint64_t last = have->last;

	/* The newest have no place yet. */
	while (last > first && log_index_position(have, last)->segment == 0)
		last--;
	if (last < first || log_index_position(have, first)->segment == 0)
		return 0;
	return place_of(log, last) - place_of(log, first) +
	    log_index_position(have, last)->payload_bytes;
}

void
entry_log_pause(struct entry_log *log, bool is_paused)
{
	log_disk_pause(log->disk, is_paused);
}

bool
entry_log_is_full(const struct entry_log *log)
{
	return log_disk_is_full(log->disk);
}

uint64_t
entry_log_tail(const struct entry_log *log, uint64_t bytes)
{
	uint64_t segments = bytes / log->options.segment_bytes + 1;
	uint64_t newest = log->index.newest_segment;

	return log_index_find_segment(
	    &log->index, newest > segments ? newest - segments : 0);
}

uint64_t
entry_log_boundary(const struct entry_log *log, uint64_t index)
{
	const struct log_index *have = &log->index;
	uint64_t segment = have->newest_segment;

	CHECK(index >= have->first && index <= have->last + 1);
	if (index <= have->last &&
	    log_index_position(have, index)->segment != 0)
		segment = log_index_position(have, index)->segment;
	return log_index_find_segment(have, segment);
}

/* Writing */

/* Before each call that may change something. */
static enum status
begin(struct entry_log *log, struct error *err)
{
	entry_log_give_back(log);
	if (log_disk_check(log->disk, err) != STATUS_OK)
		return error_wrap(err, "replicated log");
	return STATUS_OK;
}

/* The job is taken. */
static enum status
put(struct entry_log *log, struct log_job *job, struct error *err)
{
	if (log_disk_put(log->disk, job, err) != STATUS_OK)
		return error_wrap(err, "replicated log");
	log->given_count++;
	return STATUS_OK;
}

enum status
entry_log_save_vote(
    struct entry_log *log, uint64_t term, uint64_t voted_for, struct error *err)
{
	struct log_job *job;

	if (begin(log, err) != STATUS_OK)
		return err->code;
	CHECK(term >= log->vote.term);
	log->vote = (struct vote){term, voted_for};
	job = log_job_create(LOG_JOB_VOTE);
	job->vote = log->vote;
	return put(log, job, err);
}

enum status
entry_log_append(struct entry_log *log, uint64_t index,
    const struct log_entry *entries, size_t count, struct error *err)
{
	struct log_job *job;

	CHECK(count > 0);
	if (begin(log, err) != STATUS_OK)
		return err->code;
	log_index_cut(&log->index, index);
	job = log_job_create_append(log->index.next_sequence, count);
	for (size_t i = 0; i < count; i++) {
		struct log_block *block =
		    log_block_create(index + i, &entries[i]);

		CHECK(entries[i].term <= log->vote.term);
		job->blocks[i] = log_block_hold(block);
		log_index_push(&log->index, block, NULL);
		log->waiting_bytes += block->size_bytes;
	}
	return put(log, job, err);
}

/* A mark of `snapshot` as a job. */
static struct log_job *
mark_job(struct entry_log *log, enum log_job_kind kind,
    const struct snapshot_mark *mark)
{
	struct log_job *job = log_job_create(kind);

	snapshot_encode(mark, log->options.owner, &job->bytes);
	job->first_index = mark->first_index;
	job->sequence = mark->after_sequence;
	log->given_first = mark->first_index;
	return job;
}

enum status
entry_log_save_snapshot(struct entry_log *log, const struct snapshot *snapshot,
    uint64_t first_index, struct error *err)
{
	struct snapshot_mark mark = {
	    .snapshot = *snapshot, .first_index = first_index};
	struct log_job *job;

	if (begin(log, err) != STATUS_OK)
		return err->code;
	CHECK(snapshot->index <= log->index.last);
	CHECK(first_index >= log->given_first);
	CHECK(first_index <= snapshot->index + 1);
	mark.after_sequence = log_index_sequence(&log->index, first_index) - 1;
	job = mark_job(log, LOG_JOB_MARK, &mark);
	job->reached_sequence =
	    log_index_sequence(&log->index, snapshot->index + 1) - 1;
	return put(log, job, err);
}

enum status
entry_log_install(
    struct entry_log *log, const struct snapshot *snapshot, struct error *err)
{
	struct snapshot_mark mark = {
	    .snapshot = *snapshot,
	    .first_index = snapshot->index + 1,
	    .after_sequence = log->index.next_sequence - 1,
	};

	if (begin(log, err) != STATUS_OK)
		return err->code;
	log_index_clear(&log->index, mark.first_index);
	journal_lookup_forget(log->lookup, UINT64_MAX);
	return put(log, mark_job(log, LOG_JOB_INSTALL, &mark), err);
}

static enum status
release_journal(struct entry_log *log, uint64_t sequence, struct error *err)
{
	struct log_job *job = log_job_create(LOG_JOB_RELEASE);

	job->sequence = sequence;
	return put(log, job, err);
}

enum status
entry_log_release(
    struct entry_log *log, uint64_t first_index, struct error *err)
{
	struct log_index *index = &log->index;
	uint64_t sequence;

	if (begin(log, err) != STATUS_OK)
		return err->code;
	first_index = u64_min(first_index, log->mark_first);
	if (first_index <= index->first)
		return STATUS_OK;
	/*
	 * An entry at the end may have been replaced since the mark was made:
	 * opening reads on from the mark all the same.
	 */
	sequence = log_index_sequence(index, first_index) - 1;
	sequence = u64_min(sequence, log->mark_sequence);
	log_index_drop_before(index, first_index);
	if (first_index <= index->last)
		journal_lookup_forget(log->lookup,
		    log_index_position(index, first_index)->segment);
	return release_journal(log, sequence, err);
}

static void
finish_append(struct entry_log *log, struct log_job *job)
{
	for (size_t i = 0; i < job->count; i++) {
		log_index_place(
		    &log->index, job->blocks[i], &job->positions[i]);
		log->waiting_bytes -= job->blocks[i]->size_bytes;
	}
	log_index_trim(&log->index, log->options.held_bytes_max);
}

/* Tells what a job was, or NOTHING where nobody waits for it. */
static enum status
finish(struct entry_log *log, struct log_job *job, enum entry_log_event *out,
    struct error *err)
{
	switch (job->kind) {
	case LOG_JOB_VOTE:
		*out = ENTRY_LOG_VOTED;
		return STATUS_OK;
	case LOG_JOB_APPEND:
		finish_append(log, job);
		*out = ENTRY_LOG_APPENDED;
		return STATUS_OK;
	case LOG_JOB_MARK:
	case LOG_JOB_INSTALL:
		log->mark_first = job->first_index;
		log->mark_sequence = job->sequence;
		*out = job->kind == LOG_JOB_MARK ? ENTRY_LOG_SAVED
						 : ENTRY_LOG_INSTALLED;
		return job->kind == LOG_JOB_MARK
		    ? STATUS_OK
		    : release_journal(log, job->sequence, err);
	case LOG_JOB_RELEASE:
		break;
	}
	return STATUS_OK;
}

enum status
entry_log_next(
    struct entry_log *log, enum entry_log_event *out, struct error *err)
{
	*out = ENTRY_LOG_NOTHING;
	if (begin(log, err) != STATUS_OK)
		return err->code;
	while (*out == ENTRY_LOG_NOTHING) {
		struct log_job *job;
		enum status status;

		if (log_disk_take(log->disk, &job, err) != STATUS_OK)
			return error_wrap(err, "replicated log");
		if (job == NULL)
			return STATUS_OK;
		log->done_count++;
		status = finish(log, job, out, err);
		log_job_close(job);
		if (status != STATUS_OK)
			return status;
	}
	return STATUS_OK;
}

void
entry_log_wait(struct entry_log *log)
{
	log_disk_wait(log->disk);
}

/* Reading */

static enum status
read_back(struct entry_log *log, uint64_t at, struct log_entry *out,
    struct error *err)
{
	const struct journal_position *position =
	    log_index_position(&log->index, at);
	struct log_block *block;
	struct slice payload;
	uint64_t index;

	CHECK(position->segment > 0);
	if (journal_lookup_read(log->lookup, position, &payload, err) !=
		STATUS_OK ||
	    entry_record_decode(payload, &index, out, err) != STATUS_OK)
		return err->code;
	if (index != at)
		return error_set(err, STATUS_CORRUPT,
		    "found entry %" PRIu64 " instead", index);
	block = log_block_create(at, out);
	buffer_append(&log->lent, &block, sizeof(struct log_block *));
	*out = block->entry;
	return STATUS_OK;
}

enum status
entry_log_entry(struct entry_log *log, uint64_t index, struct log_entry *out,
    struct error *err)
{
	struct log_block *block = log_index_block(&log->index, index);

	if (block == NULL) {
		if (read_back(log, index, out, err) != STATUS_OK)
			return error_wrap(
			    err, "replicated log: entry %" PRIu64, index);
		return STATUS_OK;
	}
	*out = block->entry;
	return STATUS_OK;
}
