/*
 * hello - who a node is and how it is set: the body of a HELLO.
 *
 * The bytes are specified in replicator/PROTOCOL.md. Its server id, cluster
 * and incarnation stand in the envelope around it.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_PROTOCOL_HELLO_H
#define REPLICATOR_PROTOCOL_HELLO_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/space_state.h"
#include "common/base/status.h"
#include "common/codec/name_set.h"
#include "common/engine/command/features.h"
#include "replicator/protocol/server_set.h"

#define HELLO_ADDRESS_BYTES_MAX 319
#define HELLO_SOFTWARE_BYTES_MAX 31
#define HELLO_WALL_MS_MAX ((uint64_t)1 << 47)

/*
 * What must be the same on all nodes that form a cluster. Later it may differ:
 * the greatest quorum and the shortest heartbeat count for all members.
 */
struct cluster_settings {
	uint32_t election_timeout_ms;
	uint32_t heartbeat_ms;
	uint32_t quorum_size; /* 0: the majority */
};

/* What a node has, and does, about the data of its store. */
enum store_health {
	STORE_SOUND = 0,
	STORE_UNSOUND = 1, /* damaged, or not what the majority has */
	STORE_WAITING = 2, /* the same, and it waits for its turn to heal */
	STORE_HEALING = 3, /* it copies another member's */
};

/* An entry of a log. */
struct log_mark {
	uint64_t index; /* 0: none is told */
	uint64_t term;
	uint64_t digest;
};

/* The load of a node's clients, for the status pages of all nodes. */
enum load_figure {
	/* Each per 1000 seconds, as measured over about one second. */
	LOAD_READS,
	LOAD_WRITES,
	LOAD_HITS,
	LOAD_MISSES,
	/* A level. */
	LOAD_CONNECTIONS,
	LOAD_FIGURE_COUNT
};

struct client_load {
	bool is_known;
	uint64_t figures[LOAD_FIGURE_COUNT];
};

/* As in common/engine/quota/usage_page.h; 0: unknown. */
struct limit_digests {
	uint64_t configured;
	uint64_t effective;
};

struct hello {
	uint64_t number; /* counts what this incarnation of it has sent */
	/* Of an answer: what it answers; 0: it is none. */
	uint64_t echo;
	uint64_t echo_incarnation;
	struct cluster_settings settings;
	uint32_t disk_wait_ms; /* so long its log's disk has not answered */
	enum space_state space; /* what the disk of its data allows */
	enum store_health health;
	uint64_t turn; /* as it leads: who may heal now; 0: nobody */
	uint64_t arriving_from; /* its leader, by a large frame; 0: nobody */
	uint64_t wall_ms; /* its clock, as the round of HELLOs began */
	char name[NODE_NAME_BYTES_MAX + 1];
	char address[HELLO_ADDRESS_BYTES_MAX + 1]; /* where it listens */
	char software[HELLO_SOFTWARE_BYTES_MAX + 1]; /* its release */
	struct name_set names; /* it is to form a cluster of; its own too */
	uint64_t certificate_end_s; /* since 1970; 0: it has none */
	/*
	 * Of a node that is in no cluster, and has data of its own: a digest of
	 * them (replicator/bootstrap/own_data.h), or UINT64_MAX while clients
	 * write to them; 0: none. And the time of the last write, since 1970.
	 */
	uint64_t data;
	uint64_t written_ms;
	/*
	 * What members remember of each other's disks (replicator/node/
	 * vote_guard.h): up to where this one has what is committed; of an
	 * answer, up to where its receiver has said, or shown, that it has; and
	 * what this one has lost of that, 0: nothing.
	 */
	uint64_t held_index;
	uint64_t known_index;
	uint64_t lost_index;
	/* For each format feature, the servers known to support it. */
	struct server_set takers[FEATURE_COUNT];
	/*
	 * What members find out about each other's logs (replicator/node/
	 * divergence.c): the newest entry of the sender, and the last one
	 * before its present leader; of an answer, whether the receiver has
	 * another one of the same term somewhere; and up to where the sender's
	 * log has others than the majority's, 0: nowhere.
	 */
	struct log_mark last;
	struct log_mark end;
	uint64_t differs;
	uint64_t diverged_index;
	/* Where clients in Redis Cluster mode reach it; "": nowhere. */
	char cluster_address[HELLO_ADDRESS_BYTES_MAX + 1];
	uint64_t batch_version; /* its numbered features; 0: not sent */
	uint64_t has_password; /* 1: it has a configured one */
	uint64_t drain_room; /* 1 more than hello_drain_bytes(); 0: not sent */
	uint32_t
	    later_features; /* that it supports, and that have no version */
	/* Its Sentinel port, and the port that Sentinels name; "": none. */
	char sentinel_address[HELLO_ADDRESS_BYTES_MAX + 1];
	char master_address[HELLO_ADDRESS_BYTES_MAX + 1];
	/* Its metrics port; "": none. Sent only with a known load. */
	char status_address[HELLO_ADDRESS_BYTES_MAX + 1];
	struct client_load load;
	/*
	 * As a follower, it reports the role of a replica at its regular port.
	 * Sent only with a known load.
	 */
	bool reports_replica;
	struct limit_digests limits; /* sent only with a known load */
	/* Its TCP and HTTP ports; "": none. Sent only with a known load. */
	char tcp_address[HELLO_ADDRESS_BYTES_MAX + 1];
	char http_address[HELLO_ADDRESS_BYTES_MAX + 1];
	/* The rest is sent only with a known load, too. */
	bool has_shards_enabled;
	uint32_t leader_priority; /* cluster.leader_priority */
	uint32_t store_lag_ms; /* kvstore_replication_lag_seconds */
	struct server_set superseded; /* bootstrap/superseded_file.h */
};

/*
 * Returns true if two nodes enforce different size limits because of their
 * configuration. A stored limit that only one has applied so far is no reason.
 */
bool hello_limits_differ(const struct hello *a, const struct hello *b);

/* Sets the addresses at which clients reach the sender; NULL: none. */
void hello_set_client_addresses(struct hello *hello, const char *cluster,
    const char *sentinel, const char *master, const char *status);

/* Like hello_set_client_addresses(), for the ports that redirects name. */
void hello_set_shard_addresses(
    struct hello *hello, const char *tcp, const char *http);

/* The sender's room for writes that drain a queue; UINT64_MAX if unknown. */
uint64_t hello_drain_bytes(const struct hello *hello);

void hello_encode(const struct hello *hello, struct buffer *out);

/* Returns the features that a release supports; none if it is too old. */
uint32_t hello_release_features(const char *release);

/* Sets the format features that the sender supports. */
void hello_set_features(struct hello *hello, uint32_t features);

/* Returns the features that the sender supports; 0 before its first HELLO. */
uint32_t hello_features(const struct hello *hello);

/*
 * STATUS_CORRUPT for bytes that are no such body. If the sender's release is
 * too old, the fields after `names` are not read, and are zero.
 */
enum status hello_decode(
    struct slice body, struct hello *out, struct error *err) MUST_CHECK;

#endif
