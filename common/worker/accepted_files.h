/*
 * accepted_files - the last accepted content of each file that this worker's
 * settings name, and why it refuses the file on disk.
 *
 * The worker reports both to the supervisor, which keeps copies and gives them
 * to the next process (supervisor/plan/file_copies.h). So a worker that finds
 * a broken file at its start uses what its predecessor used. A file is
 * identified by the key of the worker's setting. Content that was accepted
 * under another path is not used.
 *
 * Before accepted_files_open(), as in a program that is no worker, nothing is
 * kept or reported.
 *
 * Threads  Any, between open and close.
 */
#ifndef COMMON_WORKER_ACCEPTED_FILES_H
#define COMMON_WORKER_ACCEPTED_FILES_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/worker/config_key.h"

struct settings;

struct accepted_file {
	enum config_key key;
	const char *path;
	/* For accepted_files_read() and accepted_files_read_copy(): */
	size_t bytes_max;
	/* A failure must change nothing. */
	enum status (*parse)(
	    void *context, struct slice content, struct error *err);
	void *context;
};

/* Takes the copies in COPIES_FD, if the settings have it, and closes it. */
void accepted_files_open(const struct settings *settings);
void accepted_files_close(void);

/* Reads and parses the file on disk, and reports the outcome. */
enum status accepted_files_read(
    const struct accepted_file *file, struct error *err) MUST_CHECK;

/* Parses the last accepted content; false if there is none. */
bool accepted_files_read_copy(const struct accepted_file *file);

/* Appends the last accepted content; false if there is none. */
bool accepted_files_find(const struct accepted_file *file, struct buffer *out);

/*
 * Records the content in use (NULL: unchanged), and why the file on disk is
 * refused (NULL: it is not). Follow it with accepted_files_report().
 */
void accepted_files_set(const struct accepted_file *file,
    const struct slice *content, const char *refusal);

/*
 * Returns true if the file has been missing, blank or only comments at every
 * call for a few seconds, which is longer than replacing it takes. Call it once
 * a second. Recording empty content then keeps successors from using the old.
 */
bool accepted_files_is_removed(const struct accepted_file *file);

/* Sends the verdicts, unless the supervisor has them already. */
void accepted_files_report(void);

#endif
