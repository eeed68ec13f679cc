/*
 * s3_request - sends one signed request, and retries it.
 *
 * Failure  As in s3_client.h, without the method and the key in the message.
 *          CONFLICT is any refusal that a policy or a lock may have caused.
 * Threads  A channel belongs to one thread.
 */
#ifndef FRONTEND_S3_S3_REQUEST_H
#define FRONTEND_S3_S3_REQUEST_H

#include <stdint.h>

#include "frontend/s3/s3_client.h"
#include "frontend/s3/s3_location.h"
#include "frontend/s3/s3_sign.h"
#include "frontend/s3/s3_sink.h"

/* A server, and the persistent connection to it. */
struct s3_channel {
	struct s3_location location;
	const char *ca_file; /* NULL: the system's CA certificates */
	uint64_t timeout_ms;
	unsigned attempts_max;
	bool is_patient; /* an outage is retried beyond `attempts_max` */
	bool has_succeeded; /* so the endpoint is the right one */
	struct s3_observer observer;
	struct connection *connection; /* NULL: not connected */
};

struct s3_request {
	struct s3_head head; /* its method, path and query */
	const struct s3_payload *payload; /* NULL: none */
	struct s3_sink *sink; /* NULL: the reply's body is not wanted */
	/* Filled in. */
	bool is_throttled; /* the last reply asked for a later attempt */
	uint64_t date_s; /* the server's clock; 0: unknown */
};

enum status s3_request_run(struct s3_channel *channel,
    struct s3_request *request, struct error *err) MUST_CHECK;

void s3_channel_disconnect(struct s3_channel *channel);

#endif
