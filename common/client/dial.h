/*
 * dial - connects a socket to whichever of a host's addresses answers first.
 *
 * An address that drops packets delays the next one by a quarter of a second
 * only, and a slow address can still win (RFC 8305).
 *
 * Threads  Any.
 */
#ifndef COMMON_CLIENT_DIAL_H
#define COMMON_CLIENT_DIAL_H

#include <stdint.h>

struct addrinfo;

/*
 * Starts with address number `first`, modulo their count. Returns a
 * non-blocking socket, or -1 and errno. The deadline is on the monotonic clock.
 */
int
dial(const struct addrinfo *addresses, unsigned first, uint64_t deadline_ns);

#endif
