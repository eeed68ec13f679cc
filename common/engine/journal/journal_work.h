/*
 * journal_work - runs the slow system calls on a segment in the background.
 *
 * With a memory-mapped segment, these calls cost the calling thread a
 * microsecond a page, or many milliseconds at a time: prefaulting the next
 * pages, starting writeback, unmapping, removing, and the syncs of a segment
 * switch. Only the last has a result that the writer waits for, so the
 * journal's executor runs them, if it has threads.
 *
 * Inside common/engine/journal only.
 *
 * Ownership  A file and its mapping must stay unchanged until their work is
 *            done: call journal_work_leave() last.
 */
#ifndef COMMON_ENGINE_JOURNAL_JOURNAL_WORK_H
#define COMMON_ENGINE_JOURNAL_JOURNAL_WORK_H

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
 * A segment switch. A segment must be fully on disk before the next one gets
 * its name. A writer that does not sync each commit continues at once, in a
 * file with a temporary name, and this job does the rest: it syncs the old
 * segment, renames the new one, and syncs the directory. Until then recovery
 * treats both files as one segment, and nothing in the second is guaranteed to
 * survive a power cut.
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
