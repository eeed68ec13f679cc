#include "frontend/redis/sentinel/sentinel_events.h"

#include <string.h>

#include "common/handover/state_coder.h"
#include "frontend/redis/pubsub/resp_messages.h"
#include "frontend/redis/pubsub/subscribers.h"
#include "frontend/redis/sentinel/sentinel.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"

/* Appends the text of an event about `node`. */
typedef void event_format(struct buffer *text, const char *name,
    const struct cluster_map_node *master, const struct cluster_map_node *node);

static void
format_master(struct buffer *text, const char *name,
    const struct cluster_map_node *master, const struct cluster_map_node *node)
{
	buffer_printf(text, "master %s %s %u", name, node->host, node->port);
}

static void
format_switch(struct buffer *text, const char *name,
    const struct cluster_map_node *master, const struct cluster_map_node *node)
{
	buffer_printf(text, "%s %s %u %s %u", name, node->host, node->port,
	    master->host, master->port);
}

static void
format_replica(struct buffer *text, const char *name,
    const struct cluster_map_node *master, const struct cluster_map_node *node)
{
	buffer_printf(text, "slave %s:%u %s %u @ %s %s %u", node->host,
	    node->port, node->host, node->port, name, master->host,
	    master->port);
}

static void
format_sentinel(struct buffer *text, const char *name,
    const struct cluster_map_node *master, const struct cluster_map_node *node)
{
	buffer_printf(text, "sentinel %s %s %u @ %s %s %u", node->id,
	    node->host, node->port, name, master->host, master->port);
}

/* The text is made for each subscriber, as this node's host may differ. */
static void
publish_event(const struct sentinel *sentinel, const char *channel,
    event_format *format, const struct cluster_map_node *subject)
{
	struct resp_server *server = sentinel->tcp->resp;
	struct resp_subscriber *subscriber;
	struct buffer text = {0};

	TAILQ_FOREACH(subscriber, &server->sentinel_subscribers->all, link) {
		const struct session *session = subscriber->resp->session;
		struct cluster_map_node master = sentinel->events.master;
		struct cluster_map_node node = *subject;

		if (session->stream == NULL)
			continue;
		cluster_map_locate(sentinel->masters, session, &master);
		cluster_map_locate(sentinel->masters, session, &node);
		buffer_clear(&text, SIZE_MAX);
		format(&text, sentinel->master_name, &master, &node);
		resp_messages_send(subscriber,
		    &(struct message){.channel = slice_of_string(channel),
			.text = buffer_slice(&text)});
	}
	buffer_deinit(&text);
}

/*
 * A node can return at another address. This node's host depends on the client,
 * and its worker restarts when the configured address changes.
 */
static bool
is_same_instance(const struct sentinel *sentinel,
    const struct cluster_map_node *a, const struct cluster_map_node *b)
{
	return a->server_id == b->server_id &&
	    (a->server_id == sentinel->masters->nodes[0].server_id ||
		(a->port == b->port && strcmp(a->host, b->host) == 0));
}

static void
publish_master(struct sentinel *sentinel)
{
	const struct cluster_map *map = sentinel->masters;
	struct sentinel_events *events = &sentinel->events;
	struct cluster_map_node previous = events->master;
	bool was_down = events->is_master_down;
	bool had_master = events->has_master;

	events->is_master_down = !map->has_leader;
	if (map->has_leader) {
		events->has_master = true;
		events->master = map->nodes[map->leader];
	}
	if (!events->has_master)
		return;
	if (!had_master) {
		publish_event(
		    sentinel, "+switch-master", format_switch, &events->master);
	} else if (!is_same_instance(sentinel, &events->master, &previous)) {
		publish_event(
		    sentinel, "+switch-master", format_switch, &previous);
		/* publish_replicas() reports a node that is listed. */
		if (sentinel->tcp->resp->replicas == NULL ||
		    !previous.reports_replica ||
		    previous.server_id == events->master.server_id)
			publish_event(
			    sentinel, "+slave", format_replica, &previous);
	} else if (events->is_master_down != was_down) {
		publish_event(sentinel, was_down ? "-sdown" : "+sdown",
		    format_master, &previous);
	}
}

