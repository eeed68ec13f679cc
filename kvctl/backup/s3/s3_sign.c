#include "kvctl/backup/s3/s3_sign.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "common/base/check.h"
#include "common/codec/hex.h"
#include "kvctl/backup/s3/s3_credentials.h"
#include "kvctl/backup/s3/s3_payload.h"
#include "kvctl/backup/s3/s3_server.h"
#include "kvctl/backup/s3/s3_text.h"

#define ADDED_HEADERS_MAX 4

/* The names in which Google's variant of the signature differs. */
struct dialect {
	const char *version;
	const char *service;
	const char *terminator;
	const char *hash_header;
	const char *date_header;
};

static const struct dialect amazon = {
    "AWS4", "s3", "aws4_request", "x-amz-content-sha256", "x-amz-date"};
static const struct dialect google = {"GOOG4", "storage", "goog4_request",
    "x-goog-content-sha256", "x-goog-date"};

struct signing {
	const struct dialect *dialect; /* NULL: a bearer token replaces it */
	const struct s3_head *head;
	struct s3_field headers[S3_FIELDS_MAX + ADDED_HEADERS_MAX]; /* sorted */
	size_t header_count;
	char time[sizeof("20130524T000000Z")];
	char date[sizeof("20130524")];
	struct buffer path; /* encoded */
	struct buffer query; /* encoded and sorted */
	struct buffer names; /* of the headers */
};

static int
compare_fields(const void *one, const void *other)
{
	return strcmp(((const struct s3_field *)one)->name,
	    ((const struct s3_field *)other)->name);
}

static size_t
copy_fields(struct s3_field *out, const struct s3_field *fields)
{
	size_t count = 0;

	for (; count < S3_FIELDS_MAX && fields[count].name != NULL; count++)
		out[count] = fields[count];
	return count;
}

static void
encode_query(struct signing *signing)
{
	struct s3_field fields[S3_FIELDS_MAX];
	size_t count = copy_fields(fields, signing->head->query);

	qsort(fields, count, sizeof(*fields), compare_fields);
	for (size_t i = 0; i < count; i++) {
		buffer_printf(
		    &signing->query, "%s%s=", i > 0 ? "&" : "", fields[i].name);
		s3_percent_encode(
		    &signing->query, slice_of_string(fields[i].value), "");
	}
}

static void
collect_headers(struct signing *signing, const char *token)
{
	const struct dialect *dialect = signing->dialect;
	const struct s3_head *head = signing->head;
	struct s3_field *headers = signing->headers;
	size_t count = copy_fields(headers, head->headers);

	headers[count++] = (struct s3_field){"host", head->server->host};
	if (dialect != NULL) {
		headers[count++] = (struct s3_field){
		    dialect->hash_header, head->payload_sha256};
		headers[count++] =
		    (struct s3_field){dialect->date_header, signing->time};
	}
	if (dialect != NULL && token[0] != '\0')
		headers[count++] =
		    (struct s3_field){"x-amz-security-token", token};
	qsort(headers, count, sizeof(*headers), compare_fields);
	for (size_t i = 0; i < count; i++)
		buffer_printf(
		    &signing->names, "%s%s", i > 0 ? ";" : "", headers[i].name);
	signing->header_count = count;
}

static void
hash_canonical_request(
    const struct signing *signing, char out[S3_SHA256_TEXT_BYTES])
{
	struct buffer text = {0};

	buffer_printf(&text, "%s\n", signing->head->method);
	buffer_append_slice(&text, buffer_slice(&signing->path));
	buffer_append_byte(&text, '\n');
	buffer_append_slice(&text, buffer_slice(&signing->query));
	buffer_append_byte(&text, '\n');
	for (size_t i = 0; i < signing->header_count; i++)
		buffer_printf(&text, "%s:%s\n", signing->headers[i].name,
		    signing->headers[i].value);
	buffer_append_byte(&text, '\n');
	buffer_append_slice(&text, buffer_slice(&signing->names));
	buffer_printf(&text, "\n%s", signing->head->payload_sha256);
	s3_sha256_of_bytes(buffer_slice(&text), out);
	buffer_forget(&text);
}

