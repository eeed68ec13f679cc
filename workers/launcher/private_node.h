/*
 * private_node - a node that runs only while its store is prepared, and that
 * no client knows the address of.
 *
 * Failure  STATUS_SHUTDOWN: SIGTERM or SIGINT has arrived.
 *          STATUS_CORRUPT: the store is damaged.
 *          A server that fails has logged its reason.
 */
#ifndef WORKERS_LAUNCHER_PRIVATE_NODE_H
#define WORKERS_LAUNCHER_PRIVATE_NODE_H

#include <stdbool.h>
#include <sys/types.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/os/path.h"

struct private_node {
	pid_t pid; /* 0: not running */
	char socket[PATH_BYTES_MAX]; /* needs no login */
	struct connection *connection;
	struct buffer reply; /* to the last command */
};

/*
 * Starts the server, and waits until it is ready. A store that `is_temporary`
 * is not archived. Call private_node_stop() afterwards, also after a failure.
 */
enum status private_node_start(struct private_node *node, const char *directory,
    bool is_temporary, struct error *err) MUST_CHECK;

/*
 * Runs a Redis command, whose words end with NULL. An error reply is
 * STATUS_INVALID if its code is ERR, and otherwise STATUS_UNAVAILABLE.
 */
enum status private_node_call(struct private_node *node,
    const char *const *words, struct error *err) MUST_CHECK;

/* Returns true if the user can log in with the password. */
bool private_node_accepts(
    struct private_node *node, const char *user, const char *password);

/*
 * Stops the server gracefully. Returns `status`, the result of the work so far,
 * or else an error if the server does not exit with 0.
 */
enum status private_node_stop(struct private_node *node, enum status status,
    struct error *err) MUST_CHECK;

/* Returns true if any string in the last reply is `text`. */
bool private_node_reply_has(const struct private_node *node, const char *text);

#endif
