#include "frontend/redis/server/client_address.h"

#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "frontend/core/session/session.h"

typedef int get_address(int fd, struct sockaddr *address, socklen_t *size);

static void
print_address(const struct session *session, get_address *get,
    char out[RESP_ADDRESS_BYTES_MAX])
{
	int fd = stream_fd(session->stream);
	struct sockaddr_storage address = {.ss_family = AF_UNSPEC};
	socklen_t size = sizeof(address);
	const struct sockaddr_un *path = (const struct sockaddr_un *)&address;

	(void)get(fd, (struct sockaddr *)&address, &size);
	if (address.ss_family == AF_INET || address.ss_family == AF_INET6) {
		stream_print_address(&address, out);
		return;
	}
	/* A UNIX socket's client has no address, so use the socket's path. */
	size = sizeof(address);
	(void)getsockname(fd, (struct sockaddr *)&address, &size);
	snprintf(out, RESP_ADDRESS_BYTES_MAX, "%s:0",
	    address.ss_family == AF_UNIX ? path->sun_path : "gone");
}

void
resp_client_peer(
    const struct session *session, char out[RESP_ADDRESS_BYTES_MAX])
{
	if (stream_has_client(session->stream))
		stream_peer(session->stream, out);
	else
		print_address(session, getpeername, out);
}

void
resp_client_local(
    const struct session *session, char out[RESP_ADDRESS_BYTES_MAX])
{
	print_address(session, getsockname, out);
}
