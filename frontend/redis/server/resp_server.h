/*
 * resp_server - the state that a worker's Redis clients share: statistics, the
 * slow log, and requests to the node's other workers.
 *
 * Several workers may serve one port, and a client connects to any of them. So
 * a command about clients or requests gathers a partial answer from each worker
 * (frontend/core/bus.h). The same function writes that part on all of them.
 *
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SERVER_RESP_SERVER_H
#define FRONTEND_REDIS_SERVER_RESP_SERVER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "frontend/core/worker/request.h"
#include "frontend/redis/server/client_memory.h"
#include "frontend/redis/server/latency.h"
#include "frontend/redis/server/resp_server_stats.h"
#include "frontend/redis/server/slowlog.h"
#include "frontend/redis/server/tuning.h"

/* The client IDs of worker N start after N times this number. */
#define RESP_WORKER_NUMBERS 1000000000000u

struct notifier;
struct cluster_map;
struct resp;
struct resp_call;
struct resp_usage_stats;
struct subscribers;
struct tcp_shared;

/* The latest result of pop_size_estimate(): consumers repeat the same pop. */
struct pop_size_cache {
	uint64_t sequence; /* of the store */
	size_t estimate;
	size_t size; /* of `commands` */
	uint8_t commands[256];
};

struct resp_server {
	struct tcp_shared *tcp;
	unsigned worker; /* the number in its name */
	struct resp_usage_stats *figures;
	struct resp_stats stats;
	struct slowlog slowlog;
	struct latency latency;
	struct client_memory client_memory;
	struct pop_size_cache pop_size_cache;
	/* Every command takes the slow path, to be timed or paused. */
	bool is_watching;
	/* The client after which a long answer resumes; 0 if it is complete. */
	uint64_t place;
	struct buffer own; /* answer, in a MULTI */
	/* For resp_pipeline.h: */
	uint32_t counted_batch;
	size_t batch_arguments;
	/* For resp_messages.h: */
	struct subscribers *subscribers;
	struct subscribers *sentinel_subscribers; /* at the Sentinel port */
	struct notifier *notifier;
	struct resp *publisher; /* of the current message, if it is local */
	/* For node_role.h: */
	struct cluster_map *replicas; /* NULL without tcp.sentinel_replicas */
	unsigned reported_roles; /* to any client */
	/* For resp_save.h, since 1970; 0: never. */
	uint64_t save_refused_ms;
	uint64_t rewrite_refused_ms;
	struct tuning tuning;
	unsigned status_request_count; /* of clients that wait in KV.STATUS */
	/* For the FT commands: */
	struct indexer_link *indexer;
	struct catalog_counts *catalog_counts;
};

/*
 * Makes a number of this worker one that no other worker of the node has. It
 * wraps around within the worker's range, and only 0 gives the range's start.
 */
static inline uint64_t
resp_server_number(const struct resp_server *server, uint64_t number)
{
	return server->worker * RESP_WORKER_NUMBERS +
	    (number == 0 ? 0 : (number - 1) % (RESP_WORKER_NUMBERS - 1) + 1);
}

/*
 * Returns true if the reply after `mark` is an error, and then counts it: also
 * for its command, unless `stat` is NULL.
 */
static inline bool
resp_count_error(struct resp_server *server, struct resp_stat *stat,
    enum metrics_row_number how, const struct buffer *out, size_t mark)
{
	const uint8_t *reply = out->data + out->start + mark;
	size_t size = buffer_size(out) - mark;

	if (LIKELY(size == 0 || reply[0] != '-'))
		return false;
	resp_stats_error(
	    &server->stats, stat, how, slice_of(reply + 1, size - 1));
	return true;
}

/* Call when a reason for `is_watching` has appeared or disappeared. */
void resp_server_watch(struct resp_server *server);

struct resp_server *resp_server_of(const struct resp_call *call);

/* One worker's part of a command, whose arguments are checked already. */
typedef void resp_part(struct resp_server *server,
    const struct slice *arguments, uint32_t count, struct buffer *out);

/* The parts, by the words that name them on the bus. */
#define RESP_PARTS(PART)      \
	PART(clients)         \
	PART(kill)            \
	PART(pause)           \
	PART(unblock)         \
	PART(slowlog)         \
	PART(slowlog_reset)   \
	PART(spikes)          \
	PART(spikes_reset)    \
	PART(configure)       \
	PART(kill_scripts)    \
	PART(purge)           \
	PART(hearer)          \
	PART(save_refused)    \
	PART(rewrite_refused) \
	PART(refusals)        \
	PART(refusals_reset)

#define PART(name) resp_part resp_part_##name;
RESP_PARTS(PART)
#undef PART

/*
 * Runs `part` on every worker. Returns false while answers are pending: the
 * command then returns ANSWER_WAITS, and runs again. A MULTI cannot wait, so it
 * gets only this worker's answer. The concatenated answers are borrowed until
 * the command has its reply.
 */
bool resp_server_ask(struct resp_call *call, resp_part *part,
    const struct slice *arguments, uint32_t count, struct slice *answers);

/* Like resp_server_ask(), for a broadcast. Returns the command's result. */
enum answer resp_server_broadcast(struct resp_call *call, resp_part *part,
    const struct slice *arguments, uint32_t count);

/* As struct front_role has it. */
bool resp_server_answer(void *context, const struct slice *words,
    uint32_t count, uint64_t *place, struct buffer *part);

#endif
