#include "kvctl/backup/s3/s3_payload.h"

#include <string.h>

#include <openssl/evp.h>
#include <openssl/sha.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/codec/hex.h"
#include "common/os/file.h"
#include "common/os/file_copy.h"

#define PIECE_BYTES (64u << 10)

struct hashes {
	EVP_MD_CTX *sha256;
	EVP_MD_CTX *md5; /* NULL: not wanted */
};

static EVP_MD_CTX *
begin_hash(const EVP_MD *kind)
{
	EVP_MD_CTX *hash = EVP_MD_CTX_new();

	CHECK(hash != NULL && EVP_DigestInit_ex(hash, kind, NULL) == 1);
	return hash;
}

static enum status
hash_piece(
    void *context, uint64_t offset, struct slice bytes, struct error *err)
{
	const struct hashes *hashes = context;

	CHECK(EVP_DigestUpdate(hashes->sha256, bytes.data, bytes.size) == 1);
	CHECK(hashes->md5 == NULL ||
	    EVP_DigestUpdate(hashes->md5, bytes.data, bytes.size) == 1);
	return STATUS_OK;
}

/* Frees the contexts. */
static void
finish_hashes(
    struct hashes *hashes, char sha256[S3_SHA256_TEXT_BYTES], uint8_t *md5)
{
	uint8_t digest[SHA256_DIGEST_LENGTH];

	CHECK(EVP_DigestFinal_ex(hashes->sha256, digest, NULL) == 1);
	CHECK(hashes->md5 == NULL ||
	    EVP_DigestFinal_ex(hashes->md5, md5, NULL) == 1);
	hex_format(sha256, digest, sizeof(digest));
	EVP_MD_CTX_free(hashes->sha256);
	EVP_MD_CTX_free(hashes->md5);
}

void
s3_payload_of_bytes(struct slice bytes, struct s3_payload *out)
{
	struct hashes hashes = {
	    begin_hash(EVP_sha256()), begin_hash(EVP_md5())};

	*out = (struct s3_payload){.bytes = bytes.data, .size = bytes.size};
	(void)hash_piece(&hashes, 0, bytes, NULL);
	finish_hashes(&hashes, out->sha256, out->md5);
}

enum status
s3_payload_of_file(struct file *file, uint64_t offset, uint64_t size,
    struct s3_payload *out, struct error *err)
{
	struct hashes hashes = {
	    begin_hash(EVP_sha256()), begin_hash(EVP_md5())};
	enum status status =
	    file_pass(file, offset, offset + size, hash_piece, &hashes, err);

	*out =
	    (struct s3_payload){.file = file, .offset = offset, .size = size};
	finish_hashes(&hashes, out->sha256, out->md5);
	return status;
}

enum status
s3_payload_of_source(s3_payload_source *source, void *context, uint64_t size,
    struct s3_payload *out, struct error *err)
{
	struct hashes hashes = {
	    begin_hash(EVP_sha256()), begin_hash(EVP_md5())};
	enum status status = STATUS_OK;
	struct buffer piece = {0};

	for (uint64_t at = 0; at < size && status == STATUS_OK;
	     at += PIECE_BYTES) {
		buffer_clear(&piece, SIZE_MAX);
		status = source(
		    context, at, u64_min(size - at, PIECE_BYTES), &piece, err);
		(void)hash_piece(&hashes, at, buffer_slice(&piece), NULL);
	}
	buffer_deinit(&piece);
	*out = (struct s3_payload){
	    .source = source, .context = context, .size = size};
	finish_hashes(&hashes, out->sha256, out->md5);
	return status;
}

enum status
s3_payload_read(const struct s3_payload *payload, uint64_t offset, size_t size,
    struct buffer *out, struct error *err)
{
	size_t got = size;
	uint8_t *piece;

	if (payload->source != NULL)
		return payload->source(
		    payload->context, offset, size, out, err);
	piece = buffer_reserve(out, size);
	if (payload->file == NULL)
		memcpy(piece, payload->bytes + offset, size);
	else if (file_read_at(payload->file, payload->offset + offset, piece,
		     size, &got, err) != STATUS_OK)
		return err->code;
	if (got < size)
		return error_set(err, STATUS_CORRUPT,
		    "%s was truncated during the upload",
		    file_path(payload->file));
	buffer_commit(out, size);
	return STATUS_OK;
}

void
s3_sha256_of_bytes(struct slice bytes, char out[S3_SHA256_TEXT_BYTES])
{
	struct hashes hashes = {begin_hash(EVP_sha256()), NULL};

	(void)hash_piece(&hashes, 0, bytes, NULL);
	finish_hashes(&hashes, out, NULL);
}

enum status
s3_sha256_of_file(struct file *file, uint64_t size,
    char out[S3_SHA256_TEXT_BYTES], struct error *err)
{
	struct hashes hashes = {begin_hash(EVP_sha256()), NULL};
	enum status status = file_pass(file, 0, size, hash_piece, &hashes, err);

	finish_hashes(&hashes, out, NULL);
	return status;
}
