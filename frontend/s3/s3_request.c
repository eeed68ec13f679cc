#include "frontend/s3/s3_request.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/codec/base64.h"
#include "common/os/random.h"
#include "common/tls/tls.h"
#include "frontend/client/connection.h"
#include "frontend/client/moment.h"
#include "frontend/s3/s3_credentials.h"
#include "frontend/s3/s3_refusal.h"
#include "frontend/s3/s3_response.h"
#include "frontend/s3/s3_xml.h"

#define SEND_BYTES (64u << 10)
/* Of an error, or of a reply that the caller does not want. */
#define OTHER_BODY_BYTES_MAX (256u << 10)
/* A body up to this size is held back, because it may be an error. */
#define ERROR_BYTES_MAX 4096
#define OBSERVE_MS 100
#define BACKOFF_MS_FIRST 100
#define BACKOFF_MS_MAX 10000
/* How long a patient channel retries. Throttling often lasts a minute. */
#define PATIENCE_MS 120000
#define RESTARTS_MAX 3

struct attempt {
	struct s3_channel *channel;
	struct s3_request *request;
	struct s3_credentials credentials;
	struct s3_response response;
	struct buffer output;
	struct buffer input;
	uint64_t unsent; /* bytes of the payload that are not yet in `output` */
	bool is_delivering; /* the body is known to be no error */
};

void
s3_channel_disconnect(struct s3_channel *channel)
{
	connection_close(channel->connection);
	channel->connection = NULL;
}

static enum status
observe(const struct s3_channel *channel, uint64_t bytes, struct error *err)
{
	const struct s3_observer *observer = &channel->observer;

	return observer->on_bytes == NULL ||
		observer->on_bytes(observer->context, bytes)
	    ? STATUS_OK
	    : error_set(err, STATUS_SHUTDOWN, "interrupted");
}

static enum status
connect_channel(struct s3_channel *channel, struct error *err)
{
	const struct tls_files tls = {
	    .authority = channel->ca_file, .use = TLS_CLIENT};

	/* Input on an idle connection means that the server has closed it. */
	if (channel->connection != NULL &&
	    !connection_await_input(channel->connection, 0))
		return STATUS_OK;
	s3_channel_disconnect(channel);
	return connection_open(channel->location.endpoint,
	    channel->location.is_tls ? &tls : NULL, channel->timeout_ms,
	    &channel->connection, err);
}

static void
write_head(struct attempt *attempt)
{
	const struct s3_payload *payload = attempt->request->payload;
	const struct s3_sink *sink = attempt->request->sink;
	struct s3_head head = attempt->request->head;
	char empty_sha256[S3_SHA256_TEXT_BYTES];
	char length[24];
	char range[32];
	struct buffer md5 = {0};

	head.host = attempt->channel->location.host;
	head.region = attempt->channel->location.region;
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
		head.payload_sha256 = payload->sha256;
		attempt->unsent = payload->size;
	}
	if (sink != NULL && sink->size > 0) {
		snprintf(
		    range, sizeof(range), "bytes=%" PRIu64 "-", sink->size);
		head.headers[0] = (struct s3_field){"range", range};
	}
	s3_sign(&head, &attempt->credentials, &attempt->output);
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
	return observe(attempt->channel, size, err);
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

/* Moves the received part of the body to its destination. */
static enum status
deliver_body(struct attempt *attempt, struct error *err)
{
	struct s3_response *response = &attempt->response;
	struct s3_sink *sink = attempt->request->sink;
	struct slice bytes = buffer_slice(&response->body);

	if (sink == NULL || response->status == 0 || is_refused(attempt))
		return bytes.size <= OTHER_BODY_BYTES_MAX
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
		observe(attempt->channel, bytes.size, err) != STATUS_OK))
		return err->code;
	buffer_consume(&response->body, bytes.size);
	return STATUS_OK;
}

/* Sends or receives something, and calls the observer while it waits. */
static enum status
move_bytes(struct attempt *attempt, struct error *err)
{
	struct s3_channel *channel = attempt->channel;
	uint64_t deadline_ns = moment_ns_after(channel->timeout_ms);

	for (;;) {
		enum status status = connection_move(channel->connection,
		    &attempt->output, &attempt->input,
		    u64_min(deadline_ns, moment_ns_after(OBSERVE_MS)), err);

		if (status != STATUS_TIMEOUT || moment_ns() >= deadline_ns)
			return status;
		if (observe(channel, 0, err) != STATUS_OK)
			return err->code;
	}
}

