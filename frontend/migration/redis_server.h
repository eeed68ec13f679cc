/*
 * redis_server - what is asked of any Redis, and what its refusals mean.
 *
 * Failure    UNAVAILABLE: the connection is lost, or the server does nothing
 *            now, as while it loads. INVALID: it refuses what is asked.
 * Ownership  Replies are borrowed until the next call with the same client.
 */
#ifndef FRONTEND_MIGRATION_REDIS_SERVER_H
#define FRONTEND_MIGRATION_REDIS_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

struct redis_client;
struct redis_reply;

/* What an error that it replies with comes to. */
enum status
redis_server_refuse(struct slice text, struct error *err) MUST_CHECK;

/*
 * Waits for the next reply. If that is an error, *out is there, too; NULL: none
 * has come.
 */
enum status redis_server_receive(struct redis_client *client,
    const struct redis_reply **out, struct error *err) MUST_CHECK;

/* Receives and discards `count` replies, and fails at an error. */
enum status redis_server_expect(
    struct redis_client *client, unsigned count, struct error *err) MUST_CHECK;

/* Returns the value of a field in a reply to INFO, or an empty slice. */
struct slice redis_info_find(struct slice text, const char *name);

/* Returns true if the field of a reply to INFO has this value. */
bool redis_info_is(struct slice text, const char *name, const char *value);

/* Returns INVALID if the reply to INFO is a Sentinel's. */
enum status
redis_info_refuse_sentinel(struct slice text, struct error *err) MUST_CHECK;

/* Takes a text of a section of INFO, such as "redis_version" of "server". */
#define REDIS_SERVER_TEXT_BYTES 64
enum status redis_server_tell(struct redis_client *client, const char *section,
    const char *name, char out[REDIS_SERVER_TEXT_BYTES],
    struct error *err) MUST_CHECK;

/* Whether it is a node of a Redis Cluster, and has a part of its keys. */
enum status redis_server_is_in_cluster(
    struct redis_client *client, bool *out, struct error *err) MUST_CHECK;

/* Returns true if, by its reply to CLUSTER NODES, a node serves all slots. */
bool redis_nodes_have_all_slots(struct slice text);

/*
 * Which databases have keys: a bit for each of the first 256. A server whose
 * INFO has no keyspace section is INVALID, not empty.
 */
struct redis_databases {
	uint64_t bits[4];
	bool has_others; /* beyond them */
};
enum status redis_server_databases(struct redis_client *client,
    struct redis_databases *out, struct error *err) MUST_CHECK;
static inline bool
redis_databases_has(const struct redis_databases *databases, unsigned database)
{
	return databases->bits[database / 64] >> database % 64 & 1;
}

enum status redis_server_select(struct redis_client *client, unsigned database,
    struct error *err) MUST_CHECK;

/*
 * Takes the next page of the database's keys with this prefix, as a list that
 * frame_request.h takes apart. *cursor is 0 at first, and again at the end.
 */
enum status redis_server_scan(struct redis_client *client, struct slice prefix,
    uint64_t *cursor, struct buffer *list, struct error *err) MUST_CHECK;

#endif
