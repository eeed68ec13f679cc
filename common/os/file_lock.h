/*
 * file_lock - advisory read locks on all offsets of a file from some offset on.
 *
 * A lock belongs to one open file, not to its process. Only its owner can
 * remove it, and the kernel does so when that file is neither open nor mapped.
 * Offsets may exceed the file's size, up to INT64_MAX. No call waits.
 *
 * Failure  Each call returns false if the kernel refuses it.
 * Threads  Any thread.
 */
#ifndef COMMON_OS_FILE_LOCK_H
#define COMMON_OS_FILE_LOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"

struct file;

/* Adds all offsets from `start` on to the file's lock. */
bool file_lock_from(struct file *file, uint64_t start) MUST_CHECK;

/* Removes the offsets below `end`, which is not 0, from the file's lock. */
bool file_unlock_below(struct file *file, uint64_t end) MUST_CHECK;

bool file_unlock_all(struct file *file) MUST_CHECK;

/* Lowers *offset to the first offset that another open file has locked. */
bool file_lock_find_first(struct file *file, uint64_t *offset) MUST_CHECK;

#endif
