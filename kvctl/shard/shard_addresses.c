#include "kvctl/shard/shard_addresses.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/failure_timeout.h"
#include "common/base/text.h"
#include "common/os/host.h"
#include "common/client/dial.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "kvctl/connect/node_client.h"

#define DIAL_TIMEOUT_MS failure_timeout(SILENCE_OF_SHARD, 3000)
#define UNUSABLE_FORMAT                                                       \
	"shard %u: node %s advertises %s, which other hosts cannot use: "     \
	"listen on another address or set shards.announce; if it listens on " \
	"all addresses, give kvctl one that other hosts can use"

static bool
list_has(const struct buffer *list, struct slice address)
{
	struct slice rest = buffer_slice(list);
	struct slice item;

	while (rest.size > 0) {
		(void)text_cut(&rest, ',', &item);
		if (slice_equal(item, address))
			return true;
	}
	return false;
}

bool
address_list_next(struct slice *list, char out[SHARD_ADDRESS_BYTES])
{
	struct slice item;

	if (list->size == 0)
		return false;
	(void)text_cut(list, ',', &item);
	text_copy(out, SHARD_ADDRESS_BYTES, item);
	return true;
}

void
address_list_add(
    struct buffer *list, struct slice addresses, const struct buffer *except)
{
	struct slice item;

	while (addresses.size > 0) {
		(void)text_cut(&addresses, ',', &item);
		if (item.size == 0 || list_has(list, item) ||
		    (except != NULL && list_has(except, item)))
			continue;
		if (buffer_size(list) > 0)
			buffer_append_byte(list, ',');
		buffer_append_slice(list, item);
	}
}

void
address_list_add_shard(struct buffer *list, const struct shard_info *info)
{
	address_list_add(list, slice_of_string(info->contact), NULL);
	for (size_t i = 0; i < info->node_count; i++)
		address_list_add(list,
		    slice_of_string(info->nodes[i].addresses[SHARD_PORT_TCP]),
		    NULL);
}

const char *
address_list_text(struct buffer *list)
{
	*buffer_reserve(list, 1) = '\0';
	return (const char *)buffer_slice(list).data;
}

/* From where an address can be used */

enum scope {
	SCOPE_NONE, /* a UNIX socket or a wildcard */
	SCOPE_LOOPBACK,
	SCOPE_THIS_HOST,
	SCOPE_REMOTE, /* also a name that does not resolve here */
};

static bool
is_loopback(const struct addrinfo *found)
{
	struct sockaddr_in6 v6;
	struct sockaddr_in v4;

	if (found->ai_family == AF_INET) {
		memcpy(&v4, found->ai_addr, sizeof(v4));
		return ntohl(v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
	}
	memcpy(&v6, found->ai_addr, sizeof(v6));
	return IN6_IS_ADDR_LOOPBACK(&v6.sin6_addr) ||
	    (IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr) &&
		v6.sin6_addr.s6_addr[12] == IN_LOOPBACKNET);
}

static bool
can_bind(const struct addrinfo *found)
{
	int fd = socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool is_bound;

	if (fd < 0)
		return false;
	is_bound = bind(fd, found->ai_addr, found->ai_addrlen) == 0;
	close(fd);
	return is_bound;
}

static enum scope
find_scope(const char *address)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
	char host[SHARD_ADDRESS_BYTES];
	struct addrinfo *found;
	enum scope scope;
	const char *port;

	if (address[0] == '/' ||
	    !host_split(address, host, sizeof(host), &port) ||
	    host_is_wildcard(host))
		return SCOPE_NONE;
	if (host_find(host, "0", &hints, &found) != 0)
		return SCOPE_REMOTE;
	if (!is_loopback(found))
		scope = can_bind(found) ? SCOPE_THIS_HOST : SCOPE_REMOTE;
	/* Debian resolves a host's own name to loopback, but only on it. */
	else if (strcasecmp(host, "localhost") != 0 &&
	    isalpha((uint8_t)host[0]))
		scope = SCOPE_THIS_HOST;
	else
		scope = SCOPE_LOOPBACK;
	freeaddrinfo(found);
	return scope;
}

