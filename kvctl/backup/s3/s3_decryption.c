#include "kvctl/backup/s3/s3_decryption.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "kvctl/backup/s3/age/age_stream.h"
#include "kvctl/backup/s3/s3_encryption.h"
#include "kvctl/backup/s3/s3_stored.h"

/* Only the first bytes of an object show whether it is encrypted. */
enum form {
	FORM_UNKNOWN,
	FORM_PLAIN,
	FORM_ENCRYPTED
};

struct download {
	struct s3_encryption *encryption;
	const char *key;
	struct s3_sink stored; /* hands its bytes to on_stored() */
	struct s3_sink *content; /* NULL: the download stops after the header */
	uint64_t size_max; /* of the content */
	enum form form;
	struct buffer start; /* the bytes that have arrived in FORM_UNKNOWN */
	struct age_decryptor decryptor;
	bool has_stopped;
	bool lacks_key;
};

static enum status
on_plain(void *context, uint64_t offset, struct slice bytes, struct error *err)
{
	struct download *download = context;

	return download->content == NULL
	    ? STATUS_OK
	    : s3_sink_write(download->content, bytes, err);
}

/* Anyone who can write to the bucket can have stored an unencrypted object. */
static enum status
accept_unencrypted(const struct download *download, struct error *err)
{
	struct s3_encryption *encryption = download->encryption;

	if (!s3_encryption_is_on(encryption))
		return STATUS_OK;
	if (!encryption->allows_unencrypted)
		return error_set(err, STATUS_VERSION,
		    "the object is not encrypted; if it is from before "
		    "encryption, set " S3_UNENCRYPTED_VARIABLE "=true");
	if (!atomic_exchange(&encryption->has_noted_unencrypted, true))
		fprintf(stderr,
		    "kvctl: reading objects that are not encrypted, such "
		    "as %s\n",
		    download->key);
	return STATUS_OK;
}

static enum status
write_encrypted(
    struct download *download, struct slice bytes, struct error *err)
{
	const struct age_header *header = &download->decryptor.header;

	if (age_decryptor_write(&download->decryptor, bytes, err) ==
	    STATUS_OK) {
		download->stored.size_max = age_stream_size(
		    header->size > 0 ? header->size : AGE_HEADER_BYTES_MAX,
		    download->size_max);
		return STATUS_OK;
	}
	if (err->code != STATUS_NOT_FOUND || header->size > 0)
		return err->code;
	download->lacks_key = true;
	return error_set(err, STATUS_VERSION,
	    s3_encryption_is_on(download->encryption)
		? "the object is encrypted with a key "
		  "that " S3_KEY_FILE_VARIABLE " lacks"
		: "the object is encrypted; set " S3_KEY_FILE_VARIABLE
		  " to the file with its key");
}

static enum status
write_known(struct download *download, struct slice bytes, struct error *err)
{
	return download->form == FORM_ENCRYPTED
	    ? write_encrypted(download, bytes, err)
	    : on_plain(download, 0, bytes, err);
}

static enum status
choose_form(struct download *download, struct error *err)
{
	struct slice start = buffer_slice(&download->start);
	/* A part of a table may begin with a value that is an age file. */
	bool has_plain_size = download->stored.file != NULL &&
	    download->stored.object_size == download->size_max;

	download->form = slice_starts_with(start, slice_of_string(AGE_MAGIC)) &&
		!has_plain_size
	    ? FORM_ENCRYPTED
	    : FORM_PLAIN;
	if (download->form == FORM_PLAIN && download->content != NULL &&
	    accept_unencrypted(download, err) != STATUS_OK)
		return err->code;
	return write_known(download, start, err);
}

static void
restart(struct download *download)
{
	download->form = FORM_UNKNOWN;
	download->stored.size_max = download->size_max;
	buffer_clear(&download->start, SIZE_MAX);
	age_decryptor_deinit(&download->decryptor);
	if (download->content != NULL)
		s3_sink_rewind(download->content);
}

