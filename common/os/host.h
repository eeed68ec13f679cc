/*
 * host - the addresses of a host, and listening there.
 *
 * Threads  Any; it may wait for a name server.
 */
#ifndef COMMON_OS_HOST_H
#define COMMON_OS_HOST_H

#include <netdb.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * getaddrinfo(), but that "localhost" always has an address: bare containers
 * have neither a file nor a server that says so.
 */
int host_find(const char *host, const char *port, const struct addrinfo *hints,
    struct addrinfo **found);

/*
 * Splits "name:port", "[::1]:port" or ":port", where `host` is empty; false
 * for anything else. `port` is the end of `text`, whatever stands there.
 */
bool
host_split(const char *text, char *host, size_t size_max, const char **port);

/* Returns the port that a socket is bound to; 0 if `fd` is not a TCP socket. */
uint16_t host_local_port(int fd);

/* Returns the system user at the other end of a UNIX socket, or UINT_MAX. */
unsigned host_peer_uid(int fd);

/* How the log names such a peer. */
#define HOST_UID_FORMAT "uid:%u"

/* Returns true for a host that means all addresses, such as "" or "::". */
bool host_is_wildcard(const char *host);

/* Returns false for a loopback address, and for a UNIX socket. */
bool host_is_public(const struct sockaddr_storage *address);

/*
 * A socket that listens at an address, for IPv4 too where that is the wildcard
 * of IPv6, and does not wait. -1 and errno on failure.
 */
int host_listen_at(const struct addrinfo *where, int backlog);

#endif
