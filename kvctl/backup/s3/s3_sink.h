/*
 * s3_sink - the destination of a reply's body, which outlasts an attempt.
 *
 * A sink knows how much of an object it holds, and of which version, so that
 * the next attempt asks only for the rest.
 *
 * Ownership  A sink borrows its buffer, file or payload.
 * Threads    A sink belongs to one thread.
 */
#ifndef KVCTL_BACKUP_S3_S3_SINK_H
#define KVCTL_BACKUP_S3_S3_SINK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/os/file_copy.h"
#include "kvctl/backup/s3/s3_payload.h"
#include "kvctl/backup/s3/s3_response.h"

struct s3_sink {
	/* Exactly one of these three is set. */
	struct buffer *buffer;
	struct file *file;
	const struct s3_payload *expected; /* the body is compared with it */
	/* If set, it receives the bytes instead; offset 0 starts again. */
	file_on_piece *filter;
	void *context;
	uint64_t offset; /* of the object's first byte in the file */
	uint64_t size_max; /* without a buffer, the expected size */
	bool is_resumable; /* false for a listing, which has no ranges */
	uint64_t size; /* the number of bytes that the sink holds */
	uint64_t object_size; /* according to the server; 0: unknown */
	char version[S3_VERSION_BYTES_MAX];
};

/* Forgets the bytes that have arrived. */
void s3_sink_rewind(struct s3_sink *sink);

/*
 * Accepts the headers of a successful reply. STATUS_UNAVAILABLE if its body
 * does not continue what the sink holds; the sink is then empty.
 */
enum status s3_sink_start(struct s3_sink *sink,
    const struct s3_response *response, struct error *err) MUST_CHECK;

/* STATUS_CORRUPT: the object is too large, or is not the expected one. */
enum status s3_sink_write(
    struct s3_sink *sink, struct slice bytes, struct error *err) MUST_CHECK;

#endif
