#include "kvctl/backup/s3/s3_issuers.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/base/text.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "kvctl/backup/s3/s3_error.h"
#include "kvctl/backup/s3/s3_payload.h"
#include "kvctl/backup/s3/s3_sign.h"
#include "kvctl/backup/s3/s3_text.h"
#include "kvctl/backup/s3/s3_xml.h"

#define ECS_AGENT "http://169.254.170.2"
/* Loopback, and the agents of ECS and EKS. */
#define CONTAINER_AGENTS \
	"localhost,127.0.0.0/8,::1,169.254.170.2,169.254.170.23,fd00:ec2::23"
#define AWS_METADATA "http://169.254.169.254"
#define AWS_ROLES "latest/meta-data/iam/security-credentials/"
#define GOOGLE_METADATA "metadata.google.internal"
#define FORM_TYPE "application/x-www-form-urlencoded"
#define QUOTED_BYTES_MAX 150

/* The requests to one service. */
struct call {
	const struct s3_link *link;
	struct s3_server server;
	struct buffer path; /* of the service's URL, from its first slash */
	struct buffer secret; /* the token that the service is sent */
	const struct s3_credentials *keys; /* that sign; NULL: none */
	struct buffer headers; /* of the next request, each with its CRLF */
	struct buffer body; /* of the next request */
	struct s3_response response; /* to the last request */
};

static enum status
set_url(
    struct call *call, const char *url, const char *variable, struct error *err)
{
	struct slice path;

	if (!s3_server_parse(slice_of_string(url), &call->server, &path) ||
	    !s3_is_token(path))
		return error_set(err, STATUS_INVALID,
		    "invalid %s: use http://HOST[:PORT] or "
		    "https://HOST[:PORT], without a user name or password",
		    variable);
	buffer_append_byte(&call->path, '/');
	buffer_append_slice(&call->path, path);
	return STATUS_OK;
}

static enum status
finish_call(struct call *call, enum status status)
{
	buffer_forget(&call->path);
	buffer_forget(&call->secret);
	buffer_forget(&call->headers);
	buffer_forget(&call->body);
	buffer_forget(&call->response.body);
	s3_response_deinit(&call->response);
	return status;
}

static enum status
set_secret(
    struct call *call, struct slice value, const char *name, struct error *err)
{
	value = s3_trim(value);
	if (value.size == 0)
		return error_set(err, STATUS_INVALID, "%.100s is empty", name);
	for (size_t i = 0; i < value.size; i++)
		if (value.data[i] < ' ' || value.data[i] > '~')
			return error_set(err, STATUS_INVALID,
			    "%.100s has several lines, or an unprintable "
			    "character",
			    name);
	buffer_replace(&call->secret, value);
	return STATUS_OK;
}

/* The file is read for each call, because its token is rotated. */
static enum status
read_secret(struct call *call, struct slice file, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct buffer text = {0};
	enum status status;

	s3_expand_path(s3_trim(file), path);
	status = s3_read_text(path, &text, err) == STATUS_OK
	    ? set_secret(call, buffer_slice(&text), path, err)
	    : (err->code = STATUS_INVALID);
	buffer_forget(&text);
	return status;
}

static void
add_secret_header(struct call *call, const char *name)
{
	buffer_printf(&call->headers, "%s: ", name);
	buffer_append_slice(&call->headers, buffer_slice(&call->secret));
	buffer_printf(&call->headers, "\r\n");
}

