#include "frontend/http/message/http_reply.h"

#include <inttypes.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/base64.h"
#include "common/codec/decimal.h"
#include "common/codec/json_text.h"
#include "common/engine/types/json/value_json.h"
#include "frontend/http/message/http_conditions.h"
#include "frontend/http/message/http_date.h"
#include "frontend/http/message/http_path.h"
#include "frontend/http/message/http_problem.h"
#include "frontend/http/message/http_ttl.h"

/* Any head of ours but that of a problem. */
#define HEAD_BYTES_MAX 384u

/*
 * A cache may keep an entry, and asks by its tag whether it still holds. What
 * has no tag is of no use to it.
 */
#define ENTRY_FIELDS "Cache-Control: no-cache\r\nVary: Accept\r\n"
#define NO_STORE "Cache-Control: no-store\r\n"
#define UNBUFFERED \
	"Cache-Control: no-store, no-transform\r\nX-Accel-Buffering: no\r\n"

/*
 * A browser saves such a body. It does not render it, run it as a script or a
 * style sheet, or give it to a page of another site.
 */
#define DOWNLOAD_FIELDS                                            \
	"Content-Disposition: attachment\r\n"                      \
	"X-Content-Type-Options: nosniff\r\n"                      \
	"Content-Security-Policy: default-src 'none'; sandbox\r\n" \
	"Cross-Origin-Resource-Policy: same-origin\r\n"

#define PUT(to, text) put((to), (text), sizeof(text) - 1)

static inline uint8_t *
put(uint8_t *to, const char *text, size_t size)
{
	memcpy(to, text, size);
	return to + size;
}

static inline uint8_t *
put_number(uint8_t *to, uint64_t number)
{
	return to + decimal_format((int64_t)number, (char *)to);
}

/* Lines that every head has; status lines are constants for speed. */
static uint8_t *
put_start(uint8_t *to, const struct http_reply *reply, unsigned status)
{
	const char *title;

	switch (status) {
	case 200:
		to = PUT(to, "HTTP/1.1 200 OK\r\n");
		break;
	case 204:
		to = PUT(to, "HTTP/1.1 204 No Content\r\n");
		break;
	default:
		title = http_status_title(status);
		CHECK(title[0] != '\0');
		to = PUT(to, "HTTP/1.1 ");
		to = put_number(to, status);
		*to++ = ' ';
		to = put(to, title, strlen(title));
		to = PUT(to, "\r\n");
	}
	to = put(to, reply->date->line, HTTP_DATE_BYTES);
	if (UNLIKELY(reply->closes))
		to = PUT(to, "Connection: close\r\n");
	else if (UNLIKELY(reply->is_old))
		to = PUT(to, "Connection: keep-alive\r\n");
	if (UNLIKELY(reply->has_lag)) {
		to = PUT(to, "Lag-Seconds: ");
		to += http_ttl_write(reply->lag_ms, (char *)to);
		to = PUT(to, "\r\n");
	}
	return to;
}

static uint8_t *
put_tag(uint8_t *to, const struct http_reply *reply, uint64_t sequence)
{
	to = PUT(to, "ETag: \"");
	to = put_number(to, sequence);
	return reply->is_raw ? PUT(to, HTTP_TAG_RAW "\"\r\n")
			     : PUT(to, "\"\r\n");
}

/* The last lines of a head with a body. */
static uint8_t *
put_length(uint8_t *to, size_t size)
{
	to = PUT(to, "Content-Length: ");
	to = put_number(to, size);
	return PUT(to, "\r\n\r\n");
}

/* Writes a time to live, and returns its size. It is empty for 0: no end. */
static size_t
ttl_write(uint64_t ttl_ms, char *text)
{
	return ttl_ms == 0 ? 0 : http_ttl_write(ttl_ms, text);
}

/* ,"ttl":1.5 */
static uint8_t *
put_ttl(uint8_t *to, const char *ttl, size_t size)
{
	if (size == 0)
		return to;
	to = PUT(to, ",\"ttl\":");
	return put(to, ttl, size);
}

