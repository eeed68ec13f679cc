/*
 * health - judges whether a node serves, and says why not.
 *
 * A node is ready when every one of its checks passes: each role has a worker
 * that is up, the store can be read, writes are taken (also when they are
 * delayed), requests neither stall nor fail (common/health), and in a cluster a
 * leader is known and the majority holds no other data. A check may pass and
 * warn: the node serves, and a person has to see to something. It is alive as
 * long as the exporter responds: whatever is wrong within it, the server
 * mends, and starting the node again would not mend it sooner.
 */
#ifndef WORKERS_EXPORTER_HEALTH_H
#define WORKERS_EXPORTER_HEALTH_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buffer.h"
#include "workers/exporter/node_state.h"

#define ROLE_STORAGED "storaged"
#define ROLE_EXPORTER "exporter"
#define ROLE_REPLICATOR "replicator"
#define ROLE_ARCHIVER "archiver"
#define ROLE_INDEXER "indexer"
#define ROLE_SAVER "saver"
#define ROLE_SCRIPT "script"
#define ROLE_SHARDER "sharder"

#define HEALTH_CHECKS_MAX 14
#define HEALTH_REASON_BYTES_MAX 320

struct health_check {
	const char *name; /* of a role, or what it is about ("writes") */
	bool passes;
	bool warns; /* also where it passes */
	bool only_delays; /* if it fails, requests wait until it passes */
	enum health_trouble
	    trouble; /* of its requests, if that is the reason */
	char reason[HEALTH_REASON_BYTES_MAX]; /* how it is, in words */
	const char *command; /* shows more about the problem; or NULL */
};

struct health {
	bool is_ready;
	struct health_check checks[HEALTH_CHECKS_MAX];
	size_t check_count;
};

/*
 * Whether the node has such a worker: a replicator if it is to be one of
 * several, an archiver if its journal is copied to an archive.
 */
bool health_has_role(const struct node_state *node, const char *role);

/* Returns true if the node is in a cluster, and knows its leader. */
bool health_has_leader(const struct node_state *node);

/* Names are borrowed from `node`. */
void health_judge(const struct node_state *node, struct health *out);

/*
 * Like health_judge(), for /readyz?for=traffic: whether a load balancer should
 * send clients to the node. A node that is short of space passes with a
 * warning, because only clients can delete its keys. So does one at which most
 * requests succeed. A node that is catching up with its cluster fails. While
 * `node->holds_requests`, all checks pass.
 */
void health_check_traffic(const struct node_state *node, struct health *out);

/*
 * Appends the text for /readyz: a verdict, then a line for each check, marked
 * '+', '!' where it warns, or '-'.
 */
void health_append(struct buffer *out, const struct health *health);

/* Appends the text for /livez. */
void health_append_alive(struct buffer *out, const struct node_state *node);

#endif