static bool
is_usable(const char *address, bool is_remote)
{
	return find_scope(address) >=
	    (is_remote ? SCOPE_THIS_HOST : SCOPE_LOOPBACK);
}

bool
shard_addresses_are_remote(const struct shard_link *links, size_t count)
{
	char address[SHARD_ADDRESS_BYTES];
	struct buffer list = {0};
	bool is_remote = false;
	struct slice rest;

	for (size_t i = 0; i < count; i++)
		address_list_add_shard(&list, &links[i].info);
	rest = buffer_slice(&list);
	while (!is_remote && address_list_next(&rest, address))
		is_remote = find_scope(address) == SCOPE_REMOTE;
	buffer_deinit(&list);
	return is_remote;
}

void
shard_addresses_set_contact(struct shard_link *link, bool is_remote)
{
	const struct failover *nodes = node_client_failover(link->node);
	struct buffer list = {0};

	for (size_t i = 0; i < nodes->endpoint_count; i++) {
		struct slice address = slice_of_string(nodes->endpoints[i]);

		if (is_usable(nodes->endpoints[i], is_remote) &&
		    shard_text_is_valid(address) &&
		    buffer_size(&list) + 1 + address.size < SHARD_CONTACT_BYTES)
			address_list_add(&list, address, NULL);
	}
	if (buffer_size(&list) > 0)
		text_copy(link->info.contact, SHARD_CONTACT_BYTES,
		    buffer_slice(&list));
	buffer_deinit(&list);
}

/* Checks */

/* `is_required`: kvctl must reach it. A contact may name a stopped node. */
static enum exit_code
check_destination(const struct shard_link *link, const struct kvctl *kvctl,
    const char *address, bool is_required)
{
	struct shard_report report;
	struct error err;
	enum status status = shard_link_probe(kvctl, address, &report, &err);
	uint64_t instance_id = report.instance_id;
	bool is_enabled = report.is_enabled;

	shard_report_deinit(&report);
	if (status != STATUS_OK &&
	    (is_required || !failover_is_passing(status)))
		return kvctl_say(kvctl_exit_code(status),
		    "shard %u: cannot use its address %s: %s%s", link->number,
		    address, err.text,
		    is_required ? " (shards.announce sets the address that a "
				  "node advertises)"
				: "");
	if (status == STATUS_OK && instance_id != 0 &&
	    instance_id != link->report.instance_id)
		return kvctl_say(EXIT_REFUSED,
		    "shard %u: its address %s leads to another store; commas "
		    "separate the nodes of one shard, and spaces the shards",
		    link->number, address);
	if (status == STATUS_OK && !is_enabled)
		return kvctl_say(EXIT_REFUSED,
		    "shard %u: the node at %s does not have shards.enabled: "
		    "set it, and restart the node",
		    link->number, address);
	return EXIT_DONE;
}

static enum exit_code
check_contact(
    const struct shard_link *link, const struct kvctl *kvctl, bool is_remote)
{
	struct slice rest = slice_of_string(link->info.contact);
	bool has_several = strchr(link->info.contact, ',') != NULL;
	char address[SHARD_ADDRESS_BYTES];
	enum exit_code code = EXIT_DONE;

	while (code == EXIT_DONE && address_list_next(&rest, address)) {
		if (!is_usable(address, is_remote))
			return kvctl_say(EXIT_REFUSED,
			    "shard %u: the other shards cannot use the address "
			    "%s; give HOST:PORT as they reach it",
			    link->number, address);
		if (has_several)
			code = check_destination(link, kvctl, address, false);
	}
	return code;
}

