/*
 * http_request - one whole request, as handlers see it; a plain value.
 *
 * Ownership  All slices are borrowed from whoever assembled the request.
 */
#ifndef FRONTEND_HTTP_MESSAGE_HTTP_REQUEST_H
#define FRONTEND_HTTP_MESSAGE_HTTP_REQUEST_H

#include <stdbool.h>

#include "common/base/slice.h"

enum http_verb {
	HTTP_VERB_GET,
	HTTP_VERB_HEAD,
	HTTP_VERB_PUT,
	HTTP_VERB_DELETE,
	HTTP_VERB_POST,
	HTTP_VERB_OPTIONS,
	HTTP_VERB_PATCH,
	HTTP_VERB_OTHER, /* one that HTTP knows and we do not */
};

/* Header fields that somebody looks at. Absent ones have no data. */
enum http_field {
	HTTP_FIELD_HOST,
	HTTP_FIELD_ORIGIN,
	HTTP_FIELD_SEC_FETCH_SITE,
	HTTP_FIELD_ACCEPT,
	HTTP_FIELD_AUTHORIZATION,
	HTTP_FIELD_CONTENT_TYPE,
	HTTP_FIELD_CONTENT_ENCODING,
	HTTP_FIELD_CONTENT_RANGE,
	HTTP_FIELD_IF_MATCH,
	HTTP_FIELD_IF_NONE_MATCH,
	HTTP_FIELD_EXPECT,
	HTTP_FIELD_TRANSFER_ENCODING,
	HTTP_FIELD_LAST_EVENT_ID,
	HTTP_FIELD_UPSTASH_ENCODING,
	/* Holds the name of a conditional header that the node cannot check. */
	HTTP_FIELD_OTHER_CONDITION,
	HTTP_FIELD_COUNT,
	HTTP_FIELD_OTHER = HTTP_FIELD_COUNT,
};

struct http_request {
	enum http_verb verb;
	bool is_old; /* HTTP/1.0 */
	bool keeps_alive; /* the client wants to go on with the connection */
	struct slice target;
	struct slice fields[HTTP_FIELD_COUNT];
	struct slice body;
};

struct http_hosts;

/* What requests may be. */
struct http_limits {
	const struct http_hosts *hosts; /* NULL: any Host is ours */
	unsigned databases;
	size_t key_bytes_max;
	size_t value_bytes_max;
	size_t batch_bytes_max;
};

/* Returns true if the body is a bare value, by its media type or its path. */
bool http_request_is_raw(const struct http_request *request);

/* Returns true if the body's media type is that of a JSON merge patch. */
bool http_request_is_merge_patch(const struct http_request *request);

/* The client would rather have a bare value than a JSON document. */
bool http_request_wants_raw(const struct http_request *request);

/* The client takes server-sent events. */
bool http_request_wants_events(const struct http_request *request);

/*
 * Returns true if the client has its own login form, as the console has. It
 * then sends "Accept: application/json; login=form".
 */
bool http_request_has_login_form(const struct http_request *request);

/*
 * Returns true for "Accept: application/json; redirect=none". A script in a
 * browser cannot read a redirect, so the console asks for an error instead.
 */
bool http_request_declines_redirects(const struct http_request *request);

/*
 * Returns true if a read is no use of its keys, for eviction: a HEAD, or one
 * with "Accept: application/json; touch=none", as the console sends.
 */
bool http_request_only_inspects(const struct http_request *request);

/* A page of another site is behind the request, as far as a browser tells. */
bool http_request_is_foreign(const struct http_request *request);

/*
 * Also returns true for another site's links, images and frames, which have no
 * Origin. Browsers mark them only in requests to localhost or over HTTPS.
 */
bool http_request_is_cross_site(const struct http_request *request);

/*
 * Returns true if a GET was sent by a program, and cannot be a link or an
 * image: it has a Bearer token, which a browser never adds by itself.
 */
bool http_request_is_from_program(const struct http_request *request);

#endif
