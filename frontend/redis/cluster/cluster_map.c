#include "frontend/redis/cluster/cluster_map.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <jansson.h>

#include "common/base/mem.h"
#include "common/ipc/cluster_report.h"
#include "common/loop/loop.h"
#include "common/lsm/view/view_reader.h"
#include "common/os/file.h"
#include "common/os/host.h"
#include "common/worker/settings.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/server/client_address.h"

/* How often a node that serves all slots checks for another leader. */
#define LOOK_MS 100

#define REPORT_BYTES_MAX (1u << 18)

struct cluster_map *
cluster_map_create(const struct front *front, const char *address_key)
{
	struct cluster_map *map = mem_new(sizeof(*map));
	const char *port;

	map->front = front;
	map->address_key = address_key;
	map->count = 1;
	map->has_leader = front->reads == NULL;
	map->quorum_size = 1;
	if (settings_has(front->settings, address_key) &&
	    host_split(settings_string(front->settings, address_key),
		map->own_host, sizeof(map->own_host), &port))
		map->nodes[0].port = (unsigned)strtoul(port, NULL, 10);
	snprintf(map->nodes[0].id, sizeof(map->nodes[0].id), "%s00000000",
	    settings_string(front->settings, "store_id"));
	path_join(map->path, settings_string(front->settings, "runtime_dir"),
	    CLUSTER_REPORT_NAME);
	return map;
}

void
cluster_map_close(struct cluster_map *map)
{
	mem_free(map);
}

static const char *
text(const json_t *object, const char *name)
{
	const char *found = json_string_value(json_object_get(object, name));

	return found != NULL ? found : "";
}

/* Skips members that are down, or whose release has no cluster port. */
static void
take_member(struct cluster_map *map, const json_t *report, const json_t *member)
{
	bool is_self = json_is_true(json_object_get(member, "self"));
	bool is_up = json_is_true(json_object_get(member, "up"));
	bool is_leader = text(report, "leader")[0] != '\0' &&
	    strcmp(text(member, "name"), text(report, "leader")) == 0;
	size_t place = is_self ? 0 : map->count;
	struct cluster_map_node *node = &map->nodes[place];
	const char *port;

	map->has_leader |= is_leader && is_up;
	if (!is_self &&
	    (map->count == CLUSTER_MAP_NODES_MAX || !is_up ||
		!host_split(text(member, map->address_key), node->host,
		    sizeof(node->host), &port)))
		return;
	snprintf(node->id, sizeof(node->id), "%.16s%.24s", text(member, "id"),
	    text(report, "cluster"));
	snprintf(node->name, sizeof(node->name), "%s", text(member, "name"));
	node->server_id = strtoull(text(member, "id"), NULL, 16);
	node->is_voter = strcmp(text(member, "role"), "voter") == 0;
	node->is_leader = is_leader;
	if (is_leader)
		map->leader = place;
	if (is_self)
		return;
	node->port = (unsigned)strtoul(port, NULL, 10);
	map->count++;
}

void
cluster_map_take(struct cluster_map *map, struct slice text_of_report)
{
	json_t *report = json_loadb(
	    (const char *)text_of_report.data, text_of_report.size, 0, NULL);
	const json_t *member;
	size_t i;

	/*
	 * Without a known leader, this node serves all slots: a write waits
	 * here for the next leader, while a client that is redirected back and
	 * forth gives up.
	 */
	map->count = 1;
	map->leader = 0;
	map->has_leader = false;
	map->quorum_size = (uint64_t)json_integer_value(
	    json_object_get(report, "quorum_size"));
	map->epoch =
	    (uint64_t)json_integer_value(json_object_get(report, "term"));
	json_array_foreach(json_object_get(report, "members"), i, member)
	{
		take_member(map, report, member);
	}
	json_decref(report);
}

void
cluster_map_poll(struct cluster_map *map)
{
	struct buffer report = {0};
	struct error ignored;
	struct stat file;

	map->looked_ms = loop_now_ms(map->front->loop);
	if (stat(map->path, &file) != 0 ||
	    (file.st_ino == map->seen.st_ino &&
		file.st_mtim.tv_sec == map->seen.st_mtim.tv_sec &&
		file.st_mtim.tv_nsec == map->seen.st_mtim.tv_nsec))
		return;
	if (file_read_whole(file_system_real(), map->path, REPORT_BYTES_MAX,
		&report, &ignored) == STATUS_OK) {
		cluster_map_take(map, buffer_slice(&report));
		map->seen = file;
	}
	buffer_deinit(&report);
}

const struct cluster_map_node *
cluster_map_leader(struct cluster_map *map)
{
	/*
	 * Redirect only by the latest report. Otherwise, after an election, two
	 * nodes might redirect a client to each other.
	 */
	if (map->leader != 0 ||
	    loop_now_ms(map->front->loop) >= map->looked_ms + LOOK_MS)
		cluster_map_poll(map);
	return map->leader == 0 ? NULL : &map->nodes[map->leader];
}

void
cluster_map_locate(const struct cluster_map *map, const struct session *session,
    struct cluster_map_node *node)
{
	char address[RESP_ADDRESS_BYTES_MAX];
	const char *port;

	if (node->server_id != map->nodes[0].server_id)
		return;
	if (!host_is_wildcard(map->own_host)) {
		memcpy(node->host, map->own_host, sizeof(node->host));
		return;
	}
	resp_client_local(session, address);
	/* An older supervisor does not pass the address of the cluster port. */
	if (host_split(address, node->host, sizeof(node->host), &port) &&
	    node->port == 0)
		node->port = (unsigned)strtoul(port, NULL, 10);
}

void
cluster_map_refresh(struct cluster_map *map, const struct session *session)
{
	cluster_map_poll(map);
	map->sequence = view_reader_sequence(map->front->reader);
	cluster_map_locate(map, session, &map->nodes[0]);
}
