/*
 * Each request has its own easy handle, so no option outlives it. The multi
 * handle keeps the connection between requests. It also lets this file own the
 * waiting: libcurl's own stall detection counts in seconds, and would count the
 * time that the observer sleeps to limit the rate.
 */
#include "kvctl/backup/s3/s3_http.h"

#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>

/* Ubuntu 22.04 lacks the successor of CURLOPT_PROTOCOLS. */
#define CURL_DISABLE_DEPRECATION
#include <curl/curl.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/client/moment.h"
#include "common/codec/decimal.h"
#include "kvctl/backup/s3/s3_text.h"

#define RECEIVE_BYTES (64L << 10)
#define UNCONSUMED_BYTES_MAX (256u << 10)

#define SET(transfer, option, value) \
	CHECK(curl_easy_setopt((transfer)->easy, option, value) == CURLE_OK)

struct transfer {
	const struct s3_http *http;
	const struct s3_http_request *request;
	struct s3_response *response;
	CURL *easy;
	struct curl_slist *headers;
	struct buffer piece; /* of the payload */
	uint64_t offset; /* of the next piece */
	uint64_t unobserved_bytes; /* of the payload */
	struct error failure; /* of a callback, or STATUS_OK */
	char detail[CURL_ERROR_SIZE]; /* of libcurl's own failure */
};

enum status
s3_http_observe(const struct s3_http *http, uint64_t bytes, struct error *err)
{
	const struct s3_observer *observer = &http->observer;

	return observer->on_bytes == NULL ||
		observer->on_bytes(observer->context, bytes)
	    ? STATUS_OK
	    : error_set(err, STATUS_SHUTDOWN, "interrupted");
}

static long
get_number(const struct transfer *transfer, CURLINFO name)
{
	long number = 0;

	CHECK(curl_easy_getinfo(transfer->easy, name, &number) == CURLE_OK);
	return number;
}

static uint64_t
get_size(const struct transfer *transfer, CURLINFO name)
{
	curl_off_t size = 0;

	CHECK(curl_easy_getinfo(transfer->easy, name, &size) == CURLE_OK);
	return (uint64_t)size;
}

/* Decodes "bytes FIRST-LAST/SIZE". */
static void
parse_range(struct s3_response *response, struct slice value)
{
	struct slice first_text;
	struct slice last_text;
	int64_t first;
	int64_t size;

	if (!text_take(&value, "bytes ") ||
	    !text_cut(&value, '-', &first_text) ||
	    !text_cut(&value, '/', &last_text) ||
	    !decimal_parse(first_text, &first) ||
	    !decimal_parse(value, &size) || first >= size)
		return;
	response->has_range = true;
	response->range_first = (uint64_t)first;
	response->object_size = (uint64_t)size;
}

void
s3_http_decode_header(struct slice line, struct s3_response *response)
{
	static const char *const compressions[] = {
	    "gzip", "x-gzip", "deflate", "br", "zstd", NULL};
	struct slice name;
	struct slice value;
	char text[64];

	if (!text_cut(&line, ':', &name))
		return;
	value = s3_trim(line);
	text_copy(text, sizeof(text), value);
	if (slice_is_word(name, "date")) {
		time_t date_s = curl_getdate(text, NULL);

		response->date_s = date_s > 0 ? (uint64_t)date_s : 0;
	} else if (slice_is_word(name, "x-amz-bucket-region")) {
		s3_copy_printable(
		    response->region, sizeof(response->region), value);
	} else if (slice_is_word(name, "x-amz-server-side-encryption")) {
		text_copy(response->sse, sizeof(response->sse), value);
	} else if (slice_is_word(name, "etag")) {
		text_copy(response->version, sizeof(response->version), value);
	} else if (slice_is_word(name, "content-range")) {
		parse_range(response, value);
	} else if (slice_is_word(name, "content-encoding")) {
		response->is_compressed =
		    text_starts_with_any(value, compressions);
	} else if (slice_is_word(name, "transfer-encoding")) {
		response->is_framed = true;
	} else if (slice_is_word(name, "content-length")) {
		response->is_framed = true;
		if (!response->has_range)
			response->object_size = strtoull(text, NULL, 10);
	}
}

/* Receives each line of the head, and of the trailer, which is ignored. */
static size_t
on_line(char *bytes, size_t one, size_t size, void *context)
{
	struct transfer *transfer = context;
	struct s3_response *response = transfer->response;
	long code = get_number(transfer, CURLINFO_RESPONSE_CODE);

	/* An interim reply, such as 100 Continue, precedes the real one. */
	if (response->status != 0 || code < 200)
		return size;
	if (bytes[0] == '\r' || bytes[0] == '\n')
		response->status = (unsigned)code;
	else
		s3_http_decode_header(slice_of(bytes, size), response);
	return size;
}

