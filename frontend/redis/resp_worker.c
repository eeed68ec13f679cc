#include "frontend/redis/resp_worker.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/worker/settings.h"
#include "frontend/redis/pubsub/notifier.h"
#include "frontend/redis/pubsub/resp_messages.h"
#include "frontend/redis/search/catalog_plan.h"
#include "frontend/redis/search/indexer_link.h"
#include "frontend/redis/server/cursor_writer.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_server_figures.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/redis/pubsub/subscribers.h"
#include "frontend/redis/tracking/tracker.h"
#include "frontend/redis/blocking/waiters.h"

/* All that was answered together has its replies. */
static void
on_turn(void *context, uint64_t elapsed_ns)
{
	struct resp_server *server = context;
	const struct resp_stat *stat = server->stats.in_turn;
	enum latency_event event = LATENCY_FAST_COMMAND;

	if (UNLIKELY(server->latency.threshold_ms != 0)) {
		for (; stat != NULL; stat = stat->next)
			if (stat->is_slow)
				event = LATENCY_COMMAND;
		latency_note(&server->latency, event, elapsed_ns);
	}
	resp_stats_turn(&server->stats, elapsed_ns);
}

struct resp_server *
resp_worker_open(struct tcp_shared *tcp)
{
	struct resp_server *server = mem_new(sizeof(*server));
	struct front *front = tcp->front;
	const char *name = settings_string(front->settings, DERIVED_NAME);
	const char *dash = strrchr(name, '-');

	server->tcp = tcp;
	if (dash != NULL)
		server->worker = (unsigned)strtoul(dash + 1, NULL, 10);
	server->figures = resp_figures_open(front);
	resp_stats_init(&server->stats);
	client_memory_set_limit(&server->client_memory, front->settings);
	tcp->client_memory = &server->client_memory;
	slowlog_init(&server->slowlog);
	server->subscribers = mem_new(sizeof(*server->subscribers));
	subscribers_init(server->subscribers);
	server->sentinel_subscribers = mem_new(sizeof(*server->subscribers));
	subscribers_init(server->sentinel_subscribers);
	tcp->trackers = trackers_create(front, server->worker);
	server->notifier =
	    notifier_create(front, resp_on_message, resp_on_event_loss, server);
	tcp->cursor_writer = cursor_writer_create(tcp);
	tcp->waiters = waiters_create(front);
	server->indexer = indexer_link_create(front);
	server->catalog_counts = mem_new(sizeof(*server->catalog_counts));
	front->tally.on_turn = on_turn;
	front->tally.context = server;
	return server;
}

void
resp_worker_reconfigure(struct resp_server *server)
{
	const struct front *front = server->tcp->front;
	size_t bytes_max = server->tcp->server.payload_bytes_max;
	const struct session *session;

	client_memory_set_limit(&server->client_memory, front->settings);
	trackers_reconfigure(server->tcp->trackers);
	TAILQ_FOREACH(session, &front->sessions, link) {
		struct resp *resp = resp_state(session);
		struct resp_parser *parser;

		if (resp == NULL)
			continue;
		/* A request may be half parsed, so the limit only rises. */
		parser = &resp->parser;
		parser->bulk_bytes_max = parser->request_bytes_max =
		    u64_max(parser->request_bytes_max, bytes_max);
	}
}

void
resp_worker_close(struct resp_server *server)
{
	if (server == NULL)
		return;
	resp_figures_close(server->figures);
	trackers_close(server->tcp->trackers);
	slowlog_clear(&server->slowlog);
	buffer_deinit(&server->own);
	notifier_close(server->notifier);
	cursor_writer_close(server->tcp->cursor_writer);
	waiters_close(server->tcp->waiters);
	indexer_link_close(server->indexer);
	mem_free(server->catalog_counts);
	subscribers_deinit(server->subscribers);
	mem_free(server->subscribers);
	subscribers_deinit(server->sentinel_subscribers);
	mem_free(server->sentinel_subscribers);
	resp_stats_deinit(&server->stats);
	mem_free(server);
}
