/*
 * An age file: the result does not depend on how its bytes arrive. The kept
 * inputs are encrypted to the key whose bytes are all 0x42.
 */
#include <string.h>

#include "common/base/arithmetic.h"
#include "kvctl/backup/s3/age/age_stream.h"
#include "tests/fuzz/fuzz.h"

static enum status
collect(void *context, uint64_t offset, struct slice bytes, struct error *err)
{
	CHECK(offset == buffer_size(context));
	buffer_append_slice(context, bytes);
	return STATUS_OK;
}

static enum status
decrypt(struct slice file, size_t step, struct buffer *out)
{
	struct age_identities identities = {.count = 1};
	struct age_decryptor decryptor = {
	    .identities = &identities, .on_plain = collect, .context = out};
	enum status status = STATUS_OK;
	struct error err;

	memset(identities.keys[0].secret, 0x42, AGE_KEY_BYTES);
	age_cipher_public_key(
	    identities.keys[0].secret, identities.keys[0].recipient);
	for (size_t at = 0; at < file.size && status == STATUS_OK; at += step)
		status = age_decryptor_write(&decryptor,
		    slice_of(file.data + at, u64_min(step, file.size - at)),
		    &err);
	if (status == STATUS_OK)
		status = age_decryptor_finish(&decryptor, &err);
	CHECK(status != STATUS_OK ||
	    file.size ==
		age_stream_size(decryptor.header.size, buffer_size(out)));
	age_decryptor_deinit(&decryptor);
	return status;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buffer whole = {0};
	struct buffer pieces = {0};

	CHECK(decrypt(slice_of(data, size), size, &whole) ==
	    decrypt(slice_of(data, size), 7, &pieces));
	CHECK(slice_equal(buffer_slice(&whole), buffer_slice(&pieces)));
	buffer_deinit(&whole);
	buffer_deinit(&pieces);
	return 0;
}