static size_t
on_body(char *bytes, size_t one, size_t size, void *context)
{
	struct transfer *transfer = context;
	const struct s3_http_request *request = transfer->request;
	struct buffer *body = &transfer->response->body;
	struct error err;

	buffer_append(body, bytes, size);
	if (request->on_body != NULL &&
	    request->on_body(request->context, &err) != STATUS_OK)
		transfer->failure = err;
	else if (buffer_size(body) > UNCONSUMED_BYTES_MAX)
		error_set(&transfer->failure, STATUS_UNAVAILABLE,
		    "the server's reply is too large");
	return transfer->failure.code == STATUS_OK ? size : 0;
}

static size_t
read_payload(char *out, size_t one, size_t size_max, void *context)
{
	struct transfer *transfer = context;
	const struct s3_payload *payload = transfer->request->payload;
	size_t size = u64_min(size_max, payload->size - transfer->offset);
	struct error err;

	if (size == 0)
		return 0;
	buffer_clear(&transfer->piece, SIZE_MAX);
	if (s3_payload_read(payload, transfer->offset, size, &transfer->piece,
		&err) != STATUS_OK) {
		transfer->failure = err;
		return CURL_READFUNC_ABORT;
	}
	memcpy(out, buffer_slice(&transfer->piece).data, size);
	transfer->offset += size;
	if (transfer->request->is_metered)
		transfer->unobserved_bytes += size;
	return size;
}

static int
seek_payload(void *context, curl_off_t offset, int whence)
{
	struct transfer *transfer = context;

	CHECK(whence == SEEK_SET);
	transfer->offset = (uint64_t)offset;
	return CURL_SEEKFUNC_OK;
}

/* A credential_process must not inherit a connection. */
static curl_socket_t
open_socket(void *context, curlsocktype purpose, struct curl_sockaddr *address)
{
	return socket(address->family, address->socktype | SOCK_CLOEXEC,
	    address->protocol);
}

