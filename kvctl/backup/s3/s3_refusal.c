#include "kvctl/backup/s3/s3_refusal.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "kvctl/backup/s3/s3_credentials.h"
#include "kvctl/backup/s3/s3_error.h"
#include "kvctl/backup/s3/s3_location.h"
#include "kvctl/backup/s3/s3_response.h"
#include "kvctl/backup/s3/s3_text.h"

/* S3 refuses a signature whose time differs from its clock by more. */
#define SKEW_S_MAX 900
/* No server refuses a signature for a smaller difference. */
#define SKEW_S_HARMLESS 60
/* A message leaves this much of an error's text to its callers' context. */
#define CONTEXT_BYTES 40
/* A server's message of this size has a reason, and needs no advice. */
#define REASON_BYTES_MIN 70

struct refusal {
	unsigned status;
	struct s3_xml_error body;
};

static bool
has_code(const struct refusal *refusal, const char *code)
{
	return strcmp(refusal->body.code, code) == 0;
}

static bool
is_temporary(const struct refusal *refusal)
{
	return (refusal->status >= 500 && refusal->status != 501) ||
	    refusal->status == 408 || refusal->status == 429 ||
	    has_code(refusal, "InternalError") ||
	    has_code(refusal, "ServiceUnavailable") ||
	    has_code(refusal, "SlowDown") ||
	    has_code(refusal, "RequestTimeout") ||
	    has_code(refusal, "OperationAborted") ||
	    has_code(refusal, "IncompleteBody") ||
	    has_code(refusal, "BadDigest") ||
	    has_code(refusal, "XAmzContentSHA256Mismatch");
}

static bool
rejects_credentials(const struct refusal *refusal)
{
	return refusal->status == HTTP_STATUS_UNAUTHORIZED ||
	    has_code(refusal, "InvalidAccessKeyId") ||
	    has_code(refusal, "SignatureDoesNotMatch") ||
	    strstr(refusal->body.code, "Token") != NULL;
}

/* Appends the server's message to the error, as far as there is room. */
static enum status
add_message(const struct refusal *refusal, const char *before,
    const char *after, struct error *err)
{
	struct s3_xml_error body = refusal->body;
	struct error own = *err;

	if (body.message[0] == '\0')
		return err->code;
	s3_shorten(body.message,
	    u64_excess(sizeof(own.text) - CONTEXT_BYTES,
		strlen(own.text) + strlen(before) + strlen(after)));
	return error_set(
	    err, own.code, "%s%s%s%s", own.text, before, body.message, after);
}

static enum status
add_quote(const struct refusal *refusal, struct error *err)
{
	return add_message(refusal, " (\"", "\")", err);
}

static enum status
quote_server(const struct refusal *refusal, enum status code, struct error *err)
{
	const struct s3_xml_error *body = &refusal->body;

	error_set(err, code, "the server replied %u%s%s", refusal->status,
	    body->code[0] != '\0' ? " " : "", body->code);
	return add_message(refusal, ": ", "", err);
}

static enum status
explain_clock(uint64_t server_s, uint64_t now_s, struct error *err)
{
	uint64_t skew_s =
	    u64_excess(now_s, server_s) + u64_excess(server_s, now_s);

	if (server_s == 0)
		return error_set(err, STATUS_INVALID,
		    "this host's clock differs too much from the server's; "
		    "synchronize the clocks");
	if (skew_s < SKEW_S_HARMLESS)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the request's signature expired during the transfer; "
		    "check the network, or raise --rate");
	return error_set(err, STATUS_INVALID,
	    "this host's clock is %" PRIu64 " seconds %s the server's; "
	    "synchronize the clocks",
	    skew_s, now_s > server_s ? "ahead of" : "behind");
}

static enum status
explain_credentials(const struct refusal *refusal,
    const struct s3_credentials *credentials, struct error *err)
{
	const char *source = credentials->source;
	/* The program that renews them may be a moment late. */
	enum status code = credentials->origin != S3_FROM_VARIABLES &&
		has_code(refusal, "ExpiredToken")
	    ? STATUS_UNAVAILABLE
	    : STATUS_INVALID;

	if (credentials->origin == S3_ISSUED)
		error_set(err, code,
		    "the server rejected the credentials from %s with %u %s",
		    source, refusal->status, refusal->body.code);
	else if (has_code(refusal, "InvalidAccessKeyId"))
		error_set(err, code,
		    "the server does not know the access key; check "
		    "AWS_ACCESS_KEY_ID in %s",
		    source);
	else if (has_code(refusal, "SignatureDoesNotMatch"))
		error_set(err, code,
		    "the server rejected the signature; check the secret key, "
		    "AWS_SECRET_ACCESS_KEY in %s",
		    source);
	else if (strstr(refusal->body.code, "Token") != NULL)
		error_set(err, code,
		    "the session token is invalid or has expired (%s); renew "
		    "AWS_SESSION_TOKEN in %s",
		    refusal->body.code, source);
	else
		return quote_server(refusal, code, err);
	return add_quote(refusal, err);
}