static enum status
explain_refusal(const struct call *call, struct error *err)
{
	unsigned code = call->response.status;
	enum status status = STATUS_INVALID;
	struct s3_xml_error body;
	char text[sizeof(body.code) + sizeof(body.message) + 2];

	s3_error_decode(buffer_slice(&call->response.body), &body);
	if (code == HTTP_STATUS_TOO_MANY_REQUESTS ||
	    code == HTTP_STATUS_SERVICE_UNAVAILABLE ||
	    strstr(body.code, "Throttl") != NULL)
		status = STATUS_BUSY;
	/* STS also rejects a valid token while it lacks the issuer's keys. */
	else if (code >= 500 || code == HTTP_STATUS_REQUEST_TIMEOUT ||
	    strcmp(body.code, "IDPCommunicationError") == 0 ||
	    strcmp(body.code, "InvalidIdentityToken") == 0)
		status = STATUS_UNAVAILABLE;
	snprintf(text, sizeof(text), "%s%s%s", body.code,
	    body.code[0] != '\0' ? ": " : "", body.message);
	s3_redact(text, buffer_slice(&call->secret));
	s3_redact(text, slice_of_string(call->server.proxy_login));
	if (call->keys != NULL)
		s3_credentials_redact(call->keys, text);
	/* On ECS, the path is enough to get the credentials. */
	if (buffer_size(&call->path) > 1)
		s3_redact(text, buffer_slice(&call->path));
	s3_shorten(text, QUOTED_BYTES_MAX);
	return error_set(err, status, "%.50s replied %u%s%s", call->server.host,
	    code, text[0] != '\0' ? " " : "", text);
}

/* Sends the request's head and the call's body, and consumes both. */
static enum status
fetch_response(struct call *call, struct buffer *request, struct error *err)
{
	enum status status;

	buffer_append_slice(request, buffer_slice(&call->body));
	s3_response_deinit(&call->response);
	s3_response_init(&call->response);
	status = s3_link_fetch(
	    call->link, &call->server, request, &call->response, err);
	buffer_forget(request);
	buffer_forget(&call->body);
	return status != STATUS_OK || s3_response_is_success(&call->response)
	    ? status
	    : explain_refusal(call, err);
}

/* Consumes the call's headers and body. `suffix` follows the service's path. */
static enum status
send_request(struct call *call, const char *method, const char *suffix,
    struct error *err)
{
	struct slice path = buffer_slice(&call->path);
	struct buffer target = {0};
	struct buffer request = {0};

	buffer_append_slice(&target, path);
	buffer_printf(&target, "%s%s",
	    suffix[0] != '\0' && path.data[path.size - 1] != '/' ? "/" : "",
	    suffix);
	s3_server_start_request(
	    &call->server, method, buffer_slice(&target), &request);
	buffer_printf(&request, "host: %s\r\naccept-encoding: identity\r\n",
	    call->server.host);
	if (strcmp(method, "GET") != 0)
		buffer_printf(&request, "content-length: %zu\r\n",
		    buffer_size(&call->body));
	buffer_append_slice(&request, buffer_slice(&call->headers));
	buffer_printf(&request, "\r\n");
	buffer_forget(&target);
	buffer_forget(&call->headers);
	return fetch_response(call, &request, err);
}

/* The service's own clock is the one that its expiry times refer to. */
static uint64_t
issuer_now_s(const struct call *call)
{
	return call->response.date_s != 0 ? call->response.date_s
					  : clock_wall_ms(&clock_system) / 1000;
}

static enum status
get_json(struct call *call, const char *suffix, enum s3_json_kind kind,
    struct s3_credentials *out, struct error *err)
{
	struct s3_xml_error body;

	if (send_request(call, "GET", suffix, err) != STATUS_OK)
		return err->code;
	if (s3_credentials_decode(buffer_slice(&call->response.body), kind,
		issuer_now_s(call), out, err) == STATUS_OK)
		return STATUS_OK;
	/* EC2 reports a role that it cannot assume with the status 200. */
	s3_error_decode(buffer_slice(&call->response.body), &body);
	return body.code[0] != '\0' && strcmp(body.code, "Success") != 0
	    ? explain_refusal(call, err)
	    : err->code;
}

static void
add_parameter(struct call *call, const char *name, struct slice value)
{
	if (value.size == 0)
		return;
	buffer_printf(&call->body, "&%s=", name);
	s3_percent_encode(&call->body, value, "");
}

/* Locates STS, and begins the body with the parameters of both actions. */
static enum status
start_sts_call(struct call *call, const char *action,
    const struct s3_role *role, struct error *err)
{
	buffer_printf(&call->body, "Action=%s&Version=2011-06-15", action);
	add_parameter(call, "RoleArn", role->arn);
	add_parameter(call, "RoleSessionName",
	    role->session.size > 0 ? role->session : slice_of_string("kvctl"));
	if (set_url(call, role->sts.url, role->sts.setting, err) != STATUS_OK)
		return err->code;
	return s3_server_choose_proxy(&call->server, err);
}

