/*
 * node_identity - which store a connection has reached, and whether that may
 * take the place of the store that an earlier connection had reached.
 *
 * An address proves nothing: a list of endpoints may name several shards, and
 * another node may take over the address of one that has stopped.
 */
#ifndef COMMON_CLIENT_NODE_IDENTITY_H
#define COMMON_CLIENT_NODE_IDENTITY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/status.h"

#define NODE_DEPLOYMENT_ID_BYTES 16
#define NODE_STORE_ID_BYTES 33
#define NODE_IDENTITY_LINE_BYTES 160

struct buffer;
struct client;
struct frame_reply;

/* Zeroed: the node has not been asked. */
struct node_identity {
	bool is_known;
	bool is_cluster;
	/* It has a slot table, and other shards or shards.enabled. */
	bool is_sharded;
	bool is_enabled; /* it has shards.enabled */
	bool has_joined; /* its slot table names this instance */
	unsigned shard; /* 0: it has no slot table */
	uint8_t deployment_id[NODE_DEPLOYMENT_ID_BYTES];
	/* 0: the node is in no cluster yet. */
	uint64_t instance_id;
	uint64_t generation;
	char store_id[NODE_STORE_ID_BYTES]; /* empty if it is sharded */
};

/* The conditions on the node that receives a request. */
struct identity_rule {
	/* If not, any shard of the deployment will do: it redirects. */
	bool needs_same_shard;
	/* If not, any store without shards may replace another such store. */
	bool needs_same_store;
};

/*
 * Asks the node, without a quorum. Fails like client_call(), with the details
 * in `reply`, and then leaves *out zeroed.
 */
enum status node_identity_ask(struct client *client, struct node_identity *out,
    struct frame_reply *reply, struct error *err) MUST_CHECK;

/* Returns UNAVAILABLE, and what `found` is, unless it may replace `known`. */
enum status node_identity_check(const struct node_identity *known,
    const struct node_identity *found, struct identity_rule rule,
    struct error *err) MUST_CHECK;

/*
 * Returns false if `found` may lack writes that `known` has acknowledged.
 * Unlike node_identity_check(), it rejects a shard that has rejoined after a
 * restore.
 */
bool node_identity_has_same_data(
    const struct node_identity *known, const struct node_identity *found);

/*
 * Appends one line, for work that another process resumes. It has what the
 * checks need of `known`, except for `needs_same_shard`.
 */
void
node_identity_format(const struct node_identity *identity, struct buffer *out);

/* Reads such a line. Returns false, and leaves *out, if `text` is none. */
bool node_identity_parse(const char *text, struct node_identity *out);

#endif