static void
reply_raw(const struct http_reply *reply, const struct tcp_entry *entry)
{
	size_t body = reply->is_head ? 0 : entry->value.size;
	uint8_t *start = buffer_reserve(
	    reply->out, HEAD_BYTES_MAX + sizeof(DOWNLOAD_FIELDS) + body);
	uint8_t *to = put_start(start, reply, 200);
	char ttl[HTTP_TTL_BYTES_MAX];
	size_t ttl_size = ttl_write(entry->ttl_ms, ttl);

	to = PUT(to, "Content-Type: application/octet-stream\r\n" ENTRY_FIELDS);
	if (reply->is_download)
		to = PUT(to, DOWNLOAD_FIELDS);
	to = put_tag(to, reply, entry->sequence);
	if (ttl_size > 0) {
		to = PUT(to, "TTL-Seconds: ");
		to = put(to, ttl, ttl_size);
		to = PUT(to, "\r\n");
	}
	to = put_length(to, entry->value.size);
	if (body > 0)
		to = put(to, (const char *)entry->value.data, body);
	buffer_commit(reply->out, (size_t)(to - start));
}

#define TEXT_HEAD "{\"value\":\""
#define BASE64_HEAD "{\"value_b64\":\""
#define TTL_HEAD ",\"ttl\":"

/* The end of a line, for terminals. */
#define ENTRY_TAIL "}\n"

/* The value as text, or in base64 where it is no UTF-8. */
static void
reply_json(const struct http_reply *reply, const struct tcp_entry *entry)
{
	struct buffer *out = reply->out;
	char ttl[HTTP_TTL_BYTES_MAX];
	size_t ttl_size = ttl_write(entry->ttl_ms, ttl);
	size_t size;
	bool is_text = json_text_measure(entry->value, &size);
	size_t body;
	uint8_t *start;
	uint8_t *to;

	if (UNLIKELY(!is_text))
		size = (entry->value.size + 2) / 3 * 4 + sizeof(BASE64_HEAD) -
		    sizeof(TEXT_HEAD);
	/* The zero behind the head stands for the quote behind the value. */
	body = sizeof(TEXT_HEAD) + size + sizeof(ENTRY_TAIL) - 1 +
	    (ttl_size > 0 ? sizeof(TTL_HEAD) - 1 + ttl_size : 0);
	start =
	    buffer_reserve(out, HEAD_BYTES_MAX + (reply->is_head ? 0 : body));
	to = put_start(start, reply, 200);
	to = PUT(to, "Content-Type: application/json\r\n" ENTRY_FIELDS);
	to = put_tag(to, reply, entry->sequence);
	to = put_length(to, body);
	if (!reply->is_head && is_text) {
		to = PUT(to, TEXT_HEAD);
		to = json_text_write(to, entry->value, size);
	} else if (!reply->is_head) {
		to = PUT(to, BASE64_HEAD);
		buffer_commit(out, (size_t)(to - start));
		base64_encode(out, entry->value);
		start = to = buffer_reserve(out, HTTP_TTL_BYTES_MAX + 16);
	}
	if (!reply->is_head) {
		to = put_ttl(PUT(to, "\""), ttl, ttl_size);
		to = PUT(to, ENTRY_TAIL);
	}
	buffer_commit(out, (size_t)(to - start));
}

/* Begins a head whose other lines are appended to the output. */
static void
append_start(const struct http_reply *reply, unsigned status)
{
	uint8_t *start = buffer_reserve(reply->out, HEAD_BYTES_MAX);

	buffer_commit(
	    reply->out, (size_t)(put_start(start, reply, status) - start));
}

/* Ends such a head, and the response. */
static void
append_body(const struct http_reply *reply, struct slice body)
{
	uint8_t *start = buffer_reserve(reply->out, HEAD_BYTES_MAX);

	buffer_commit(
	    reply->out, (size_t)(put_length(start, body.size) - start));
	if (!reply->is_head)
		buffer_append_slice(reply->out, body);
}

static void
append(const struct http_reply *reply, const char *lines)
{
	buffer_append_slice(reply->out, slice_of_string(lines));
}

/* A hash or set, whose elements are its value. */
static void
reply_elements(const struct http_reply *reply, const struct tcp_entry *entry)
{
	struct buffer body = {0};
	uint8_t *start;
	uint8_t *to;

	buffer_append_byte(&body, '{');
	value_json_append(&body, entry->type, entry->value);
	http_reply_ttl(&body, entry->ttl_ms);
	buffer_append(&body, ENTRY_TAIL, sizeof(ENTRY_TAIL) - 1);
	start = buffer_reserve(reply->out, HEAD_BYTES_MAX);
	to = put_start(start, reply, 200);
	to = PUT(to, "Content-Type: application/json\r\n" ENTRY_FIELDS);
	to = put_tag(to, reply, entry->sequence);
	buffer_commit(reply->out, (size_t)(to - start));
	append_body(reply, buffer_slice(&body));
	buffer_deinit(&body);
}

