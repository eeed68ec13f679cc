#include "storaged/inspect/crash_probe.h"

#include <errno.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/progress.h"

/* CPU time, so that a slow disk or a busy machine does not look like a hang. */
#define STALL_SECONDS 30

/* An unrelated kill may take one attempt. */
#define ATTEMPTS_MAX 3

/* The child writes this, and the parent reads it after the child's exit. */
struct child_state {
	uint64_t sequence;
	uint64_t checked_sequence; /* at the previous SIGPROF */
	bool has_progressed; /* since then */
	bool is_stalled;
	bool is_complete;
};

/* Set only in the child, for its signal handler. */
static volatile struct child_state *own_state;

static void
on_progress(void *context)
{
	own_state->has_progressed = true;
}

static void
on_cpu_timer(int number)
{
	if (own_state->sequence != 0 && !own_state->has_progressed &&
	    own_state->sequence == own_state->checked_sequence) {
		own_state->is_stalled = true;
		_exit(1);
	}
	own_state->checked_sequence = own_state->sequence;
	own_state->has_progressed = false;
}

static _Noreturn void
run_child(crash_probe_replay *replay, void *context, struct child_state *state)
{
	const struct itimerval timer = {{STALL_SECONDS, 0}, {STALL_SECONDS, 0}};
	const struct sigaction action = {
	    .sa_handler = on_cpu_timer, .sa_flags = SA_RESTART};

	own_state = state;
	/* An orphan would keep the lock of the data directory. */
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	/* A core dump would contain client data. */
	(void)prctl(PR_SET_DUMPABLE, 0);
	progress_listen(on_progress, NULL);
	(void)sigaction(SIGPROF, &action, NULL);
	(void)setitimer(ITIMER_PROF, &timer, NULL);
	replay(context, &own_state->sequence);
	own_state->is_complete = true;
	_exit(0);
}

static void
await_child(
    pid_t child, const struct child_state *state, struct crash_finding *out)
{
	int status = 0;

	/* If SIGCHLD is ignored, this fails, but only after the exit. */
	while (waitpid(child, &status, 0) < 0 && errno == EINTR)
		continue;
	out->sequence = state->sequence;
	if (state->is_stalled)
		snprintf(out->cause, sizeof(out->cause), "no progress in %d s",
		    STALL_SECONDS);
	else
		snprintf(out->cause, sizeof(out->cause), "%s",
		    WIFSIGNALED(status) ? strsignal(WTERMSIG(status))
					: "Exited");
}

static enum status
run_attempts(crash_probe_replay *replay, void *context,
    struct child_state *state, struct crash_finding *out, struct error *err)
{
	for (unsigned i = 0; i < ATTEMPTS_MAX; i++) {
		uint64_t suspect = state->sequence;
		pid_t child;

		*state = (struct child_state){0};
		child = fork();
		if (child < 0)
			return error_set(
			    err, STATUS_BUSY, "fork: %s", strerror(errno));
		if (child == 0)
			run_child(replay, context, state);
		await_child(child, state, out);
		if (state->is_complete ||
		    (suspect != 0 && out->sequence == suspect))
			return STATUS_OK;
	}
	return error_set(err, STATUS_BUSY,
	    "the replay died %d times (%s), but not at one batch", ATTEMPTS_MAX,
	    out->cause);
}

enum status
crash_probe_run(crash_probe_replay *replay, void *context,
    struct crash_finding *out, struct error *err)
{
	struct child_state *state = mmap(NULL, sizeof(*state),
	    PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	enum status status;

	if (state == MAP_FAILED)
		return error_set_errno(err, errno, "map shared memory");
	status = run_attempts(replay, context, state, out, err);
	(void)munmap(state, sizeof(*state));
	return status;
}
