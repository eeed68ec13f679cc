/*
 * shard_link - kvctl's connection to one shard, and what the shard reported.
 *
 * All links use the login and the TLS options of *kvctl->node, which must be
 * connected, and must outlive them.
 * The links of shards do not follow redirects.
 *
 * Ownership  A link owns its fields, except the `node` of the addressed shard.
 */
#ifndef KVCTL_SHARD_SHARD_LINK_H
#define KVCTL_SHARD_SHARD_LINK_H

#include "common/engine/move/move_status.h"
#include "common/engine/shard/shard_report.h"
#include "kvctl/cli/kvctl.h"

struct frame_reply;
struct frame_request;

enum shard_state {
	SHARD_DOWN, /* it is unreachable, has no leader, or refuses kvctl */
	SHARD_UP,
	SHARD_WAITING, /* for kvctl shard init or rejoin */
	SHARD_REPLACED, /* another instance has rejoined in its place */
};

struct shard_link {
	unsigned number; /* 0: the store has no slot table */
	enum shard_state state;
	struct error failure; /* why the state is not SHARD_UP */
	bool is_addressed; /* `node` is *kvctl->node */
	struct node_client *node; /* NULL if the shard was not found */
	/* As the shard reported it, or else its row; with a contact. */
	struct shard_info info;
	struct shard_report report; /* without `info` */
	/* From INFO; not read for an addressed store that is not sharded: */
	char user[SHARD_USER_BYTES]; /* as which kvctl is logged in */
	bool needs_login;
	bool admits_only_its_host;
	bool has_sentinel;
	struct move_status move; /* by shard_link_read_move(); without a key */
};

/* A member's settings and addresses are missing in its first seconds. */
static inline bool
shard_node_is_described(const struct shard_node *node)
{
	return node->addresses[SHARD_PORT_TCP][0] != '\0';
}

/* Opens the link of *kvctl->node. A node without a leader is SHARD_DOWN. */
enum status shard_link_open_addressed(struct shard_link *link,
    const struct kvctl *kvctl, struct error *err) MUST_CHECK;

/* Connects to any store at `addresses`, which become the contact. */
enum status shard_link_open(struct shard_link *link, const struct kvctl *kvctl,
    const char *addresses, struct error *err) MUST_CHECK;

/* Looks for shard link->number at `addresses`. Sets `node` or `failure`. */
void shard_link_find(struct shard_link *link, const struct kvctl *kvctl,
    const char *addresses, const uint8_t deployment_id[DEPLOYMENT_ID_BYTES]);

void shard_link_deinit(struct shard_link *link);

/* Reads the current report, with its map. */
enum status
shard_link_refresh(struct shard_link *link, struct error *err) MUST_CHECK;

/*
 * Like shard_link_refresh(), and reads INFO and whether the store has keys.
 * Waits briefly for members that have not introduced themselves yet.
 */
enum status
shard_link_inspect(struct shard_link *link, struct error *err) MUST_CHECK;

/* Reads the shard's part in its open or last move. */
enum status shard_link_read_move(struct shard_link *link,
    enum consistency consistency, struct error *err) MUST_CHECK;

/*
 * Asks the node at one address for its own view. Returns STATUS_BUSY if a node
 * replies, but cannot describe itself now.
 */
enum status shard_link_probe(const struct kvctl *kvctl, const char *address,
    struct shard_report *out, struct error *err) MUST_CHECK;

/*
 * Finds out whether the node at an address belongs to the link's store, and not
 * to a copy of it. That needs a write, and a leader at both.
 */
enum status
shard_link_compare(const struct shard_link *link, const struct kvctl *kvctl,
    const char *address, bool *is_same, struct error *err) MUST_CHECK;

/* Like node_client_call(), but waits while the node is busy. */
enum status shard_link_call(const struct shard_link *link,
    const struct frame_request *request, struct frame_reply *out,
    struct error *err) MUST_CHECK;

/* Prints an error of the shard, and returns the exit code for it. */
enum exit_code
shard_link_fail(const struct shard_link *link, const struct error *err);

#endif
