#include "kvctl/backup/s3/s3_attempt.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/codec/base64.h"
#include "common/os/clock.h"
#include "kvctl/backup/s3/s3_refusal.h"
#include "kvctl/backup/s3/s3_text.h"
#include "kvctl/backup/s3/s3_xml.h"

#define SEND_BYTES (64u << 10)
/* Of an error, or of a reply that the caller does not want. */
#define OTHER_BODY_BYTES_MAX (256u << 10)
/* A body up to this size is held back, because it may be an error. */
#define ERROR_BYTES_MAX 4096

struct attempt {
	struct s3_channel *channel;
	struct s3_request *request;
	const struct s3_credentials *credentials;
	struct s3_response response;
	struct buffer output;
	struct buffer input;
	uint64_t unsent; /* bytes of the payload that are not yet in `output` */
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
write_head(struct attempt *attempt)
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
		attempt->unsent = payload->size;
	}
	if (sink != NULL && sink->size > 0) {
		snprintf(
		    range, sizeof(range), "bytes=%" PRIu64 "-", sink->size);
		head.headers[0] = (struct s3_field){"range", range};
	}
	s3_sign(&head, attempt->credentials, &attempt->output);
	buffer_deinit(&md5);
}

/* Appends the next piece of the payload to the output. */
static enum status
queue_payload(struct attempt *attempt, struct error *err)
{
	const struct s3_payload *payload = attempt->request->payload;
	size_t size = u64_min(attempt->unsent, SEND_BYTES);

	if (s3_payload_read(payload, payload->size - attempt->unsent, size,
		&attempt->output, err) != STATUS_OK)
		return err->code;
	attempt->unsent -= size;
	return s3_link_observe(&attempt->channel->link, size, err);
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
	if (!response->is_complete || !may_be_error(attempt))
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
deliver_body(struct attempt *attempt, struct error *err)
{
	struct s3_response *response = &attempt->response;
	struct s3_sink *sink = attempt->request->sink;
	struct slice bytes = buffer_slice(&response->body);

	if (sink == NULL || response->status == 0 || is_refused(attempt))
		return bytes.size <= OTHER_BODY_BYTES_MAX ||
			is_probe_answered(attempt)
		    ? STATUS_OK
		    : error_set(err, STATUS_UNAVAILABLE,
			  "the server's reply is too large");
	if (response->is_compressed)
		return error_set(err, STATUS_INVALID,
		    "the reply is compressed, although the request forbade it; "
		    "turn off compression in the server or its proxy");
	if (!response->is_complete && may_be_error(attempt))
		return STATUS_OK;
	if (!attempt->is_delivering &&
	    s3_sink_start(sink, response, err) != STATUS_OK)
		return err->code;
	attempt->is_delivering = true;
	if (s3_sink_write(sink, bytes, err) != STATUS_OK ||
	    (sink->file != NULL &&
		s3_link_observe(&attempt->channel->link, bytes.size, err) !=
		    STATUS_OK))
		return err->code;
	buffer_consume(&response->body, bytes.size);
	return STATUS_OK;
}

/* The end of the connection may arrive with the last bytes of the reply. */
static enum status
advance_reply(struct attempt *attempt, struct error *err)
{
	struct s3_response *response = &attempt->response;
	const struct s3_sink *sink = attempt->request->sink;
	struct error lost;
	enum status status = s3_link_move(
	    &attempt->channel->link, &attempt->output, &attempt->input, &lost);

	if (status != STATUS_OK && status != STATUS_UNAVAILABLE)
		return error_copy(err, &lost);
	if (s3_response_feed(response, buffer_slice(&attempt->input), err) !=
		STATUS_OK ||
	    deliver_body(attempt, err) != STATUS_OK)
		return err->code;
	buffer_consume(&attempt->input, buffer_size(&attempt->input));
	if (status == STATUS_OK)
		return STATUS_OK;
	response->keeps_alive = false;
	/* A short object without a length was cut off, and is not damaged. */
	if (sink == NULL || sink->buffer != NULL ||
	    (attempt->is_delivering
		    ? sink->size
		    : buffer_size(&response->body)) >= sink->size_max)
		s3_response_end(response);
	return response->is_complete ? deliver_body(attempt, err)
				     : error_copy(err, &lost);
}

/* A server may refuse a request before it has read the whole payload. */
static enum status
exchange(struct attempt *attempt, struct error *err)
{
	struct s3_response *response = &attempt->response;
	const struct s3_sink *sink = attempt->request->sink;

	write_head(attempt);
	while (!response->is_complete) {
		if (attempt->unsent > 0 && buffer_size(&attempt->output) == 0 &&
		    queue_payload(attempt, err) != STATUS_OK)
			return err->code;
		if (advance_reply(attempt, err) != STATUS_OK)
			return err->code;
		if (is_probe_answered(attempt)) {
			response->keeps_alive = false;
			return STATUS_OK;
		}
	}
	if (attempt->is_delivering && sink->size < sink->object_size)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the reply ends before the object does");
	if (attempt->unsent == 0 && buffer_size(&attempt->output) == 0)
		return STATUS_OK;
	return error_set(err, STATUS_UNAVAILABLE,
	    "the server replied before it had received the request");
}

static enum status
explain_refusal(const struct attempt *attempt, struct error *err)
{
	struct s3_request *request = attempt->request;
	unsigned code = attempt->response.status;

	if (code == HTTP_STATUS_RANGE_NOT_SATISFIABLE &&
	    request->sink != NULL && request->sink->size > 0) {
		s3_sink_rewind(request->sink);
		return error_set(err, STATUS_UNAVAILABLE,
		    "the object is shorter than the part that has arrived");
	}
	request->is_throttled = code == HTTP_STATUS_TOO_MANY_REQUESTS ||
	    code == HTTP_STATUS_SERVICE_UNAVAILABLE;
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

enum status
s3_attempt_run(struct s3_channel *channel, struct s3_request *request,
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
	if (s3_link_connect(&channel->link, &channel->settings.location.server,
		err) != STATUS_OK)
		return err->code;
	s3_response_init(response);
	status = exchange(&attempt, err);
	if (status != STATUS_OK || !response->keeps_alive)
		s3_link_disconnect(&channel->link);
	if (status != STATUS_SHUTDOWN && is_refused(&attempt))
		status = explain_refusal(&attempt, err);
	else if (status == STATUS_OK)
		status = check_sse(&attempt, err);
	channel->has_succeeded |= s3_response_is_success(response);
	request->date_s = response->date_s;
	s3_response_deinit(response);
	buffer_forget(&attempt.output);
	buffer_deinit(&attempt.input);
	return status;
}
