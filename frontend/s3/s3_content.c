#include "frontend/s3/s3_content.h"

#include <string.h>

void
s3_content_name(const struct s3_client *client, const char *sha256,
    char out[S3_SHA256_TEXT_BYTES])
{
	memcpy(out, sha256, S3_SHA256_TEXT_BYTES);
}

bool
s3_object_has_size(const struct s3_object *object, uint64_t size)
{
	return object->size == size;
}