static enum status
on_stored(void *context, uint64_t offset, struct slice bytes, struct error *err)
{
	struct download *download = context;
	enum status status = STATUS_OK;

	if (offset == 0)
		restart(download);
	if (download->form != FORM_UNKNOWN) {
		status = write_known(download, bytes, err);
	} else {
		buffer_append_slice(&download->start, bytes);
		if (buffer_size(&download->start) >= strlen(AGE_MAGIC))
			status = choose_form(download, err);
	}
	download->has_stopped = status == STATUS_OK &&
	    download->content == NULL &&
	    (download->form == FORM_PLAIN ||
		download->decryptor.header.size > 0);
	return download->has_stopped
	    ? error_set(err, STATUS_SHUTDOWN, "only the header is needed")
	    : status;
}

/* The stored sink keeps the content's buffer or file, which show its kind. */
static void
download_init(struct download *download, struct s3_client *client,
    const char *key, const struct s3_sink *content)
{
	struct s3_encryption *encryption = s3_client_encryption(client);

	*download = (struct download){.encryption = encryption,
	    .key = key,
	    .stored = *content,
	    .size_max = content->size_max,
	    .decryptor = {.identities = &encryption->identities,
		.on_plain = on_plain,
		.context = download}};
	download->stored.size = 0;
	download->stored.filter = on_stored;
	download->stored.context = download;
}

static void
download_deinit(struct download *download)
{
	buffer_deinit(&download->start);
	age_decryptor_deinit(&download->decryptor);
}

static enum status
finish(struct download *download, struct error *err)
{
	const struct s3_sink *content = download->content;

	/* An empty object has made no call of on_stored(). */
	if (download->stored.size == 0)
		restart(download);
	if (download->form == FORM_UNKNOWN &&
	    choose_form(download, err) != STATUS_OK)
		return err->code;
	if (download->form == FORM_ENCRYPTED &&
	    age_decryptor_finish(&download->decryptor, err) != STATUS_OK)
		return err->code;
	if (content == NULL || content->buffer != NULL ||
	    content->size == content->size_max)
		return STATUS_OK;
	return error_set(err, STATUS_CORRUPT,
	    "the object has %" PRIu64 " bytes instead of %" PRIu64,
	    content->size, content->size_max);
}

static enum status
run(struct s3_client *client, struct download *download, struct error *err)
{
	if (s3_get_stored(client, download->key, &download->stored, err) !=
	    STATUS_OK)
		return download->has_stopped ? STATUS_OK : err->code;
	return finish(download, err) == STATUS_OK
	    ? STATUS_OK
	    : error_wrap(
		  err, "GET %s/%s", s3_client_url(client), download->key);
}

/*
 * Skips the content that an earlier process has downloaded. With a key that
 * takes a request for the header, and a chunk is read from its start.
 */
static enum status
skip_present(struct s3_client *client, struct download *download,
    struct s3_sink *content, struct error *err)
{
	uint64_t chunk = content->size / AGE_CHUNK_BYTES;

	if (!s3_encryption_is_on(download->encryption))
		download->form = FORM_PLAIN;
	else if (run(client, download, err) != STATUS_OK)
		return err->code;
	if (download->form == FORM_PLAIN) {
		download->stored.size = content->size;
		return accept_unencrypted(download, err);
	}
	content->size = chunk * AGE_CHUNK_BYTES;
	download->stored.size = age_decryptor_seek(&download->decryptor, chunk);
	return STATUS_OK;
}

enum status
s3_decryption_get(struct s3_client *client, const char *key,
    struct s3_sink *content, struct error *err)
{
	enum status status = STATUS_OK;
	struct download download;

	download_init(&download, client, key, content);
	if (content->size > 0)
		status = skip_present(client, &download, content, err);
	download.content = content;
	download.has_stopped = false;
	if (status == STATUS_OK)
		status = run(client, &download, err);
	download_deinit(&download);
	return status;
}

enum status
s3_decryption_find_key(struct s3_client *client, const char *key,
    size_t *identity, struct error *err)
{
	struct buffer unused = {0};
	const struct s3_sink kind = {
	    .buffer = &unused, .size_max = AGE_HEADER_BYTES_MAX};
	struct download download;
	enum status status;

	download_init(&download, client, key, &kind);
	status = run(client, &download, err);
	if (status != STATUS_OK)
		*identity = S3_KEY_UNKNOWN;
	else if (download.form == FORM_PLAIN)
		*identity = S3_KEY_NONE;
	else
		*identity = download.decryptor.header.identity;
	download_deinit(&download);
	return download.lacks_key ? STATUS_OK : status;
}
