#include "kvctl/connect/ignored_endpoint.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/failure_timeout.h"
#include "common/os/host.h"
#include "common/client/failover.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/client_config.h"
#include "kvctl/connect/control.h"
#include "kvctl/connect/node_client.h"

#define SUPERVISOR_TIMEOUT_MS failure_timeout(SILENCE_OF_WORKER, 1000)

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

/* `bound` is the numeric address of a listener. */
static bool
reaches_address(const char *host, const char *bound)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
	char text[INET6_ADDRSTRLEN];
	struct addrinfo *found;
	bool reaches = false;

	if (host_find(
		host[0] != '\0' ? host : "localhost", "0", &hints, &found) != 0)
		return false;
	for (const struct addrinfo *at = found; at != NULL && !reaches;
	     at = at->ai_next)
		reaches = host_is_wildcard(bound)
		    ? is_of_this_host(at)
		    : getnameinfo(at->ai_addr, at->ai_addrlen, text,
			  sizeof(text), NULL, 0, NI_NUMERICHOST) == 0 &&
			strcmp(text, bound) == 0;
	freeaddrinfo(found);
	return reaches;
}

static bool
reaches_listener(const char *endpoint, const char *listener)
{
	char bound[ENDPOINT_BYTES_MAX];
	char host[ENDPOINT_BYTES_MAX];
	const char *bound_port;
	const char *port;

	return host_split(endpoint, host, sizeof(host), &port) &&
	    host_split(listener, bound, sizeof(bound), &bound_port) &&
	    strcmp(port, bound_port) == 0 && reaches_address(host, bound);
}

static bool
is_of_node(const char *endpoint, const json_t *server)
{
	char operator_socket[PATH_BYTES_MAX];
	const json_t *listener;
	size_t i;

	json_array_foreach(json_object_get(server, "listeners"), i, listener)
	{
		const char *address = field_text(listener, "address");

		if (is_same_file(endpoint, address) ||
		    reaches_listener(endpoint, address))
			return true;
	}
	path_join(operator_socket, field_text(server, "runtime_dir"),
	    CONTROL_OPERATOR_SOCKET);
	return is_same_file(endpoint, operator_socket);
}

static bool
names_own_node(const struct kvctl *kvctl, const char *endpoints)
{
	struct kvctl brief = *kvctl;
	struct failover nodes;
	struct error ignored;
	bool is_own = false;
	json_t *server;

	brief.timeout_ms = SUPERVISOR_TIMEOUT_MS;
	if (control_ask(&brief, "status", &server, &ignored) != STATUS_OK)
		return false;
	failover_init(&nodes, endpoints);
	for (size_t i = 0; i < nodes.endpoint_count && !is_own; i++)
		is_own = is_of_node(nodes.endpoints[i], server);
	failover_deinit(&nodes);
	json_decref(server);
	return is_own;
}

void
ignored_endpoint_warn(const struct kvctl *kvctl)
{
	const char *endpoints = NULL;
	struct client_config config;
	struct error ignored;

	/* A local verb works whatever the file has. */
	if (client_config_load(kvctl->arguments, &config, &ignored) ==
	    STATUS_OK)
		endpoints = client_config_text(&config, CLIENT_ENDPOINT);
	if (endpoints != NULL && endpoints[strspn(endpoints, ", ")] != '\0' &&
	    !names_own_node(kvctl, endpoints))
		(void)kvctl_say(EXIT_DONE,
		    "warning: this verb operates on the node of this host, and "
		    "ignores the endpoint %s (%s)",
		    endpoints, config.values[CLIENT_ENDPOINT].origin);
	client_config_deinit(&config);
}
