/*
 * small_file - a file in a directory that is read and written as a whole.
 */
#ifndef COMMON_OS_SMALL_FILE_H
#define COMMON_OS_SMALL_FILE_H

#include <stddef.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/os/file_system.h"

/* See file_read_whole(). */
enum status
small_file_read(struct file_system *fs, const char *folder, const char *name,
    size_t size_max, struct buffer *out, struct error *err) MUST_CHECK;

/* See file_replace(). Empties the buffer, also on failure. */
enum status small_file_replace(struct file_system *fs, const char *folder,
    const char *name, struct buffer *bytes, struct error *err) MUST_CHECK;

/*
 * Reads the start of a file that reports no size, such as one in /proc, as a
 * NUL-terminated string; "" if it cannot be read.
 */
void
small_file_text(const char *folder, const char *name, char *out, size_t size);

#endif
