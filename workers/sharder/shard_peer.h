/*
 * shard_peer - a connection to one node of another shard.
 *
 * Every call blocks, for a few seconds at most.
 *
 * Failure  A call returns the kind of its problem, and describes it in
 *          err->text. The caller then disconnects.
 */
#ifndef WORKERS_SHARDER_SHARD_PEER_H
#define WORKERS_SHARDER_SHARD_PEER_H

#include "common/engine/shard/shard_report.h"

#define SHARD_ADDRESSES_MAX (2 * SHARD_NODES_MAX)

struct client;
struct command;
struct settings;

/* Zeroed: not connected. */
struct shard_peer {
	struct client *client;
	/* The node's monotonic clock in its last reply, and ours then. */
	uint64_t clock_ms;
	uint64_t replied_ms;
};

/* The distinct TCP addresses of a shard. They borrow from its row. */
struct shard_addresses {
	struct slice list[SHARD_ADDRESSES_MAX];
	size_t count;
};

/* Returns false for a text that must not be dialled, such as a path. */
bool shard_peer_is_address(struct slice address);

/* The leader comes first, and the operator's contact addresses last. */
void shard_peer_list_addresses(
    const struct shard_info *row, struct shard_addresses *out);

/* Connects to this node instead, at the operator's socket. */
enum status shard_peer_open_own(const struct settings *settings,
    struct client **out, struct error *err) MUST_CHECK;

/* Connects, with TLS if the worker's settings say so, but does not log in. */
enum shard_problem shard_peer_open(struct shard_peer *peer,
    const struct settings *settings, const char *address, struct error *err);

/* Connects and logs in, as the worker's settings say. */
enum shard_problem shard_peer_connect(struct shard_peer *peer,
    const struct settings *settings, const char *address, struct error *err);

void shard_peer_disconnect(struct shard_peer *peer);

/* Fetches the node's report, also if its shard has no majority. */
enum shard_problem shard_peer_describe(struct shard_peer *peer, bool with_map,
    struct shard_report *out, struct error *err);

/*
 * Call before messages are taken for shard_peer_publish(): finds out whether
 * the connection works, and whether the user may forward messages.
 */
enum shard_problem
shard_peer_prepare(struct shard_peer *peer, struct error *err);

/* Failed messages may have been delivered, but will not be delivered later. */
enum shard_problem shard_peer_publish(
    struct shard_peer *peer, struct slice messages, struct error *err);

/* Returns a status instead of a problem, like shard_call_step(). */
enum status shard_peer_send_step(struct shard_peer *peer,
    const struct command *step, struct error *err) MUST_CHECK;

#endif
