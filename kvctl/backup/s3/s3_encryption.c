#include "kvctl/backup/s3/s3_encryption.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/os/file.h"
#include "kvctl/backup/s3/s3_text.h"

#define KEY_FILE_BYTES_MAX ((size_t)64 << 10)

static enum status
read_key_file(const char *path, struct age_identities *out, struct error *err)
{
	char expanded[PATH_BYTES_MAX];
	struct buffer file = {0};
	enum status status;

	/* A script's unset variable must not turn encryption off. */
	if (path[0] == '\0')
		return error_set(err, STATUS_INVALID,
		    "the variable is empty; name a key file, or unset it");
	if (strstr(path, AGE_SECRET_PREFIX "1") != NULL)
		return error_set(err, STATUS_INVALID,
		    "the variable holds a key; it must name the key's file");
	s3_expand_path(slice_of_string(path), expanded);
	status = file_read_whole(
	    file_system_real(), expanded, KEY_FILE_BYTES_MAX, &file, err);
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

bool
s3_encryption_has_same_keys(
    const struct s3_encryption *one, const struct s3_encryption *other)
{
	size_t count = one->identities.count;

	return count == other->identities.count &&
	    memcmp(one->identities.keys, other->identities.keys,
		count * sizeof(struct age_identity)) == 0;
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
