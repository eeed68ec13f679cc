/*
 * s3_http - sends an HTTP request with libcurl, and receives its reply.
 *
 * No redirect is followed, and the only proxy is that of the request's route.
 * If a reused connection closes before the first byte of the reply, libcurl
 * repeats the request on a new one.
 *
 * Failure  UNAVAILABLE or TIMEOUT: a retry may succeed, and the server may have
 *          applied the request. SHUTDOWN: the observer cancelled the call.
 *          INVALID: the proxy refuses a tunnel, or the CA file is unusable.
 *          Failures of the payload and of `on_body` are passed on.
 * Threads  A struct s3_http belongs to one thread.
 */
#ifndef KVCTL_BACKUP_S3_S3_HTTP_H
#define KVCTL_BACKUP_S3_S3_HTTP_H

#include <stdbool.h>
#include <stdint.h>

#include "kvctl/backup/s3/s3_observer.h"
#include "kvctl/backup/s3/s3_payload.h"
#include "kvctl/backup/s3/s3_route.h"

/* A waiting thread calls the observer this often. */
#define S3_OBSERVE_MS 100
#define S3_VERSION_BYTES_MAX 128

enum s3_http_status {
	S3_HTTP_PARTIAL_CONTENT = 206,
	S3_HTTP_UNAUTHORIZED = 401,
	S3_HTTP_NOT_FOUND = 404,
	S3_HTTP_PROXY_AUTHENTICATION_REQUIRED = 407,
	S3_HTTP_REQUEST_TIMEOUT = 408,
	S3_HTTP_RANGE_NOT_SATISFIABLE = 416,
	S3_HTTP_TOO_MANY_REQUESTS = 429,
	S3_HTTP_SERVICE_UNAVAILABLE = 503,
};

struct s3_http {
	const char *ca_file; /* NULL: the system's CA certificates */
	uint64_t timeout_ms; /* to connect, and then for each stall */
	struct s3_observer observer;
	void *multi; /* libcurl's handle, which keeps the connection; or NULL */
};

struct s3_http_request {
	const struct s3_route *server;
	const char *method;
	struct slice target; /* the percent-encoded path and query */
	struct slice headers; /* each with its CRLF */
	const struct s3_payload *payload; /* NULL: none */
	bool is_metered; /* report the bytes of the payload to the observer */
	/*
	 * If set, it is called when the reply's body has grown. A request fails
	 * if more than 256 KiB of the body remain unconsumed.
	 */
	enum status (*on_body)(void *context, struct error *err);
	void *context;
};

struct s3_response {
	unsigned status; /* 0 until the headers are complete */
	uint64_t date_s; /* the server's clock; 0: unknown */
	char region[64]; /* x-amz-bucket-region, printable; "": none */
	char sse[16]; /* x-amz-server-side-encryption; "": none */
	char version[S3_VERSION_BYTES_MAX]; /* the ETag; "": none */
	/* By Content-Range, or else by Content-Length; 0: unknown. */
	uint64_t object_size;
	uint64_t range_first; /* the body's offset in the object */
	bool has_range;
	bool is_compressed; /* by its Content-Encoding */
	bool
	    is_framed; /* if not, a lost connection looks like the body's end */
	struct buffer body;
};

/* Reports bytes to the observer, which may sleep or cancel. */
enum status s3_http_observe(
    const struct s3_http *http, uint64_t bytes, struct error *err) MUST_CHECK;

/*
 * Succeeds if a whole reply has arrived, whatever its status. After a failure,
 * `out` has what did arrive. The caller always releases `out->body`.
 */
enum status
s3_http_send(struct s3_http *http, const struct s3_http_request *request,
    struct s3_response *out, struct error *err) MUST_CHECK;

/* Closes the connection, and forgets the server's addresses. */
void s3_http_disconnect(struct s3_http *http);

/* Notes a line "NAME: VALUE" of a reply, if it is one that S3 needs. */
void s3_http_decode_header(struct slice line, struct s3_response *response);

static inline bool
s3_response_is_success(const struct s3_response *response)
{
	return response->status / 100 == 2;
}

#endif
