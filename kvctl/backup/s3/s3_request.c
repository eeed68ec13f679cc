#include "kvctl/backup/s3/s3_request.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/backoff.h"
#include "common/codec/base64.h"
#include "common/os/clock.h"
#include "common/os/random.h"
#include "common/os/sleep.h"
#include "common/client/moment.h"
#include "kvctl/backup/s3/s3_provider.h"
#include "kvctl/backup/s3/s3_refusal.h"
#include "kvctl/backup/s3/s3_text.h"
#include "kvctl/backup/s3/s3_xml.h"

#define BACKOFF_MS_FIRST 100
#define BACKOFF_MS_MAX 10000
/* How long a patient channel retries. Throttling often lasts a minute. */
#define PATIENCE_MS 120000
#define RESTARTS_MAX 3
/* A body up to this size is held back, because it may be an error. */
#define ERROR_BYTES_MAX 4096

/* The failures since a request last made progress. */
struct failures {
	unsigned count;
	uint64_t first_ms;
	uint64_t delay_ms; /* after the last one, without jitter */
	bool is_throttled; /* any of them */
	bool has_renewed; /* the credentials, after the server rejected them */
};

struct attempt {
	struct s3_channel *channel;
	struct s3_request *request;
	const struct s3_credentials *credentials;
	struct s3_response response;
	bool is_complete; /* the whole reply has arrived */
	bool is_delivering; /* the body is known to be no error */
};

/* Adds the headers that ask the server to encrypt an object. */
static void
add_sse_headers(const struct s3_sse *sse, struct s3_field *field)
{
	if (sse->algorithm[0] != '\0')
		*field++ = (struct s3_field){
		    "x-amz-server-side-encryption", sse->algorithm};
	if (sse->key[0] != '\0')
		*field = (struct s3_field){sse->is_google
			? "x-goog-encryption-kms-key-name"
			: "x-amz-server-side-encryption-aws-kms-key-id",
		    sse->key};
}

static void
sign_head(const struct attempt *attempt, struct buffer *target,
    struct buffer *headers)
{
	const struct s3_settings *settings = &attempt->channel->settings;
	const struct s3_payload *payload = attempt->request->payload;
	const struct s3_sink *sink = attempt->request->sink;
	struct s3_head head = attempt->request->head;
	char empty_sha256[S3_SHA256_TEXT_BYTES];
	char length[24];
	char range[32];
	struct buffer md5 = {0};

	head.server = &settings->location.server;
	head.region = settings->location.region;
	head.is_google = settings->sse.is_google;
	head.time_s = clock_wall_ms(&clock_system) / 1000;
	if (payload == NULL) {
		s3_sha256_of_bytes(SLICE_EMPTY, empty_sha256);
		head.payload_sha256 = empty_sha256;
	} else {
		/* Some servers check only the MD5, and not the SHA-256. */
		base64_encode(&md5, slice_of(payload->md5, S3_MD5_BYTES));
		buffer_append_byte(&md5, '\0');
		snprintf(length, sizeof(length), "%" PRIu64, payload->size);
		head.headers[0] = (struct s3_field){"content-length", length};
		head.headers[1] =
		    (struct s3_field){"content-md5", (const char *)md5.data};
		add_sse_headers(&settings->sse, &head.headers[2]);
		head.payload_sha256 = payload->sha256;
	}
	if (sink != NULL && sink->size > 0) {
		snprintf(
		    range, sizeof(range), "bytes=%" PRIu64 "-", sink->size);
		head.headers[0] = (struct s3_field){"range", range};
	}
	s3_sign(&head, attempt->credentials, target, headers);
	buffer_deinit(&md5);
}

/* Some servers report an error in the body of a reply with status 200. */
static bool
may_be_error(const struct attempt *attempt)
{
	const struct s3_response *response = &attempt->response;
	const struct s3_sink *sink = attempt->request->sink;
	struct slice body = buffer_slice(&response->body);
	struct slice text = s3_trim(body);

	if (attempt->is_delivering || response->has_range ||
	    body.size > ERROR_BYTES_MAX)
		return false;
	/* An object of the expected size may have any content. */
	if (sink != NULL && sink->buffer == NULL && body.size == sink->size_max)
		return false;
	return text.size == 0 || text.data[0] == '<';
}

static bool
is_refused(const struct attempt *attempt)
{
	const struct s3_response *response = &attempt->response;
	struct s3_xml_error error;

	if (!s3_response_is_success(response))
		return response->status != 0;
	if (!attempt->is_complete || !may_be_error(attempt))
		return false;
	s3_xml_error(buffer_slice(&response->body), &error);
	return error.code[0] != '\0';
}

/* A server that ignores Range answers a probe with the whole object. */
static bool
is_probe_answered(const struct attempt *attempt)
{
	return attempt->request->is_probe &&
	    s3_response_is_success(&attempt->response) &&
	    buffer_size(&attempt->response.body) > ERROR_BYTES_MAX;
}

