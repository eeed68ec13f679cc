#include "kvctl/backup/s3/s3_content.h"

#include <string.h>

#include "common/codec/hex.h"
#include "kvctl/backup/s3/age/age_stream.h"
#include "kvctl/backup/s3/s3_encryption.h"
#include "kvctl/backup/s3/s3_stored.h"

void
s3_content_name(const struct s3_client *client, const char *sha256,
    char out[S3_SHA256_TEXT_BYTES])
{
	const struct s3_encryption *encryption = s3_client_encryption(client);
	uint8_t mac[AGE_KEY_BYTES];

	if (!s3_encryption_is_on(encryption)) {
		memmove(out, sha256, S3_SHA256_TEXT_BYTES);
		return;
	}
	age_cipher_hmac(slice_of(encryption->name_key, AGE_KEY_BYTES),
	    slice_of_string(sha256), mac);
	hex_format(out, mac, sizeof(mac));
}

/* A listing does not show how many recipients an object has, if any. */
bool
s3_object_has_size(const struct s3_object *object, uint64_t size)
{
	for (size_t count = 1; count <= AGE_KEYS_MAX; count++)
		if (object->size ==
		    age_stream_size(age_header_size(count), size))
			return true;
	return object->size == size;
}
