#include "kvctl/backup/s3/s3_upload.h"

#include "kvctl/backup/s3/age/age_stream.h"
#include "kvctl/backup/s3/s3_decryption.h"
#include "kvctl/backup/s3/s3_encryption.h"
#include "kvctl/backup/s3/s3_stored.h"

static enum status
read_plain(void *context, uint64_t offset, size_t size, struct buffer *out,
    struct error *err)
{
	return s3_payload_read(context, offset, size, out, err);
}

static enum status
read_encrypted(void *context, uint64_t offset, size_t size, struct buffer *out,
    struct error *err)
{
	return age_encryptor_read(context, offset, size, out, err);
}

/*
 * The content is encrypted once for the hashes in the request's head, and again
 * for each attempt. That needs neither memory nor a temporary file.
 */
static enum status
put_encrypted(struct s3_client *client, const char *key,
    struct s3_payload plain, struct error *err)
{
	struct age_encryptor encryptor = {
	    .source = read_plain, .context = &plain, .plain_size = plain.size};
	uint64_t size = age_encryptor_start(
	    &encryptor, &s3_client_encryption(client)->recipients);
	struct s3_payload encrypted;
	enum status status = s3_payload_of_source(
	    read_encrypted, &encryptor, size, &encrypted, err);

	if (status == STATUS_OK)
		status = s3_put_stored(client, key, &encrypted, err);
	age_encryptor_deinit(&encryptor);
	return status;
}

enum status
s3_upload_run(struct s3_client *client, const char *key,
    const struct s3_payload *payload, bool is_encrypted, struct error *err)
{
	struct s3_sink stored = {
	    .expected = payload, .size_max = payload->size};
	enum status status = is_encrypted
	    ? put_encrypted(client, key, *payload, err)
	    : s3_put_stored(client, key, payload, err);
	bool is_confirmed = false;
	struct error reading;

	if (status != STATUS_CONFLICT)
		return status;
	/*
	 * A bucket that forbids overwrites also refuses the retry of a PUT
	 * whose reply was lost. Its code may be a plain AccessDenied.
	 */
	status = is_encrypted
	    ? s3_decryption_get(client, key, &stored, &reading)
	    : s3_get_stored(client, key, &stored, &reading);
	if (status == STATUS_OK && stored.size == payload->size)
		status = s3_confirm_sse(
		    client, key, payload->size, &is_confirmed, &reading);
	if (status == STATUS_OK)
		return is_confirmed ? STATUS_OK : STATUS_CONFLICT;
	if (status == STATUS_CORRUPT || status == STATUS_VERSION)
		return STATUS_CONFLICT;
	if (status == STATUS_NOT_FOUND || status == STATUS_INVALID)
		return err->code = STATUS_INVALID;
	return error_copy(err, &reading);
}
