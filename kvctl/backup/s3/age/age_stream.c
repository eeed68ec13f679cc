#include "kvctl/backup/s3/age/age_stream.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/text.h"

#define ENCRYPTED_CHUNK_BYTES (AGE_CHUNK_BYTES + AGE_TAG_BYTES)

/* An empty file has one empty chunk. */
static uint64_t
last_chunk(uint64_t plain_size)
{
	return u64_excess(plain_size, 1) / AGE_CHUNK_BYTES;
}

uint64_t
age_stream_size(uint64_t header_size, uint64_t plain_size)
{
	return header_size + plain_size +
	    (last_chunk(plain_size) + 1) * AGE_TAG_BYTES;
}

uint64_t
age_encryptor_start(
    struct age_encryptor *encryptor, const struct age_recipients *recipients)
{
	age_header_encode(recipients, &encryptor->header, encryptor->key);
	return age_stream_size(
	    buffer_size(&encryptor->header), encryptor->plain_size);
}

static enum status
encrypt_chunk(
    struct age_encryptor *encryptor, uint64_t number, struct error *err)
{
	struct age_nonce nonce = {
	    number, number == last_chunk(encryptor->plain_size)};
	struct buffer *chunk = &encryptor->chunk;
	uint64_t offset = number * AGE_CHUNK_BYTES;
	size_t size = u64_min(AGE_CHUNK_BYTES, encryptor->plain_size - offset);

	CHECK(number <= last_chunk(encryptor->plain_size));
	if (buffer_size(chunk) > 0 && encryptor->chunk_number == number)
		return STATUS_OK;
	buffer_clear(chunk, SIZE_MAX);
	(void)buffer_reserve(chunk, size + AGE_TAG_BYTES);
	if (size > 0 &&
	    encryptor->source(encryptor->context, offset, size, chunk, err) !=
		STATUS_OK) {
		buffer_clear(chunk, SIZE_MAX);
		return err->code;
	}
	CHECK(buffer_size(chunk) == size);
	age_cipher_encrypt(encryptor->key, nonce, buffer_slice(chunk),
	    chunk->data + chunk->start);
	buffer_commit(chunk, AGE_TAG_BYTES);
	encryptor->chunk_number = number;
	return STATUS_OK;
}

enum status
age_encryptor_read(struct age_encryptor *encryptor, uint64_t offset,
    size_t size, struct buffer *out, struct error *err)
{
	struct slice header = buffer_slice(&encryptor->header);
	uint64_t end = offset + size;

	CHECK(end <= age_stream_size(header.size, encryptor->plain_size));
	while (offset < end) {
		uint64_t at = u64_excess(offset, header.size);
		struct slice piece;

		if (offset < header.size)
			piece = text_behind(header, offset);
		else if (encrypt_chunk(encryptor, at / ENCRYPTED_CHUNK_BYTES,
			     err) == STATUS_OK)
			piece = text_behind(buffer_slice(&encryptor->chunk),
			    at % ENCRYPTED_CHUNK_BYTES);
		else
			return err->code;
		piece.size = u64_min(piece.size, end - offset);
		buffer_append_slice(out, piece);
		offset += piece.size;
	}
	return STATUS_OK;
}

void
age_encryptor_deinit(struct age_encryptor *encryptor)
{
	explicit_bzero(encryptor->key, sizeof(encryptor->key));
	buffer_deinit(&encryptor->header);
	buffer_deinit(&encryptor->chunk);
}

/* Decrypts the first `size` bytes of the input in place. */
static enum status
decrypt_chunk(struct age_decryptor *decryptor, size_t size, bool is_last,
    struct error *err)
{
	struct age_nonce nonce = {decryptor->chunk_number, is_last};
	uint8_t *bytes = decryptor->input.data + decryptor->input.start;
	uint64_t offset = nonce.chunk * AGE_CHUNK_BYTES;

	/* Only an empty file may end with an empty chunk. */
	if ((size == AGE_TAG_BYTES && nonce.chunk > 0) ||
	    !age_cipher_decrypt(decryptor->header.payload_key, nonce,
		slice_of(bytes, size), bytes))
		return error_set(err, STATUS_CORRUPT,
		    "the encrypted content is altered%s after byte %" PRIu64,
		    is_last ? " or truncated" : "", offset);
	if (decryptor->on_plain(decryptor->context, offset,
		slice_of(bytes, size - AGE_TAG_BYTES), err) != STATUS_OK)
		return err->code;
	buffer_consume(&decryptor->input, size);
	decryptor->chunk_number++;
	return STATUS_OK;
}

enum status
age_decryptor_write(
    struct age_decryptor *decryptor, struct slice bytes, struct error *err)
{
	struct buffer *input = &decryptor->input;

	buffer_append_slice(input, bytes);
	if (decryptor->header.size == 0) {
		if (age_header_decode(buffer_slice(input),
			decryptor->identities, &decryptor->header,
			err) != STATUS_OK)
			return err->code;
		buffer_consume(input, decryptor->header.size);
	}
	/* Only a byte after a full chunk shows that it is not the last. */
	while (buffer_size(input) > ENCRYPTED_CHUNK_BYTES)
		if (decrypt_chunk(decryptor, ENCRYPTED_CHUNK_BYTES, false,
			err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

enum status
age_decryptor_finish(struct age_decryptor *decryptor, struct error *err)
{
	if (decryptor->header.size == 0)
		return error_set(err, STATUS_CORRUPT,
		    "the encryption header is altered or truncated");
	return decrypt_chunk(
	    decryptor, buffer_size(&decryptor->input), true, err);
}

uint64_t
age_decryptor_seek(struct age_decryptor *decryptor, uint64_t chunk_number)
{
	CHECK(decryptor->header.size > 0);
	buffer_clear(&decryptor->input, SIZE_MAX);
	decryptor->chunk_number = chunk_number;
	return decryptor->header.size + chunk_number * ENCRYPTED_CHUNK_BYTES;
}

void
age_decryptor_deinit(struct age_decryptor *decryptor)
{
	explicit_bzero(&decryptor->header, sizeof(decryptor->header));
	buffer_deinit(&decryptor->input);
	decryptor->chunk_number = 0;
}
