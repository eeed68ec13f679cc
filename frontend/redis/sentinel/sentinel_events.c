#include "frontend/redis/sentinel/sentinel_events.h"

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
	} else if (events->master.server_id != previous.server_id) {
		publish_event(
		    sentinel, "+switch-master", format_switch, &previous);
		publish_event(sentinel, "+slave", format_replica, &previous);
	} else if (events->is_master_down != was_down) {
		publish_event(sentinel, was_down ? "-sdown" : "+sdown",
		    format_master, &previous);
	}
}

static bool
is_known_sentinel(const struct sentinel_events *events, uint64_t server_id)
{
	for (size_t i = 0; i < events->sentinel_count; i++)
		if (events->sentinel_ids[i] == server_id)
			return true;
	return false;
}

static void
publish_sentinels(struct sentinel *sentinel)
{
	const struct cluster_map *map = sentinel->sentinels;
	struct sentinel_events *events = &sentinel->events;

	/* The first node of a map is this one. */
	for (size_t i = 1; i < map->count; i++)
		if (!is_known_sentinel(events, map->nodes[i].server_id))
			publish_event(sentinel, "+sentinel", format_sentinel,
			    &map->nodes[i]);
	for (size_t i = 0; i < map->count; i++)
		events->sentinel_ids[i] = map->nodes[i].server_id;
	events->sentinel_count = map->count;
}

void
sentinel_events_publish(struct sentinel *sentinel)
{
	publish_master(sentinel);
	if (sentinel->events.has_master)
		publish_sentinels(sentinel);
}
