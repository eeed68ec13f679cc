#include "frontend/tcp_role.h"

#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/engine/reader/node_cache.h"
#include "common/base/version.h"
#include "common/codec/hex.h"
#include "common/base/limits.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/host.h"
#include "common/os/random.h"
#include "common/worker/settings.h"
#include "common/protocols/binary/frame_format.h"
#include "frontend/core/session/reservations.h"
#include "frontend/core/session/session.h"
#include "frontend/core/worker/worker_page.h"
#include "frontend/redis/cluster/cluster_map.h"
#include "common/protocols/resp/resp_number.h"
#include "frontend/redis/resp_handover.h"
#include "frontend/redis/resp_worker.h"
#include "frontend/redis/script_client/script_client.h"
#include "frontend/redis/pubsub/resp_messages.h"
#include "frontend/redis/sentinel/sentinel.h"
#include "frontend/redis/server/resp_parameters.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/commands/keys/count_cache.h"
#include "frontend/redis/commands/keys/count_thread.h"
#include "frontend/redis/commands/summary_cache.h"
#include "frontend/core/call/tcp_shared.h"

/* Replies that one turn makes for a client, if there are others. */
#define OUTPUT_BYTES_HIGH (1u << 20)

/*
 * Beside the largest request, input may hold what one read brings in, and the
 * frame around it.
 */
#define INPUT_BYTES_SLACK (4u << 20)

#define REFUSAL "-ERR max number of clients reached\r\n"

/* The port that clients connect to; 0 if there is but a UNIX socket. */
static unsigned
listening_port(const struct settings *settings)
{
	return settings_has(settings, DERIVED_LISTEN_FD)
	    ? host_local_port((int)settings_u64(settings, DERIVED_LISTEN_FD))
	    : 0;
}

/* A reservation has ended. */
static void
on_keys_free(void *context)
{
	struct tcp_shared *tcp = context;

	session_on_room(tcp->front);
	script_client_on_keys_free(tcp->scripts);
}

static void
on_quota_room(void *context)
{
	struct tcp_shared *tcp = context;

	script_client_on_keys_free(tcp->scripts);
}

static void
on_pause(void *context)
{
	resp_server_watch(((struct tcp_shared *)context)->resp);
}

static void
apply_settings(struct tcp_shared *tcp, struct net_options *options)
{
	const struct settings *settings = tcp->front->settings;
	const struct front_limits *limits = &tcp->front->limits;

	node_cache_resize(tcp->reader.nodes,
	    memory_budget(BUDGET_NODE_CACHE, NODE_CACHE_BYTES_MAX));
	resp_number_set_format(
	    settings_string(settings, CONFIG_TCP_NUMBER_FORMAT));
	tcp->server = (struct tcp_server){
	    .settings = settings,
	    .version = KVSTORE_VERSION,
	    .access = settings_string(settings, CONFIG_ACCESS),
	    .node_id = settings_string(settings, CONFIG_NODE_ID),
	    .store_id = settings_string(settings, DERIVED_STORE_ID),
	    .run_id = tcp->run_id,
	    .tcp_port = listening_port(settings),
	    .databases = limits->databases,
	    .refuses_cross_slot =
		settings_is(settings, CONFIG_CROSS_SLOT, "refuse"),
	    .has_lua = settings_u64(settings, CONFIG_SCRIPT_WORKERS) > 0,
	    .key_bytes_max = limits->key_bytes_max,
	    .value_bytes_max = limits->value_bytes_max,
	    .payload_bytes_max = front_command_bytes_max(tcp->front),
	};
	tcp->frame_limits = (struct frame_limits){
	    .databases = limits->databases,
	    .key_bytes_max = limits->key_bytes_max,
	    .value_bytes_max = limits->value_bytes_max,
	};
	/* A request that began under a higher limit must be able to end. */
	options->input_bytes_max = u64_max(options->input_bytes_max,
	    tcp->server.payload_bytes_max + INPUT_BYTES_SLACK);
}

static void
tcp_reconfigure(struct front *front, struct net_options *options)
{
	struct tcp_shared *tcp = front->context;

	apply_settings(tcp, options);
	resp_worker_reconfigure(tcp->resp);
	cluster_map_reconfigure(tcp->cluster);
	sentinel_reconfigure(tcp->sentinel);
}

static void *
tcp_open(struct front *front, struct net_options *options)
{
	struct tcp_shared *tcp = mem_new(sizeof(*tcp));
	const char *directory =
	    settings_string(front->settings, CONFIG_RUNTIME_DIR);
	uint8_t id[20];

	random_fill(id, sizeof(id));
	hex_format(tcp->run_id, id, sizeof(id));
	tcp->front = front;
	tcp->reader.nodes = node_cache_create();
	apply_settings(tcp, options);
	tcp->reader.view = front->reader;
	tcp->store = tcp_reader_store(&tcp->reader);
	tcp->store.counts = count_cache_create(front->reader);
	tcp->count_thread = count_thread_create(front, tcp->store.counts);
	tcp->store.summaries = summary_cache_create(&tcp->reader);
	tcp->store.lookups = &front->tally.lookups;
	front->pause_page = pause_page_open(directory);
	front->worker_page = worker_page_open(
	    directory, settings_string(front->settings, DERIVED_NAME));
	tcp->resp = resp_worker_open(tcp);
	resp_parameters_load(tcp->resp);
	front->messages = messages_create(front, resp_on_message, tcp->resp);
	messages_share_subscriptions(front->messages);
	front->reservations = reservations_create(front, on_keys_free, tcp);
	tcp->scripts = script_client_create(tcp);
	tcp->cluster =
	    cluster_map_create(front, DERIVED_CLUSTER_ADDR, "cluster_addr");
	tcp->sentinel = sentinel_create(tcp);
	options->output_bytes_high = OUTPUT_BYTES_HIGH;
	options->output_bytes_max = CLIENT_REPLIES_BYTES_MAX;
	return tcp;
}

static const struct session_protocol *
protocol_of(uint8_t first)
{
	return first == FRAME_MAGIC_REQUEST ? &binary_protocol
					    : &redis_protocol;
}

static void
tcp_close(void *context)
{
	struct tcp_shared *tcp = context;

	sentinel_close(tcp->sentinel);
	cluster_map_close(tcp->cluster);
	script_client_close(tcp->scripts);
	reservations_close(tcp->front->reservations);
	messages_close(tcp->front->messages);
	resp_worker_close(tcp->resp);
	worker_page_close(tcp->front->worker_page);
	pause_page_close(tcp->front->pause_page);
	count_thread_close(tcp->count_thread);
	count_cache_close(tcp->store.counts);
	summary_cache_close(tcp->store.summaries);
	node_cache_close(tcp->reader.nodes);
	key_reader_deinit(&tcp->reader);
	mem_free(tcp);
}

const struct front_role tcp_role = {
    .name = "tcp",
    .protocol_of = protocol_of,
    .cluster_protocol = &redis_cluster_protocol,
    .sentinel_protocol = &redis_sentinel_protocol,
    .bridge_protocol = &redis_bridge_protocol,
    .refusal = {(const uint8_t *)REFUSAL, sizeof(REFUSAL) - 1},
    .host_refusal = FRONT_REFUSAL,
    .late_ms = 30,
    .open = tcp_open,
    .reconfigure = tcp_reconfigure,
    .on_quota_room = on_quota_room,
    .on_pause = on_pause,
    .close = tcp_close,
    .answer = resp_server_answer,
    .code = resp_code_worker,
    .is_settled = resp_worker_is_settled,
};