static enum status
finish_sts_call(struct call *call, enum status status,
    struct s3_credentials *out, struct error *err)
{
	if (status == STATUS_OK)
		status = s3_xml_credentials(buffer_slice(&call->response.body),
		    issuer_now_s(call), out, err);
	return finish_call(call, status);
}

enum status
s3_issuers_web_identity(const struct s3_role *role, struct slice token_file,
    const struct s3_link *link, struct s3_credentials *out, struct error *err)
{
	struct call call = {.link = link};

	if (start_sts_call(&call, "AssumeRoleWithWebIdentity", role, err) !=
		STATUS_OK ||
	    read_secret(&call, token_file, err) != STATUS_OK)
		return finish_call(&call, err->code);
	buffer_printf(&call.headers, "content-type: " FORM_TYPE "\r\n");
	add_parameter(&call, "WebIdentityToken", buffer_slice(&call.secret));
	return finish_sts_call(
	    &call, send_request(&call, "POST", "", err), out, err);
}

static enum status
send_signed_form(struct call *call, const char *region, struct error *err)
{
	char sha256[S3_SHA256_TEXT_BYTES];
	char path[S3_URL_BYTES_MAX];
	char length[24];
	const struct s3_head head = {.method = "POST",
	    .server = &call->server,
	    .path = path,
	    .headers = {{"content-length", length},
		{"content-type", FORM_TYPE}},
	    .payload_sha256 = sha256,
	    .region = region,
	    .service = "sts",
	    .time_s = clock_wall_ms(&clock_system) / 1000};
	struct buffer request = {0};

	text_copy(path, sizeof(path), buffer_slice(&call->path));
	snprintf(length, sizeof(length), "%zu", buffer_size(&call->body));
	s3_sha256_of_bytes(buffer_slice(&call->body), sha256);
	s3_sign(&head, call->keys, &request);
	return fetch_response(call, &request, err);
}

enum status
s3_issuers_assume_role(const struct s3_role *role,
    const struct s3_credentials *keys, const struct s3_link *link,
    struct s3_credentials *out, struct error *err)
{
	struct call call = {.link = link, .keys = keys};

	if (start_sts_call(&call, "AssumeRole", role, err) != STATUS_OK)
		return finish_call(&call, err->code);
	add_parameter(&call, "ExternalId", role->external_id);
	add_parameter(&call, "DurationSeconds", role->duration_s);
	return finish_sts_call(
	    &call, send_signed_form(&call, role->region, err), out, err);
}

bool
s3_issuers_is_container_agent(const struct s3_server *server)
{
	return server->is_tls || s3_server_is_listed(server, CONTAINER_AGENTS);
}

static enum status
locate_agent(struct call *call, struct error *err)
{
	const char *relative =
	    s3_variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
	const char *base = s3_variable("AWS_CONTAINER_SERVICE_ENDPOINT");
	const char *variable = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
	const char *url = s3_variable(variable);
	char joined[S3_URL_BYTES_MAX];

	if (relative != NULL) {
		variable = "AWS_CONTAINER_SERVICE_ENDPOINT";
		snprintf(joined, sizeof(joined), "%s/%s",
		    base != NULL ? base : ECS_AGENT,
		    relative + (relative[0] == '/'));
		url = joined;
	}
	if (url == NULL)
		return error_set(
		    err, STATUS_NOT_FOUND, "no agent is configured");
	if (set_url(call, url, variable, err) != STATUS_OK)
		return err->code;
	return s3_issuers_is_container_agent(&call->server)
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID,
		  "%s must use https://, or name a loopback address or the "
		  "agent of ECS or EKS",
		  variable);
}

