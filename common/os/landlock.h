/*
 * landlock - permanently restricts this process's access to files.
 *
 * Afterwards the process can write, create and remove files only in the named
 * directories, and cannot run programs. Newer kernels also block TCP and
 * signals to other processes. Reading and already open files are unaffected.
 *
 * Threads  Applies to the calling thread and the threads that it starts.
 */
#ifndef COMMON_OS_LANDLOCK_H
#define COMMON_OS_LANDLOCK_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/status.h"

struct landlock_options {
	/* With all that is below them. Those that are not there are skipped. */
	const char *const *folders;
	size_t folder_count;
	const char *file; /* may be written, too; or NULL */
	bool moves_files; /* from one folder to another: from version 2 on */
	bool has_network; /* it may connect and listen */
};

/* The version (ABI) that this kernel offers; 0: none. */
unsigned landlock_version(void);

/*
 * UNAVAILABLE where the kernel has no Landlock, or one that would forbid more
 * than is meant. The process needs no_new_privs.
 */
enum status landlock_enter(
    const struct landlock_options *options, struct error *err) MUST_CHECK;

#endif