/* The cause may also be a KMS key's policy, or a spent quota. */
static enum status
explain_denial(const struct refusal *refusal,
    const struct s3_credentials *credentials, struct error *err)
{
	if (strlen(refusal->body.message) >= REASON_BYTES_MIN) {
		error_set(err, STATUS_CONFLICT, "access denied");
		return add_message(refusal, ": ", "", err);
	}
	error_set(err, STATUS_CONFLICT,
	    "access denied; check what the credentials from %.50s may do under "
	    "this prefix",
	    credentials->source);
	return add_quote(refusal, err);
}

static void
decode_refusal(const struct s3_response *response,
    const struct s3_location *location,
    const struct s3_credentials *credentials, struct refusal *out)
{
	struct s3_xml_error *body = &out->body;

	out->status = response->status;
	s3_error_decode(buffer_slice(&response->body), body);
	if (body->region[0] == '\0')
		snprintf(
		    body->region, sizeof(body->region), "%s", response->region);
	/* A server may quote the request's headers. */
	s3_credentials_redact(credentials, body->message);
	s3_redact(body->message, slice_of_string(location->server.proxy_login));
}

/* Explains a reply that may come from something other than an S3 server. */
static enum status
explain_status(const struct refusal *refusal, struct error *err)
{
	if (refusal->status == HTTP_STATUS_PROXY_AUTHENTICATION_REQUIRED)
		return error_set(err, STATUS_INVALID,
		    "the proxy replied 407; check the user and password in "
		    "http_proxy");
	error_set(err, STATUS_INVALID,
	    "the server replied %u without an S3 error code; check the scheme, "
	    "port and path of AWS_ENDPOINT_URL, and any proxy",
	    refusal->status);
	return add_quote(refusal, err);
}

enum status
s3_refusal_explain(const struct s3_response *response,
    const struct s3_location *location,
    const struct s3_credentials *credentials, uint64_t now_s,
    bool *is_unauthenticated, struct error *err)
{
	uint64_t server_s = response->date_s;
	bool is_skewed = server_s != 0 &&
	    (server_s > now_s + SKEW_S_MAX || now_s > server_s + SKEW_S_MAX);
	struct refusal refusal;
	const char *region = refusal.body.region;

	decode_refusal(response, location, credentials, &refusal);
	*is_unauthenticated = rejects_credentials(&refusal);
	if (is_temporary(&refusal))
		return quote_server(&refusal, STATUS_UNAVAILABLE, err);
	if (has_code(&refusal, "NoSuchKey"))
		return error_set(
		    err, STATUS_NOT_FOUND, "the object is missing");
	if (has_code(&refusal, "NoSuchBucket"))
		return error_set(err, STATUS_INVALID,
		    "bucket %s does not exist at %.100s; check its name, or "
		    "create it",
		    location->bucket, location->server.host);
	if (has_code(&refusal, "RequestTimeTooSkewed") ||
	    (is_skewed && refusal.status == 403))
		return explain_clock(server_s, now_s, err);
	if (refusal.status <= 400 && region[0] != '\0' &&
	    strcmp(region, location->region) != 0)
		return error_set(err, STATUS_INVALID,
		    "the bucket is in region %s, not %s; set AWS_REGION=%s",
		    region, location->region, region);
	if (refusal.status / 100 == 3)
		return error_set(err, STATUS_INVALID,
		    "the server replied with a redirect (%u), which is not "
		    "followed; check AWS_REGION and AWS_ENDPOINT_URL",
		    refusal.status);
	if (refusal.status == 413)
		return error_set(err, STATUS_INVALID,
		    "the server replied 413; raise its limit, or its proxy's, "
		    "on the size of a request");
	if (*is_unauthenticated)
		return explain_credentials(&refusal, credentials, err);
	if (refusal.body.code[0] == '\0')
		return explain_status(&refusal, err);
	if (has_code(&refusal, "AccessDenied"))
		return explain_denial(&refusal, credentials, err);
	/* Each provider has its own codes for a locked object. */
	return quote_server(&refusal, STATUS_CONFLICT, err);
}