/* Replaces the key with its HMAC of the text. */
static void
chain_hmac(struct buffer *key, const char *text)
{
	struct slice old = buffer_slice(key);
	uint8_t digest[SHA256_DIGEST_LENGTH];

	CHECK(HMAC(EVP_sha256(), old.data, (int)old.size, (const uint8_t *)text,
		  strlen(text), digest, NULL) != NULL);
	buffer_replace(key, slice_of(digest, sizeof(digest)));
}

static void
append_authorization(const struct signing *signing,
    const struct s3_credentials *credentials, struct buffer *out)
{
	const struct dialect *dialect = signing->dialect;
	const char *service = signing->head->service != NULL
	    ? signing->head->service
	    : dialect->service;
	struct buffer key = {0};
	char hash[S3_SHA256_TEXT_BYTES];
	char scope[128];
	char text[256];

	snprintf(scope, sizeof(scope), "%s/%.64s/%s/%s", signing->date,
	    signing->head->region, service, dialect->terminator);
	hash_canonical_request(signing, hash);
	snprintf(text, sizeof(text), "%s-HMAC-SHA256\n%s\n%s\n%s",
	    dialect->version, signing->time, scope, hash);
	buffer_printf(&key, "%s%s", dialect->version, credentials->secret_key);
	chain_hmac(&key, signing->date);
	chain_hmac(&key, signing->head->region);
	chain_hmac(&key, service);
	chain_hmac(&key, dialect->terminator);
	chain_hmac(&key, text);
	hex_format(hash, buffer_slice(&key).data, SHA256_DIGEST_LENGTH);
	buffer_forget(&key);
	buffer_printf(out,
	    "authorization: %s-HMAC-SHA256 Credential=%s/%s, SignedHeaders=",
	    dialect->version, credentials->access_key, scope);
	buffer_append_slice(out, buffer_slice(&signing->names));
	buffer_printf(out, ", Signature=%s\r\n", hash);
}

void
s3_sign(const struct s3_head *head, const struct s3_credentials *credentials,
    struct buffer *out)
{
	struct signing signing = {.head = head};
	time_t time_s = (time_t)head->time_s;
	struct buffer target = {0};
	struct tm tm;

	if (credentials->access_key[0] != '\0')
		signing.dialect = head->is_google ? &google : &amazon;
	CHECK(gmtime_r(&time_s, &tm) != NULL);
	CHECK(strftime(signing.time, sizeof(signing.time), "%Y%m%dT%H%M%SZ",
		  &tm) != 0);
	memcpy(signing.date, signing.time, sizeof(signing.date) - 1);
	s3_percent_encode(&signing.path, slice_of_string(head->path), "/");
	encode_query(&signing);
	collect_headers(&signing, credentials->token);
	buffer_append_slice(&target, buffer_slice(&signing.path));
	if (buffer_size(&signing.query) > 0)
		buffer_append_byte(&target, '?');
	buffer_append_slice(&target, buffer_slice(&signing.query));
	s3_server_start_request(
	    head->server, head->method, buffer_slice(&target), out);
	for (size_t i = 0; i < signing.header_count; i++)
		buffer_printf(out, "%s: %s\r\n", signing.headers[i].name,
		    signing.headers[i].value);
	if (signing.dialect != NULL)
		append_authorization(&signing, credentials, out);
	else
		buffer_printf(
		    out, "authorization: Bearer %s\r\n", credentials->token);
	/* Not signed, because proxies rewrite this header. */
	buffer_printf(out, "accept-encoding: identity\r\n\r\n");
	buffer_deinit(&target);
	buffer_deinit(&signing.path);
	buffer_deinit(&signing.query);
	buffer_deinit(&signing.names);
}
