/*
 * log_disk - the thread that writes the log, and what waits for it.
 *
 * Jobs are done in the order in which they were given, but for votes, which
 * go before all that was not begun. All appends that have gathered while one
 * sync ran become durable with the next one.
 *
 * It is no lane of an executor, since what waits changes while it does.
 *
 * On a full disk appends wait until there is room again. What needs none, and
 * what makes some, goes before them then: votes, and giving up old records.
 *
 * Inside replicator/log only.
 *
 * Durability  An APPEND that is taken out is on disk, and so is everything
 *             before it; a MARK, and the appends before it, too.
 * Failure     After the first failure nothing more is written: what waited is
 *             never done, and every later call returns that error. That there
 *             is no space is none.
 * Ownership   The queue owns jobs from put to take. Blocks are read by the
 *             thread, their references stay those of who gave the job.
 * Threads     Created, used and closed by one; it has two threads inside.
 */
#ifndef REPLICATOR_LOG_LOG_DISK_H
#define REPLICATOR_LOG_LOG_DISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/journal/journal.h"
#include "replicator/log/log_block.h"
#include "replicator/log/vote_file.h"

struct log_disk;

enum log_job_kind {
	LOG_JOB_VOTE,
	LOG_JOB_APPEND,
	LOG_JOB_MARK, /* of a snapshot that was taken here */
	LOG_JOB_INSTALL, /* a mark that replaces the log */
	LOG_JOB_RELEASE, /* of the journal's old records */
};

struct log_job {
	enum log_job_kind kind;
	struct vote vote; /* VOTE */
	/* APPEND: */
	uint64_t first_sequence;
	struct log_block **blocks; /* owned, with a reference each */
	struct journal_position *positions; /* owned; filled in by the thread */
	size_t count;
	size_t appended; /* of them: by the thread, so far */
	/* MARK, INSTALL: the file's bytes */
	struct buffer bytes;
	uint64_t reached_sequence; /* MARK: of what it stands for */
	/* MARK, INSTALL, RELEASE: */
	uint64_t first_index;
	uint64_t sequence; /* all up to this one are old */
	bool is_refused; /* by the thread: there was no space for it */
	STAILQ_ENTRY(log_job) link;
};

struct log_job *log_job_create(enum log_job_kind kind);

/* Room for `count` blocks. */
struct log_job *log_job_create_append(uint64_t first_sequence, size_t count);

/* Drops the references. NULL is allowed. */
void log_job_close(struct log_job *job);

struct log_disk_options {
	const struct journal_options *journal_options; /* borrowed */
	const char *directory; /* of the snapshot's file; borrowed */
	struct vote_file *vote_file; /* borrowed */
	/* By the thread, when something is done or has failed; or NULL. */
	void (*on_done)(void *context);
	void *context;
};

/* The journal is taken. */
struct log_disk *log_disk_create(
    const struct log_disk_options *options, struct journal *journal);

/* OK, or the failure. */
enum status log_disk_check(struct log_disk *disk, struct error *err) MUST_CHECK;

/* The job is taken, in any case. */
enum status log_disk_put(
    struct log_disk *disk, struct log_job *job, struct error *err) MUST_CHECK;

/* The oldest job that is done and was not taken, else NULL. */
enum status log_disk_take(
    struct log_disk *disk, struct log_job **out, struct error *err) MUST_CHECK;

/* While paused, appends wait as they do on a full disk. */
void log_disk_pause(struct log_disk *disk, bool is_paused);

/* Whether appends wait for space. */
bool log_disk_is_full(struct log_disk *disk);

/* Returns when all that was put is done, or one has failed. */
void log_disk_wait(struct log_disk *disk);

/* What was not begun is not done. NULL is allowed. */
void log_disk_close(struct log_disk *disk);

#endif
