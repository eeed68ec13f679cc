/*
 * s3_response - decodes one HTTP response as its bytes arrive.
 *
 * Ownership  A response owns its buffers until s3_response_deinit().
 */
#ifndef KVCTL_BACKUP_S3_S3_RESPONSE_H
#define KVCTL_BACKUP_S3_S3_RESPONSE_H

#include <stdbool.h>
#include <stdint.h>

#include <http_parser.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

#define S3_VERSION_BYTES_MAX 128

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
	struct buffer body; /* the caller consumes or limits it */
	bool is_compressed; /* by its Content-Encoding */
	bool is_complete;
	bool keeps_alive; /* the connection may carry another request */
	/* Private. */
	http_parser parser;
	struct buffer name;
	struct buffer value;
	bool is_in_value;
};

void s3_response_init(struct s3_response *response);
void s3_response_deinit(struct s3_response *response);

/* STATUS_UNAVAILABLE if the bytes are not HTTP. */
enum status s3_response_feed(struct s3_response *response, struct slice bytes,
    struct error *err) MUST_CHECK;

/* Completes a response that has no length, after its connection has closed. */
void s3_response_end(struct s3_response *response);

static inline bool
s3_response_is_success(const struct s3_response *response)
{
	return response->status / 100 == 2;
}

#endif