static void
set_connection(struct transfer *transfer)
{
	const struct s3_http *http = transfer->http;
	const struct s3_route *server = transfer->request->server;
	/* OpenSSL's variables, which libcurl does not read. */
	const char *system_file = s3_variable("SSL_CERT_FILE");
	const char *system_directory = s3_variable("SSL_CERT_DIR");

	SET(transfer, CURLOPT_PROTOCOLS,
	    (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
	SET(transfer, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	SET(transfer, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	SET(transfer, CURLOPT_NOSIGNAL, 1L);
	SET(transfer, CURLOPT_OPENSOCKETFUNCTION, open_socket);
	SET(transfer, CURLOPT_CONNECTTIMEOUT_MS,
	    (long)u64_min(http->timeout_ms, INT_MAX));
	/* An address may accept connections, and then not serve. */
	SET(transfer, CURLOPT_DNS_SHUFFLE_ADDRESSES, 1L);
	/* Empty strings keep libcurl from reading the variables of proxies. */
	SET(transfer, CURLOPT_PROXY, server->proxy);
	SET(transfer, CURLOPT_NOPROXY, "");
	if (server->proxy_login[0] != '\0')
		SET(transfer, CURLOPT_PROXYUSERPWD, server->proxy_login);
	SET(transfer, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
	if (http->ca_file != NULL || system_file != NULL)
		SET(transfer, CURLOPT_CAINFO,
		    http->ca_file != NULL ? http->ca_file : system_file);
	if (http->ca_file != NULL || system_directory != NULL)
		SET(transfer, CURLOPT_CAPATH,
		    http->ca_file != NULL ? NULL : system_directory);
}

static void
set_headers(struct transfer *transfer)
{
	struct buffer text = {0};
	char *rest;

	buffer_append_slice(&text, transfer->request->headers);
	/* A name without a value removes a header of libcurl's own. */
	buffer_printf(&text, "accept-encoding: identity\r\naccept:\r\nexpect:");
	buffer_append_byte(&text, '\0');
	for (char *line = strtok_r((char *)text.data, "\r\n", &rest);
	     line != NULL; line = strtok_r(NULL, "\r\n", &rest)) {
		transfer->headers = curl_slist_append(transfer->headers, line);
		CHECK(transfer->headers != NULL);
	}
	SET(transfer, CURLOPT_HTTPHEADER, transfer->headers);
	buffer_forget(&text);
}

static void
set_request(struct transfer *transfer)
{
	const struct s3_http_request *request = transfer->request;
	struct buffer url = {0};

	buffer_printf(&url, "%s://%s",
	    request->server->is_tls ? "https" : "http", request->server->host);
	buffer_append_slice(&url, request->target);
	buffer_append_byte(&url, '\0');
	SET(transfer, CURLOPT_URL, (const char *)url.data);
	buffer_forget(&url);
	/* The path is signed. */
	SET(transfer, CURLOPT_PATH_AS_IS, 1L);
	SET(transfer, CURLOPT_CUSTOMREQUEST, request->method);
	SET(transfer, CURLOPT_ERRORBUFFER, transfer->detail);
	SET(transfer, CURLOPT_BUFFERSIZE, RECEIVE_BYTES);
	SET(transfer, CURLOPT_HEADERFUNCTION, on_line);
	SET(transfer, CURLOPT_HEADERDATA, transfer);
	SET(transfer, CURLOPT_WRITEFUNCTION, on_body);
	SET(transfer, CURLOPT_WRITEDATA, transfer);
	if (request->payload == NULL)
		return;
	SET(transfer, CURLOPT_UPLOAD, 1L);
	SET(transfer, CURLOPT_INFILESIZE_LARGE,
	    (curl_off_t)request->payload->size);
	SET(transfer, CURLOPT_READFUNCTION, read_payload);
	SET(transfer, CURLOPT_READDATA, transfer);
	SET(transfer, CURLOPT_SEEKFUNCTION, seek_payload);
	SET(transfer, CURLOPT_SEEKDATA, transfer);
}

static enum status
explain_tunnel(const struct transfer *transfer, long code, struct error *err)
{
	return error_set(err,
	    code >= 500 || code == S3_HTTP_TOO_MANY_REQUESTS
		? STATUS_UNAVAILABLE
		: STATUS_INVALID,
	    "the proxy replied %ld to CONNECT %.100s; check %s", code,
	    transfer->request->server->endpoint,
	    code == S3_HTTP_PROXY_AUTHENTICATION_REQUIRED
		? "the user and password in https_proxy"
		: "https_proxy and no_proxy");
}

static enum status
explain_failure(
    const struct transfer *transfer, CURLcode result, struct error *err)
{
	const struct s3_route *server = transfer->request->server;
	long tunnel = get_number(transfer, CURLINFO_HTTP_CONNECTCODE);
	int number = (int)get_number(transfer, CURLINFO_OS_ERRNO);
	bool has_proxy = server->proxy[0] != '\0';
	const char *role = has_proxy ? "the proxy " : "";
	const char *peer = has_proxy ? server->proxy : server->endpoint;
	char detail[CURL_ERROR_SIZE];

	if (tunnel >= 300)
		return explain_tunnel(transfer, tunnel, err);
	s3_copy_printable(detail, sizeof(detail),
	    slice_of_string(transfer->detail[0] != '\0'
		    ? transfer->detail
		    : curl_easy_strerror(result)));
	switch (result) {
	case CURLE_COULDNT_CONNECT:
	case CURLE_COULDNT_RESOLVE_HOST:
	case CURLE_COULDNT_RESOLVE_PROXY:
	case CURLE_OPERATION_TIMEDOUT:
		return error_set(err, STATUS_UNAVAILABLE,
		    "cannot connect to %s%.100s: %s", role, peer,
		    result == CURLE_COULDNT_CONNECT && number != 0
			? strerror(number)
			: detail);
	case CURLE_SSL_CACERT_BADFILE:
		return error_set(err, STATUS_INVALID,
		    "cannot load the CA certificates; set AWS_CA_BUNDLE to a "
		    "readable PEM file (%s)",
		    detail);
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_CONNECT_ERROR:
		return error_set(err, STATUS_UNAVAILABLE,
		    "no TLS session with this server: its certificate must "
		    "match the endpoint's host name, and be signed by a "
		    "trusted "
		    "CA; %s",
		    detail);
	case CURLE_UNSUPPORTED_PROTOCOL:
	case CURLE_WEIRD_SERVER_REPLY:
		return error_set(err, STATUS_UNAVAILABLE,
		    "the reply is not valid HTTP; check the scheme and port of "
		    "AWS_ENDPOINT_URL");
	default:
		return error_set(err, STATUS_UNAVAILABLE,
		    "the connection to %s%.100s failed: %s", role, peer,
		    detail);
	}
}

static enum status
check_result(
    const struct transfer *transfer, CURLcode result, struct error *err)
{
	const struct s3_payload *payload = transfer->request->payload;

	if (transfer->failure.code != STATUS_OK)
		return error_copy(err, &transfer->failure);
	if (result != CURLE_OK)
		return explain_failure(transfer, result, err);
	if (transfer->response->status == 0)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the connection closed within the reply's headers");
	if (payload != NULL && s3_response_is_success(transfer->response) &&
	    get_size(transfer, CURLINFO_SIZE_UPLOAD_T) < payload->size)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the server replied before it had received the request");
	return STATUS_OK;
}

static uint64_t
count_moved_bytes(const struct transfer *transfer)
{
	return (uint64_t)get_number(transfer, CURLINFO_REQUEST_SIZE) +
	    (uint64_t)get_number(transfer, CURLINFO_HEADER_SIZE) +
	    get_size(transfer, CURLINFO_SIZE_UPLOAD_T) +
	    get_size(transfer, CURLINFO_SIZE_DOWNLOAD_T);
}

/* Only the time spent waiting for the network counts as a stall. */
static enum status
run_transfer(struct transfer *transfer, struct error *err)
{
	const struct s3_http *http = transfer->http;
	uint64_t moved_bytes = 0;
	uint64_t stalled_ms = 0;
	int count;

	for (;;) {
		uint64_t started_ms;

		CHECK(curl_multi_perform(http->multi, &count) == CURLM_OK);
		if ((count > 0 || transfer->unobserved_bytes > 0) &&
		    s3_http_observe(http, transfer->unobserved_bytes, err) !=
			STATUS_OK)
			return err->code;
		transfer->unobserved_bytes = 0;
		if (count == 0)
			break;
		if (count_moved_bytes(transfer) != moved_bytes)
			stalled_ms = 0;
		moved_bytes = count_moved_bytes(transfer);
		if (stalled_ms >= http->timeout_ms)
			return error_set(err, STATUS_TIMEOUT,
			    "the request to %.100s timed out; check the "
			    "network, or raise --timeout",
			    transfer->request->server->endpoint);
		started_ms = moment_ms();
		if (curl_multi_poll(http->multi, NULL, 0,
			(int)u64_min(
			    http->timeout_ms - stalled_ms, S3_OBSERVE_MS),
			NULL) != CURLM_OK)
			return error_set(err, STATUS_UNAVAILABLE,
			    "cannot wait for the network: out of memory");
		stalled_ms += moment_ms() - started_ms;
	}
	return check_result(transfer,
	    curl_multi_info_read(http->multi, &count)->data.result, err);
}

/* libcurl leaves SIGPIPE to a program with threads, and TLS may raise it. */
static void
hold_sigpipe(bool is_held)
{
	const struct timespec no_wait = {0};
	sigset_t signals;

	sigemptyset(&signals);
	sigaddset(&signals, SIGPIPE);
	if (!is_held)
		(void)sigtimedwait(&signals, NULL, &no_wait);
	pthread_sigmask(is_held ? SIG_BLOCK : SIG_UNBLOCK, &signals, NULL);
}

static void
start_libcurl(void)
{
	CHECK(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
}

enum status
s3_http_send(struct s3_http *http, const struct s3_http_request *request,
    struct s3_response *out, struct error *err)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct transfer transfer = {
	    .http = http, .request = request, .response = out};
	enum status status;

	*out = (struct s3_response){0};
	pthread_once(&once, start_libcurl);
	if (http->multi == NULL)
		http->multi = curl_multi_init();
	if (http->multi == NULL)
		return error_set(err, STATUS_UNAVAILABLE,
		    "libcurl cannot start; check the limit of open files");
	transfer.easy = curl_easy_init();
	CHECK(transfer.easy != NULL);
	set_connection(&transfer);
	set_request(&transfer);
	set_headers(&transfer);
	hold_sigpipe(true);
	CHECK(curl_multi_add_handle(http->multi, transfer.easy) == CURLM_OK);
	status = run_transfer(&transfer, err);
	CHECK(curl_multi_remove_handle(http->multi, transfer.easy) == CURLM_OK);
	curl_easy_cleanup(transfer.easy);
	hold_sigpipe(false);
	curl_slist_free_all(transfer.headers);
	buffer_forget(&transfer.piece);
	return status;
}

void
s3_http_disconnect(struct s3_http *http)
{
	if (http->multi == NULL)
		return;
	hold_sigpipe(true);
	CHECK(curl_multi_cleanup(http->multi) == CURLM_OK);
	hold_sigpipe(false);
	http->multi = NULL;
}
