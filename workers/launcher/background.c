#include "workers/launcher/background.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/log/log.h"
#include "common/os/path.h"
#include "common/os/small_file.h"
#include "workers/launcher/process.h"
#include "workers/launcher/watchdog.h"

#define COPY_BYTES 65536

struct background {
	int log[2]; /* a pipe from the node */
	int ready[2]; /* another one */
	int file; /* `logfile`, or /dev/null */
	int null;
};

static pid_t node_pid; /* for the signal handler */

/* The container ends with this process, also under `docker run --init`. */
static bool
is_main_process(void)
{
	static const char *const inits[] = {"docker-init\n", "podman-init\n",
	    "catatonit\n", "dumb-init\n", "tini*"};
	char name[32];

	small_file_text("/proc/1", "comm", name, sizeof(name));
	for (size_t i = 0; i < sizeof(inits) / sizeof(inits[0]); i++)
		if (getppid() == 1 && fnmatch(inits[i], name, 0) == 0)
			return true;
	return getpid() == 1;
}

static enum status
open_descriptors(const struct translation *translation, struct background *out,
    struct error *err)
{
	const char *name = translation->log_file;
	char path[PATH_BYTES_MAX];

	out->file = out->null = open("/dev/null", O_RDWR | O_CLOEXEC);
	if (out->null < 0 || pipe2(out->log, O_CLOEXEC) != 0 ||
	    pipe2(out->ready, O_CLOEXEC) != 0)
		return error_set_errno(err, errno, "daemonize");
	if (name[0] == '\0')
		return STATUS_OK;
	path_join(path, translation->directory, name);
	out->file = open(name[0] == '/' ? name : path,
	    O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
	return out->file >= 0
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID, "logfile: %.100s: %s", name,
		  strerror(errno));
}

/* A caller that reads this program's output waits until nothing holds it. */
static void
detach(int input, int output)
{
	(void)setsid();
	CHECK(dup2(input, STDIN_FILENO) >= 0);
	CHECK(dup2(output, STDOUT_FILENO) >= 0);
	CHECK(dup2(output, STDERR_FILENO) >= 0);
}

/* Returns false at the end of the log. What cannot be written is dropped. */
static bool
copy_log(const struct background *background)
{
	char bytes[COPY_BYTES];
	ssize_t size = read(background->log[0], bytes, sizeof(bytes));

	if (size > 0) {
		(void)!write(background->file, bytes, (size_t)size);
		(void)!write(STDERR_FILENO, bytes, (size_t)size);
	}
	return size > 0 || (size < 0 && errno == EINTR);
}

static _Noreturn void
run_log_copier(const struct background *background, char **arguments)
{
	(void)signal(SIGTERM, SIG_IGN);
	(void)signal(SIGINT, SIG_IGN);
	detach(background->null, background->null);
	process_close_others(background->log[0], background->file);
	process_hide_secrets(arguments);
	while (copy_log(background))
		continue;
	_exit(EXIT_SUCCESS);
}

static void
forward_signal(int number)
{
	(void)kill(node_pid, SIGTERM);
}

/* Copies the log meanwhile. Returns false if the node has exited. */
static bool
await_ready(const struct background *background)
{
	struct pollfd watched[] = {{.fd = background->log[0], .events = POLLIN},
	    {.fd = background->ready[0], .events = POLLIN}};
	char byte;

	for (;;) {
		if (poll(watched, 2, -1) < 0)
			continue;
		if (watched[0].revents != 0 && !copy_log(background))
			return false;
		if (watched[1].revents == 0)
			continue;
		if (read(watched[1].fd, &byte, 1) == 1)
			return true;
		watched[1].fd = -1;
	}
}

static _Noreturn void
run_foreground(const struct background *background, char **arguments)
{
	int exit_code;
	pid_t copier;

	watchdog_stop();
	close(background->log[1]);
	close(background->ready[1]);
	(void)signal(SIGPIPE, SIG_IGN);
	(void)signal(SIGTERM, forward_signal);
	(void)signal(SIGINT, forward_signal);
	if (await_ready(background)) {
		copier = fork();
		if (copier == 0)
			run_log_copier(background, arguments);
		if (copier > 0)
			_exit(EXIT_SUCCESS);
		log_event(LOG_ERROR, "start_failed",
		    "reason=\"cannot start a process: %s\"", strerror(errno));
	}
	exit_code = process_stop(node_pid, SIGTERM);
	_exit(exit_code != 0 ? exit_code : EX_UNAVAILABLE);
}

enum status
background_enter(const struct translation *translation, char **arguments,
    int *ready_fd, struct error *err)
{
	struct background background;

	*ready_fd = -1;
	if (is_main_process()) {
		log_event(LOG_INFO, "option_ignored",
		    "option=daemonize text=\"the container would end with its "
		    "main process\"");
		return STATUS_OK;
	}
	if (open_descriptors(translation, &background, err) != STATUS_OK)
		return err->code;
	node_pid = fork();
	if (node_pid < 0)
		return error_set_errno(err, errno, "start a process");
	if (node_pid > 0)
		run_foreground(&background, arguments);
	detach(background.null, background.log[1]);
	process_close_others(background.ready[1], -1);
	watchdog_note_progress();
	*ready_fd = background.ready[1];
	return STATUS_OK;
}
