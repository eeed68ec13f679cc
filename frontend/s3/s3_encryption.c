#include "frontend/s3/s3_encryption.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/os/file.h"
#include "frontend/client/moment.h"
#include "frontend/s3/s3_content.h"
#include "frontend/s3/s3_decryption.h"
#include "frontend/s3/s3_object.h"
#include "frontend/s3/s3_stored.h"

#define KEY_FILE_BYTES_MAX ((size_t)64 << 10)
/* Another node may turn encryption on while this one keeps uploading. */
#define CHECK_EVERY_MS 60000

static enum status
read_key_file(const char *path, struct age_identities *out, struct error *err)
{
	struct buffer file = {0};
	enum status status;

	/* A script's unset variable must not turn encryption off. */
	if (path[0] == '\0')
		return error_set(err, STATUS_INVALID,
		    "the variable is empty; name a key file, or unset it");
	if (strstr(path, AGE_SECRET_PREFIX "1") != NULL)
		return error_set(err, STATUS_INVALID,
		    "the variable holds a key; it must name the key's file");
	status = file_read_whole(
	    file_system_real(), path, KEY_FILE_BYTES_MAX, &file, err);
	if (status == STATUS_OK &&
	    age_key_parse_file(buffer_slice(&file), out, err) != STATUS_OK)
		status = error_wrap(err, "%s", path);
	buffer_forget(&file);
	return status == STATUS_OK ? STATUS_OK : (err->code = STATUS_INVALID);
}

static int
compare_keys(const void *one, const void *other)
{
	return memcmp(one, other, AGE_KEY_BYTES);
}

/*
 * Names depend on all recipients, so that an object is reused only if exactly
 * they can read it.
 */
static enum status
choose_recipients(
    struct s3_encryption *encryption, const char *others, struct error *err)
{
	const struct age_identity *first = &encryption->identities.keys[0];
	struct age_recipients *recipients = &encryption->recipients;

	memcpy(recipients->keys[recipients->count++], first->recipient,
	    AGE_KEY_BYTES);
	if (age_key_add_recipients(slice_of_string(others), recipients, err) !=
	    STATUS_OK)
		return error_wrap(err, S3_RECIPIENTS_VARIABLE);
	qsort(recipients->keys[1], recipients->count - 1, AGE_KEY_BYTES,
	    compare_keys);
	age_cipher_derive(slice_of(first->secret, AGE_KEY_BYTES),
	    slice_of(recipients->keys, recipients->count * AGE_KEY_BYTES),
	    "kvstore object names", encryption->name_key);
	return STATUS_OK;
}

static const char *
variable_or_empty(const char *name)
{
	const char *value = getenv(name);

	return value != NULL ? value : "";
}

static enum status
read_variables(struct s3_encryption *encryption, struct error *err)
{
	const char *path = getenv(S3_KEY_FILE_VARIABLE);
	const char *others = variable_or_empty(S3_RECIPIENTS_VARIABLE);
	const char *allowed = variable_or_empty(S3_UNENCRYPTED_VARIABLE);

	encryption->allows_unencrypted = strcmp(allowed, "true") == 0;
	if (!encryption->allows_unencrypted && allowed[0] != '\0' &&
	    strcmp(allowed, "false") != 0)
		return error_set(err, STATUS_INVALID,
		    S3_UNENCRYPTED_VARIABLE " must be true or false");
	if (path == NULL)
		return others[0] == '\0'
		    ? STATUS_OK
		    : error_set(err, STATUS_INVALID,
			  S3_RECIPIENTS_VARIABLE
			  " also needs " S3_KEY_FILE_VARIABLE
			  ", because kvctl reads what it has uploaded");
	if (read_key_file(path, &encryption->identities, err) != STATUS_OK)
		return error_wrap(err, S3_KEY_FILE_VARIABLE);
	return choose_recipients(encryption, others, err);
}

enum status
s3_encryption_open(struct s3_encryption **out, struct error *err)
{
	*out = mem_new(sizeof(**out));
	pthread_mutex_init(&(*out)->lock, NULL);
	if (read_variables(*out, err) == STATUS_OK)
		return STATUS_OK;
	s3_encryption_close(*out);
	*out = NULL;
	return err->code;
}

void
s3_encryption_close(struct s3_encryption *encryption)
{
	if (encryption == NULL)
		return;
	pthread_mutex_destroy(&encryption->lock);
	explicit_bzero(encryption, sizeof(*encryption));
	mem_free(encryption);
}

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
		    key, sizeof(key), S3_MARKERS "%s", markers->objects[i].key);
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
	snprintf(key, sizeof(key), S3_MARKERS "%s", name);
	return s3_object_put(client, key, &payload, true, err);
}

enum status
s3_encryption_check_prefix(struct s3_client *client, struct error *err)
{
	struct s3_encryption *encryption = s3_client_encryption(client);
	struct s3_listing markers = {0};
	enum status status = STATUS_OK;

	pthread_mutex_lock(&encryption->lock);
	if (moment_ms() >= encryption->next_check_ms) {
		status =
		    s3_list(client, S3_MARKERS, S3_ONE_LEVEL, &markers, err);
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
