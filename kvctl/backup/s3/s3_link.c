#include "kvctl/backup/s3/s3_link.h"

#include "common/base/arithmetic.h"
#include "common/tls/tls.h"
#include "common/client/connection.h"
#include "common/client/moment.h"

#define FETCH_BYTES_MAX (256u << 10)

enum status
s3_link_observe(const struct s3_link *link, uint64_t bytes, struct error *err)
{
	const struct s3_observer *observer = &link->observer;

	return observer->on_bytes == NULL ||
		observer->on_bytes(observer->context, bytes)
	    ? STATUS_OK
	    : error_set(err, STATUS_SHUTDOWN, "interrupted");
}

void
s3_link_disconnect(struct s3_link *link)
{
	connection_close(link->connection);
	link->connection = NULL;
}

enum status
s3_link_move(struct s3_link *link, struct buffer *output, struct buffer *input,
    struct error *err)
{
	uint64_t deadline_ns = moment_ns_after(link->timeout_ms);

	for (;;) {
		enum status status = connection_move(link->connection, output,
		    input, u64_min(deadline_ns, moment_ns_after(S3_OBSERVE_MS)),
		    err);

		if (status != STATUS_TIMEOUT || moment_ns() >= deadline_ns)
			return status;
		if (s3_link_observe(link, 0, err) != STATUS_OK)
			return err->code;
	}
}

/* The end of the connection may arrive with the last bytes of the reply. */
static enum status
advance_reply(struct s3_link *link, struct buffer *output,
    struct s3_response *response, struct error *err)
{
	struct buffer input = {0};
	enum status status = s3_link_move(link, output, &input, err);

	if (s3_response_feed(response, buffer_slice(&input), err) != STATUS_OK)
		status = err->code;
	else if (status == STATUS_UNAVAILABLE)
		s3_response_end(response);
	buffer_forget(&input);
	if (buffer_size(&response->body) > FETCH_BYTES_MAX)
		return error_set(
		    err, STATUS_UNAVAILABLE, "the server's reply is too large");
	return response->is_complete ? STATUS_OK : status;
}

static enum status
open_tunnel(
    struct s3_link *link, const struct s3_server *server, struct error *err)
{
	enum status status = STATUS_OK;
	struct buffer output = {0};
	struct s3_response response;
	unsigned code;

	s3_server_request_tunnel(server, &output);
	s3_response_init(&response);
	/* After the headers of a success, the bytes are the server's. */
	while (status == STATUS_OK && response.status == 0)
		status = advance_reply(link, &output, &response, err);
	code = response.status;
	s3_response_deinit(&response);
	buffer_forget(&output);
	if (code == 0 || code / 100 == 2)
		return status;
	return error_set(err,
	    code >= 500 || code == HTTP_STATUS_TOO_MANY_REQUESTS
		? STATUS_UNAVAILABLE
		: STATUS_INVALID,
	    "the proxy replied %u to CONNECT %.100s; check %s", code,
	    server->endpoint,
	    code == HTTP_STATUS_PROXY_AUTHENTICATION_REQUIRED
		? "the user and password in https_proxy"
		: "https_proxy and no_proxy");
}

enum status
s3_link_connect(
    struct s3_link *link, const struct s3_server *server, struct error *err)
{
	const struct tls_files tls = {
	    .authority = link->ca_file, .use = TLS_CLIENT};
	bool has_proxy = server->proxy[0] != '\0';

	/* Input on an idle connection means that the server has closed it. */
	if (link->connection != NULL &&
	    !connection_await_input(link->connection, 0))
		return STATUS_OK;
	s3_link_disconnect(link);
	if (connection_open_plain(has_proxy ? server->proxy : server->endpoint,
		link->first_address, moment_ns_after(link->timeout_ms),
		&link->connection, err) != STATUS_OK)
		return has_proxy ? error_wrap(err, "the proxy") : err->code;
	if (!server->is_tls ||
	    ((!has_proxy || open_tunnel(link, server, err) == STATUS_OK) &&
		connection_start_tls(link->connection, server->endpoint, &tls,
		    moment_ns_after(link->timeout_ms), err) == STATUS_OK))
		return STATUS_OK;
	s3_link_disconnect(link);
	/* Callers would take this code for a missing object. */
	if (err->code == STATUS_NOT_FOUND) {
		err->code = STATUS_INVALID;
		error_wrap(err,
		    "set AWS_CA_BUNDLE to a readable PEM file, or correct the "
		    "profile's ca_bundle");
	}
	return err->code;
}

enum status
s3_link_fetch(const struct s3_link *settings, const struct s3_server *server,
    struct buffer *request, struct s3_response *out, struct error *err)
{
	struct s3_link link = *settings;
	enum status status;

	link.connection = NULL;
	status = s3_link_connect(&link, server, err);
	while (status == STATUS_OK && !out->is_complete)
		status = advance_reply(&link, request, out, err);
	s3_link_disconnect(&link);
	return status;
}
