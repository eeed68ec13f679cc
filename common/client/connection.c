#include "common/client/connection.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/os/host.h"
#include "common/tls/tls.h"
#include "common/client/dial.h"
#include "common/client/moment.h"

#define ENDPOINT_BYTES_MAX 300
#define RECEIVE_BYTES (64u << 10)

/* So much is encrypted at a time, before it is sent. */
#define SEAL_BYTES_MAX (64u << 10)

struct connection {
	int fd;
	char endpoint[ENDPOINT_BYTES_MAX];
	/* With TLS: */
	struct tls *tls;
	struct tls_session *session; /* NULL: in the clear */
	struct buffer sealed; /* on its way out ... */
	size_t sealed_bytes; /* ... and how much of the output that is */
};

/* Waits for `events`; the ones that came, 0 at the deadline. */
static int
wait_for(int fd, short events, uint64_t deadline_ns)
{
	struct pollfd poll_fd = {.fd = fd, .events = events};

	for (;;) {
		uint64_t now_ns = moment_ns();
		uint64_t left_ns = u64_excess(deadline_ns, now_ns);
		/* Rounded up, or the last millisecond would be spun away. */
		uint64_t left_ms = (left_ns + 999999) / 1000000;
		int count =
		    poll(&poll_fd, 1, left_ms > 60000 ? 60000 : (int)left_ms);

		if (count > 0)
			return poll_fd.revents;
		if (count < 0 && errno != EINTR)
			return POLLERR;
		if (left_ns == 0)
			return 0;
	}
}

/* Connects to the first address that answers; *fd stays -1 with errno. */
static enum status
connect_to_host(const char *endpoint, unsigned first, uint64_t deadline_ns,
    int *fd, struct error *err)
{
	struct addrinfo hints = {
	    .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
	struct addrinfo *addresses;
	char host[ENDPOINT_BYTES_MAX];
	const char *port;
	int failed;

	if (!host_split(endpoint, host, sizeof(host), &port))
		return error_set(err, STATUS_INVALID,
		    "endpoint \"%.200s\": not of the form host:port", endpoint);
	failed =
	    host_find(host[0] != '\0' ? host : NULL, port, &hints, &addresses);
	if (failed != 0)
		return error_set(err,
		    failed == EAI_SERVICE ? STATUS_INVALID : STATUS_UNAVAILABLE,
		    "endpoint %s: %s", endpoint,
		    failed == EAI_SERVICE ? "the port is not a number"
					  : gai_strerror(failed));
	*fd = dial(addresses, first, deadline_ns);
	failed = errno;
	freeaddrinfo(addresses);
	errno = failed;
	return STATUS_OK;
}

static enum status
connect_to_path(
    const char *path, uint64_t deadline_ns, int *fd, struct error *err)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	struct addrinfo at = {.ai_family = AF_UNIX,
	    .ai_addr = (struct sockaddr *)&address,
	    .ai_addrlen = sizeof(address)};

	if (strlen(path) >= sizeof(address.sun_path))
		return error_set(err, STATUS_INVALID,
		    "%.200s: too long for a UNIX socket", path);
	memcpy(address.sun_path, path, strlen(path) + 1);
	*fd = dial(&at, 0, deadline_ns);
	return STATUS_OK;
}

enum status
connection_start_tls(struct connection *connection, const char *endpoint,
    const struct tls_files *files, uint64_t deadline_ns, struct error *err)
{
	struct buffer none = {0};
	char host[ENDPOINT_BYTES_MAX];
	const char *port;
	enum status status = tls_open(files, &connection->tls, err);

	if (status != STATUS_OK)
		return status;
	CHECK(host_split(endpoint, host, sizeof(host), &port));
	connection->session = tls_session_create(
	    connection->tls, host[0] != '\0' ? host : "localhost");
	/* The first word is ours. */
	status = tls_session_decrypt(connection->session, slice_of("", 0),
	    &none, &connection->sealed, err);
	while (
	    status == STATUS_OK && !tls_session_is_ready(connection->session))
		status =
		    connection_move(connection, &none, &none, deadline_ns, err);
	buffer_deinit(&none);
	return status;
}

enum status
connection_open_plain(const char *endpoint, unsigned first_address,
    uint64_t deadline_ns, struct connection **out, struct error *err)
{
	int fd = -1;
	enum status status = endpoint[0] == '/'
	    ? connect_to_path(endpoint, deadline_ns, &fd, err)
	    : connect_to_host(endpoint, first_address, deadline_ns, &fd, err);

	*out = NULL;
	if (status != STATUS_OK)
		return status;
	if (fd < 0)
		return error_set(err, STATUS_UNAVAILABLE,
		    "cannot connect to %s: %s", endpoint, strerror(errno));
	*out = mem_new(sizeof(**out));
	(*out)->fd = fd;
	snprintf((*out)->endpoint, sizeof((*out)->endpoint), "%s", endpoint);
	return STATUS_OK;
}