/* Moves the received part of the body to its destination. */
static enum status
deliver_body(void *context, struct error *err)
{
	struct attempt *attempt = context;
	struct s3_response *response = &attempt->response;
	struct s3_sink *sink = attempt->request->sink;
	struct slice bytes = buffer_slice(&response->body);

	if (is_probe_answered(attempt))
		return error_set(
		    err, STATUS_UNAVAILABLE, "the rest is unwanted");
	if (sink == NULL || response->status == 0 || is_refused(attempt))
		return STATUS_OK;
	if (response->is_compressed)
		return error_set(err, STATUS_INVALID,
		    "the reply is compressed, although the request forbade it; "
		    "turn off compression in the server or its proxy");
	if (!attempt->is_complete && may_be_error(attempt))
		return STATUS_OK;
	if (!attempt->is_delivering &&
	    s3_sink_start(sink, response, err) != STATUS_OK)
		return err->code;
	attempt->is_delivering = true;
	if (s3_sink_write(sink, bytes, err) != STATUS_OK ||
	    (sink->file != NULL &&
		s3_http_observe(&attempt->channel->http, bytes.size, err) !=
		    STATUS_OK))
		return err->code;
	buffer_consume(&response->body, bytes.size);
	return STATUS_OK;
}

/* A short object without a length was cut off, and is not damaged. */
static bool
is_cut_off(const struct attempt *attempt)
{
	const struct s3_response *response = &attempt->response;
	const struct s3_sink *sink = attempt->request->sink;

	return !response->is_framed && sink != NULL && sink->buffer == NULL &&
	    (attempt->is_delivering
		    ? sink->size
		    : buffer_size(&response->body)) < sink->size_max;
}

static enum status
exchange(struct attempt *attempt, struct error *err)
{
	struct s3_channel *channel = attempt->channel;
	const struct s3_sink *sink = attempt->request->sink;
	struct s3_http_request request = {
	    .server = &channel->settings.location.server,
	    .method = attempt->request->head.method,
	    .payload = attempt->request->payload,
	    .is_metered = true,
	    .on_body = deliver_body,
	    .context = attempt};
	struct buffer target = {0};
	struct buffer headers = {0};
	enum status status;

	sign_head(attempt, &target, &headers);
	request.target = buffer_slice(&target);
	request.headers = buffer_slice(&headers);
	status =
	    s3_http_send(&channel->http, &request, &attempt->response, err);
	buffer_deinit(&target);
	buffer_forget(&headers);
	if (is_probe_answered(attempt))
		return STATUS_OK;
	if (status != STATUS_OK)
		return status;
	attempt->is_complete = !is_cut_off(attempt);
	if (deliver_body(attempt, err) != STATUS_OK)
		return err->code;
	if (!attempt->is_complete ||
	    (attempt->is_delivering && sink->size < sink->object_size))
		return error_set(err, STATUS_UNAVAILABLE,
		    "the reply ends before the object does");
	return STATUS_OK;
}

static enum status
explain_refusal(const struct attempt *attempt, struct error *err)
{
	struct s3_request *request = attempt->request;
	unsigned code = attempt->response.status;

	if (code == S3_HTTP_RANGE_NOT_SATISFIABLE && request->sink != NULL &&
	    request->sink->size > 0) {
		s3_sink_rewind(request->sink);
		return error_set(err, STATUS_UNAVAILABLE,
		    "the object is shorter than the part that has arrived");
	}
	request->is_throttled = code == S3_HTTP_TOO_MANY_REQUESTS ||
	    code == S3_HTTP_SERVICE_UNAVAILABLE;
	return s3_refusal_explain(&attempt->response,
	    &attempt->channel->settings.location, attempt->credentials,
	    clock_wall_ms(&clock_system) / 1000, &request->is_unauthenticated,
	    err);
}

/* Several servers store the object unencrypted, and report a success. */
static enum status
check_sse(const struct attempt *attempt, struct error *err)
{
	const char *wanted = attempt->channel->settings.sse.algorithm;

	attempt->request->confirms_sse =
	    strcmp(attempt->response.sse, wanted) == 0;
	if (attempt->request->payload == NULL || wanted[0] == '\0' ||
	    attempt->request->confirms_sse)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the server stored the object, but did not confirm its encryption "
	    "with %s; check that the server supports KVCTL_BACKUP_SSE",
	    wanted);
}

