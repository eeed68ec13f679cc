#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/os/file.h"
#include "kvctl/backup/s3/age/age_stream.h"
#include "tests/support/golden.h"
#include "tests/support/suite.h"

#define CHUNK AGE_CHUNK_BYTES

/* Byte i of every content is i % 251. */
static enum status
make_content(void *context, uint64_t offset, size_t size, struct buffer *out,
    struct error *err)
{
	for (size_t i = 0; i < size; i++)
		buffer_append_byte(out, (uint8_t)((offset + i) % 251));
	return STATUS_OK;
}

/* `context` is the expected offset. */
static enum status
check_content(
    void *context, uint64_t offset, struct slice bytes, struct error *err)
{
	uint64_t *end = context;
	bool is_equal = offset == *end;

	for (size_t i = 0; i < bytes.size; i++)
		is_equal &= bytes.data[i] == (offset + i) % 251;
	CU_ASSERT(is_equal);
	*end += bytes.size;
	return STATUS_OK;
}

/* All bytes of the secret key are `byte`. */
static struct age_identities
identity_of(uint8_t byte)
{
	struct age_identities one = {.count = 1};

	memset(one.keys[0].secret, byte, AGE_KEY_BYTES);
	age_cipher_public_key(one.keys[0].secret, one.keys[0].recipient);
	return one;
}

/* Encrypts to the identities 1 to `count`, and reads the file in pieces. */
static void
encrypt_content(uint64_t size, uint8_t count, struct buffer *out)
{
	struct age_encryptor encryptor = {
	    .source = make_content, .plain_size = size};
	struct age_recipients recipients = {.count = count};
	struct buffer again = {0};
	struct error err;
	uint64_t total;

	for (uint8_t i = 0; i < count; i++)
		memcpy(recipients.keys[i], identity_of(i + 1).keys[0].recipient,
		    AGE_KEY_BYTES);
	total = age_encryptor_start(&encryptor, &recipients);
	CU_ASSERT_EQUAL(total, age_stream_size(age_header_size(count), size));
	buffer_clear(out, SIZE_MAX);
	for (uint64_t at = 0; at < total; at += 5000)
		ASSERT_OK(age_encryptor_read(&encryptor, at,
			      u64_min(5000, total - at), out, &err),
		    &err);
	/* A retried request must send the bytes that were hashed. */
	ASSERT_OK(age_encryptor_read(&encryptor, 0, total, &again, &err), &err);
	CU_ASSERT(slice_equal(buffer_slice(&again), buffer_slice(out)));
	buffer_deinit(&again);
	age_encryptor_deinit(&encryptor);
}

static enum status
decrypt(struct slice file, uint8_t identity, size_t step, uint64_t *size)
{
	struct age_identities identities = identity_of(identity);
	struct age_decryptor decryptor = {.identities = &identities,
	    .on_plain = check_content,
	    .context = size};
	enum status status = STATUS_OK;
	struct error err;

	*size = 0;
	for (size_t at = 0; at < file.size && status == STATUS_OK; at += step)
		status = age_decryptor_write(&decryptor,
		    slice_of(file.data + at, u64_min(step, file.size - at)),
		    &err);
	if (status == STATUS_OK)
		status = age_decryptor_finish(&decryptor, &err);
	age_decryptor_deinit(&decryptor);
	return status;
}

/* age 1.1.1 wrote it. Its second recipient is the specification's example. */
static void
a_file_of_age_is_decrypted(void)
{
	struct buffer file = {0};
	struct error err;
	uint64_t size;

	ASSERT_OK(file_read_whole(file_system_real(), GOLDEN "age-file",
		      2 * CHUNK, &file, &err),
	    &err);
	CU_ASSERT_EQUAL(
	    decrypt(buffer_slice(&file), 0x42, 1, &size), STATUS_OK);
	CU_ASSERT_EQUAL(size, CHUNK + 100);
	CU_ASSERT_EQUAL(
	    buffer_size(&file), age_stream_size(age_header_size(2), size));
	buffer_deinit(&file);
}

static void
each_recipient_decrypts_each_size(void)
{
	static const uint64_t sizes[] = {
	    0, 1, CHUNK - 1, CHUNK, CHUNK + 1, 2 * CHUNK};
	struct buffer file = {0};
	uint64_t size;

	for (size_t i = 0; i < SUITE_COUNT(sizes); i++) {
		encrypt_content(sizes[i], 3, &file);
		for (uint8_t identity = 1; identity <= 3; identity++) {
			CU_ASSERT_EQUAL(
			    decrypt(buffer_slice(&file), identity, 777, &size),
			    STATUS_OK);
			CU_ASSERT_EQUAL(size, sizes[i]);
		}
		CU_ASSERT_EQUAL(decrypt(buffer_slice(&file), 4, 777, &size),
		    STATUS_NOT_FOUND);
	}
	buffer_deinit(&file);
}

