#include "workers/launcher/companion.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/ipc/ipc_socket.h"
#include "common/ipc/launcher.h"
#include "common/log/log.h"
#include "common/os/descriptor_passing.h"
#include "workers/launcher/process.h"
#include "workers/launcher/server_state.h"

#define STATE_POLL_MS 20
/* A frontend retries its request for several times as long. */
#define SOCKET_POLL_MS 1000
#define REQUEST_TIMEOUT_MS 1000

struct companion {
	const struct companion_options *options;
	pid_t server;
	int listener; /* -1: not open */
	bool is_announced;
	bool has_pid_file;
	bool is_stop_wanted;
	bool is_stop_sent;
};

static void
open_listener(struct companion *companion)
{
	char path[PATH_BYTES_MAX];
	struct sockaddr_un address;
	struct error err;

	if (server_state_find_path(companion->options->store,
		LAUNCHER_SOCKET_NAME, path, &err) != STATUS_OK ||
	    ipc_socket_address(path, &address, &err) != STATUS_OK ||
	    ipc_socket_listen(&address, &companion->listener, &err) !=
		STATUS_OK)
		log_event(LOG_WARN, "launcher_socket_failed",
		    "reason=\"%s\" text=\"SHUTDOWN and ACL SAVE will fail\"",
		    err.text);
}

/* An upgrade recreates the runtime directory, without the socket. */
static void
reopen_listener(struct companion *companion)
{
	const char *store = companion->options->store;
	char path[PATH_BYTES_MAX];
	struct error ignored;

	if (companion->listener < 0 ||
	    server_state_find_path(
		store, LAUNCHER_SOCKET_NAME, path, &ignored) != STATUS_OK ||
	    path_exists(path) ||
	    server_state_ask(store, companion->server) != SERVER_SERVING)
		return;
	close(companion->listener);
	companion->listener = -1;
	open_listener(companion);
}

/* As in Redis, the node serves without the file. */
static void
write_pid_file(struct companion *companion)
{
	const char *path = companion->options->pid_file;
	mode_t mask = umask(0022);
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NONBLOCK, 0644);
	struct stat info;

	umask(mask);
	if (fd < 0 || fstat(fd, &info) != 0 ||
	    dprintf(fd, "%d\n", (int)companion->server) < 0)
		log_event(LOG_WARN, "option_not_applied",
		    "option=pidfile reason=\"%s\"", strerror(errno));
	else
		companion->has_pid_file = S_ISREG(info.st_mode);
	if (fd >= 0)
		close(fd);
}

static void
announce_if_serving(struct companion *companion)
{
	const struct companion_options *options = companion->options;

	if (server_state_ask(options->store, companion->server) !=
	    SERVER_SERVING)
		return;
	companion->is_announced = true;
	open_listener(companion);
	stale_files_replace(&options->stale_files, options->store);
	if (options->pid_file[0] != '\0')
		write_pid_file(companion);
	/* Testcontainers for Go also waits for the asterisk. */
	log_event(LOG_INFO, "accepting",
	    "text=\"* Ready to accept connections %s\"", options->transport);
	if (options->ready_fd >= 0) {
		(void)!write(options->ready_fd, "", 1);
		close(options->ready_fd);
	}
}

/*
 * A second signal would end a stopping server at once. But it may be stopping
 * only to execute itself again, so it is watched until it exits.
 */
static void
stop_server(struct companion *companion)
{
	if (server_state_ask(companion->options->store, companion->server) ==
	    SERVER_STOPPING)
		return;
	companion->is_stop_sent = true;
	if (getppid() == companion->server &&
	    kill(companion->server, SIGTERM) != 0)
		log_event(
		    LOG_ERROR, "stop_failed", "reason=\"%s\"", strerror(errno));
}

/* A descriptor that comes with the request stays open until this exits. */
static void
answer_request(struct companion *companion, int fd)
{
	const struct companion_options *options = companion->options;
	struct pollfd input = {.fd = fd, .events = POLLIN};
	size_t client_count = 1;
	struct error err;
	uint8_t request;
	int client;

	if (poll(&input, 1, REQUEST_TIMEOUT_MS) != 1 ||
	    descriptors_receive(fd, &request, 1, &client, &client_count) != 1)
		return;
	if (request == LAUNCHER_STOP) {
		log_event(LOG_INFO, "shutdown_requested",
		    "text=\"a client has sent SHUTDOWN\"");
		companion->is_stop_wanted = true;
		dprintf(fd, "+OK\r\n");
	} else if (request == LAUNCHER_SAVE_USERS) {
		if (stored_users_save(&options->users, options->store, &err) ==
		    STATUS_OK)
			dprintf(fd, "+OK\r\n");
		else
			dprintf(fd, "-ERR %.*s\r\n",
			    (int)strcspn(err.text, "\r\n"), err.text);
	}
}

/* Returns a descriptor for SIGTERM, which also reports the server's exit. */
static int
open_signals(void)
{
	sigset_t set;
	int fd;

	(void)signal(SIGINT, SIG_IGN);
	(void)signal(SIGHUP, SIG_IGN);
	(void)signal(SIGPIPE, SIG_IGN);
	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	CHECK(sigprocmask(SIG_BLOCK, &set, NULL) == 0);
	fd = signalfd(-1, &set, SFD_NONBLOCK);
	CHECK(fd >= 0);
	CHECK(prctl(PR_SET_PDEATHSIG, (long)SIGTERM, 0L, 0L, 0L) == 0);
	return fd;
}

static void
wait_for_event(struct companion *companion, int signals)
{
	struct pollfd watched[] = {{.fd = signals, .events = POLLIN},
	    {.fd = companion->listener, .events = POLLIN}};
	bool watches_state = !companion->is_announced ||
	    (companion->is_stop_wanted && !companion->is_stop_sent);
	struct signalfd_siginfo ignored;
	int fd;

	(void)poll(watched, 2, watches_state ? STATE_POLL_MS : SOCKET_POLL_MS);
	if (read(signals, &ignored, sizeof(ignored)) > 0)
		companion->is_stop_wanted = true;
	if (watched[1].revents != 0 &&
	    (fd = accept(companion->listener, NULL, NULL)) >= 0) {
		answer_request(companion, fd);
		close(fd);
	}
}

static _Noreturn void
run_companion(struct companion *companion)
{
	int signals;

	/* Among the inherited descriptors is the lock of the volume. */
	process_close_others(companion->options->ready_fd, -1);
	process_hide_secrets(companion->options->arguments);
	signals = open_signals();
	while (getppid() == companion->server) {
		if (companion->is_stop_wanted && !companion->is_stop_sent)
			stop_server(companion);
		else if (!companion->is_announced)
			announce_if_serving(companion);
		else
			reopen_listener(companion);
		wait_for_event(companion, signals);
	}
	if (companion->has_pid_file)
		(void)unlink(companion->options->pid_file);
	_exit(EXIT_SUCCESS);
}

enum status
companion_start(const struct companion_options *options, struct error *err)
{
	struct companion companion = {
	    .options = options, .server = getpid(), .listener = -1};
	pid_t pid;

	if (process_fork(&pid, err) != STATUS_OK)
		return err->code;
	if (pid == 0)
		run_companion(&companion);
	setenv(LAUNCHER_VARIABLE, "1", 1);
	return STATUS_OK;
}
