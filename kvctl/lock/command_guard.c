#include "kvctl/lock/command_guard.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/client/moment.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/privacy.h"
#include "kvctl/cli/descendants.h"

static const int forwarded[] = {
    SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
#define FORWARDED_COUNT (sizeof(forwarded) / sizeof(forwarded[0]))

/* A message from kvctl to the guard. */
struct guard_request {
	enum {
		REQUEST_DEADLINES,
		REQUEST_START,
		REQUEST_SIGNAL
	} kind;
	struct command_deadlines deadlines;
	uint64_t token;
	int signal;
	bool is_delivered; /* the terminal has signalled the command too */
};

/* The state in kvctl. */
struct command_guard {
	pid_t pid; /* 0 once it is reaped */
	int socket;
	int timer;
	bool is_forwarding;
	struct sigaction old_actions[FORWARDED_COUNT];
};

/* The state in the guard's process. */
struct guard_process {
	const struct command_guard_options *options;
	int socket;
	int timer;
	int children; /* a signalfd for SIGCHLD */
	sigset_t command_mask;
	struct command_deadlines deadlines;
	pid_t command; /* while it runs */
	bool is_started;
	bool is_terminating; /* SIGTERM was sent */
	bool has_reported_leftovers;
	struct guard_report outcome;
};

/* For the signal handler. */
static volatile sig_atomic_t forwarding_socket = -1;
static volatile sig_atomic_t has_got_sigint;

/* Unlike the timeout of poll(), this timer includes time in suspension. */
static int
create_timer(void)
{
	return timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
}

/* Waits for input on one of two descriptors, or -1. May return early. */
static void
wait_for_input(int timer, uint64_t until_ms, int first, int second)
{
	uint64_t at_ms = u64_min(until_ms, moment_ms() + INT32_MAX);
	const struct itimerspec time = {
	    .it_value = {
		(time_t)(at_ms / 1000), (long)(at_ms % 1000) * 1000000 + 1}};
	struct pollfd inputs[] = {
	    {timer, POLLIN, 0}, {first, POLLIN, 0}, {second, POLLIN, 0}};

	CHECK(timerfd_settime(timer, TFD_TIMER_ABSTIME, &time, NULL) == 0);
	(void)poll(inputs, 3, -1);
}

/* The peer learns of a closed socket by reading, so failures are ignored. */
static void
send_message(int socket, const void *message, size_t size)
{
	(void)!send(socket, message, size, MSG_NOSIGNAL | MSG_DONTWAIT);
}

/*
 * Returns 1 for a message, 0 if none has arrived, and -1 if the peer is gone.
 * A peer that exits with unread input causes one ECONNRESET, which precedes its
 * last messages.
 */
static int
receive_message(int socket, void *message, size_t size)
{
	ssize_t received = recv(socket, message, size, MSG_DONTWAIT);

	if (received < 0 && errno == ECONNRESET)
		received = recv(socket, message, size, MSG_DONTWAIT);
	if (received < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	return received == (ssize_t)size ? 1 : -1;
}

/* -- The guard's process -- */

static _Noreturn void
finish(const struct guard_process *guard)
{
	send_message(guard->socket, &guard->outcome, sizeof(guard->outcome));
	_exit(0);
}

static _Noreturn void
kill_and_finish(struct guard_process *guard)
{
	/* This needs no /proc. */
	if (guard->command != 0)
		(void)kill(guard->command, SIGKILL);
	guard->outcome.has_escaped |= !descendants_kill();
	finish(guard);
}

static _Noreturn void
execute_command(const struct guard_process *guard, pid_t parent)
{
	char *const *argv = guard->options->argv;

	/* For the case that kvctl and the guard are killed together. */
	if (prctl(PR_SET_PDEATHSIG, (long)SIGKILL) != 0 || getppid() != parent)
		_exit(EXIT_NO_PROCESS);
	privacy_set_umask(false);
	sigprocmask(SIG_SETMASK, &guard->command_mask, NULL);
	execvp(argv[0], argv);
	_exit((int)kvctl_say(
	    EXIT_NOT_EXECUTED, "cannot run %s: %s", argv[0], strerror(errno)));
}

static void
start_command(struct guard_process *guard, uint64_t token)
{
	pid_t self = getpid();
	char text[24];

	if (guard->options->argv == NULL ||
	    moment_ms() >= guard->deadlines.terminate_ms)
		return;
	snprintf(text, sizeof(text), "%" PRIu64, token);
	setenv(COMMAND_GUARD_TOKEN_VARIABLE, text, 1);
	guard->command = fork();
	if (guard->command == 0)
		execute_command(guard, self);
	if (guard->command < 0) {
		guard->outcome.wait_status = W_EXITCODE(EXIT_NO_PROCESS, 0);
		(void)kvctl_say(EXIT_NO_PROCESS, "cannot run %s: %s",
		    guard->options->argv[0], strerror(errno));
		finish(guard);
	}
	guard->is_started = true;
	/*
	 * With only a new process group, the guard's exit could orphan that of
	 * kvctl, whose members would then get SIGHUP.
	 */
	(void)setsid();
}

static void
forward_signal(struct guard_process *guard, const struct guard_request *request)
{
	bool asks_to_end =
	    request->signal != SIGUSR1 && request->signal != SIGUSR2;

	if (asks_to_end)
		guard->outcome.interrupt = request->signal;
	if (asks_to_end && !guard->is_started) {
		guard->outcome.wait_status = W_EXITCODE(0, request->signal);
		finish(guard);
	}
	if (guard->command != 0 && !request->is_delivered)
		(void)kill(guard->command, request->signal);
}

static void
take_requests(struct guard_process *guard)
{
	struct guard_request request;
	int result;

	while ((result = receive_message(
		    guard->socket, &request, sizeof(request))) > 0) {
		if (request.kind == REQUEST_START)
			start_command(guard, request.token);
		else if (request.kind == REQUEST_SIGNAL)
			forward_signal(guard, &request);
		else if (!guard->is_terminating ||
		    request.deadlines.kill_ms < guard->deadlines.kill_ms)
			guard->deadlines = request.deadlines;
	}
	if (result < 0 && !guard->is_started)
		finish(guard);
	if (result < 0)
		kill_and_finish(guard);
}

static void
terminate(struct guard_process *guard)
{
	guard->is_terminating = true;
	guard->outcome.has_escaped |= descendants_signal(SIGTERM) != 0;
}

/* Returns true if any descendant still runs. */
static bool
reap_children(struct guard_process *guard)
{
	struct signalfd_siginfo ignored;
	int status;
	pid_t pid;

	(void)!read(guard->children, &ignored, sizeof(ignored));
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		if (pid != guard->command)
			continue;
		guard->command = 0;
		guard->outcome.wait_status = status;
	}
	return pid == 0;
}

/*
 * The descendants of a command that has exited keep the lock, as with flock.
 * But a shell that dies of a signal leaves its current child behind, which the
 * sender of the signal has meant too.
 */
static void
handle_leftovers(struct guard_process *guard)
{
	const struct guard_report report = {.event = GUARD_LEFTOVERS};

	if (guard->outcome.interrupt != 0 ||
	    WIFSIGNALED(guard->outcome.wait_status)) {
		guard->deadlines.kill_ms = u64_min(guard->deadlines.kill_ms,
		    moment_ms() + guard->options->grace_ms);
		terminate(guard);
	} else if (guard->options->ignores_leftovers) {
		finish(guard);
	} else if (!guard->has_reported_leftovers) {
		guard->has_reported_leftovers = true;
		send_message(guard->socket, &report, sizeof(report));
	}
}

static _Noreturn void
run_guard(struct guard_process *guard)
{
	const struct command_deadlines *deadlines = &guard->deadlines;

	for (;;) {
		take_requests(guard);
		/* After a pause of the host, the time of an exit is unknown. */
		if (!guard->is_terminating &&
		    moment_ms() >= deadlines->terminate_ms) {
			guard->outcome.event = GUARD_OVERDUE;
			terminate(guard);
		}
		if (guard->is_terminating && moment_ms() >= deadlines->kill_ms)
			kill_and_finish(guard);
		if (!reap_children(guard) &&
		    (guard->is_started || guard->is_terminating))
			finish(guard);
		if (guard->is_started && guard->command == 0 &&
		    !guard->is_terminating)
			handle_leftovers(guard);
		wait_for_input(guard->timer,
		    guard->is_terminating ? deadlines->kill_ms
					  : deadlines->terminate_ms,
		    guard->socket, guard->children);
	}
}

static _Noreturn void
become_guard(const struct command_guard_options *options, int socket)
{
	struct guard_process guard = {.options = options,
	    .socket = socket,
	    .timer = create_timer(),
	    .deadlines = {UINT64_MAX, UINT64_MAX},
	    .outcome.event = GUARD_FINISHED};
	sigset_t signals;

	sigemptyset(&signals);
	sigaddset(&signals, SIGCHLD);
	guard.children = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
	for (size_t i = 0; i < FORWARDED_COUNT; i++)
		sigaddset(&signals, forwarded[i]);
	sigaddset(&signals, SIGTSTP);
	sigprocmask(SIG_BLOCK, &signals, &guard.command_mask);
	/* Under kvctl's name, `killall -9 kvctl` would hit the guard too. */
	(void)prctl(PR_SET_NAME, "lock-guard");
	if (guard.timer < 0 || guard.children < 0 ||
	    prctl(PR_SET_CHILD_SUBREAPER, 1L) != 0)
		_exit(EXIT_NO_PROCESS);
	run_guard(&guard);
}

/* -- kvctl's process -- */

enum status
command_guard_create(const struct command_guard_options *options,
    struct command_guard **out, struct error *err)
{
	struct command_guard *guard;
	int sockets[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) != 0)
		return error_set(err, STATUS_IO, "cannot create a socket: %s",
		    strerror(errno));
	/* If the caller ignores SIGCHLD, exit codes would be lost. */
	(void)signal(SIGCHLD, SIG_DFL);
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1L);
	guard = mem_new(sizeof(*guard));
	guard->socket = sockets[0];
	guard->timer = create_timer();
	guard->pid = guard->timer >= 0 ? fork() : -1;
	if (guard->pid == 0) {
		close(sockets[0]);
		become_guard(options, sockets[1]);
	}
	if (guard->pid < 0)
		(void)error_set(err, STATUS_IO, "cannot create a process: %s",
		    strerror(errno));
	close(sockets[1]);
	if (guard->pid < 0) {
		command_guard_close(guard);
		return err->code;
	}
	*out = guard;
	return STATUS_OK;
}

