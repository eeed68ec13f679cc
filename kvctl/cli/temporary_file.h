/*
 * temporary_file - an unnamed file for data that may not fit in memory.
 */
#ifndef KVCTL_CLI_TEMPORARY_FILE_H
#define KVCTL_CLI_TEMPORARY_FILE_H

#include "common/base/status.h"
#include "common/os/path.h"

struct file;

/* Returns $TMPDIR, or else the first writable one of /var/tmp, /tmp and ".". */
const char *temporary_directory(void);

/* Creates an empty directory in it, for the caller to remove. */
enum status temporary_directory_create(
    char out[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

/* Creates the file in that directory. It disappears when it is closed. */
enum status
temporary_file_create(struct file **out, struct error *err) MUST_CHECK;

/* Lets large allocations go to such files: see common/base/spill.h. */
void temporary_files_enable_spill(void);

#endif
