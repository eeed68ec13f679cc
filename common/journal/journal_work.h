/*
 * journal_work - what the kernel does for a segment while the writer goes on.
 *
 * For one that is written through a mapping that takes the thread that asks for
 * it a microsecond a page or many milliseconds at a time: finding pages for
 * what is written next, handing what was written to the disk, unmapping,
 * removing, the syncs of a change of segment. Nobody waits for an answer but
 * that of the last, so the journal's executor does it, if it has threads.
 *
 * Inside common/journal only.
 *
 * Ownership  A file and its mapping stay as they are until the work with them
 *            is done: journal_work_leave() comes last.
 */
#ifndef COMMON_JOURNAL_JOURNAL_WORK_H
#define COMMON_JOURNAL_JOURNAL_WORK_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/executor/executor.h"

struct file;
struct file_system;
struct journal_options;

struct executor *journal_work_create(void);

/* Makes the pages of a mapping present, to be written. */
void journal_work_prefault(
    struct executor *executor, void *pages, size_t size_bytes);

/*
 * Has the disk write these whole pages, of which `pages` is the mapping, and
 * which are not written again.
 */
void journal_work_write_out(struct executor *executor, struct file *file,
    void *pages, uint64_t offset, uint64_t size_bytes);

/* Unmaps and closes a segment; both are taken. The mapping may be NULL. */
void journal_work_leave(struct executor *executor, struct file *file,
    void *mapping, size_t size_bytes);

/* Drops a file from the page cache, unless it has been renamed by then. */
void journal_work_evict(
    struct executor *executor, struct file_system *fs, const char *path);

/* Removes a file; one that stays is removed by the next recovery. */
void journal_work_remove(
    struct executor *executor, struct file_system *fs, const char *path);

/*
 * A change of segment: all of a segment is on disk before the next one has its
 * name. Who does not sync each commit goes on at once, in a file with a passing
 * name, and the rest follows here: the old segment's sync, the name, the
 * folder's sync. Until then recovery takes both files for one segment, of which
 * nothing that stands in the second was promised to survive a power cut.
 */
struct journal_change {
	struct executor_job job; /* first: a job is cast back */
	const struct journal_options *options; /* borrowed */
	struct file *file; /* of the old segment */
	void *mapping; /* of it, or NULL */
	size_t size_bytes;
	uint64_t number; /* of the new one */
	bool is_synced; /* the old one is on disk already */
	bool is_under_way;
	struct error error; /* after it nothing is known of either */
};

/* The caller has filled in the rest, and job.on_done. */
void
journal_change_begin(struct journal_change *change, struct executor *executor);

#endif
