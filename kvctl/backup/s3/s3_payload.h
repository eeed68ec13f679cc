/*
 * s3_payload - the body of a request, with the hashes that S3 requires.
 *
 * Ownership  A payload borrows its bytes or its file.
 * Threads    Any.
 */
#ifndef KVCTL_BACKUP_S3_S3_PAYLOAD_H
#define KVCTL_BACKUP_S3_S3_PAYLOAD_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

/* A SHA-256 in lower-case hexadecimal, with its NUL. */
#define S3_SHA256_TEXT_BYTES 65
#define S3_MD5_BYTES 16

struct file;

/* Appends `size` bytes from `offset` on, the same ones at each call. */
typedef enum status s3_payload_source(void *context, uint64_t offset,
    size_t size, struct buffer *out, struct error *err);

struct s3_payload {
	s3_payload_source *source; /* if set, it replaces `bytes` and `file` */
	void *context;
	const uint8_t *bytes; /* used if `file` is NULL */
	struct file *file;
	uint64_t offset; /* in the file */
	uint64_t size;
	char sha256[S3_SHA256_TEXT_BYTES];
	uint8_t md5[S3_MD5_BYTES];
};

void s3_payload_of_bytes(struct slice bytes, struct s3_payload *out);

/* Reads `size` bytes at `offset`. STATUS_CORRUPT if the file is too short. */
enum status s3_payload_of_file(struct file *file, uint64_t offset,
    uint64_t size, struct s3_payload *out, struct error *err) MUST_CHECK;

/* Reads all bytes once, for the hashes. */
enum status s3_payload_of_source(s3_payload_source *source, void *context,
    uint64_t size, struct s3_payload *out, struct error *err) MUST_CHECK;

/* Appends `size` bytes from `offset` on. STATUS_CORRUPT as above. */
enum status s3_payload_read(const struct s3_payload *payload, uint64_t offset,
    size_t size, struct buffer *out, struct error *err) MUST_CHECK;

/* Computes only the SHA-256. */
void s3_sha256_of_bytes(struct slice bytes, char out[S3_SHA256_TEXT_BYTES]);
enum status s3_sha256_of_file(struct file *file, uint64_t size,
    char out[S3_SHA256_TEXT_BYTES], struct error *err) MUST_CHECK;

#endif