static enum status
ask_agent(struct call *call, struct s3_credentials *out, struct error *err)
{
	const char *file =
	    s3_variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
	const char *variable = "AWS_CONTAINER_AUTHORIZATION_TOKEN";
	const char *token = s3_variable(variable);
	enum status status = locate_agent(call, err);

	if (status == STATUS_OK && file != NULL)
		status = read_secret(call, slice_of_string(file), err);
	else if (status == STATUS_OK && token != NULL)
		status =
		    set_secret(call, slice_of_string(token), variable, err);
	if (status != STATUS_OK)
		return status;
	if (buffer_size(&call->secret) > 0)
		add_secret_header(call, "authorization");
	return get_json(call, "", S3_JSON_ROLE, out, err);
}

enum status
s3_issuers_container(
    const struct s3_link *link, struct s3_credentials *out, struct error *err)
{
	struct call call = {.link = link};

	return finish_call(&call, ask_agent(&call, out, err));
}

static enum status
start_aws_session(struct call *call, struct error *err)
{
	const char *variable = "AWS_EC2_METADATA_SERVICE_ENDPOINT";
	const char *url = s3_variable(variable);
	const char *disabled = s3_variable("AWS_EC2_METADATA_DISABLED");

	if (disabled != NULL && strcasecmp(disabled, "true") == 0)
		return error_set(err, STATUS_INVALID,
		    "AWS_EC2_METADATA_DISABLED forbids the metadata service");
	if (set_url(call, url != NULL ? url : AWS_METADATA, variable, err) !=
	    STATUS_OK)
		return err->code;
	buffer_printf(
	    &call->headers, "x-aws-ec2-metadata-token-ttl-seconds: 300\r\n");
	if (send_request(call, "PUT", "latest/api/token", err) == STATUS_OK)
		return set_secret(call, buffer_slice(&call->response.body),
		    "the session's token", err);
	/* By default this reply does not travel as far as a container. */
	return err->code == STATUS_TIMEOUT
	    ? error_wrap(err, "a container needs a metadata hop limit of 2")
	    : err->code;
}

static enum status
ask_aws(struct call *call, struct s3_credentials *out, struct error *err)
{
	char suffix[S3_URL_BYTES_MAX];
	struct slice roles;
	struct slice role;

	if (start_aws_session(call, err) != STATUS_OK)
		return err->code;
	add_secret_header(call, "x-aws-ec2-metadata-token");
	if (send_request(call, "GET", AWS_ROLES, err) != STATUS_OK)
		return call->response.status == HTTP_STATUS_NOT_FOUND
		    ? error_wrap(err, "the instance has no role")
		    : err->code;
	roles = s3_trim(buffer_slice(&call->response.body));
	(void)text_cut_line(&roles, &role);
	if (!s3_is_word(role, S3_NAME_CHARACTERS "+=,@", 256))
		return error_set(
		    err, STATUS_INVALID, "the service names no valid role");
	snprintf(
	    suffix, sizeof(suffix), AWS_ROLES "%.*s", TEXT_SHOWN(role, 256));
	add_secret_header(call, "x-aws-ec2-metadata-token");
	return get_json(call, suffix, S3_JSON_ROLE, out, err);
}

enum status
s3_issuers_aws_instance(
    const struct s3_link *link, struct s3_credentials *out, struct error *err)
{
	struct call call = {.link = link};

	return finish_call(&call, ask_aws(&call, out, err));
}

enum status
s3_issuers_google_instance(
    const struct s3_link *link, struct s3_credentials *out, struct error *err)
{
	const char *host = s3_variable("GCE_METADATA_HOST");
	struct call call = {.link = link};
	char url[S3_URL_BYTES_MAX];

	snprintf(url, sizeof(url), "http://%s",
	    host != NULL ? host : GOOGLE_METADATA);
	if (set_url(&call, url, "", err) != STATUS_OK)
		return error_set(err, STATUS_INVALID,
		    "invalid GCE_METADATA_HOST: use HOST[:PORT]");
	buffer_printf(&call.headers, "metadata-flavor: Google\r\n");
	return finish_call(&call,
	    get_json(&call,
		"computeMetadata/v1/instance/service-accounts/default/token",
		S3_JSON_BEARER, out, err));
}
