#include "frontend/s3/s3_refusal.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "frontend/s3/s3_credentials.h"
#include "frontend/s3/s3_location.h"
#include "frontend/s3/s3_response.h"
#include "frontend/s3/s3_xml.h"

/* S3 refuses a signature whose time differs from its clock by more. */
#define SKEW_S_MAX 900
/* No server refuses a signature for a smaller difference. */
#define SKEW_S_HARMLESS 60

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

static enum status
quote_server(const struct refusal *refusal, enum status code, struct error *err)
{
	const struct s3_xml_error *body = &refusal->body;

	return error_set(err, code, "the server replied %u%s%s%s%s",
	    refusal->status, body->code[0] != '\0' ? " " : "", body->code,
	    body->message[0] != '\0' ? ": " : "", body->message);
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
	/* The program that renews the file may be a moment late. */
	bool may_be_renewed =
	    credentials->is_from_file && has_code(refusal, "ExpiredToken");

	if (has_code(refusal, "InvalidAccessKeyId"))
		return error_set(err, STATUS_INVALID,
		    "the server does not know the access key; check "
		    "AWS_ACCESS_KEY_ID in %s",
		    source);
	if (has_code(refusal, "SignatureDoesNotMatch"))
		return error_set(err, STATUS_INVALID,
		    "the server rejected the signature; check the secret key, "
		    "AWS_SECRET_ACCESS_KEY in %s",
		    source);
	if (strstr(refusal->body.code, "Token") != NULL)
		return error_set(err,
		    may_be_renewed ? STATUS_UNAVAILABLE : STATUS_INVALID,
		    "the session token is invalid or has expired (%s); renew "
		    "AWS_SESSION_TOKEN in %s",
		    refusal->body.code, source);
	if (has_code(refusal, "AccessDenied"))
		return error_set(err, STATUS_CONFLICT,
		    "access denied; check that the access key in %s may list, "
		    "read, write and delete objects under this prefix",
		    source);
	/* Each provider has its own codes for a locked object. */
	return quote_server(refusal, STATUS_CONFLICT, err);
}

static void
decode_refusal(const struct s3_response *response,
    const struct s3_credentials *credentials, struct refusal *out)
{
	struct s3_xml_error *body = &out->body;

	out->status = response->status;
	s3_xml_error(buffer_slice(&response->body), body);
	if (body->region[0] == '\0')
		snprintf(
		    body->region, sizeof(body->region), "%s", response->region);
	/* A server may quote the request's headers. */
	if (s3_credentials_appear_in(credentials, body->message))
		body->message[0] = '\0';
}

enum status
s3_refusal_explain(const struct s3_response *response,
    const struct s3_location *location,
    const struct s3_credentials *credentials, uint64_t now_s, struct error *err)
{
	uint64_t server_s = response->date_s;
	bool is_skewed = server_s != 0 &&
	    (server_s > now_s + SKEW_S_MAX || now_s > server_s + SKEW_S_MAX);
	struct refusal refusal;
	const char *region = refusal.body.region;

	decode_refusal(response, credentials, &refusal);
	if (is_temporary(&refusal))
		return quote_server(&refusal, STATUS_UNAVAILABLE, err);
	if (has_code(&refusal, "NoSuchKey"))
		return error_set(
		    err, STATUS_NOT_FOUND, "the object is missing");
	if (has_code(&refusal, "NoSuchBucket"))
		return error_set(err, STATUS_INVALID,
		    "bucket %s does not exist at %.100s; check its name, or "
		    "create it",
		    location->bucket, location->host);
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
	if (refusal.body.code[0] == '\0')
		return error_set(err, STATUS_INVALID,
		    "the server replied %u without an S3 error code; check the "
		    "scheme, port and path of AWS_ENDPOINT_URL, and any proxy",
		    refusal.status);
	return explain_credentials(&refusal, credentials, err);
}
