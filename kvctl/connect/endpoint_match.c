#include "kvctl/connect/endpoint_match.h"

#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/host.h"

#define HOST_BYTES_MAX 320

static bool
is_same_file(const char *path, const char *other_path)
{
	struct stat other;
	struct stat file;

	return stat(path, &file) == 0 && stat(other_path, &other) == 0 &&
	    file.st_dev == other.st_dev && file.st_ino == other.st_ino;
}

/* Only an address of this host can be bound. Its port is 0. */
static bool
is_of_this_host(const struct addrinfo *address)
{
	int fd = socket(address->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool is_own =
	    fd >= 0 && bind(fd, address->ai_addr, address->ai_addrlen) == 0;

	if (fd >= 0)
		close(fd);
	return is_own;
}

/* Returns NULL for a name without addresses. */
static struct addrinfo *
resolve(const char *host)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
	struct addrinfo *found;

	return host_find(host[0] != '\0' ? host : "localhost", "0", &hints,
		   &found) == 0
	    ? found
	    : NULL;
}

static bool
has_address(const struct addrinfo *list, const struct addrinfo *address)
{
	for (; list != NULL; list = list->ai_next)
		if (list->ai_addrlen == address->ai_addrlen &&
		    memcmp(list->ai_addr, address->ai_addr, list->ai_addrlen) ==
			0)
			return true;
	return false;
}

static bool
reaches_host(struct endpoint *endpoint, const char *host, const char *target)
{
	bool is_wildcard = host_is_wildcard(target);
	struct addrinfo *targets;
	bool reaches = false;

	/* The name of a node that is down may have no address. */
	if (strcasecmp(host, target) == 0)
		return true;
	if (!endpoint->is_resolved)
		endpoint->found = resolve(host);
	endpoint->is_resolved = true;
	if (endpoint->found == NULL)
		return false;
	targets = is_wildcard ? NULL : resolve(target);
	for (const struct addrinfo *at = endpoint->found;
	     at != NULL && !reaches; at = at->ai_next)
		reaches = is_wildcard ? is_of_this_host(at)
				      : has_address(targets, at);
	if (targets != NULL)
		freeaddrinfo(targets);
	return reaches;
}

static bool
match_addresses(struct endpoint *endpoint, const char *address, bool needs_port)
{
	char target[HOST_BYTES_MAX];
	char host[HOST_BYTES_MAX];
	const char *target_port;
	const char *port;

	return host_split(endpoint->text, host, sizeof(host), &port) &&
	    host_split(address, target, sizeof(target), &target_port) &&
	    (!needs_port || strcmp(port, target_port) == 0) &&
	    reaches_host(endpoint, host, target);
}

void
endpoint_match_deinit(struct endpoint *endpoint)
{
	if (endpoint->found != NULL)
		freeaddrinfo(endpoint->found);
}

bool
endpoint_match(struct endpoint *endpoint, const char *address)
{
	return endpoint->text[0] == '/'
	    ? is_same_file(endpoint->text, address)
	    : match_addresses(endpoint, address, true);
}

bool
endpoint_match_host(struct endpoint *endpoint, const char *address)
{
	return match_addresses(endpoint, address, false);
}

bool
endpoint_match_text(const char *text, const char *address)
{
	struct endpoint endpoint = {.text = text};
	bool matches = endpoint_match(&endpoint, address);

	endpoint_match_deinit(&endpoint);
	return matches;
}
