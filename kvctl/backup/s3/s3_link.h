/*
 * s3_link - a connection to an HTTP server, directly or through a proxy.
 *
 * Failure  UNAVAILABLE or TIMEOUT: a retry may succeed. SHUTDOWN: the observer
 *          cancelled the call. INVALID: the proxy refuses the connection.
 * Threads  A link belongs to one thread.
 */
#ifndef KVCTL_BACKUP_S3_S3_LINK_H
#define KVCTL_BACKUP_S3_S3_LINK_H

#include <stdint.h>

#include "kvctl/backup/s3/s3_observer.h"
#include "kvctl/backup/s3/s3_response.h"
#include "kvctl/backup/s3/s3_server.h"

/* A waiting thread calls the observer this often. */
#define S3_OBSERVE_MS 100

struct s3_link {
	const char *ca_file; /* NULL: the system's CA certificates */
	uint64_t timeout_ms;
	struct s3_observer observer;
	unsigned first_address; /* which of the host's addresses is preferred */
	struct connection *connection; /* NULL: not connected */
};

enum status s3_link_observe(
    const struct s3_link *link, uint64_t bytes, struct error *err) MUST_CHECK;

/* Keeps the link's connection if it is still open. */
enum status s3_link_connect(struct s3_link *link,
    const struct s3_server *server, struct error *err) MUST_CHECK;

void s3_link_disconnect(struct s3_link *link);

/* Sends or receives something, and calls the observer while it waits. */
enum status s3_link_move(struct s3_link *link, struct buffer *output,
    struct buffer *input, struct error *err) MUST_CHECK;

/*
 * Sends a small request on a connection of its own, with the link's settings.
 * Consumes `request`, and decodes the reply into an initialized response.
 */
enum status s3_link_fetch(const struct s3_link *settings,
    const struct s3_server *server, struct buffer *request,
    struct s3_response *out, struct error *err) MUST_CHECK;

#endif
