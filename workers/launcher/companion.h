/*
 * companion - a process that stays beside the server, and does for it what
 * tools expect of Redis.
 *
 * When the node serves, it renames Redis's stale files, writes the pid file,
 * and logs the sentence for which Testcontainers waits. Then it answers the
 * frontends' requests (FORMAT.md).
 * SIGTERM makes it stop the server. It exits after the server.
 */
#ifndef WORKERS_LAUNCHER_COMPANION_H
#define WORKERS_LAUNCHER_COMPANION_H

#include "common/os/path.h"
#include "workers/launcher/stale_files.h"
#include "workers/launcher/stored_users.h"

struct companion_options {
	const char *store;
	const char *transport; /* "tcp", "tls" or "unix", as Redis logs it */
	char pid_file[PATH_BYTES_MAX]; /* "" if there is none */
	struct users_source users;
	struct stale_files stale_files;
	int ready_fd; /* gets a byte when the node serves; or -1 */
	char **arguments; /* of main(), which the process hides */
};

/* Call as the node's user, in the process that will execute the server. */
enum status companion_start(
    const struct companion_options *options, struct error *err) MUST_CHECK;

#endif
