#include "frontend/redis/sentinel/sentinel.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "common/worker/settings.h"
#include "frontend/redis/sentinel/role_change.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"

#define POLL_MS 100

static void
on_timer(void *context)
{
	struct sentinel *sentinel = context;

	cluster_map_poll(sentinel->masters);
	cluster_map_poll(sentinel->sentinels);
	sentinel_events_publish(sentinel);
	sentinel_failover_poll(&sentinel->failover);
	isolation_poll(&sentinel->isolation, sentinel->tcp->front);
	role_change_poll(sentinel);
	loop_timer_start(sentinel->timer, POLL_MS);
}

static enum sentinel_gate
read_gate(const struct settings *settings)
{
	if (settings_is(settings, CONFIG_TCP_SENTINEL_CLOSES_AT, "hello"))
		return GATE_HELLO;
	return settings_is(settings, CONFIG_TCP_SENTINEL_CLOSES_AT, "ping")
	    ? GATE_PING
	    : GATE_QUERY;
}

struct sentinel *
sentinel_create(struct tcp_shared *tcp)
{
	struct front *front = tcp->front;
	struct sentinel *sentinel;

	if (!settings_has(front->settings, DERIVED_SENTINEL_FD))
		return NULL;
	sentinel = mem_new(sizeof(*sentinel));
	sentinel->tcp = tcp;
	sentinel->masters =
	    cluster_map_create(front, DERIVED_MASTER_ADDR, "master_addr");
	sentinel->sentinels =
	    cluster_map_create(front, DERIVED_SENTINEL_ADDR, "sentinel_addr");
	sentinel_reconfigure(sentinel);
	sentinel->failover.front = front;
	sentinel->timer = loop_timer_create(front->loop, on_timer, sentinel);
	loop_timer_start(sentinel->timer, 0);
	return sentinel;
}

void
sentinel_reconfigure(struct sentinel *sentinel)
{
	const struct front *front;
	struct session *session;
	bool lists_replicas;

	if (sentinel == NULL)
		return;
	front = sentinel->tcp->front;
	sentinel->master_name =
	    settings_string(front->settings, CONFIG_TCP_SENTINEL_MASTER);
	sentinel->allows_anonymous =
	    settings_is(front->settings, CONFIG_TCP_SENTINEL_ANONYMOUS, "yes");
	sentinel->gate = read_gate(front->settings);
	cluster_map_reconfigure(sentinel->masters);
	cluster_map_reconfigure(sentinel->sentinels);
	/* A node that serves its data alone has no leader, but is a master. */
	lists_replicas =
	    settings_is(front->settings, CONFIG_TCP_SENTINEL_REPLICAS, "yes") &&
	    front->reads != NULL;
	sentinel->tcp->resp->replicas =
	    lists_replicas ? sentinel->masters : NULL;
	TAILQ_FOREACH(session, &front->sessions, link)
		if (session->protocol == &redis_sentinel_protocol)
			session->identity.may_be_anonymous =
			    sentinel->allows_anonymous;
}

void
sentinel_close(struct sentinel *sentinel)
{
	if (sentinel == NULL)
		return;
	loop_timer_close(sentinel->timer);
	sentinel_failover_deinit(&sentinel->failover);
	sentinel->tcp->resp->replicas = NULL;
	cluster_map_close(sentinel->masters);
	cluster_map_close(sentinel->sentinels);
	mem_free(sentinel);
}

bool
sentinel_lists_replica(const struct sentinel *sentinel, size_t index)
{
	return sentinel->tcp->resp->replicas != NULL &&
	    cluster_map_is_replica(sentinel->masters, index);
}

void
sentinel_forget(struct resp *resp)
{
	struct sentinel_failover *failover = &resp->tcp->sentinel->failover;

	if (failover->session == resp->session)
		failover->session = NULL;
}