static void
on_signal(int number, siginfo_t *info, void *context)
{
	const struct guard_request request = {.kind = REQUEST_SIGNAL,
	    .signal = number,
	    .is_delivered = info->si_code == SI_KERNEL && number != SIGHUP};
	int saved_errno = errno;

	(void)context;
	has_got_sigint |= number == SIGINT;
	send_message(forwarding_socket, &request, sizeof(request));
	errno = saved_errno;
}

void
command_guard_forward_signals(struct command_guard *guard)
{
	const struct sigaction action = {
	    .sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | SA_RESTART};

	forwarding_socket = guard->socket;
	guard->is_forwarding = true;
	for (size_t i = 0; i < FORWARDED_COUNT; i++) {
		sigaction(forwarded[i], NULL, &guard->old_actions[i]);
		/* A signal that nohup or a shell has disabled stays so. */
		if (guard->old_actions[i].sa_handler != SIG_IGN)
			sigaction(forwarded[i], &action, NULL);
	}
}

void
command_guard_set_deadlines(
    struct command_guard *guard, struct command_deadlines deadlines)
{
	const struct guard_request request = {
	    .kind = REQUEST_DEADLINES, .deadlines = deadlines};

	send_message(guard->socket, &request, sizeof(request));
}

void
command_guard_start(struct command_guard *guard, uint64_t token)
{
	const struct guard_request request = {
	    .kind = REQUEST_START, .token = token};

	send_message(guard->socket, &request, sizeof(request));
}

struct guard_report
command_guard_wait(struct command_guard *guard, uint64_t until_ms)
{
	struct guard_report report;
	int result;

	while ((result = receive_message(
		    guard->socket, &report, sizeof(report))) == 0) {
		if (moment_ms() >= until_ms)
			return (struct guard_report){.event = GUARD_TIMEOUT};
		wait_for_input(guard->timer, until_ms, guard->socket, -1);
	}
	/* Ctrl-C may end the command before the guard has this signal. */
	if (has_got_sigint)
		report.interrupt = SIGINT;
	if (result > 0)
		return report;
	/* The guard's orphans are now children of this process. */
	guard->pid = 0;
	return (struct guard_report){
	    .event = GUARD_DIED, .has_escaped = !descendants_kill()};
}

void
command_guard_close(struct command_guard *guard)
{
	for (size_t i = 0; guard->is_forwarding && i < FORWARDED_COUNT; i++)
		sigaction(forwarded[i], &guard->old_actions[i], NULL);
	close(guard->socket);
	if (guard->timer >= 0)
		close(guard->timer);
	while (guard->pid > 0 && waitpid(guard->pid, NULL, 0) < 0 &&
	    errno == EINTR)
		continue;
	mem_free(guard);
}
