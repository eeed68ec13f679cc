/*
 * node_link - the connections of an import or an export to a node, in the
 * binary and in the Redis protocol, and the retries on them.
 *
 * Failure  Each call reconnects and retries while the node is unreachable or
 *          busy, so it must be idempotent. Several endpoints are tried in turn.
 */
#ifndef KVCTL_MIGRATE_TARGET_NODE_LINK_H
#define KVCTL_MIGRATE_TARGET_NODE_LINK_H

#include "common/client/failover.h"
#include "common/client/redis/retries.h"
#include "common/protocols/binary/consistency.h"

struct import_range;
struct redis_client;
struct redis_reply;

/* Zeroed, except for `nodes` and the optional fields after it. */
struct node_link {
	struct failover nodes; /* owned */
	unsigned shard; /* its number, if it is one of several */
	enum consistency consistency; /* of reads in the Redis protocol */
	const char *name; /* for CLIENT LIST, if the user may set one */
	/* Retries for an hour, unless a node of the wrong store answers. */
	bool is_patient;
	/* Prints a line, such as the one that begins an outage. */
	void (*report)(const char *format, ...) PRINTF_LIKE(1, 2);
	bool (*may_retry)(void *context);
	void *context;

	struct redis_client *client; /* NULL: not connected */
	struct retries retries;
};

void node_link_deinit(struct node_link *link);

/* Opens a separate connection in the Redis protocol, and logs in. */
enum status node_link_open(const struct client_options *options,
    struct redis_client **out, struct error *err) MUST_CHECK;

/* Returns true, after a delay, if the failure in `err` is worth a retry. */
bool node_link_retry(struct node_link *link, struct error *err);

/* Sends a request of the binary protocol. */
enum status
node_link_call(struct node_link *link, const struct frame_request *request,
    struct frame_reply *out, struct error *err) MUST_CHECK;

/* Runs `job` on the Redis protocol's connection. Any database is selected. */
enum status node_link_run(struct node_link *link,
    enum status (*job)(
	void *context, struct redis_client *client, struct error *err),
    void *context, struct error *err) MUST_CHECK;

/*
 * Selects a database, and sends a command there unless `count` is 0. An error
 * reply is a failure. *out is borrowed until the next call.
 */
enum status node_link_request(struct node_link *link, unsigned database,
    const struct slice *words, size_t count, const struct redis_reply **out,
    struct error *err) MUST_CHECK;

/* Keys with their types, and with their deadlines in `ttl_ms`. */
#define KEY_PAGE_MAX 4096
struct key_page {
	unsigned database;
	const struct frame_entry *entries;
	size_t count;
};

/* Passes the keys of a range to on_page(), which may use the link. */
enum status node_link_scan(struct node_link *link, unsigned database,
    const struct import_range *range,
    enum status (*on_page)(
	void *context, const struct key_page *page, struct error *err),
    void *context, struct error *err) MUST_CHECK;

/* Fails for a shard that cannot take the batches of a live import. */
enum status node_link_check_cross_slot(
    struct node_link *link, struct error *err) MUST_CHECK;

#endif
