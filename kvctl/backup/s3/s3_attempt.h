/*
 * s3_attempt - signs and sends a request once, and receives its reply.
 *
 * Failure  As in s3_client.h, without the method and the key in the message.
 *          CONFLICT is any refusal that a policy or a lock may have caused.
 * Threads  A channel belongs to one thread.
 */
#ifndef KVCTL_BACKUP_S3_S3_ATTEMPT_H
#define KVCTL_BACKUP_S3_S3_ATTEMPT_H

#include <stdint.h>

#include "kvctl/backup/s3/s3_link.h"
#include "kvctl/backup/s3/s3_settings.h"
#include "kvctl/backup/s3/s3_sign.h"
#include "kvctl/backup/s3/s3_sink.h"

/* A server, and the persistent connection to it. */
struct s3_channel {
	struct s3_settings settings;
	struct s3_provider *provider; /* shared by the channels of a client */
	struct s3_link link;
	bool has_succeeded; /* so the endpoint is the right one */
};

struct s3_request {
	struct s3_head head; /* its method, path and query */
	const struct s3_payload *payload; /* NULL: none */
	struct s3_sink *sink; /* NULL: the reply's body is not wanted */
	bool is_probe; /* a GET without a sink, for the reply's headers */
	/* Filled in by each attempt. */
	bool confirms_sse; /* the reply names the requested encryption */
	bool is_throttled; /* the reply asks for a later attempt */
	bool is_unauthenticated; /* the reply rejects the credentials */
	uint64_t date_s; /* the server's clock; 0: unknown */
};

enum status
s3_attempt_run(struct s3_channel *channel, struct s3_request *request,
    const struct s3_credentials *credentials, struct error *err) MUST_CHECK;

#endif