void
http_reply_entry(const struct http_reply *reply, const struct tcp_entry *entry)
{
	if (UNLIKELY(entry->type != VALUE_STRING))
		reply_elements(reply, entry);
	else if (reply->is_raw)
		reply_raw(reply, entry);
	else
		reply_json(reply, entry);
}

void
http_reply_empty(
    const struct http_reply *reply, unsigned status, uint64_t sequence)
{
	uint8_t *start = buffer_reserve(reply->out, HEAD_BYTES_MAX);
	uint8_t *to = put_start(start, reply, status);

	if (sequence != 0)
		to = put_tag(to, reply, sequence);
	if (reply->is_doubtful)
		to = PUT(to,
		    "Warning: 299 - \"stored as raw bytes; to have the JSON "
		    "parsed, send it as application/json\"\r\n");
	if (status == 304)
		to = PUT(to, ENTRY_FIELDS);
	/* A 201 may have a body, and says that it has none. */
	if (status == 201)
		to = PUT(to, "Content-Length: 0\r\n");
	to = PUT(to, "\r\n");
	buffer_commit(reply->out, (size_t)(to - start));
}

void
http_reply_options(const struct http_reply *reply, const char *allow)
{
	append_start(reply, 204);
	buffer_printf(reply->out, "Allow: %s\r\n\r\n", allow);
}

void
http_reply_body(const struct http_reply *reply, struct slice body)
{
	append_start(reply, 200);
	append(reply, "Content-Type: application/json\r\n" NO_STORE);
	append_body(reply, body);
}

/* `policy` is appended to the content security policy. */
static void
reply_page(const struct http_reply *reply, unsigned status,
    const char *content_type, const char *policy, struct slice body)
{
	append_start(reply, status);
	/* A page loads and runs nothing but what is served beside it. */
	buffer_printf(reply->out,
	    "Content-Type: %s\r\n" NO_STORE
	    "X-Content-Type-Options: nosniff\r\n"
	    "Content-Security-Policy: default-src 'none'; script-src 'self'; "
	    "style-src 'self'; connect-src 'self'; img-src data:; "
	    "base-uri 'none'; form-action 'none'%s\r\n",
	    content_type, policy);
	append_body(reply, body);
}

void
http_reply_page(const struct http_reply *reply, unsigned status,
    const char *content_type, struct slice body)
{
	reply_page(reply, status, content_type, "", body);
}

void
http_reply_console(
    const struct http_reply *reply, const char *content_type, struct slice body)
{
	reply_page(reply, 200, content_type,
	    "; frame-ancestors 'none'; require-trusted-types-for 'script'; "
	    "trusted-types 'none'",
	    body);
}

void
http_reply_lines(const struct http_reply *reply)
{
	CHECK(reply->closes);
	append_start(reply, 200);
	append(reply,
	    "Content-Type: text/plain\r\n"
	    "X-Content-Type-Options: nosniff\r\n" UNBUFFERED "\r\n");
}

/* Proxies are to pass them on as they are, and at once. */
void
http_reply_events(const struct http_reply *reply, bool is_event_stream,
    const struct slice *body)
{
	append_start(reply, 200);
	append(reply,
	    is_event_stream ? "Content-Type: text/event-stream\r\n"
			    : "Content-Type: application/x-ndjson\r\n");
	append(reply, UNBUFFERED);
	if (body != NULL)
		append_body(reply, *body);
	else
		append(reply,
		    reply->is_old ? "\r\n"
				  : "Transfer-Encoding: chunked\r\n\r\n");
}

static void
problem_write(
    struct buffer *body, const struct http_problem *problem, bool names_error)
{
	static const char *const outcomes[] = {
	    [HTTP_OUTCOME_NOT_APPLIED] = "not applied",
	    [HTTP_OUTCOME_UNKNOWN] = "unknown",
	    [HTTP_OUTCOME_APPLIED] = "applied",
	};