enum status
connection_open(const char *endpoint, const struct tls_files *tls,
    uint64_t timeout_ms, struct connection **out, struct error *err)
{
	uint64_t deadline_ns = moment_ns_after(timeout_ms);
	enum status status =
	    connection_open_plain(endpoint, 0, deadline_ns, out, err);

	if (status != STATUS_OK || tls == NULL || endpoint[0] == '/')
		return status;
	status = connection_start_tls(*out, endpoint, tls, deadline_ns, err);
	if (status != STATUS_OK) {
		connection_close(*out);
		*out = NULL;
	}
	return status;
}

bool
connection_has_tls_failed(const struct connection *connection)
{
	return tls_session_has_failed(connection->session);
}

void
connection_close(struct connection *connection)
{
	if (connection == NULL)
		return;
	close(connection->fd);
	tls_session_close(connection->session);
	tls_close(connection->tls);
	buffer_deinit(&connection->sealed);
	mem_free(connection);
}

bool
connection_await_input(
    const struct connection *connection, uint64_t deadline_ns)
{
	return wait_for(connection->fd, POLLIN, deadline_ns) != 0;
}

static enum status
lost(const struct connection *connection, const char *why, struct error *err)
{
	return error_set(err, STATUS_UNAVAILABLE, "connection to %s: %s",
	    connection->endpoint, why);
}

/* Moves bytes as they are on the wire. */
static enum status
move_plain(struct connection *connection, struct buffer *output,
    struct buffer *input, uint64_t deadline_ns, struct error *err)
{
	bool has_output = buffer_size(output) > 0;
	int events = wait_for(connection->fd,
	    (short)(has_output ? POLLIN | POLLOUT : POLLIN), deadline_ns);
	ssize_t size;

	if (events == 0)
		return error_set(err, STATUS_TIMEOUT,
		    "connection to %s: timed out waiting for a reply",
		    connection->endpoint);
	/* Received first: a server that refuses says why before it closes. */
	if (events & (POLLIN | POLLHUP | POLLERR)) {
		size = recv(connection->fd,
		    buffer_reserve(input, RECEIVE_BYTES), RECEIVE_BYTES, 0);
		if (size == 0)
			return lost(connection, "closed by the server", err);
		if (size > 0) {
			buffer_commit(input, (size_t)size);
			return STATUS_OK;
		}
		if (errno != EAGAIN && errno != EINTR)
			return lost(connection, strerror(errno), err);
	}
	if (has_output && (events & POLLOUT)) {
		size = send(connection->fd, output->data + output->start,
		    buffer_size(output), MSG_NOSIGNAL);
		if (size > 0)
			buffer_consume(output, (size_t)size);
		else if (errno != EAGAIN && errno != EINTR)
			return lost(connection, strerror(errno), err);
	}
	return STATUS_OK;
}

/* What was sealed of the output leaves it when it is sent. */
static enum status
move_sealed(struct connection *connection, struct buffer *output,
    struct buffer *input, uint64_t deadline_ns, struct error *err)
{
	struct buffer came = {0};
	struct slice next = buffer_slice(output);
	enum status status = STATUS_OK;
	bool is_taken;

	next.size = u64_min(next.size, SEAL_BYTES_MAX);
	if (buffer_size(&connection->sealed) == 0 && next.size > 0) {
		status = tls_session_encrypt(connection->session, next,
		    &is_taken, &connection->sealed, err);
		connection->sealed_bytes = next.size;
	}
	if (status == STATUS_OK)
		status = move_plain(
		    connection, &connection->sealed, &came, deadline_ns, err);
	if (buffer_size(&connection->sealed) == 0) {
		buffer_consume(output, connection->sealed_bytes);
		connection->sealed_bytes = 0;
	}
	if (status == STATUS_OK && buffer_size(&came) > 0)
		status = tls_session_decrypt(connection->session,
		    buffer_slice(&came), input, &connection->sealed, err);
	buffer_deinit(&came);
	if (status == STATUS_IO)
		err->code = status = STATUS_UNAVAILABLE;
	return status;
}

enum status
connection_move(struct connection *connection, struct buffer *output,
    struct buffer *input, uint64_t deadline_ns, struct error *err)
{
	return connection->session == NULL
	    ? move_plain(connection, output, input, deadline_ns, err)
	    : move_sealed(connection, output, input, deadline_ns, err);
}
