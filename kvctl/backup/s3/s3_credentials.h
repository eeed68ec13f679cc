/*
 * s3_credentials - an access key or a bearer token, and their encodings.
 *
 * Failure  STATUS_INVALID. No message quotes a value.
 * Threads  Pure.
 */
#ifndef KVCTL_BACKUP_S3_S3_CREDENTIALS_H
#define KVCTL_BACKUP_S3_S3_CREDENTIALS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

/* Google documents up to 12 KiB. */
#define S3_TOKEN_BYTES_MAX 16384

enum s3_origin {
	S3_FROM_VARIABLES,
	S3_FROM_FILE, /* which another program may rewrite */
	S3_ISSUED, /* by a server or a program, which is asked again */
};

/* All values are printable ASCII without spaces, and so are safe in headers. */
struct s3_credentials {
	char access_key[256]; /* "": the token is a bearer token */
	char secret_key[256];
	char token[S3_TOKEN_BYTES_MAX]; /* "": none */
	char source[100]; /* where they came from, for messages */
	enum s3_origin origin;
	bool expires;
	uint64_t lifetime_s; /* from when they were obtained */
};

/* The access key, the secret key and the session token. */
#define S3_KEY_PARTS 3
extern const char *const s3_key_variables[S3_KEY_PARTS];

/* Sets the three parts. `names` are their names in the source, for messages. */
enum status s3_credentials_set(struct s3_credentials *out,
    const struct slice values[S3_KEY_PARTS],
    const char *const names[S3_KEY_PARTS], struct error *err) MUST_CHECK;

/* Sets the lifetime from an RFC 3339 time. `now_s` is the issuer's clock. */
enum status s3_credentials_set_expiry(struct s3_credentials *out,
    const char *time, uint64_t now_s, struct error *err) MUST_CHECK;

enum s3_json_kind {
	S3_JSON_PROCESS, /* the output of a credential_process */
	S3_JSON_ROLE, /* of a container's or an EC2 instance's role */
	S3_JSON_BEARER, /* an OAuth 2 access token */
};

enum status s3_credentials_decode(struct slice json, enum s3_json_kind kind,
    uint64_t now_s, struct s3_credentials *out, struct error *err) MUST_CHECK;

bool s3_credentials_equal(
    const struct s3_credentials *one, const struct s3_credentials *other);

/* Overwrites each part of a key or of the token that the text quotes. */
void
s3_credentials_redact(const struct s3_credentials *credentials, char *text);

#endif
