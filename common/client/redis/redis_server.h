/*
 * redis_server - queries of a Redis or a node, and the meaning of its errors.
 *
 * Failure    UNAVAILABLE: the connection is lost, or the error is temporary,
 *            such as LOADING. OVER_QUOTA: a node's database is full. INVALID:
 *            any other error reply.
 * Ownership  Replies are borrowed until the next call with the same client.
 */
#ifndef COMMON_CLIENT_REDIS_REDIS_SERVER_H
#define COMMON_CLIENT_REDIS_REDIS_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

struct redis_client;
struct redis_reply;

/* Returns the status of an error reply of a Redis. */
enum status
redis_server_refuse(struct slice text, struct error *err) MUST_CHECK;

/*
 * Waits for the next reply. If that is an error, *out is there, too; NULL: none
 * has come.
 */
enum status redis_server_receive(struct redis_client *client,
    const struct redis_reply **out, struct error *err) MUST_CHECK;

/*
 * Receives `count` replies, and returns the first error, with its index in an
 * optional *failed. *last is the last reply, or NULL if the connection is lost.
 */
enum status redis_server_receive_all(struct redis_client *client,
    uint32_t count, const struct redis_reply **last, uint32_t *failed,
    struct error *err) MUST_CHECK;

/* As redis_server_receive_all(), and discards the replies. */
enum status redis_server_expect(
    struct redis_client *client, unsigned count, struct error *err) MUST_CHECK;

/* Selects a database, and runs WATCH and GET on a key. */
enum status redis_server_watch(struct redis_client *client, unsigned database,
    struct slice key, const struct redis_reply **out,
    struct error *err) MUST_CHECK;

/* Returns the value of a field in a reply to INFO, or an empty slice. */
struct slice redis_info_find(struct slice text, const char *name);

/* Returns true if the field of a reply to INFO has this value. */
bool redis_info_is(struct slice text, const char *name, const char *value);

/* Returns INVALID if the reply to INFO is a Sentinel's. */
enum status
redis_info_refuse_sentinel(struct slice text, struct error *err) MUST_CHECK;

/* Returns 0 if the field is absent. */
uint64_t redis_info_number(struct slice text, const char *name);

/* Returns the reply to INFO for a section, or for "default". */
enum status redis_server_info(struct redis_client *client, const char *section,
    struct slice *out, struct error *err) MUST_CHECK;

/* The databases that have keys. */
struct redis_databases {
	bool has_keys[UINT8_MAX + 1];
	int64_t last; /* may be above 255; -1: there is none */
	uint64_t key_count;
};

void redis_info_databases(struct slice text, struct redis_databases *out);

/* Returns INVALID if the server's INFO has no keyspace section. */
enum status redis_server_databases(struct redis_client *client,
    struct redis_databases *out, struct error *err) MUST_CHECK;

enum status redis_server_select(struct redis_client *client, unsigned database,
    struct error *err) MUST_CHECK;

/*
 * Takes the next page of the database's keys with this prefix, as a list that
 * frame_request.h takes apart. *cursor is 0 at first, and again at the end.
 */
enum status redis_server_scan(struct redis_client *client, struct slice prefix,
    uint64_t *cursor, struct buffer *list, struct error *err) MUST_CHECK;

#endif