static enum exit_code
check_node(const struct shard_link *link, const struct kvctl *kvctl,
    const struct shard_node *node, bool is_remote)
{
	if (node->addresses[SHARD_PORT_TCP][0] == '\0')
		return kvctl_say(EXIT_REFUSED,
		    "shard %u: node %s has not reported a tcp.addr, which the "
		    "other shards need",
		    link->number, node->name);
	for (size_t port = 0; port < SHARD_PORT_STATUS; port++) {
		const char *address = node->addresses[port];

		if (address[0] == '\0' || is_usable(address, is_remote))
			continue;
		if (port == SHARD_PORT_TCP)
			return kvctl_say(EXIT_REFUSED, UNUSABLE_FORMAT,
			    link->number, node->name, address);
		kvctl_warn(UNUSABLE_FORMAT, link->number, node->name, address);
	}
	if (node->addresses[SHARD_PORT_CLUSTER][0] == '\0')
		kvctl_warn("shard %u: node %s has no tcp.cluster_addr, so "
			   "Redis Cluster clients cannot reach it",
		    link->number, node->name);
	return check_destination(
	    link, kvctl, node->addresses[SHARD_PORT_TCP], true);
}

enum exit_code
shard_addresses_check(
    const struct shard_link *link, const struct kvctl *kvctl, bool is_remote)
{
	enum exit_code code = check_contact(link, kvctl, is_remote);

	if (code == EXIT_DONE && is_remote && link->admits_only_its_host)
		return kvctl_say(EXIT_REFUSED,
		    "shard %u: auth.access is local, so it refuses the shards "
		    "on other hosts",
		    link->number);
	if (link->has_sentinel)
		kvctl_warn(
		    "shard %u has a Sentinel port, but clients in "
		    "Sentinel mode reach only one shard; for database 0 they "
		    "need Redis Cluster mode",
		    link->number);
	for (size_t i = 0; code == EXIT_DONE && i < link->info.node_count; i++)
		if (link->info.nodes[i].is_up)
			code = check_node(
			    link, kvctl, &link->info.nodes[i], is_remote);
	return code;
}

/* Redirects */

static bool
accepts_connections(const char *address)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	char host[SHARD_ADDRESS_BYTES];
	struct addrinfo *found;
	const char *port;
	int fd;

	if (!host_split(address, host, sizeof(host), &port) ||
	    host_find(host, port, &hints, &found) != 0)
		return false;
	fd = dial(found, 0, moment_ns_after(DIAL_TIMEOUT_MS));
	freeaddrinfo(found);
	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

/*
 * A firewall may keep kvctl from the clients' ports, and all clients may be on
 * the shards' host. So the target only has to be as reachable as the source.
 */
static enum status
check_redirect(const struct shard_link *source, const struct shard_link *target,
    const struct shard_node *node, enum shard_port port, struct error *err)
{
	const struct shard_node *origin =
	    shard_info_choose_node(&source->info, port);
	const char *setting =
	    port == SHARD_PORT_CLUSTER ? "tcp.cluster_addr" : "http.addr";
	const char *address = node->addresses[port];

	if (origin == NULL || !is_usable(origin->addresses[port], false))
		return STATUS_OK;
	if (address[0] == '\0')
		error_set(err, STATUS_INVALID, "it has no %s", setting);
	else if (!is_usable(address, is_usable(origin->addresses[port], true)))
		error_set(err, STATUS_INVALID,
		    "other hosts cannot use its %s, %s", setting, address);
	else if (!accepts_connections(address) &&
	    accepts_connections(origin->addresses[port]))
		error_set(err, STATUS_INVALID,
		    "its %s, announced as %s, accepts no connection", setting,
		    address);
	else
		return STATUS_OK;
	return error_wrap(err,
	    "the clients of shard %u cannot follow their slots to node %s of "
	    "shard %u",
	    source->number, node->name, target->number);
}

enum status
shard_addresses_check_redirects(const struct shard_link *source,
    const struct shard_link *target, struct error *err)
{
	for (size_t i = 0; i < target->info.node_count; i++) {
		const struct shard_node *node = &target->info.nodes[i];

		if (node->is_up && shard_node_is_described(node) &&
		    (check_redirect(source, target, node, SHARD_PORT_CLUSTER,
			 err) != STATUS_OK ||
			check_redirect(source, target, node, SHARD_PORT_HTTP,
			    err) != STATUS_OK))
			return err->code;
	}
	return STATUS_OK;
}
