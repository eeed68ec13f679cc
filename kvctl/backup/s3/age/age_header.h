/*
 * age_header - the beginning of an age file: the file key, wrapped for each
 * recipient, a MAC, and the payload's nonce (../FORMAT.md).
 *
 * Threads  Any.
 */
#ifndef KVCTL_BACKUP_S3_AGE_AGE_HEADER_H
#define KVCTL_BACKUP_S3_AGE_AGE_HEADER_H

#include "common/base/buffer.h"
#include "kvctl/backup/s3/age/age_key.h"

#define AGE_MAGIC "age-encryption.org/"
#define AGE_HEADER_BYTES_MAX ((size_t)16 << 10)

struct age_header {
	size_t size; /* with the nonce; 0: more bytes are needed */
	size_t identity; /* the index of the first one that fits */
	uint8_t payload_key[AGE_KEY_BYTES];
};

/* Appends a header with a new, random file key. Needs a recipient. */
void age_header_encode(const struct age_recipients *recipients,
    struct buffer *out, uint8_t payload_key[AGE_KEY_BYTES]);

/* Returns the number of bytes that age_header_encode() appends. */
uint64_t age_header_size(size_t recipient_count);

/*
 * Decodes the header at the start of `bytes`. NOT_FOUND: no identity fits.
 * CORRUPT: the header is malformed or altered. VERSION: it is not of version 1.
 */
enum status
age_header_decode(struct slice bytes, const struct age_identities *identities,
    struct age_header *out, struct error *err) MUST_CHECK;

#endif
