#include "kvctl/backup/s3/s3_object.h"

#include "common/base/arithmetic.h"
#include "kvctl/backup/s3/s3_decryption.h"
#include "kvctl/backup/s3/s3_encryption.h"
#include "kvctl/backup/s3/s3_marker.h"
#include "kvctl/backup/s3/s3_stored.h"
#include "kvctl/backup/s3/s3_upload.h"

enum status
s3_put(struct s3_client *client, const char *key,
    const struct s3_payload *payload, struct error *err)
{
	if (s3_marker_check(client, err) != STATUS_OK)
		return err->code;
	return s3_upload_run(client, key, payload,
	    s3_encryption_is_on(s3_client_encryption(client)), err);
}

enum status
s3_get(struct s3_client *client, const char *key, size_t size_max,
    struct buffer *out, struct error *err)
{
	struct s3_sink sink = {.buffer = out, .size_max = size_max};

	s3_sink_rewind(&sink);
	return s3_decryption_get(client, key, &sink, err);
}

enum status
s3_compare(struct s3_client *client, const char *key,
    const struct s3_payload *payload, struct error *err)
{
	struct s3_sink sink = {.expected = payload, .size_max = payload->size};
	bool is_confirmed;

	if (s3_confirm_sse(client, key, payload->size, &is_confirmed, err) !=
	    STATUS_OK)
		return err->code;
	if (!is_confirmed)
		return error_set(err, STATUS_CORRUPT,
		    "%.180s lacks the encryption of KVCTL_BACKUP_SSE", key);
	if (s3_decryption_get(client, key, &sink, err) != STATUS_OK)
		return err->code;
	return sink.size == payload->size
	    ? STATUS_OK
	    : error_set(err, STATUS_CORRUPT, "%.200s is too short", key);
}

enum status
s3_get_rest(struct s3_client *client, const char *key,
    const struct s3_download *download, struct error *err)
{
	/* The last byte is always requested, which checks the object's size. */
	struct s3_sink sink = {.file = download->file,
	    .offset = download->offset,
	    .size_max = download->size,
	    .size = u64_min(
		download->present_bytes, u64_excess(download->size, 1))};

	return s3_decryption_get(client, key, &sink, err);
}