	buffer_printf(body, "{\"title\":\"%s\",\"status\":%u,\"detail\":",
	    http_status_title(problem->status), problem->status);
	json_text_append(body, slice_of_string(problem->detail));
	if (names_error) {
		buffer_printf(body, ",\"error\":");
		json_text_append(body,
		    problem->error.size > 0 ? problem->error
					    : slice_of_string(problem->detail));
	}
	if (problem->field != NULL)
		buffer_printf(body, ",\"field\":\"%s\"", problem->field);
	if (problem->redirect != NULL) {
		buffer_printf(body,
		    ",\"shard\":%u,\"origin\":", problem->redirect->shard);
		json_text_append(
		    body, slice_of_string(problem->redirect->origin));
	}
	if (problem->limit != 0)
		buffer_printf(body, ",\"limit\":%" PRIu64, problem->limit);
	if (problem->outcome != HTTP_OUTCOME_NONE)
		buffer_printf(
		    body, ",\"outcome\":\"%s\"", outcomes[problem->outcome]);
	if (problem->retry_after_s != 0)
		buffer_printf(
		    body, ",\"retry_after\":%u", problem->retry_after_s);
	buffer_append(body, "}\n", 2);
}

/*
 * A client removes the segments "." and ".." from a Location, even if it has
 * sent them itself, and would then name another key. So they are encoded.
 * The slashes of a raw route and of a command are parsed before decoding, and
 * must stay.
 */
static void
append_location(struct buffer *out, const struct http_redirect *redirect)
{
	struct slice query = redirect->target;
	bool is_command = http_path_is_command(redirect->target);
	struct slice path, key, database;
	size_t route_bytes;
	bool encodes;

	(void)text_cut(&query, '?', &path);
	key = path;
	route_bytes =
	    http_path_cut_raw(&key, &database) ? path.size - key.size : 1;
	encodes = text_has_item(path, '/', slice_of_string(".")) ||
	    text_has_item(path, '/', slice_of_string(".."));
	buffer_printf(out, "Location: %s", redirect->origin);
	for (size_t i = 0; i < redirect->target.size; i++) {
		uint8_t byte = redirect->target.data[i];

		if (encodes && i >= route_bytes && i < path.size &&
		    (byte == '.' || (byte == '/' && !is_command)))
			buffer_printf(out, "%%%02X", byte);
		else
			buffer_append_byte(out, byte);
	}
	buffer_printf(out, "\r\n");
}

void
http_reply_problem(
    const struct http_reply *reply, const struct http_problem *problem)
{
	struct buffer *out = reply->out;
	struct buffer body = {0};

	problem_write(&body, problem, reply->names_error);
	append_start(reply, problem->status);
	append(reply, "Content-Type: application/problem+json\r\n" NO_STORE);
	if (problem->status == 307)
		append_location(out, problem->redirect);
	if (problem->allow != NULL)
		buffer_printf(out, "Allow: %s\r\n", problem->allow);
	if (problem->status == 401 && !problem->hides_prompt)
		append(reply,
		    "WWW-Authenticate: Basic realm=\"kvstore\", "
		    "charset=\"UTF-8\"\r\n");
	if (problem->status == 401)
		append(reply, "WWW-Authenticate: Bearer realm=\"kvstore\"\r\n");
	if (problem->status == 415)
		buffer_printf(out, "Accept-Encoding: identity\r\n");
	if (problem->retry_after_s != 0)
		buffer_printf(
		    out, "Retry-After: %u\r\n", problem->retry_after_s);
	append_body(reply, buffer_slice(&body));
	buffer_deinit(&body);
}

void
http_reply_continue(struct buffer *out)
{
	static const char text[] = "HTTP/1.1 100 Continue\r\n\r\n";

	buffer_append(out, text, sizeof(text) - 1);
}

#define ETAG_HEAD "\"etag\":\""

void
http_reply_etag(struct buffer *out, char before, uint64_t sequence)
{
	uint8_t *start =
	    buffer_reserve(out, sizeof(ETAG_HEAD) + DECIMAL_BYTES_MAX + 1);
	uint8_t *to = PUT(put(start, &before, 1), ETAG_HEAD);

	to = PUT(put_number(to, sequence), "\"");
	buffer_commit(out, (size_t)(to - start));
}

void
http_reply_ttl(struct buffer *out, uint64_t ttl_ms)
{
	char ttl[HTTP_TTL_BYTES_MAX];
	size_t size = ttl_write(ttl_ms, ttl);

	if (size == 0)
		return;
	buffer_append(out, TTL_HEAD, sizeof(TTL_HEAD) - 1);
	buffer_append(out, ttl, size);
}
