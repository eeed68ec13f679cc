/*
 * age_stream - encrypts and decrypts a file in the format of age, one chunk at
 * a time (../FORMAT.md).
 *
 * Ownership  An encryptor and a decryptor each own about one chunk of memory.
 * Threads    Each belongs to one thread.
 */
#ifndef KVCTL_BACKUP_S3_AGE_AGE_STREAM_H
#define KVCTL_BACKUP_S3_AGE_AGE_STREAM_H

#include "common/os/file_copy.h"
#include "kvctl/backup/s3/age/age_header.h"

#define AGE_CHUNK_BYTES ((size_t)64 << 10)

/* Returns the size of the encrypted file. */
uint64_t age_stream_size(uint64_t header_size, uint64_t plain_size);

/* Appends `size` bytes from `offset` on. */
typedef enum status age_source(void *context, uint64_t offset, size_t size,
    struct buffer *out, struct error *err);

struct age_encryptor {
	/* Set by the caller; the rest is zeroed. */
	age_source *source;
	void *context;
	uint64_t plain_size;
	/* Private. */
	uint8_t key[AGE_KEY_BYTES];
	struct buffer header;
	struct buffer chunk; /* the last one that was encrypted, or empty */
	uint64_t chunk_number;
};

/* Chooses the file key, and returns the size of the encrypted file. */
uint64_t age_encryptor_start(
    struct age_encryptor *encryptor, const struct age_recipients *recipients);

/*
 * Appends a range of the encrypted file. A range may be read again, so the
 * source must never change: that would use one nonce for two texts.
 */
enum status age_encryptor_read(struct age_encryptor *encryptor, uint64_t offset,
    size_t size, struct buffer *out, struct error *err) MUST_CHECK;

void age_encryptor_deinit(struct age_encryptor *encryptor);

struct age_decryptor {
	/* Set by the caller; the rest is zeroed. */
	const struct age_identities *identities;
	file_on_piece *on_plain; /* receives only authenticated bytes */
	void *context;
	/* May be read. Its size is 0 until it has arrived. */
	struct age_header header;
	/* Private. */
	struct buffer input;
	uint64_t chunk_number;
};

/*
 * Consumes the next bytes of the file. Fails as age_header_decode() does, or
 * with STATUS_CORRUPT for an altered chunk.
 */
enum status age_decryptor_write(struct age_decryptor *decryptor,
    struct slice bytes, struct error *err) MUST_CHECK;

/* Decrypts the last chunk. STATUS_CORRUPT if the file is truncated. */
enum status age_decryptor_finish(
    struct age_decryptor *decryptor, struct error *err) MUST_CHECK;

/*
 * After the header: goes to the start of a chunk, and returns the offset in the
 * encrypted file of the bytes to write next.
 */
uint64_t
age_decryptor_seek(struct age_decryptor *decryptor, uint64_t chunk_number);

/* Frees the memory. The decryptor can then read a file from its start. */
void age_decryptor_deinit(struct age_decryptor *decryptor);

#endif