static void
no_two_files_share_a_key_stream(void)
{
	struct buffer one = {0};
	struct buffer other = {0};

	encrypt_content(100, 1, &one);
	encrypt_content(100, 1, &other);
	CU_ASSERT(memcmp(one.data + age_header_size(1),
		      other.data + age_header_size(1), 100) != 0);
	buffer_deinit(&one);
	buffer_deinit(&other);
}

static void
each_altered_byte_and_each_truncation_is_refused(void)
{
	struct buffer file = {0};
	uint64_t size;

	encrypt_content(20, 2, &file);
	for (size_t i = 0; i < buffer_size(&file); i++) {
		CU_ASSERT_EQUAL(
		    decrypt(slice_of(file.data, i), 1, CHUNK, &size),
		    STATUS_CORRUPT);
		file.data[i] ^= 1;
		CU_ASSERT_NOT_EQUAL(
		    decrypt(buffer_slice(&file), 1, CHUNK, &size), STATUS_OK);
		CU_ASSERT_EQUAL(size, 0);
		file.data[i] ^= 1;
	}
	buffer_deinit(&file);
}

static void
whole_chunks_cannot_be_dropped_or_added(void)
{
	size_t stored = CHUNK + AGE_TAG_BYTES;
	size_t header = age_header_size(1);
	struct buffer file = {0};
	uint64_t size;

	encrypt_content(3 * CHUNK, 1, &file);
	CU_ASSERT_EQUAL(
	    decrypt(slice_of(file.data, header + 2 * stored), 1, CHUNK, &size),
	    STATUS_CORRUPT);
	buffer_append_byte(&file, 0);
	CU_ASSERT_EQUAL(
	    decrypt(buffer_slice(&file), 1, CHUNK, &size), STATUS_CORRUPT);
	memcpy(file.data + header, file.data + header + stored, stored);
	CU_ASSERT_EQUAL(
	    decrypt(buffer_slice(&file), 1, CHUNK, &size), STATUS_CORRUPT);
	CU_ASSERT_EQUAL(size, 0);
	buffer_deinit(&file);
}

static void
decryption_continues_at_any_chunk(void)
{
	struct age_identities identities = identity_of(1);
	uint64_t end = 2 * CHUNK;
	struct age_decryptor decryptor = {.identities = &identities,
	    .on_plain = check_content,
	    .context = &end};
	struct buffer file = {0};
	struct error err;
	uint64_t offset;

	encrypt_content(3 * CHUNK + 5, 1, &file);
	ASSERT_OK(
	    age_decryptor_write(&decryptor, slice_of(file.data, 1000), &err),
	    &err);
	offset = age_decryptor_seek(&decryptor, 2);
	ASSERT_OK(age_decryptor_write(&decryptor,
		      text_behind(buffer_slice(&file), offset), &err),
	    &err);
	ASSERT_OK(age_decryptor_finish(&decryptor, &err), &err);
	CU_ASSERT_EQUAL(end, 3 * CHUNK + 5);
	age_decryptor_deinit(&decryptor);
	buffer_deinit(&file);
}

static void
an_endless_header_and_a_newer_version_are_refused(void)
{
	struct age_identities identities = identity_of(1);
	struct age_header header;
	struct buffer file = {0};
	struct error err;

	CU_ASSERT_EQUAL(age_header_decode(slice_of_string(AGE_MAGIC "v2\n"),
			    &identities, &header, &err),
	    STATUS_VERSION);
	buffer_printf(&file, AGE_MAGIC "v1\n");
	while (buffer_size(&file) < AGE_HEADER_BYTES_MAX)
		buffer_printf(&file, "-> other\n\n");
	CU_ASSERT_EQUAL(
	    age_header_decode(buffer_slice(&file), &identities, &header, &err),
	    STATUS_CORRUPT);
	buffer_deinit(&file);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_file_of_age_is_decrypted),
	    SUITE_CASE(each_recipient_decrypts_each_size),
	    SUITE_CASE(no_two_files_share_a_key_stream),
	    SUITE_CASE(each_altered_byte_and_each_truncation_is_refused),
	    SUITE_CASE(whole_chunks_cannot_be_dropped_or_added),
	    SUITE_CASE(decryption_continues_at_any_chunk),
	    SUITE_CASE(an_endless_header_and_a_newer_version_are_refused),
	};

	return suite_run("age_stream", cases, SUITE_COUNT(cases), argc, argv);
}
