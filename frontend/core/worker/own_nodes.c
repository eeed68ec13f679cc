#include "frontend/core/worker/own_nodes.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <jansson.h>

#include "common/base/mem.h"
#include "common/codec/json_field.h"
#include "common/ipc/cluster_report.h"
#include "common/net/stream.h"
#include "common/os/file.h"
#include "common/os/host.h"
#include "common/os/path.h"
#include "common/engine/shard/shard_instance.h"
#include "common/protocols/status/cluster_voters.h"
#include "common/worker/settings.h"

#define HOST_BYTES 256

static const struct {
	enum config_key own;
	const char *field; /* of each member in the report */
} addresses[SHARD_PORT_COUNT] = {
    [SHARD_PORT_TCP] = {DERIVED_TCP_ADDR, "tcp_addr"},
    [SHARD_PORT_CLUSTER] = {DERIVED_CLUSTER_ADDR, "cluster_addr"},
    [SHARD_PORT_HTTP] = {DERIVED_HTTP_ADDR, "http_addr"},
    [SHARD_PORT_STATUS] = {DERIVED_STATUS_ADDR, "status_addr"},
};

struct own_nodes {
	const struct settings *settings;
	struct stat seen; /* the report that was read last */
	struct shard_info members; /* from it; none unless this node is one */
	bool is_non_voter;
	size_t self;
};

struct own_nodes *
own_nodes_create(const struct settings *settings)
{
	struct own_nodes *nodes = mem_new(sizeof(*nodes));

	nodes->settings = settings;
	return nodes;
}

void
own_nodes_reconfigure(struct own_nodes *nodes, const struct settings *settings)
{
	nodes->settings = settings;
}

void
own_nodes_close(struct own_nodes *nodes)
{
	if (nodes == NULL)
		return;
	shard_info_deinit(&nodes->members);
	mem_free(nodes);
}

/* Leaves `out` empty if a row could not hold the text. */
static void
copy_text(char *out, size_t size, const char *text)
{
	size_t length = strlen(text);

	out[0] = '\0';
	if (length < size && shard_text_is_valid(slice_of(text, length)))
		memcpy(out, text, length + 1);
}

static void
decode_member(
    const json_t *report, const json_t *member, struct shard_node *node)
{
	snprintf(node->id, sizeof(node->id), "%.16s%.24s",
	    field_text(member, "id"), field_text(report, "cluster"));
	copy_text(node->name, sizeof(node->name), field_text(member, "name"));
	node->is_up = field_is_true(member, "up");
	node->is_leader = field_text(report, "leader")[0] != '\0' &&
	    strcmp(field_text(member, "name"), field_text(report, "leader")) ==
		0;
	node->is_enabled = field_is_true(member, "shards_enabled");
	for (size_t port = 0; port < SHARD_PORT_COUNT; port++)
		copy_text(node->addresses[port], SHARD_ADDRESS_BYTES,
		    field_text(member, addresses[port].field));
}

static void
decode_report(struct own_nodes *nodes, struct slice text)
{
	json_t *report =
	    json_loadb((const char *)text.data, text.size, 0, NULL);
	const json_t *members = json_object_get(report, "members");
	const json_t *self = NULL;

	shard_info_deinit(&nodes->members);
	nodes->members.term = (uint64_t)field_number(report, "term");
	nodes->self = SIZE_MAX;
	for (size_t i = 0; i < json_array_size(members) && i < SHARD_NODES_MAX;
	     i++) {
		const json_t *member = json_array_get(members, i);

		if (field_is_true(member, "self")) {
			self = member;
			nodes->self = nodes->members.node_count;
		}
		if (cluster_is_voter(report, member))
			decode_member(report, member,
			    shard_info_add_node(&nodes->members));
	}
	nodes->is_non_voter = self != NULL && !cluster_is_voter(report, self);
	if (nodes->is_non_voter) {
		nodes->self = nodes->members.node_count;
		decode_member(
		    report, self, shard_info_add_node(&nodes->members));
	}
	if (nodes->self == SIZE_MAX)
		shard_info_deinit(&nodes->members);
	json_decref(report);
}