static const struct cluster_map_node *
find_instance(const struct sentinel *sentinel,
    const struct sentinel_instances *instances,
    const struct cluster_map_node *node)
{
	for (size_t i = 0; i < instances->count; i++)
		if (is_same_instance(sentinel, &instances->nodes[i], node))
			return &instances->nodes[i];
	return NULL;
}

/* Publishes how `now` differs from `known`, and then updates `known`. */
static void
publish_changes(const struct sentinel *sentinel,
    struct sentinel_instances *known, const struct sentinel_instances *now,
    const char *added_channel, event_format *format)
{
	for (size_t i = 0; i < known->count; i++) {
		const struct cluster_map_node *node = &known->nodes[i];

		if (node->is_up && find_instance(sentinel, now, node) == NULL &&
		    !is_same_instance(sentinel, node, &sentinel->events.master))
			publish_event(sentinel, "+sdown", format, node);
	}
	for (size_t i = 0; i < now->count; i++) {
		const struct cluster_map_node *node = &now->nodes[i];
		const struct cluster_map_node *before =
		    find_instance(sentinel, known, node);

		if (before != NULL && before->is_up == node->is_up)
			continue;
		if (before != NULL && node->is_up)
			publish_event(sentinel, "-sdown", format, node);
		publish_event(sentinel, node->is_up ? added_channel : "+sdown",
		    format, node);
	}
	*known = *now;
}

static void
publish_replicas(struct sentinel *sentinel)
{
	const struct cluster_map *map = sentinel->masters;
	struct sentinel_instances now = {0};

	for (size_t i = 0; i < map->count + map->down_count; i++)
		if (sentinel_lists_replica(sentinel, i))
			now.nodes[now.count++] = map->nodes[i];
	publish_changes(sentinel, &sentinel->events.replicas, &now, "+slave",
	    format_replica);
}

static void
publish_sentinels(struct sentinel *sentinel)
{
	const struct cluster_map *map = sentinel->sentinels;
	struct sentinel_instances now = {0};

	/* The first node of a map is this one. */
	for (size_t i = 1; i < map->count + map->down_count; i++)
		now.nodes[now.count++] = map->nodes[i];
	publish_changes(sentinel, &sentinel->events.sentinels, &now,
	    "+sentinel", format_sentinel);
}

void
sentinel_events_publish(struct sentinel *sentinel)
{
	publish_master(sentinel);
	if (sentinel->masters->has_leader)
		publish_replicas(sentinel);
	if (sentinel->events.has_master)
		publish_sentinels(sentinel);
}

/* Has only the fields that events use. */
static void
code_node(struct cluster_map_node *node, struct state_coder *coder)
{
	state_text(coder, node->id, sizeof(node->id));
	state_text(coder, node->host, sizeof(node->host));
	STATE_NUMBER(coder, node->port, UINT16_MAX);
	STATE_NUMBER(coder, node->server_id, UINT64_MAX);
	node->is_up = state_flag(coder, node->is_up);
	node->reports_replica = state_flag(coder, node->reports_replica);
}

static void
code_instances(struct sentinel_instances *instances, struct state_coder *coder)
{
	STATE_NUMBER(coder, instances->count, CLUSTER_MAP_NODES_MAX);
	for (size_t i = 0; i < instances->count; i++)
		code_node(&instances->nodes[i], coder);
}

void
sentinel_events_code(struct sentinel_events *events, struct state_coder *coder)
{
	events->has_master = state_flag(coder, events->has_master);
	events->is_master_down = state_flag(coder, events->is_master_down);
	code_node(&events->master, coder);
	code_instances(&events->replicas, coder);
	code_instances(&events->sentinels, coder);
}
