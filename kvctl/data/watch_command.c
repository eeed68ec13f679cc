#include "kvctl/data/watch_command.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/privacy.h"
#include "kvctl/cli/descendants.h"
#include "common/protocols/binary/frame_event.h"
#include "common/protocols/binary/frame_format.h"

extern char **environ;

/* The kernel takes no longer text as a part of the environment. */
#define VARIABLE_BYTES_MAX (100u << 10)

/* Without a text, or with one that no environment holds, it is not set. */
static void
set_variable(const char *name, const struct slice *text)
{
	struct buffer copy = {0};

	if (text == NULL || text->size > VARIABLE_BYTES_MAX ||
	    (text->size > 0 && memchr(text->data, 0, text->size) != NULL)) {
		unsetenv(name);
		return;
	}
	buffer_append_slice(&copy, *text);
	buffer_append_byte(&copy, 0);
	setenv(name, (const char *)buffer_slice(&copy).data, 1);
	buffer_deinit(&copy);
}

static void
set_variables(const char *word, const struct frame_event *event)
{
	bool is_range = event->kind == FRAME_EVENT_DELETE_RANGE;
	bool has_key = !is_range && event->key.size > 0;
	struct slice name = slice_of_string(word);
	struct buffer escaped = {0};
	struct slice text;

	output_escape(&escaped, event->key);
	text = buffer_slice(&escaped);
	set_variable("WATCH_EVENT", &name);
	set_variable("WATCH_CAUSE", &event->cause);
	set_variable(
	    "WATCH_PLACE", event->place.size > 0 ? &event->place : NULL);
	set_variable("WATCH_KEY", has_key ? &event->key : NULL);
	set_variable("WATCH_KEY_ESCAPED", has_key ? &text : NULL);
	set_variable("WATCH_FROM", is_range ? &event->key : NULL);
	set_variable("WATCH_TO", is_range ? &event->value : NULL);
	buffer_deinit(&escaped);
}

/* A file in memory that has the value; -1 and errno. */
static int
open_value(struct slice value)
{
	int fd = memfd_create("value", MFD_CLOEXEC);

	while (fd >= 0 && value.size > 0) {
		ssize_t size = write(fd, value.data, value.size);

		if (size < 0 && errno == EINTR)
			continue;
		if (size <= 0) {
			int error = errno;

			close(fd);
			errno = error;
			return -1;
		}
		value = slice_of(value.data + size, value.size - (size_t)size);
	}
	if (fd >= 0)
		(void)lseek(fd, 0, SEEK_SET);
	return fd;
}

/* Returns 0 or an errno. The command starts with the signal mask `mask`. */
static int
spawn_command(const char *command, int input, const sigset_t *mask, pid_t *pid)
{
	static char shell[] = "sh";
	static char runs[] = "-c";
	static char ends[] = "--";
	char *const words[] = {
	    shell, runs, ends, (char *)(uintptr_t)command, NULL};
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	int error;

	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigmask(&attributes, mask);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
	privacy_set_umask(false);
	error =
	    posix_spawn(pid, "/bin/sh", &actions, &attributes, words, environ);
	privacy_set_umask(true);
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&actions);
	return error;
}

/* Gets SIGCHLD, and the signals that would end kvctl. */
static void
select_signals(sigset_t *out)
{
	static const int ending[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};
	struct sigaction action;

	/* If the caller ignores SIGCHLD, none would be sent. */
	(void)signal(SIGCHLD, SIG_DFL);
	sigemptyset(out);
	sigaddset(out, SIGCHLD);
	for (size_t i = 0; i < sizeof(ending) / sizeof(ending[0]); i++)
		if (sigaction(ending[i], NULL, &action) == 0 &&
		    action.sa_handler != SIG_IGN)
			sigaddset(out, ending[i]);
}

/* Passes on the blocked `signals`, and leaves them pending for kvctl. */
static int
wait_for_command(pid_t pid, const sigset_t *signals)
{
	int interrupt = 0;
	int status = -1;
	siginfo_t info;

	while (waitpid(pid, &status, WNOHANG) == 0) {
		if (sigwaitinfo(signals, &info) < 0 || info.si_signo == SIGCHLD)
			continue;
		interrupt = info.si_signo;
		/* Ctrl-C has already reached the command. */
		if (info.si_code != SI_KERNEL || interrupt == SIGHUP)
			(void)descendants_signal(interrupt);
	}
	if (interrupt != 0)
		raise(interrupt);
	return status;
}

/* Its exit status, as waitpid() has it; -1 and errno: it did not run. */
static int
run(const char *command, struct slice value)
{
	int fd = open_value(value);
	int status = -1;
	sigset_t signals;
	sigset_t mask;
	int error;
	pid_t pid;

	if (fd < 0)
		return -1;
	select_signals(&signals);
	sigprocmask(SIG_BLOCK, &signals, &mask);
	error = spawn_command(command, fd, &mask, &pid);
	close(fd);
	if (error == 0)
		status = wait_for_command(pid, &signals);
	sigprocmask(SIG_SETMASK, &mask, NULL);
	errno = error;
	return status;
}

void
watch_command_run(const char *command, const char *word,
    const struct frame_event *event, struct slice value)
{
	struct buffer text = {0};
	int status;

	set_variables(word, event);
	status = run(command, value);
	if (status == 0)
		return;
	if (status == -1)
		buffer_printf(
		    &text, "cannot run the command (%s)", strerror(errno));
	else if (WIFSIGNALED(status))
		buffer_printf(&text, "the command was killed by signal %d",
		    WTERMSIG(status));
	else
		buffer_printf(&text, "the command failed with exit code %d",
		    WEXITSTATUS(status));
	buffer_printf(&text, ": %s%s", word, event->key.size > 0 ? " " : "");
	kvctl_shortfall("%s", output_escape_string(&text, event->key));
	buffer_deinit(&text);
}
