/*
 * node_client - the client of a node's TCP port that the data verbs use.
 *
 * A request that was certainly not applied is retried on the other endpoints. A
 * node that has answered before and is now unreachable is retried until
 * --timeout, since workers and nodes get restarted
 * (common/client/failover.h).
 *
 * Ownership  Replies are borrowed until the next call.
 */
#ifndef KVCTL_CONNECT_NODE_CLIENT_H
#define KVCTL_CONNECT_NODE_CLIENT_H

#include "kvctl/cli/kvctl.h"
#include "common/protocols/binary/frame_request.h"

struct client;
struct client_options;
struct failover;
struct node_client;
struct frame_entry;
struct frame_reply;
struct shard_report;

/*
 * Connects *kvctl->node, if it is not, until the verb ends. DONE, or why there
 * is no connection, after it has said so.
 */
enum exit_code node_client_open(const struct kvctl *kvctl);

/*
 * As node_client_open(), for a verb that makes connections of its own from
 * node_client_nodes(). If the node needs a login that the user lacks, those
 * then go to the socket of the node's own user.
 */
enum exit_code node_client_log_in(const struct kvctl *kvctl);

/*
 * As node_client_log_in(), for a verb that also works without a node. Prints
 * nothing, and leaves *kvctl->node NULL after a failure.
 */
enum status
node_client_probe(const struct kvctl *kvctl, struct error *err) MUST_CHECK;

/* Connects, and sends one request. DONE, or why not, after it has said so. */
enum exit_code node_client_ask(const struct kvctl *kvctl,
    const struct frame_request *request, struct frame_reply *reply);

/*
 * Returns a client of other endpoints, with the login and options of
 * *kvctl->node, which must outlive it. It connects at its first call, and does
 * not follow redirects.
 */
struct node_client *
node_client_create_other(const struct kvctl *kvctl, const char *endpoints);

/* NULL is allowed. */
void node_client_close(struct node_client *node);

/* As failover_call(). */
enum status
node_client_call(struct node_client *node, const struct frame_request *request,
    struct frame_reply *out, struct error *err) MUST_CHECK;

/* Like node_client_call(), but a read of values gets FRAME_WITH_TYPES. */
enum status node_client_call_typed(struct node_client *node,
    const struct frame_request *request, struct frame_reply *reply,
    struct error *err) MUST_CHECK;

/* The keys that the command line names, page by page. */
struct node_scan {
	struct frame_request request; /* zeroed: whole entries, forwards */
	bool is_patient; /* while no node can know what is newest, too */
	struct buffer next; /* where the next page begins */
};

/* Begins to read them from the first one on. */
void node_scan_init(struct node_scan *scan, const struct kvctl *kvctl);
void node_scan_deinit(struct node_scan *scan);

/* Reads the next page of *kvctl->node, as soon as that lets it. */
enum status node_scan_next(struct node_scan *scan, const struct kvctl *kvctl,
    struct frame_reply *out, struct error *err) MUST_CHECK;

/*
 * Returns true if the next page failed because its first value is too large for
 * any reply. *skipped then has its key and type, and the scan continues after
 * it.
 */
bool node_scan_skip(struct node_scan *scan, const struct kvctl *kvctl,
    struct frame_reply *out, struct frame_entry *skipped);

/* Begins the warning about such a key. */
#define NODE_SCAN_SKIPPED_TEXT "skipped, too large for a reply: "

/*
 * Returns true, after waiting, if the node did nothing and asked for a delayed
 * retry, as under a per-client rate limit.
 */
bool node_client_waits(
    enum status status, const struct frame_reply *reply, uint64_t end_ms);

/*
 * The endpoints of *kvctl->node and how it is connected, for other connections
 * to them; borrowed until it closes.
 */
struct failover *node_client_nodes(const struct kvctl *kvctl);

/* Like node_client_nodes(), for any client. */
struct failover *node_client_failover(struct node_client *node);

/*
 * The connection itself, for requests in a pipeline (common/client/client.h);
 * borrowed until the next node_client_call(), which makes another if this one
 * is lost.
 */
struct client *node_client_connection(struct node_client *node);

enum port_owner {
	PORT_CLOSED,
	PORT_OF_NODE, /* it replies, if only with a refusal */
	PORT_OF_SILENT, /* it accepts connections, but does not reply in time */
	PORT_OF_UNKNOWN, /* it sends no valid reply, or closes the connection */
};

/* Uses no TLS and sends no secret: the port may be another program's. */
enum port_owner node_client_find_port_owner(const char *endpoint);

/* Gives chosen_store.h the local node's port, if it has no endpoint. */
enum status node_client_find_endpoints(
    const struct kvctl *kvctl, struct error *err) MUST_CHECK;

/*
 * Connects *kvctl->node, and gets the report with the map, within `timeout_ms`
 * for each step. Prints nothing.
 */
enum status
node_client_ask_shard_report(const struct kvctl *kvctl, uint64_t timeout_ms,
    struct shard_report *out, struct error *err) MUST_CHECK;

/* Gets that report on a new connection. False: *out is zeroed. */
bool node_client_read_shard_report(
    const struct client_options *options, struct shard_report *out);

#endif
