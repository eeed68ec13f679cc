/*
 * redis_source - what an import asks of a running Redis besides its data, and
 * has it do.
 *
 * Each call connects if it is not connected, once more if the connection was
 * lost meanwhile.
 */
#ifndef KVCTL_MIGRATE_SOURCE_REDIS_SOURCE_H
#define KVCTL_MIGRATE_SOURCE_REDIS_SOURCE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/client/redis/redis_server.h"
#include "kvctl/migrate/spool/spool.h"

struct client_options;
struct redis_address;
struct redis_client;
struct redis_reply;

#define SOURCE_VERSION_BYTES_MAX 32
#define SOURCE_POLICY_BYTES_MAX 32
#define SOURCE_UNDO_BYTES_MAX 100

/* Zeroed but for one of the first two fields, which are borrowed. */
struct redis_source {
	const struct redis_address *address;
	const struct client_options *node; /* the source of an export */
	struct redis_client *client;
	const struct redis_reply *reply; /* to the last command */
};

void redis_source_deinit(struct redis_source *source);

/* An error reply is INVALID. source->reply is NULL if no reply came. */
enum status redis_source_call(struct redis_source *source, struct error *err,
    const char *format, ...) PRINTF_LIKE(3, 4) MUST_CHECK;

struct source_replication {
	char id[REPLICATION_ID_BYTES + 1]; /* "": INFO lacks it or the offset */
	char previous_id[REPLICATION_ID_BYTES + 1]; /* before a promotion */
	uint64_t offset;
	unsigned replica_count; /* connected ones, without imports */
	bool is_loading; /* it has no ids of its data yet */
	bool is_replica;
	bool is_failing_over; /* FAILOVER is in progress */
	bool is_shutting_down; /* SHUTDOWN is waiting for replicas */
};

struct source_facts {
	const char *product; /* "Redis" or "Valkey" */
	char version[SOURCE_VERSION_BYTES_MAX];
	unsigned major; /* of the version */
	bool expires_fields; /* has HEXPIRE */
	uint64_t used_bytes; /* memory; a copy has less, as a rule */
	uint64_t used_bytes_max; /* maxmemory; 0: no limit */
	bool evicts; /* at maxmemory; otherwise it refuses writes */
	char eviction_policy[SOURCE_POLICY_BYTES_MAX];
	struct redis_databases databases;
	uint64_t backlog_bytes; /* repl-backlog-size; 0: unknown */
	bool has_backlog; /* otherwise the first replica allocates it */
	uint64_t bytes_per_s; /* that its clients send by now */
	bool is_in_cluster;
	struct source_replication replication;
	bool needs_replicas; /* by its own min-replicas-to-write */
	bool refuses_writes; /* after redis_source_refuse_writes() */
	/* The commands that undo redis_source_refuse_writes(), for messages. */
	char undo[SOURCE_UNDO_BYTES_MAX];
};

/* Returns INVALID if the server is a Sentinel, which has no data. */
enum status redis_source_survey(struct redis_source *source,
    struct source_facts *out, struct error *err) MUST_CHECK;

enum status redis_source_replication(struct redis_source *source,
    struct source_replication *out, struct error *err) MUST_CHECK;

/*
 * Finds out whether a Sentinel monitors the source. *out is also false if the
 * user may run neither PUBSUB NUMSUB nor CLIENT LIST.
 */
enum status redis_source_has_sentinel(
    struct redis_source *source, bool *out, struct error *err) MUST_CHECK;

/* Returns the reply to CLUSTER NODES, borrowed until the next call. */
enum status redis_source_cluster_nodes(struct redis_source *source,
    struct slice *out, struct error *err) MUST_CHECK;

/*
 * Finds out whether the user may run a command. Give it an invalid argument:
 * the source checks the rights first, and then changes nothing.
 */
enum status redis_source_allows(struct redis_source *source, const char *line,
    bool *out, struct error *err) MUST_CHECK;

/*
 * Makes the source refuse all writes, by a min-replicas-to-write that no Redis
 * can meet. That value also records the previous settings, so any later process
 * can restore them. Returns INVALID if the source does not allow CONFIG.
 */
enum status redis_source_refuse_writes(
    struct redis_source *source, struct error *err) MUST_CHECK;

/* Restores those settings. Changes nothing if they are the source's own. */
enum status redis_source_allow_writes(
    struct redis_source *source, struct error *err) MUST_CHECK;

/* Deletes a key of a database. */
enum status redis_source_delete(struct redis_source *source, unsigned database,
    struct slice key, struct error *err) MUST_CHECK;

#endif
