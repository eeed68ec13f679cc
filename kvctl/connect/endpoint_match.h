/*
 * endpoint_match - compares an endpoint with addresses, without connecting to
 * it. Its name is resolved at most once, and only if a comparison needs that.
 */
#ifndef KVCTL_CONNECT_ENDPOINT_MATCH_H
#define KVCTL_CONNECT_ENDPOINT_MATCH_H

#include <stdbool.h>

struct addrinfo;

/* Start with a zeroed struct but for `text`. */
struct endpoint {
	const char *text; /* HOST:PORT, or the path of a file; borrowed */
	bool is_resolved;
	struct addrinfo *found; /* NULL if the name has no address */
};

void endpoint_match_deinit(struct endpoint *endpoint);

/*
 * Returns true if a connection to the endpoint arrives at `address`. A wildcard
 * in `address` means this host.
 */
bool endpoint_match(struct endpoint *endpoint, const char *address);

/* Like endpoint_match() for HOST:PORT, but ignores the ports. */
bool endpoint_match_host(struct endpoint *endpoint, const char *address);

/* Like endpoint_match(), for a single comparison. */
bool endpoint_match_text(const char *text, const char *address);

#endif
