/*
 * file_rewrite - makes the visible contents of a file durable, in place.
 *
 * After a failed sync, the kernel shows bytes that are not on disk, and a later
 * sync skips them. So recovery writes what it has read to a new file. On a full
 * disk it writes the same bytes over themselves instead, which needs no space
 * unless the file system copies on write.
 */
#ifndef COMMON_OS_FILE_REWRITE_H
#define COMMON_OS_FILE_REWRITE_H

#include <stdint.h>

#include "common/base/status.h"

struct file_system;

/* Rewrites and syncs the first `bytes_max` bytes, or all of a shorter file. */
enum status file_rewrite(struct file_system *fs, const char *path,
    uint64_t bytes_max, struct error *err) MUST_CHECK;

#endif
