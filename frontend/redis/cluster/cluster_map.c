#include "frontend/redis/cluster/cluster_map.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <jansson.h>

#include "common/base/mem.h"
#include "common/codec/json_field.h"
#include "common/ipc/cluster_report.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/file.h"
#include "common/os/host.h"
#include "common/protocols/status/cluster_voters.h"
#include "common/worker/settings.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/server/client_address.h"

/* How often a node that serves all slots checks for another leader. */
#define LOOK_MS 100

struct cluster_map *
cluster_map_create(const struct front *front, enum config_key own_address,
    const char *address_key)
{
	struct cluster_map *map = mem_new(sizeof(*map));

	map->front = front;
	map->own_address = own_address;
	map->address_key = address_key;
	map->count = 1;
	map->has_leader = front->reads == NULL;
	map->quorum_size = 1;
	cluster_map_reconfigure(map);
	snprintf(map->nodes[0].id, sizeof(map->nodes[0].id), "%s00000000",
	    settings_string(front->settings, DERIVED_STORE_ID));
	path_join(map->path,
	    settings_string(front->settings, CONFIG_RUNTIME_DIR),
	    CLUSTER_REPORT_NAME);
	return map;
}

void
cluster_map_reconfigure(struct cluster_map *map)
{
	const struct settings *settings = map->front->settings;
	const char *port;

	if (settings_has(settings, map->own_address) &&
	    host_split(settings_string(settings, map->own_address),
		map->own_host, sizeof(map->own_host), &port))
		map->nodes[0].port = (unsigned)strtoul(port, NULL, 10);
}

void
cluster_map_close(struct cluster_map *map)
{
	mem_free(map);
}

static bool
is_leader(const json_t *report, const json_t *member)
{
	return field_text(report, "leader")[0] != '\0' &&
	    strcmp(field_text(member, "name"), field_text(report, "leader")) ==
	    0;
}

static void
decode_member(
    const json_t *report, const json_t *member, struct cluster_map_node *node)
{
	snprintf(node->id, sizeof(node->id), "%.16s%.24s",
	    field_text(member, "id"), field_text(report, "cluster"));
	snprintf(
	    node->name, sizeof(node->name), "%s", field_text(member, "name"));
	node->server_id = strtoull(field_text(member, "id"), NULL, 16);
	node->is_voter = strcmp(field_text(member, "role"), "voter") == 0;
	node->is_leader = is_leader(report, member);
	node->is_up = field_is_true(member, "up");
	node->lag_ms = (uint64_t)field_number(member, "lag_ms");
	node->reports_replica = field_is_true(member, "reports_replica") &&
	    strcmp(field_text(member, "role"), "spare") != 0;
}

/* Returns false if the member is not listed, or does not have the port. */
static bool
decode_peer(struct cluster_map *map, const json_t *report, const json_t *member)
{
	size_t index = map->count + map->down_count;
	struct cluster_map_node *node = &map->nodes[index];
	const char *port;

	if (index == CLUSTER_MAP_NODES_MAX ||
	    !cluster_advertises(report, member) ||
	    !host_split(field_text(member, map->address_key), node->host,
		sizeof(node->host), &port))
		return false;
	node->port = (unsigned)strtoul(port, NULL, 10);
	decode_member(report, member, node);
	return true;
}

static void
add_if_up(struct cluster_map *map, const json_t *report, const json_t *member)
{
	map->has_leader |=
	    is_leader(report, member) && field_is_true(member, "up");
	if (field_is_true(member, "self")) {
		decode_member(report, member, &map->nodes[0]);
	} else if (field_is_true(member, "up") &&
	    decode_peer(map, report, member)) {
		if (is_leader(report, member))
			map->leader = map->count;
		map->count++;
	}
}

static void
add_if_down(struct cluster_map *map, const struct cluster_map *previous,
    const json_t *report, const json_t *member)
{
	struct cluster_map_node *node;

	if (field_is_true(member, "self") || field_is_true(member, "up") ||
	    !decode_peer(map, report, member))
		return;
	node = &map->nodes[map->count + map->down_count++];
	node->down_since_ms = map->looked_ms;
	for (size_t i = 0; i < previous->down_count; i++) {
		const struct cluster_map_node *known =
		    &previous->nodes[previous->count + i];

		if (known->server_id == node->server_id)
			node->down_since_ms = known->down_since_ms;
	}
}

/* A member can be up before its HELLO has named its ports. */
static bool
is_unknown(const struct cluster_map *map, const json_t *member)
{
	return !field_is_true(member, "self") &&
	    field_text(member, "version")[0] == '\0' &&
	    field_text(member, map->address_key)[0] == '\0';
}

void
cluster_map_take(struct cluster_map *map, struct slice text_of_report)
{
	json_t *report = json_loadb(
	    (const char *)text_of_report.data, text_of_report.size, 0, NULL);
	const json_t *members = json_object_get(report, "members");
	const struct cluster_map previous = *map;

	/*
	 * Without a known leader, this node serves all slots: a write waits
	 * here for the next leader, while a client that is redirected back and
	 * forth gives up.
	 */
	map->count = 1;
	map->down_count = map->unknown_count = 0;
	map->leader = 0;
	map->has_leader = false;
	map->is_copying =
	    field_number(json_object_get(report, "copy"), "index") > 0;
	map->quorum_size = (uint64_t)field_number(report, "quorum_size");
	map->epoch = (uint64_t)field_number(report, "term");
	for (size_t i = 0; i < json_array_size(members); i++)
		add_if_up(map, report, json_array_get(members, i));
	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		add_if_down(map, &previous, report, member);
		map->unknown_count += is_unknown(map, member) &&
		    cluster_advertises(report, member);
	}
	json_decref(report);
}

bool
cluster_map_is_replica(const struct cluster_map *map, size_t index)
{
	return map->has_leader && map->nodes[map->leader].is_leader &&
	    index != map->leader && map->nodes[index].reports_replica;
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
	if (file_read_whole(file_system_real(), map->path,
		CLUSTER_REPORT_BYTES_MAX, &report, &ignored) == STATUS_OK) {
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
	/* If the settings name no port, it is the one that the client uses. */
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