/* Signs and sends the request once. */
static enum status
run_attempt(struct s3_channel *channel, struct s3_request *request,
    const struct s3_credentials *credentials, struct error *err)
{
	struct attempt attempt = {
	    .channel = channel, .request = request, .credentials = credentials};
	struct s3_response *response = &attempt.response;
	struct s3_sink *sink = request->sink;
	enum status status;

	/* A reply can be cut after the last byte, and no range is empty. */
	if (sink != NULL &&
	    (!sink->is_resumable || sink->size == sink->size_max))
		s3_sink_rewind(sink);
	status = exchange(&attempt, err);
	if (status != STATUS_SHUTDOWN && is_refused(&attempt))
		status = explain_refusal(&attempt, err);
	else if (status == STATUS_OK)
		status = check_sse(&attempt, err);
	channel->has_succeeded |= s3_response_is_success(response);
	request->date_s = response->date_s;
	buffer_deinit(&response->body);
	return status;
}

/*
 * Runs one attempt. A refusal is temporary if there are other credentials by
 * now: these may have expired, or been revoked, on their way.
 */
static enum status
try_once(struct s3_channel *channel, struct s3_request *request,
    struct failures *failures, struct error *err)
{
	struct s3_provider *provider = channel->provider;
	struct s3_credentials used;
	struct s3_credentials current;
	struct error ignored;
	enum status status = s3_http_observe(&channel->http, 0, err);

	if (status == STATUS_OK)
		status = s3_provider_get(provider, &channel->http, &used, err);
	failures->is_throttled |= status == STATUS_BUSY;
	if (status != STATUS_OK)
		return status == STATUS_BUSY ? (err->code = STATUS_UNAVAILABLE)
					     : status;
	request->is_throttled = request->is_unauthenticated = false;
	status = run_attempt(channel, request, &used, err);
	failures->is_throttled |= request->is_throttled;
	/* An issuer always has new ones, so a wrong role would never fail. */
	if (request->is_unauthenticated &&
	    (!failures->has_renewed || status == STATUS_UNAVAILABLE)) {
		s3_provider_reject(provider, &used);
		failures->has_renewed = true;
	}
	if ((status == STATUS_INVALID || status == STATUS_CONFLICT) &&
	    (s3_provider_get(provider, &channel->http, &current, &ignored) !=
		    STATUS_OK ||
		!s3_credentials_equal(&used, &current)))
		return err->code = STATUS_UNAVAILABLE;
	return status;
}

/*
 * Waits for a random 50 to 100 % of a delay that doubles with each failure. The
 * time since the failed attempt started counts as part of it.
 */
static enum status
back_off(const struct s3_channel *channel, struct failures *failures,
    uint64_t started_ms, struct error *err)
{
	uint64_t delay_ms =
	    backoff_next(failures->delay_ms, BACKOFF_MS_FIRST, BACKOFF_MS_MAX);
	uint64_t jitter;
	uint64_t end_ms;

	failures->delay_ms = delay_ms;
	random_fill(&jitter, sizeof(jitter));
	end_ms = started_ms + delay_ms - jitter % (delay_ms / 2);
	for (uint64_t now_ms = moment_ms(); now_ms < end_ms;
	     now_ms = moment_ms()) {
		if (s3_http_observe(&channel->http, 0, err) != STATUS_OK)
			return err->code;
		sleep_ms(u64_min(end_ms - now_ms, S3_OBSERVE_MS));
	}
	return STATUS_OK;
}

/* A server that has never answered is more likely mistyped than down. */
static bool
may_retry(const struct s3_channel *channel, const struct failures *failures)
{
	return failures->count < channel->settings.attempts_max ||
	    (channel->settings.is_patient &&
		(failures->is_throttled || channel->has_succeeded) &&
		moment_ms() < failures->first_ms + PATIENCE_MS);
}

enum status
s3_request_run(
    struct s3_channel *channel, struct s3_request *request, struct error *err)
{
	const struct s3_sink *sink = request->sink;
	/* Only a new maximum is progress, since a server may ignore Range. */
	uint64_t reached = sink != NULL ? sink->size : 0;
	struct failures failures = {0};
	unsigned restarts = 0;

	for (;;) {
		uint64_t started_ms = moment_ms();
		enum status status = try_once(channel, request, &failures, err);

		if (status != STATUS_UNAVAILABLE && status != STATUS_TIMEOUT)
			return status;
		/* A new connection may reach a healthier server. */
		s3_http_disconnect(&channel->http);
		if (sink != NULL && sink->is_resumable &&
		    sink->size > reached) {
			reached = sink->size;
			failures = (struct failures){0};
			continue;
		}
		/* The object was replaced, and its download starts again. */
		if (reached > 0 && sink->size == 0 && restarts++ < RESTARTS_MAX)
			reached = 0;
		if (failures.count++ == 0)
			failures.first_ms = moment_ms();
		if (!may_retry(channel, &failures))
			return failures.count == 1
			    ? status
			    : error_wrap(
				  err, "after %u attempts", failures.count);
		if (back_off(channel, &failures, started_ms, err) != STATUS_OK)
			return err->code;
	}
}
