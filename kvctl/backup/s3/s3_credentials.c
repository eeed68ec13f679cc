#include "kvctl/backup/s3/s3_credentials.h"

#include <string.h>

#include <jansson.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/codec/encoding.h"
#include "common/codec/json_field.h"
#include "kvctl/backup/s3/s3_text.h"

const char *const s3_key_variables[S3_KEY_PARTS] = {
    "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"};

static enum status
set_part(char *out, size_t size, struct slice value, const char *name,
    struct error *err)
{
	value = s3_trim(value);
	if (!s3_is_token(value))
		return error_set(err, STATUS_INVALID,
		    "%s contains a space or an unprintable character", name);
	if (value.size >= size)
		return error_set(err, STATUS_INVALID,
		    "%s is longer than %zu bytes", name, size - 1);
	text_copy(out, size, value);
	return STATUS_OK;
}

enum status
s3_credentials_set(struct s3_credentials *out,
    const struct slice values[S3_KEY_PARTS],
    const char *const names[S3_KEY_PARTS], struct error *err)
{
	char *const parts[] = {out->access_key, out->secret_key, out->token};
	const size_t sizes[] = {sizeof(out->access_key),
	    sizeof(out->secret_key), sizeof(out->token)};

	for (size_t i = 0; i < S3_KEY_PARTS; i++) {
		if (set_part(parts[i], sizes[i], values[i], names[i], err) !=
		    STATUS_OK)
			return err->code;
		if (parts[i][0] == '\0' && parts[i] != out->token)
			return error_set(
			    err, STATUS_INVALID, "%s is not set", names[i]);
	}
	return STATUS_OK;
}

enum status
s3_credentials_set_expiry(struct s3_credentials *out, const char *time,
    uint64_t now_s, struct error *err)
{
	uint64_t end_s = s3_parse_time(time);

	if (end_s == 0)
		return error_set(err, STATUS_INVALID,
		    "Expiration is not a time like 2026-12-21T03:00:00Z");
	out->expires = true;
	out->lifetime_s = u64_excess(end_s, now_s);
	return STATUS_OK;
}

static enum status
decode_bearer(const json_t *root, struct s3_credentials *out, struct error *err)
{
	json_int_t lifetime_s =
	    json_integer_value(json_object_get(root, "expires_in"));

	if (set_part(out->token, sizeof(out->token),
		slice_of_string(field_text(root, "access_token")),
		"access_token", err) != STATUS_OK)
		return err->code;
	if (out->token[0] == '\0')
		return error_set(
		    err, STATUS_INVALID, "access_token is not set");
	out->expires = true;
	out->lifetime_s = lifetime_s > 0 ? (uint64_t)lifetime_s : 0;
	return STATUS_OK;
}

static enum status
decode_keys(const json_t *root, enum s3_json_kind kind, uint64_t now_s,
    struct s3_credentials *out, struct error *err)
{
	const char *const names[] = {"AccessKeyId", "SecretAccessKey",
	    kind == S3_JSON_PROCESS ? "SessionToken" : "Token"};
	const json_t *expiry = json_object_get(root, "Expiration");
	struct slice values[S3_KEY_PARTS];

	if (kind == S3_JSON_PROCESS &&
	    json_integer_value(json_object_get(root, "Version")) != 1)
		return error_set(err, STATUS_INVALID, "Version must be 1");
	for (size_t i = 0; i < S3_KEY_PARTS; i++)
		values[i] = slice_of_string(field_text(root, names[i]));
	if (s3_credentials_set(out, values, names, err) != STATUS_OK)
		return err->code;
	return expiry == NULL || json_is_null(expiry)
	    ? STATUS_OK
	    : s3_credentials_set_expiry(
		  out, field_text(root, "Expiration"), now_s, err);
}

enum status
s3_credentials_decode(struct slice json, enum s3_json_kind kind, uint64_t now_s,
    struct s3_credentials *out, struct error *err)
{
	enum status status;
	json_t *root;

	json = encoding_skip_utf8_mark(json);
	/* The parser's own message would quote the text. */
	root = json_loadb((const char *)json.data, json.size, 0, NULL);
	if (!json_is_object(root))
		status = error_set(err, STATUS_INVALID,
		    "the credentials are not a JSON object");
	else if (kind == S3_JSON_BEARER)
		status = decode_bearer(root, out, err);
	else
		status = decode_keys(root, kind, now_s, out, err);
	json_decref(root);
	return status;
}

bool
s3_credentials_equal(
    const struct s3_credentials *one, const struct s3_credentials *other)
{
	return strcmp(one->access_key, other->access_key) == 0 &&
	    strcmp(one->secret_key, other->secret_key) == 0 &&
	    strcmp(one->token, other->token) == 0;
}

void
s3_credentials_redact(const struct s3_credentials *credentials, char *text)
{
	s3_redact(text, slice_of_string(credentials->token));
	s3_redact(text, slice_of_string(credentials->secret_key));
	s3_redact(text, slice_of_string(credentials->access_key));
}
