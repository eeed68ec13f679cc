#include "common/os/host.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

int
host_find(const char *host, const char *port, const struct addrinfo *hints,
    struct addrinfo **found)
{
	int result = getaddrinfo(host, port, hints, found);

	if (result == 0 || host == NULL || strcasecmp(host, "localhost") != 0)
		return result;
	return getaddrinfo("127.0.0.1", port, hints, found);
}

bool
host_split(const char *text, char *host, size_t size_max, const char **port)
{
	const char *colon = strrchr(text, ':');
	size_t size = colon == NULL ? 0 : (size_t)(colon - text);

	if (colon == NULL || colon[1] == '\0')
		return false;
	if (size >= 2 && text[0] == '[' && text[size - 1] == ']') {
		text++;
		size -= 2;
	}
	if (size >= size_max)
		return false;
	memcpy(host, text, size);
	host[size] = '\0';
	*port = colon + 1;
	return true;
}

uint16_t
host_local_port(int fd)
{
	struct sockaddr_storage address = {0};
	socklen_t size = sizeof(address);

	if (getsockname(fd, (struct sockaddr *)&address, &size) != 0)
		return 0;
	if (address.ss_family == AF_INET)
		return ntohs(((struct sockaddr_in *)&address)->sin_port);
	if (address.ss_family == AF_INET6)
		return ntohs(((struct sockaddr_in6 *)&address)->sin6_port);
	return 0;
}

unsigned
host_peer_uid(int fd)
{
	struct ucred peer = {.uid = (uid_t)-1};
	socklen_t size = sizeof(peer);

	(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size);
	return peer.uid;
}

bool
host_is_wildcard(const char *host)
{
	return host[0] == '\0' || strcmp(host, "0.0.0.0") == 0 ||
	    strcmp(host, "::") == 0;
}

int
host_listen_at(const struct addrinfo *where, int backlog)
{
	int fd = socket(where->ai_family,
	    SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, where->ai_protocol);
	int yes = 1;
	int no = 0;
	int errnum;

	if (fd < 0)
		return -1;
	/* Connections of the last run that linger do not hold the port. */
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)) == 0 &&
	    /* The wildcard of IPv6 takes IPv4 clients too. */
	    (where->ai_family != AF_INET6 ||
		setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof(no)) ==
		    0) &&
	    bind(fd, where->ai_addr, where->ai_addrlen) == 0 &&
	    listen(fd, backlog) == 0)
		return fd;
	errnum = errno;
	close(fd);
	errno = errnum;
	return -1;
}

bool
host_is_public(const struct sockaddr_storage *address)
{
	static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
	const struct sockaddr_in *four = (const struct sockaddr_in *)address;
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)address;

	switch (address->ss_family) {
	case AF_UNIX:
		return false;
	case AF_INET:
		return ntohl(four->sin_addr.s_addr) >> 24 != 127;
	case AF_INET6:
		if (memcmp(&six->sin6_addr, mapped, sizeof(mapped)) == 0)
			return six->sin6_addr.s6_addr[12] != 127;
		return !IN6_IS_ADDR_LOOPBACK(&six->sin6_addr);
	default:
		return true;
	}
}
