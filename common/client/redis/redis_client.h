/*
 * redis_client - a pipelined connection to a Redis, or to a node in the Redis
 * protocol. Replies arrive in the order of the commands.
 *
 * Failure    A refusal is a reply of the type ERROR. After any failure, close
 *            the connection: it is lost (UNAVAILABLE), too slow (TIMEOUT) or
 *            has another protocol (INVALID). A command without a reply may or
 *            may not have been applied.
 * Ownership  Replies are borrowed until the next call with the same client.
 */
#ifndef COMMON_CLIENT_REDIS_REDIS_CLIENT_H
#define COMMON_CLIENT_REDIS_REDIS_CLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/client/redis/redis_reply.h"

struct connection;
struct redis_client;

/* Takes over a connection. `timeout_ms` is for each reply. */
struct redis_client *redis_client_of(
    struct connection *connection, uint64_t timeout_ms, bool is_node);

bool redis_client_is_node(const struct redis_client *client);

/* NULL is allowed. */
void redis_client_close(struct redis_client *client);

/* Queues a command; it is sent with the next call that waits for something. */
void redis_client_send(
    struct redis_client *client, const struct slice *words, size_t count);

/*
 * Queues the command in a line such as "HDEL @". Each "@" is replaced by the
 * next of `words`, and the remaining words are appended.
 */
void
redis_client_send_with(struct redis_client *client, const struct slice *words,
    size_t count, const char *format, ...) PRINTF_LIKE(4, 5);

/* Expands to the arguments `words` and `count`. */
#define WORDS(...)                           \
	(const struct slice[]){__VA_ARGS__}, \
	    sizeof((struct slice[]){__VA_ARGS__}) / sizeof(struct slice)

#define redis_client_send_on(client, key, ...) \
	redis_client_send_with(client, WORDS(key), __VA_ARGS__)
#define redis_client_send_line(client, ...) \
	redis_client_send_with(client, NULL, 0, __VA_ARGS__)

/* Queues commands that are written as they are sent. */
void
redis_client_send_encoded(struct redis_client *client, struct slice commands);

/* Bytes that are queued. */
size_t redis_client_queued(const struct redis_client *client);

/* Sends all that is queued, and takes in replies meanwhile. */
enum status
redis_client_flush(struct redis_client *client, struct error *err) MUST_CHECK;

/* Waits for the next reply. */
enum status redis_client_receive(struct redis_client *client,
    const struct redis_reply **out, struct error *err) MUST_CHECK;

/* Waits until `deadline_ns` (moment.h). After TIMEOUT it may be repeated. */
enum status
redis_client_await(struct redis_client *client, uint64_t deadline_ns,
    const struct redis_reply **out, struct error *err) MUST_CHECK;

/*
 * Returns true if the first error reply since the last command was queued
 * begins with `start`, such as "NOPERM" or "ERR unknown command". The rest of
 * an error may quote keys and arguments. `client` may be NULL.
 */
bool
redis_client_has_error(const struct redis_client *client, const char *start);

/* -- For input that is not a reply: the stream after PSYNC. -- */

/* Returns the input that is not consumed yet, borrowed. */
struct slice redis_client_input(const struct redis_client *client);

/* Consumes `size` bytes of that input. */
void redis_client_take(struct redis_client *client, size_t size);

/*
 * Sends the queued output and waits for input, until `deadline_ns` of the
 * monotonic clock. TIMEOUT is not fatal here. Returns OK after any transfer.
 */
enum status redis_client_move(struct redis_client *client, uint64_t deadline_ns,
    struct error *err) MUST_CHECK;

#endif
