#include "kvctl/backup/s3/s3_marker.h"

#include <stdio.h>
#include <string.h>

#include "common/client/moment.h"
#include "kvctl/backup/s3/s3_content.h"
#include "kvctl/backup/s3/s3_decryption.h"
#include "kvctl/backup/s3/s3_encryption.h"
#include "kvctl/backup/s3/s3_stored.h"
#include "kvctl/backup/s3/s3_upload.h"

#define MARKERS "encryption/"
/* Another node may turn encryption on while this one keeps uploading. */
#define CHECK_EVERY_MS 60000

/* Other tools' objects, such as a console's folder, are no markers. */
static bool
is_marker(const struct s3_object *object)
{
	return strlen(object->key) == S3_SHA256_TEXT_BYTES - 1 &&
	    strspn(object->key, "0123456789abcdef") == S3_SHA256_TEXT_BYTES - 1;
}

/* A rotation keeps the old key at first, and a mistaken key file does not. */
static enum status
check_markers(struct s3_client *client, const struct s3_listing *markers,
    struct error *err)
{
	bool is_on = s3_encryption_is_on(s3_client_encryption(client));
	bool is_marked = false;

	for (size_t i = 0; i < markers->count; i++) {
		char key[S3_KEY_BYTES_MAX];
		size_t identity = S3_KEY_UNKNOWN;

		if (!is_marker(&markers->objects[i]))
			continue;
		is_marked = true;
		snprintf(
		    key, sizeof(key), MARKERS "%s", markers->objects[i].key);
		if (is_on &&
		    s3_decryption_find_key(client, key, &identity, err) !=
			STATUS_OK &&
		    err->code != STATUS_CORRUPT &&
		    err->code != STATUS_NOT_FOUND)
			return err->code;
		if (identity < AGE_KEYS_MAX)
			return STATUS_OK;
	}
	if (!is_marked)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    is_on ? "%.80s is encrypted with a key that " S3_KEY_FILE_VARIABLE
		    " lacks; to rotate keys, keep the old key after the new one"
		  : "%.80s is encrypted, so nothing is uploaded there without "
		    "a key; set " S3_KEY_FILE_VARIABLE,
	    s3_client_url(client));
}

static enum status
mark_prefix(struct s3_client *client, const struct s3_listing *markers,
    struct error *err)
{
	static const char text[] =
	    "kvstore encrypts the objects of this prefix.\n";
	char name[S3_SHA256_TEXT_BYTES];
	char key[S3_KEY_BYTES_MAX];
	struct s3_payload payload;

	s3_payload_of_bytes(slice_of_string(text), &payload);
	s3_content_name(client, payload.sha256, name);
	if (s3_listing_find(markers, name) != NULL)
		return STATUS_OK;
	if (check_markers(client, markers, err) != STATUS_OK)
		return err->code;
	snprintf(key, sizeof(key), MARKERS "%s", name);
	return s3_upload_run(client, key, &payload, true, err);
}

enum status
s3_marker_check(struct s3_client *client, struct error *err)
{
	struct s3_encryption *encryption = s3_client_encryption(client);
	struct s3_listing markers = {0};
	enum status status = STATUS_OK;

	pthread_mutex_lock(&encryption->lock);
	if (moment_ms() >= encryption->next_check_ms) {
		status = s3_list(client, MARKERS, S3_ONE_LEVEL, &markers, err);
		if (status == STATUS_OK)
			status = s3_encryption_is_on(encryption)
			    ? mark_prefix(client, &markers, err)
			    : check_markers(client, &markers, err);
		if (status == STATUS_OK)
			encryption->next_check_ms =
			    moment_ms() + CHECK_EVERY_MS;
	}
	pthread_mutex_unlock(&encryption->lock);
	s3_listing_deinit(&markers);
	return status;
}
