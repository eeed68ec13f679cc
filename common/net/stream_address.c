/* The address of a stream's peer, as a number and as text. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "common/net/net_private.h"

/* No network of IPv6 has it: the 32 bits that these begin with are never 0. */
static uint64_t
number_of_user(int fd)
{
	struct ucred peer = {.uid = (uid_t)-1};
	socklen_t size = sizeof(peer);

	(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size);
	return ((uint64_t)peer.uid + 1) << 32;
}

void
stream_set_client(struct stream *stream, const struct stream_client *client)
{
	stream->client = client;
}

bool
stream_has_client(const struct stream *stream)
{
	return stream->client != NULL;
}

uint64_t
stream_network(const struct stream *stream)
{
	struct sockaddr_storage peer = {.ss_family = AF_UNSPEC};
	socklen_t size = sizeof(peer);
	const struct sockaddr_in *four = (const struct sockaddr_in *)&peer;
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)&peer;
	uint64_t network = 0;

	if (stream->client != NULL)
		return stream->client->network;
	(void)getpeername(stream->fd, (struct sockaddr *)&peer, &size);
	if (peer.ss_family == AF_UNIX)
		return number_of_user(stream->fd);
	if (peer.ss_family == AF_INET)
		return four->sin_addr.s_addr;
	if (peer.ss_family != AF_INET6)
		return 0;
	/* A mapped IPv4 address is in the last four bytes. */
	if (IN6_IS_ADDR_V4MAPPED(&six->sin6_addr))
		memcpy(&network, six->sin6_addr.s6_addr + 12, 4);
	else
		memcpy(&network, six->sin6_addr.s6_addr, sizeof(network));
	return network;
}

void
stream_print_address(
    const struct sockaddr_storage *address, char out[STREAM_PEER_BYTES_MAX])
{
	const struct sockaddr_in *four = (const struct sockaddr_in *)address;
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)address;
	char host[INET6_ADDRSTRLEN] = "";

	if (address->ss_family == AF_INET) {
		inet_ntop(AF_INET, &four->sin_addr, host, sizeof(host));
		snprintf(out, STREAM_PEER_BYTES_MAX, "%s:%u", host,
		    ntohs(four->sin_port));
	} else if (address->ss_family == AF_INET6 &&
	    IN6_IS_ADDR_V4MAPPED(&six->sin6_addr)) {
		inet_ntop(
		    AF_INET, six->sin6_addr.s6_addr + 12, host, sizeof(host));
		snprintf(out, STREAM_PEER_BYTES_MAX, "%s:%u", host,
		    ntohs(six->sin6_port));
	} else if (address->ss_family == AF_INET6) {
		inet_ntop(AF_INET6, &six->sin6_addr, host, sizeof(host));
		snprintf(out, STREAM_PEER_BYTES_MAX, "[%s]:%u", host,
		    ntohs(six->sin6_port));
	} else {
		snprintf(out, STREAM_PEER_BYTES_MAX, "%s",
		    address->ss_family == AF_UNIX ? "unix" : "gone");
	}
}

void
stream_peer(const struct stream *stream, char out[STREAM_PEER_BYTES_MAX])
{
	struct sockaddr_storage peer = {.ss_family = AF_UNSPEC};
	socklen_t size = sizeof(peer);

	if (stream->client != NULL) {
		memcpy(out, stream->client->peer, STREAM_PEER_BYTES_MAX);
		return;
	}
	(void)getpeername(stream->fd, (struct sockaddr *)&peer, &size);
	stream_print_address(&peer, out);
}
