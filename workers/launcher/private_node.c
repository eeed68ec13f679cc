#include "workers/launcher/private_node.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/client/connection.h"
#include "common/client/moment.h"
#include "common/protocols/resp/resp_reply.h"
#include "common/protocols/resp/resp_writer.h"
#include "workers/launcher/process.h"
#include "workers/launcher/server_state.h"
#include "workers/launcher/watchdog.h"

#define CALL_TIMEOUT_MS 60000

/* Opens a socket for sd_notify(), whose abstract name the kernel chooses. */
static enum status
open_notify_socket(int *fd, struct sockaddr_un *address, struct error *err)
{
	socklen_t size = sizeof(*address);

	*address = (struct sockaddr_un){.sun_family = AF_UNIX};
	*fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (*fd < 0 ||
	    bind(*fd, (struct sockaddr *)address, sizeof(sa_family_t)) != 0 ||
	    getsockname(*fd, (struct sockaddr *)address, &size) != 0)
		return error_set_errno(err, errno, "create a UNIX socket");
	address->sun_path[0] = '@';
	return STATUS_OK;
}

static _Noreturn void
exec_server(const char *directory, bool is_temporary, const char *notify_socket)
{
	/* A worker for the Redis protocol needs a port, though none is used. */
	static const char *const variables[][2] = {
	    {"KVSTORE_TCP_ADDR", "127.0.0.1:0"},
	    {"KVSTORE_TCP_SOCKET", "off"},
	    {"KVSTORE_TCP_CLUSTER_ADDR", "off"},
	    {"KVSTORE_TCP_SENTINEL_ADDR", "off"},
	    {"KVSTORE_HTTP_ADDR", "off"},
	    {"KVSTORE_METRICS_ADDR", "off"},
	    {"KVSTORE_AUTH_ACCESS", "users"},
	    {"KVSTORE_TLS_CERTIFICATE", "none"},
	    {"KVSTORE_TLS_KEY", "none"},
	    {"KVSTORE_TLS_AUTHORITY", "none"},
	    {"KVSTORE_TLS_REQUIRED", "no"},
	    {"KVSTORE_METRICS_ACCESS", "local"},
	    {"KVSTORE_METRICS_TOKEN_FILE", "none"},
	    {"KVSTORE_JOURNAL_SYNC", "always"},
	    {"KVSTORE_MAXMEMORY", "0"},
	    {"KVSTORE_LIMITS_DATABASE_SIZES", "none"},
	    {"KVSTORE_BACKUP_RDB_FILE", "none"},
	    {"KVSTORE_LOG_LEVEL", "error"},
	};

	for (size_t i = 0; i < sizeof(variables) / sizeof(variables[0]); i++)
		setenv(variables[i][0], variables[i][1], 1);
	if (is_temporary)
		setenv("KVSTORE_BACKUP_ARCHIVE", "none", 1);
	setenv("NOTIFY_SOCKET", notify_socket, 1);
	process_exec(
	    (const char *[]){PROCESS_SERVER, "-data-dir", directory, NULL});
}

static enum status
report_exit(int exit_code, struct error *err)
{
	return error_set(err,
	    exit_code == EX_DATAERR ? STATUS_CORRUPT : STATUS_UNAVAILABLE,
	    "the server exited with %d", exit_code);
}

static enum status
await_ready(struct private_node *node, int fd, struct error *err)
{
	char message[256] = "";

	while (strstr(message, "READY=1") == NULL) {
		int exit_code;
		enum process_event event =
		    process_wait(node->pid, fd, &exit_code);
		ssize_t size;

		if (event == PROCESS_INTERRUPTED)
			return error_set(err, STATUS_SHUTDOWN, "interrupted");
		if (event == PROCESS_EXITED) {
			node->pid = 0;
			return report_exit(exit_code, err);
		}
		size = recv(fd, message, sizeof(message) - 1, 0);
		message[size > 0 ? size : 0] = '\0';
	}
	return STATUS_OK;
}

enum status
private_node_start(struct private_node *node, const char *directory,
    bool is_temporary, struct error *err)
{
	struct sockaddr_un address;
	enum status status;
	pid_t pid;
	int fd;

	watchdog_enter("opening the store");
	*node = (struct private_node){0};
	status = open_notify_socket(&fd, &address, err);
	if (status == STATUS_OK)
		status = process_fork(&pid, err);
	if (status == STATUS_OK) {
		if (pid == 0)
			exec_server(directory, is_temporary, address.sun_path);
		node->pid = pid;
		status = await_ready(node, fd, err);
	}
	if (fd >= 0)
		close(fd);
	return status == STATUS_OK
	    ? server_state_find_path(directory, "tcp-0.sock", node->socket, err)
	    : status;
}

enum status
private_node_call(
    struct private_node *node, const char *const *words, struct error *err)
{
	uint64_t deadline_ns = moment_ns_after(CALL_TIMEOUT_MS);
	struct buffer request = {0};
	enum status status = STATUS_OK;
	struct slice input = SLICE_EMPTY;
	struct slice reply;
	struct resp_token error;
	size_t count = 0;

	watchdog_enter("storing users and settings");
	if (node->connection == NULL &&
	    connection_open(node->socket, NULL, CALL_TIMEOUT_MS,
		&node->connection, err) != STATUS_OK)
		return err->code;
	while (words[count] != NULL)
		count++;
	resp_write_array(&request, count);
	for (size_t i = 0; i < count; i++)
		resp_write_bulk_string(&request, words[i]);
	buffer_clear(&node->reply, SIZE_MAX);
	while (status == STATUS_OK && !resp_reply_take(&input, &reply)) {
		status = connection_move(
		    node->connection, &request, &node->reply, deadline_ns, err);
		input = buffer_slice(&node->reply);
	}
	buffer_forget(&request);
	if (status != STATUS_OK || !resp_reply_expect(&reply, '-', &error))
		return status;
	return error_set(err,
	    slice_starts_with(error.text, slice_of_string("ERR "))
		? STATUS_INVALID
		: STATUS_UNAVAILABLE,
	    "%.*s", TEXT_SHOWN(error.text, sizeof(err->text)));
}

bool
private_node_accepts(
    struct private_node *node, const char *user, const char *password)
{
	const char *log_in[] = {"AUTH", user, password, NULL};
	struct error ignored;
	enum status status = private_node_call(node, log_in, &ignored);

	/* Later commands must not have the rights of that user. */
	connection_close(node->connection);
	node->connection = NULL;
	return status == STATUS_OK;
}

enum status
private_node_stop(
    struct private_node *node, enum status status, struct error *err)
{
	int exit_code;

	watchdog_enter("closing the store");
	connection_close(node->connection);
	buffer_deinit(&node->reply);
	exit_code = node->pid > 0 ? process_stop(node->pid, SIGTERM) : 0;
	return status == STATUS_OK && exit_code != 0
	    ? report_exit(exit_code, err)
	    : status;
}

bool
private_node_reply_has(const struct private_node *node, const char *text)
{
	struct slice reply = buffer_slice(&node->reply);
	struct resp_token token;

	while (resp_reply_next(&reply, &token) == RESP_READ_OK)
		if (slice_equal(token.text, slice_of_string(text)))
			return true;
	return false;
}
