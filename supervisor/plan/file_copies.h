/*
 * file_copies - sealed copies of the named files (named_files.h) that workers
 * last accepted. A worker that refuses a file on disk starts from its copy.
 *
 * The supervisor parses none of them. A worker reports the hash of what it has
 * accepted (common/worker/file_report.h), and the file is copied if it still
 * has that hash. A copy belongs to a setting and a path, so the rollback of a
 * reload still finds the copies of the old paths. The copy of a revoked token
 * or CA is empty.
 *
 * Failure  A copy that cannot be made or passed on is logged, and left out.
 */
#ifndef SUPERVISOR_PLAN_FILE_COPIES_H
#define SUPERVISOR_PLAN_FILE_COPIES_H

#include <stdbool.h>
#include <stddef.h>

#include "config/schema.h"

struct config;
struct file_copy;
struct file_report;
struct file_verdict;
struct plan_file;
struct worker_plan;

/* A zeroed one is empty. */
struct file_copies {
	struct file_copy *list;
	size_t count;
};

void file_copies_deinit(struct file_copies *copies);

/* Returns NULL if the worker has not reported on this file. */
const struct file_verdict *file_copies_find_verdict(
    const struct file_report *report, const struct plan_file *file);

/* Copies the files that this worker has newly accepted. */
void file_copies_update(struct file_copies *copies, const struct config *config,
    const struct worker_plan *plan, const struct file_report *report);

/* Removes all copies but those of the needed settings' current paths. */
void file_copies_prune(struct file_copies *copies, const struct config *config,
    const bool is_needed[CONFIG_KEY_COUNT]);

/* Returns a worker's COPIES_FD, which the caller closes; -1 if none. */
int file_copies_pack_for_worker(const struct file_copies *copies,
    const struct config *config, const struct worker_plan *plan);

/* The same with all copies, for the next server program (PROTOCOL.md). */
int file_copies_pack(const struct file_copies *copies);

/* Adds what file_copies_pack() has packed. */
void file_copies_unpack(struct file_copies *copies, int fd);

#endif