static void
refresh_members(struct own_nodes *nodes)
{
	char path[PATH_BYTES_MAX];
	struct buffer report = {0};
	struct error ignored;
	struct stat file;

	path_join(path, settings_string(nodes->settings, CONFIG_RUNTIME_DIR),
	    CLUSTER_REPORT_NAME);
	if (stat(path, &file) != 0 ||
	    (file.st_ino == nodes->seen.st_ino &&
		file.st_mtim.tv_sec == nodes->seen.st_mtim.tv_sec &&
		file.st_mtim.tv_nsec == nodes->seen.st_mtim.tv_nsec))
		return;
	if (file_read_whole(file_system_real(), path, CLUSTER_REPORT_BYTES_MAX,
		&report, &ignored) == STATUS_OK) {
		decode_report(nodes, buffer_slice(&report));
		nodes->seen = file;
	}
	buffer_deinit(&report);
}

bool
own_nodes_is_non_voter(const struct own_nodes *nodes)
{
	return nodes->is_non_voter;
}

bool
own_nodes_have_sharder(struct own_nodes *nodes)
{
	refresh_members(nodes);
	return shard_instance_has_sharder(&nodes->members);
}

static void
find_own_host(const struct settings *settings, int fd, char host[HOST_BYTES])
{
	struct sockaddr_storage local = {.ss_family = AF_UNSPEC};
	char address[STREAM_PEER_BYTES_MAX];
	socklen_t size = sizeof(local);
	const char *port;

	if (fd >= 0 && getsockname(fd, (struct sockaddr *)&local, &size) == 0 &&
	    (local.ss_family == AF_INET || local.ss_family == AF_INET6)) {
		stream_print_address(&local, address);
		if (host_split(address, host, HOST_BYTES, &port))
			return;
	}
	copy_text(host, HOST_BYTES,
	    settings_string_or(settings, DERIVED_DEFAULT_HOST, ""));
}

static void
describe_self(const struct settings *settings, int fd, struct shard_node *node)
{
	char own_host[HOST_BYTES] = "";

	node->is_up = true;
	node->is_enabled = settings_is(settings, CONFIG_SHARDS_ENABLED, "yes");
	for (size_t i = 0; i < SHARD_PORT_COUNT; i++) {
		const char *address =
		    settings_string_or(settings, addresses[i].own, "");
		char host[HOST_BYTES];
		const char *port;

		copy_text(node->addresses[i], SHARD_ADDRESS_BYTES, address);
		if (!host_split(address, host, sizeof(host), &port) ||
		    !host_is_wildcard(host))
			continue;
		if (own_host[0] == '\0')
			find_own_host(settings, fd, own_host);
		snprintf(node->addresses[i], SHARD_ADDRESS_BYTES,
		    strchr(own_host, ':') != NULL ? "[%s]:%.5s" : "%s:%.5s",
		    own_host, port);
	}
}

size_t
own_nodes_describe(struct own_nodes *nodes, bool is_cluster, int client_fd,
    struct shard_info *info)
{
	const struct settings *settings = nodes->settings;
	size_t self = 0;

	if (is_cluster)
		refresh_members(nodes);
	if (is_cluster && nodes->members.node_count > 0) {
		self = nodes->self;
		info->term = nodes->members.term;
		for (size_t i = 0; i < nodes->members.node_count; i++)
			*shard_info_add_node(info) = nodes->members.nodes[i];
	} else {
		struct shard_node *node = shard_info_add_node(info);

		snprintf(node->id, sizeof(node->id), "%.32s00000000",
		    settings_string(settings, DERIVED_STORE_ID));
		copy_text(node->name, sizeof(node->name),
		    settings_string(settings, CONFIG_NODE_ID));
		node->is_leader = !is_cluster;
	}
	describe_self(settings, client_fd, &info->nodes[self]);
	return self;
}