/* The end of the connection may arrive with the last bytes of the reply. */
static enum status
advance_reply(struct attempt *attempt, struct error *err)
{
	struct s3_response *response = &attempt->response;
	const struct s3_sink *sink = attempt->request->sink;
	struct error lost;
	enum status status = move_bytes(attempt, &lost);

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
	}
	if (attempt->is_delivering && sink->size < sink->object_size)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the reply ends before the object does");
	if (attempt->unsent == 0 && buffer_size(&attempt->output) == 0)
		return STATUS_OK;
	return error_set(err, STATUS_UNAVAILABLE,
	    "the server replied before it had received the request");
}

static bool
have_changed(const struct s3_credentials *used)
{
	struct s3_credentials now;
	struct error ignored;

	return s3_credentials_read(&now, &ignored) != STATUS_OK ||
	    strcmp(now.access_key, used->access_key) != 0 ||
	    strcmp(now.secret_key, used->secret_key) != 0 ||
	    strcmp(now.token, used->token) != 0;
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
	    &attempt->channel->location, &attempt->credentials,
	    clock_wall_ms(&clock_system) / 1000, err);
}

static enum status
run_attempt(
    struct s3_channel *channel, struct s3_request *request, struct error *err)
{
	struct attempt attempt = {.channel = channel, .request = request};
	struct s3_response *response = &attempt.response;
	struct s3_sink *sink = request->sink;
	enum status status;

	request->is_throttled = false;
	/* A reply can be cut after the last byte, and no range is empty. */
	if (sink != NULL &&
	    (!sink->is_resumable || sink->size == sink->size_max))
		s3_sink_rewind(sink);
	if (observe(channel, 0, err) != STATUS_OK)
		return err->code;
	/* They were valid at the start, so their file is being rewritten. */
	if (s3_credentials_read(&attempt.credentials, err) != STATUS_OK)
		return err->code = STATUS_UNAVAILABLE;
	if (connect_channel(channel, err) != STATUS_OK)
		return err->code;
	s3_response_init(response);
	status = exchange(&attempt, err);
	if (status != STATUS_OK || !response->keeps_alive)
		s3_channel_disconnect(channel);
	if (status != STATUS_SHUTDOWN && is_refused(&attempt))
		status = explain_refusal(&attempt, err);
	channel->has_succeeded |= s3_response_is_success(response);
	if ((status == STATUS_INVALID || status == STATUS_CONFLICT) &&
	    have_changed(&attempt.credentials))
		err->code = status = STATUS_UNAVAILABLE;
	request->date_s = response->date_s;
	s3_response_deinit(response);
	buffer_forget(&attempt.output);
	buffer_deinit(&attempt.input);
	return status;
}

/*
 * Waits for a random 50 to 100 % of a delay that doubles with each failure. The
 * time since the failed attempt started counts as part of it.
 */
static enum status
back_off(const struct s3_channel *channel, unsigned failures,
    uint64_t started_ms, struct error *err)
{
	uint64_t delay_ms = u64_min(BACKOFF_MS_MAX,
	    (uint64_t)BACKOFF_MS_FIRST << u64_min(failures - 1, 16));
	uint64_t jitter;
	uint64_t end_ms;

	random_fill(&jitter, sizeof(jitter));
	end_ms = started_ms + delay_ms - jitter % (delay_ms / 2);
	for (uint64_t now_ms = moment_ms(); now_ms < end_ms;
	     now_ms = moment_ms()) {
		if (observe(channel, 0, err) != STATUS_OK)
			return err->code;
		(void)poll(NULL, 0, (int)u64_min(end_ms - now_ms, OBSERVE_MS));
	}
	return STATUS_OK;
}

/* The failures since a request last made progress. */
struct failures {
	unsigned count;
	uint64_t first_ms;
	bool is_throttled; /* any of them */
};

/* A server that has never answered is more likely mistyped than down. */
static bool
may_retry(const struct s3_channel *channel, const struct failures *failures)
{
	return failures->count < channel->attempts_max ||
	    (channel->is_patient &&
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
		enum status status = run_attempt(channel, request, err);

		if (status != STATUS_UNAVAILABLE && status != STATUS_TIMEOUT)
			return status;
		/* A new connection may reach a healthier server. */
		s3_channel_disconnect(channel);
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
		failures.is_throttled |= request->is_throttled;
		if (!may_retry(channel, &failures))
			return failures.count == 1
			    ? status
			    : error_wrap(
				  err, "after %u attempts", failures.count);
		if (back_off(channel, failures.count, started_ms, err) !=
		    STATUS_OK)
			return err->code;
	}
}
