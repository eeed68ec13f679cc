#include "workers/launcher/process.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/log/log.h"
#include "workers/launcher/account.h"
#include "workers/launcher/watchdog.h"

#define OBSERVE_INTERVAL_MS 200

static sigset_t
signal_set(int first, int second)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, first);
	sigaddset(&set, second);
	return set;
}

static void
on_stop_signal(int number)
{
	_exit(0);
}

void
process_exit_on_signals(void)
{
	(void)signal(SIGTERM, on_stop_signal);
	(void)signal(SIGINT, on_stop_signal);
}

void
process_block_signals(void)
{
	sigset_t set = signal_set(SIGTERM, SIGINT);

	sigaddset(&set, SIGCHLD);
	CHECK(sigprocmask(SIG_BLOCK, &set, NULL) == 0);
	(void)signal(SIGTERM, SIG_DFL);
	(void)signal(SIGINT, SIG_DFL);
}

enum status
process_check_in(struct error *err)
{
	sigset_t pending;

	watchdog_note_progress();
	CHECK(sigpending(&pending) == 0);
	return sigismember(&pending, SIGTERM) || sigismember(&pending, SIGINT)
	    ? error_set(err, STATUS_SHUTDOWN, "interrupted")
	    : STATUS_OK;
}

enum status
process_fork(pid_t *out, struct error *err)
{
	sigset_t none;

	*out = fork();
	if (*out < 0)
		return error_set_errno(err, errno, "start a process");
	if (*out > 0)
		return STATUS_OK;
	account_drop_root();
	(void)prctl(PR_SET_PDEATHSIG, (long)SIGKILL, 0L, 0L, 0L);
	sigemptyset(&none);
	CHECK(sigprocmask(SIG_SETMASK, &none, NULL) == 0);
	return STATUS_OK;
}

void
process_close_others(int first, int second)
{
	int last = first > second ? first : second;

	for (int fd = STDERR_FILENO + 1; fd < last; fd++)
		if (fd != first && fd != second)
			close(fd);
	closefrom(last > STDERR_FILENO ? last + 1 : STDERR_FILENO + 1);
}

void
process_hide_secrets(char **arguments)
{
	while (*++arguments != NULL)
		explicit_bzero(*arguments, strlen(*arguments));
	(void)prctl(PR_SET_DUMPABLE, 0L, 0L, 0L, 0L);
}

void
process_exec(const char *const *arguments)
{
	watchdog_stop();
	execvp(arguments[0], (char *const *)(uintptr_t)arguments);
	log_event(LOG_ERROR, "start_failed", "reason=\"cannot run %s: %s\"",
	    arguments[0], strerror(errno));
	_exit(EX_OSFILE);
}

static int
exit_code_of(int status)
{
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

enum process_event
process_wait(pid_t child, int fd, int *exit_code)
{
	sigset_t stops = signal_set(SIGTERM, SIGINT);
	sigset_t exits = signal_set(SIGCHLD, SIGCHLD);
	struct pollfd watched[] = {
	    {.fd = signalfd(-1, &stops, SFD_CLOEXEC), .events = POLLIN},
	    {.fd = signalfd(-1, &exits, SFD_CLOEXEC | SFD_NONBLOCK),
		.events = POLLIN},
	    {.fd = fd, .events = POLLIN},
	};
	enum process_event event = PROCESS_EXITED;
	struct watchdog_sample sample = {0};
	struct signalfd_siginfo ignored;
	int status;

	CHECK(watched[0].fd >= 0);
	CHECK(watched[1].fd >= 0);
	while (event == PROCESS_EXITED &&
	    waitpid(child, &status, WNOHANG) != child) {
		(void)poll(watched, sizeof(watched) / sizeof(watched[0]),
		    OBSERVE_INTERVAL_MS);
		watchdog_observe(child, &sample);
		(void)!read(watched[1].fd, &ignored, sizeof(ignored));
		if (watched[0].revents != 0)
			event = PROCESS_INTERRUPTED;
		else if (watched[2].revents != 0)
			event = PROCESS_READABLE;
	}
	close(watched[0].fd);
	close(watched[1].fd);
	if (event == PROCESS_EXITED)
		*exit_code = exit_code_of(status);
	return event;
}

int
process_stop(pid_t child, int signal_number)
{
	int status;

	(void)kill(child, signal_number);
	CHECK(waitpid(child, &status, 0) == child);
	return exit_code_of(status);
}
