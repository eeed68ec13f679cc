#include "kvctl/backup/follow/follow_persist.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/backoff.h"

#define PAUSE_S_MAX 60

bool
follow_persist_is_wanted(int argc, char **argv)
{
	const char *value = getenv("KVCTL_FOLLOW_PERSIST");

	return value != NULL && strcmp(value, "true") == 0 && argc >= 3 &&
	    strcmp(argv[1], "backup") == 0 && strcmp(argv[2], "follow") == 0;
}

/*
 * Passes a request to stop on to the child, and returns true if there was one.
 * As a container's first process, this one also reaps orphans.
 */
static bool
await_child(pid_t child, const sigset_t *signals, int *result)
{
	bool is_stopping = false;

	for (;;) {
		pid_t ended = waitpid(-1, result, WNOHANG);
		int number;

		if (ended == child || ended < 0)
			return is_stopping;
		if (ended > 0)
			continue;
		number = sigwaitinfo(signals, NULL);
		if (number == SIGTERM || number == SIGINT) {
			is_stopping = true;
			(void)kill(child, number);
		}
	}
}

/* Returns true if a request to stop has ended the pause. */
static bool
pause_for(uint64_t seconds, sigset_t signals)
{
	const struct timespec time = {.tv_sec = (time_t)seconds};

	sigdelset(&signals, SIGCHLD);
	return sigtimedwait(&signals, NULL, &time) > 0;
}

enum exit_code
follow_persist_run(
    enum exit_code (*run)(int argc, char **argv), int argc, char **argv)
{
	pid_t parent = getpid();
	sigset_t signals;
	sigset_t original;

	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	sigaddset(&signals, SIGINT);
	sigaddset(&signals, SIGCHLD);
	sigprocmask(SIG_BLOCK, &signals, &original);
	for (uint64_t pause_s = 1;;
	     pause_s = backoff_next(pause_s, 1, PAUSE_S_MAX)) {
		pid_t child = fork();
		int result = 0;

		if (child == 0) {
			if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 ||
			    getppid() != parent)
				return EXIT_REFUSED;
			sigprocmask(SIG_SETMASK, &original, NULL);
			return run(argc, argv);
		}
		if (child < 0)
			(void)kvctl_say(EXIT_DONE, "fork: %s", strerror(errno));
		else if (await_child(child, &signals, &result))
			return EXIT_DONE;
		else
			(void)kvctl_say(EXIT_DONE,
			    "backup follow ended with %s %d, and starts again "
			    "in %u s; nothing is uploaded meanwhile",
			    WIFEXITED(result) ? "exit code" : "signal",
			    WIFEXITED(result) ? WEXITSTATUS(result)
					      : WTERMSIG(result),
			    (unsigned)pause_s);
		if (pause_for(pause_s, signals))
			return EXIT_DONE;
	}
}
